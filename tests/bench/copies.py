# SPDX-License-Identifier: Apache-2.0
"""The data and the visitor of copies.sh.

copies.py fill KIND DIR PERCENT    makes a project's files, at that share of their size
copies.py change KIND DIR          changes 1 % of them, and prints the kB of changed blocks
copies.py time HOST PORT COMMAND…  prints the command's seconds, and the site's longest silence
"""

import itertools
import os
import random
import socket
import sqlite3
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path

BLOCK = 4096
# The number of files, and the bounds of their sizes.
TREES = {"uploads": (20_000, 5_000, 95_000), "mail": (100_000, 500, 3_500)}
SQLITE_PAGES = 122_000
LOG_BYTES = 500 << 20
LOGIN = b"\0\3\0\0user\0shop\0\0"


def write_file(path: Path, kind: str) -> int:
    size = random.randrange(*TREES[kind][1:])
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(os.urandom(size))
    return size + -size % BLOCK


def append_lines(path: Path, size: int) -> None:
    with path.open("ab") as log:
        for left in range(size, 0, -(1 << 20)):
            log.write(os.urandom(min(left, 1 << 20) // 2).hex().encode())


def fill(kind: str, top: Path, percent: int) -> None:
    if kind in TREES:
        for n in range(TREES[kind][0] * percent // 100):
            write_file(top / f"{n // 100:04}" / str(n), kind)
    elif kind == "log":
        append_lines(top / "busy", LOG_BYTES * percent // 100)
    else:
        rows = 4 * SQLITE_PAGES * percent // 100
        sqlite3.connect(top / "busy").executescript(
            f"""PRAGMA journal_mode = off; CREATE TABLE t (id INTEGER PRIMARY KEY, v);
            WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < {rows})
            INSERT INTO t SELECT i, hex(randomblob(490)) FROM c;"""
        )


def change(kind: str, top: Path) -> int:
    if kind in TREES:
        files = list(top.glob("*/*"))
        chosen = random.sample(files, len(files) // 200)
        added = [path.with_name(f"{path.name}-{time.time_ns()}") for path in chosen]
        return sum(write_file(path, kind) for path in chosen + added)
    size = (top / "busy").stat().st_size
    if kind == "log":
        append_lines(top / "busy", size // 100)
        return size // 100
    pages = random.sample(range(size // BLOCK), size // BLOCK // 100)
    with sqlite3.connect(top / "busy") as db:
        update = "UPDATE t SET v = hex(randomblob(490)) WHERE id = ?"
        db.executemany(update, [(4 * page + 1,) for page in pages])
    return len(pages) * BLOCK


def answers(host: str, port: int) -> bool:
    """PostgreSQL asks for the password only once it accepts connections."""
    is_database = port == 5432
    request = (
        struct.pack("!I", 4 + len(LOGIN)) + LOGIN if is_database else b"GET / HTTP/1.0\r\n\r\n"
    )
    try:
        with socket.create_connection((host, port), 0.1) as peer:
            peer.settimeout(2)
            peer.sendall(request)
            return peer.recv(1) == (b"R" if is_database else b"H")
    except OSError:
        return False


def measure(host: str, port: int, command: list[str]) -> None:
    times = [time.monotonic()]

    def visit() -> None:
        while True:
            if answers(host, port):
                times.append(time.monotonic())
            time.sleep(0.05)

    threading.Thread(target=visit, daemon=True).start()
    subprocess.check_call(command, stdout=sys.stderr)
    end = time.monotonic()
    while times[-1] < end:
        assert time.monotonic() < end + 60, "the site stays down"
        time.sleep(0.01)
    print(f"{end - times[0]:.2f} {max(b - a for a, b in itertools.pairwise(times)):.2f}")


verb, first, second, *rest = sys.argv[1:]
if verb == "fill":
    fill(first, Path(second), int(rest[0]))
elif verb == "change":
    print(change(first, Path(second)) // 1024)
else:
    measure(first, int(second), rest)
