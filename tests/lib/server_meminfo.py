# SPDX-License-Identifier: Apache-2.0
"""server_meminfo.py LIMIT FILE: keeps FILE as the /proc/meminfo of a machine whose memory is the cgroup with the file LIMIT.
Returns once FILE is written. A child goes on until the cgroup is removed."""

import contextlib
import os
import sys
import time
from pathlib import Path

limit = Path(sys.argv[1])
usage = limit.with_name("memory.current" if limit.name == "memory.max" else "memory.usage_in_bytes")
out = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT, 0o644)


def update() -> None:
    stat = dict(line.split() for line in limit.with_name("memory.stat").read_text().splitlines())
    cached = sum(int(stat.get(f"total_{x}", stat[x])) for x in ("active_file", "inactive_file"))
    total = int(limit.read_text())
    free = max(total - int(usage.read_text()), 0)
    figures = {
        "MemTotal": total,
        "MemFree": free,
        "MemAvailable": free + cached,
        "Buffers": 0,
        "Cached": cached,
        "SwapTotal": 0,
        "SwapFree": 0,
    }
    # In place and always of one length, because the file is mounted and being read.
    text = "".join(f"{name}: {count // 1024:12} kB\n" for name, count in figures.items())
    os.pwrite(out, text.encode(), 0)


update()
if os.fork() == 0:
    cgroup = limit.stat().st_ino
    with contextlib.suppress(OSError):
        while limit.stat().st_ino == cgroup:
            update()
            time.sleep(0.5)
