#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""paste.py FILE TEXT SECONDS: pastes FILE at once into a fresh bash on a terminal, and prints what appears there.
Succeeds when TEXT appears, fails when a command does. The prompt is "[STATUS NUMBER] ": the last exit status, the next command's number."""
import os
import pty
import re
import select
import sys
import time

with open(sys.argv[1], "rb") as f:
    paste = f.read()
wanted, deadline = sys.argv[2].encode(), time.time() + int(sys.argv[3])
pid, terminal = pty.fork()
if pid == 0:
    os.environ["PS1"] = r"[$? \#] "
    os.execvp("bash", ["bash", "--norc", "--noprofile", "-i"])
said = b""
while time.time() < deadline and wanted not in said and not re.search(rb"\[[1-9]\d* \d+\] ", said):
    if paste and b"[0 1] " in said:
        paste = paste[os.write(terminal, paste):]
    if select.select([terminal], [], [], 0.1)[0]:
        said += os.read(terminal, 65536)
sys.stdout.write(said.decode(errors="replace"))
sys.exit(wanted not in said)
