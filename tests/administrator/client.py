# SPDX-License-Identifier: Apache-2.0
"""The administrator's tools, and a buyer who commits all the time."""

import math
import subprocess
import threading
import time
from collections.abc import Callable

from model import Change, Ledger

PSQL = [
    "psql",
    "-XqAt",
    "--set=ON_ERROR_STOP=1",
    "host=192.168.65.111,192.168.65.112 user=owner dbname=shop sslmode=disable connect_timeout=3"
    " tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1",
]


class CommandError(AssertionError):
    pass


def run(*words: str, script: str = "", with_notes: bool = False) -> str:
    done = subprocess.run(
        words, input=script, capture_output=True, text=True, timeout=600, check=False
    )
    if done.returncode != 0:
        raise CommandError(f"{' '.join(words)} {script}\n{done.stdout}{done.stderr}")
    return done.stdout + (done.stderr if with_notes else "")


def sql(script: str, port: int = 5432) -> str:
    return run(*PSQL, f"--port={port}", script=script).strip()


def eventually(what: str, holds: Callable[[], object], seconds: int = 180) -> None:
    end, last = time.monotonic() + seconds, ""
    while time.monotonic() < end:
        try:
            if holds():
                return
        except CommandError as error:
            last = str(error)
        time.sleep(0.5)
    raise AssertionError(f"{what}\n{last}")


def dcos(*words: str, with_notes: bool = False) -> str:
    """Repeats a command that a scheduled backup is in the way of."""
    for _ in range(60):
        try:
            return run("dcos", *words, with_notes=with_notes)
        except CommandError as error:
            if "try again when it is done" not in str(error):
                raise
        time.sleep(1)
    return run("dcos", *words, with_notes=with_notes)


class Buyer(threading.Thread):
    def __init__(self, ledger: Ledger) -> None:
        super().__init__(daemon=True)
        self.ledger = ledger
        self.pause = threading.Lock()
        self.acknowledged = 0.0  # when the last acknowledged order began

    def buy(self, session: "subprocess.Popen[bytes]") -> bool:
        assert session.stdin
        assert session.stdout
        with self.pause:
            begun = time.time()
            order = int(begun * 1e6)
            try:
                session.stdin.write(b"INSERT INTO orders VALUES (%d);\n\\echo done\n" % order)
            except BrokenPipeError:
                return False
            is_done = session.stdout.readline() == b"done\n"
            ended = time.time() if is_done else math.inf
            self.ledger.note(Change(begun, ended, "add", [f"order {order}"]))
            self.acknowledged = begun if is_done else self.acknowledged
            return is_done

    def run(self) -> None:
        pipe = subprocess.PIPE
        while True:
            # A commit that was cut off while it waited for the standby prints a warning first.
            with subprocess.Popen(
                PSQL, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, bufsize=0
            ) as session:
                while self.buy(session):
                    time.sleep(0.2)
            time.sleep(0.5)

    def goes_on(self) -> None:
        now = time.time()
        eventually("protection does no harm: commits stop", lambda: self.acknowledged > now, 90)
