#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A busy SQLite database, for tests that move and back up volumes.

ledger.py write DATABASE LOG   add numbered rows for ever, and append each committed number to LOG
ledger.py check DATABASE       print the last number; fail if the file is damaged or has a gap
"""

import sqlite3
import sys
import time


def write(db: sqlite3.Connection, log: str) -> None:
    db.execute("PRAGMA journal_mode = WAL")
    db.execute("PRAGMA wal_autocheckpoint = 10")
    db.execute("CREATE TABLE IF NOT EXISTS rows (n INTEGER PRIMARY KEY, filler BLOB)")
    with open(log, "a", buffering=1) as out:
        while True:
            row = db.execute("INSERT INTO rows (filler) VALUES (randomblob(2000))")
            print(row.lastrowid, file=out)
            time.sleep(0.01)


def check(db: sqlite3.Connection) -> None:
    assert db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    count, last = db.execute("SELECT count(*), max(n) FROM rows").fetchone()
    assert count == last
    print(last)


if __name__ == "__main__":
    connection = sqlite3.connect(sys.argv[2], isolation_level=None)
    if sys.argv[1] == "write":
        write(connection, sys.argv[3])
    else:
        check(connection)
