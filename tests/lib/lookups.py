#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""lookups.py NAME FILE: resolve NAME by libc for as long as FILE exists, which it creates.

Prints each failure and exits with 1 if there was one."""
import os
import socket
import sys
import time

name, running = sys.argv[1:]
failed = False
open(running, "w").close()
while os.path.exists(running):
    try:
        socket.gethostbyname(name)
    except OSError as e:
        print(time.strftime("%T"), name, e, flush=True)
        failed = True
    time.sleep(0.005)
sys.exit(failed)
