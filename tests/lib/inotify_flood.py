#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""inotify_flood.py PID ONE TWO QUIET: waits until the process watches these three files, and stops it. Overflows its queue of
events by writing to ONE and TWO, appends the line "heard" to QUIET, whose event is thus dropped, and lets the process go on."""
import glob
import os
import signal
import sys
import time

pid, paths = int(sys.argv[1]), sys.argv[2:5]


def watches_all():
    text = ""
    for name in glob.glob(f"/proc/{pid}/fdinfo/*"):
        try:
            with open(name) as f:
                text += f.read()
        except OSError:             # closed meanwhile
            pass
    return all(f" ino:{os.stat(path).st_ino:x} " in text for path in paths)


deadline = time.time() + 30
while not watches_all():
    if time.time() > deadline:
        sys.exit(f"process {pid} does not watch {paths}")
    time.sleep(0.02)
files = [os.open(path, os.O_WRONLY | os.O_APPEND) for path in paths]
with open("/proc/sys/fs/inotify/max_queued_events") as f:
    room = int(f.read())
os.kill(pid, signal.SIGSTOP)
for n in range(room + 1000):        # in turn: equal events in a row count as one
    os.write(files[n % 2], b"x")
os.write(files[2], b"heard\n")
os.kill(pid, signal.SIGCONT)
