# SPDX-License-Identifier: Apache-2.0
"""One day of an administrator: some chores and a fault, chosen by a seed, and then a restore."""

import json
import os
import random
import re
import shutil
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from client import Buyer, CommandError, dcos, eventually, run, sql
from model import Change, Ledger

WORK = Path(os.environ["WORK"])
VOLUME = "/shop/rows"
FACTS = r"""
SELECT 'order ' || id FROM orders;
SELECT 'database ' || datname FROM pg_database WHERE datname LIKE 'x%' AND datconnlimit <> -2;
SELECT 'role ' || rolname FROM pg_roles WHERE rolname LIKE 'x%';
SELECT format('SELECT %L || count(*) FROM %I', 'table ' || tablename || ' ', tablename)
  FROM pg_tables WHERE tablename LIKE 'x%' \gexec
"""
RIGHT_PASSWORD = "ALTER ROLE shop PASSWORD 'secret'; SELECT 1"

dice = random.Random(int(sys.argv[1]))
ledger = Ledger(WORK / "ledger")
buyer = Buyer(ledger)
regrets: list[float] = []  # the moments before something was dropped

# ---- chores ----


def change(kind: str, fact: str, script: str) -> None:
    begun = time.time()
    sql(script)
    ledger.note(Change(begun, time.time(), kind, [fact]))


def new_name() -> str:
    return f"x{time.time_ns()}"


def drop(fact: str) -> None:
    """Nothing commits in between, as clients must disconnect first."""
    with buyer.pause:
        regrets.append(time.time())
        change("remove", fact, "DROP " + " ".join(fact.split()[:2]))


def write_file(name: str, *lines: str) -> None:
    rows = ", ".join(f"('{line}')" for line in lines)
    sql(f"COPY (VALUES {rows}) TO '{os.environ['POSTGRES_DATA']}/{name}'")


def import_table(rows: int = 20000) -> str:
    name = new_name()
    query = f"SELECT n, repeat('x', 250) FROM generate_series(1, {rows}) n"
    change("add", f"table {name} {rows}", f"CREATE TABLE {name} AS {query}")
    return f"table {name} {rows}"


def drop_table() -> None:
    tables = sorted(fact for fact in sql(FACTS).splitlines() if fact.startswith("table"))
    drop(tables[0] if tables else import_table(100))


def drop_database() -> None:
    name = new_name()
    change("add", f"database {name}", f"CREATE DATABASE {name} TEMPLATE postgres")
    drop(f"database {name}")


def idle() -> None:
    with buyer.pause:
        time.sleep(3)


def add_user() -> None:
    name = new_name()
    change("add", f"role {name}", f"CREATE ROLE {name} LOGIN PASSWORD 'other'")


def change_setting() -> None:
    setting = dice.choice(
        ["idle_session_timeout = '5s'", "wal_compression = on", "max_locks_per_transaction = 99"]
    )
    sql(f"ALTER SYSTEM SET {setting}; SELECT pg_reload_conf()")


def include_file() -> None:
    name = f"{new_name()}.conf"
    write_file(name, "work_mem = 5MB")
    sql(f"COPY (SELECT 'include ''{name}''') TO PROGRAM 'cat >>postgresql.conf'")
    sql("SELECT pg_reload_conf()")


def replace_access_rules() -> None:
    rules = ["local all all", "local replication all", "host all all all"]
    write_file("pg_hba.conf", *(f"{rule} scram-sha-256" for rule in rules))
    sql("SELECT pg_reload_conf()")


CHORES = [
    import_table,
    drop_table,
    drop_database,
    idle,
    add_user,
    change_setting,
    include_file,
    replace_access_rules,
]

# ---- faults, during which the second chore is done ----


def volume() -> dict[str, Any]:
    found: dict[str, Any] = json.loads(dcos("volume", "show", "--json", VOLUME))[0]
    return found


@contextmanager
def cut_off(node: str) -> Iterator[None]:
    run("ip", "link", "set", f"dcos0-{node}", "down")
    try:
        yield
    finally:
        run("ip", "link", "set", f"dcos0-{node}", "up")


@contextmanager
def switchover() -> Iterator[None]:
    await_no_problems()
    dcos("volume", "takeover", "--yes", VOLUME)
    yield


@contextmanager
def failover() -> Iterator[None]:
    await_no_problems()
    old = volume()["node"]
    with cut_off(f"a{old[-1]}"):
        eventually('"No problems" is true: no takeover', lambda: volume()["node"] != old)
    yield


@contextmanager
def paused_store() -> Iterator[None]:
    await_no_problems()
    dcos("backup", "schedule", "--pause")
    try:
        if dice.random() < 0.5:
            dcos("volume", "takeover", "--yes", VOLUME)
        yield
    finally:
        dcos("backup", "schedule", "--resume")


@contextmanager
def absent_store() -> Iterator[None]:
    with cut_off("p1"):
        yield
        eventually("the store's absence is not noticed", log_lags)


@contextmanager
def full_store() -> Iterator[None]:
    store = str(WORK / "backups")

    def shrink() -> bool:
        return not run("mount", "-o", f"remount,size={shutil.disk_usage(store).used}", store)

    eventually("the store cannot be filled", shrink)
    try:
        sql("SELECT pg_switch_wal()")
        yield
        eventually("the full store is not noticed", log_lags)
    finally:
        run("mount", "-o", "remount,size=4g", store)


@contextmanager
def changed_password() -> Iterator[None]:
    replace_access_rules()
    sql("ALTER ROLE shop PASSWORD 'forgotten'")
    try:
        sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename <> 'owner'")
        yield
    finally:
        sql(RIGHT_PASSWORD)


@contextmanager
def retention() -> Iterator[None]:
    dcos("backup", "schedule", "--keep", "1", "--now")
    yield
    dcos("backup", "schedule", "--keep", "2")


FAULTS = [switchover, failover, paused_store, absent_store, full_store, changed_password, retention]

# ---- the rules ----


def log_lags() -> bool:
    log = volume()["replicas"][1]
    return bool(log["state"] != "FOLLOWING" or log["behind_us"] > 5e6)


def await_no_problems() -> None:
    now_us = time.time() * 1e6

    def has_caught_up() -> bool:
        copies = volume()["replicas"]
        states = [copy["state"] for copy in copies if copy["as_of_us"] > now_us + 1e6]
        if states != ["IN_SYNC", "FOLLOWING"]:
            raise CommandError(copies)
        return True

    eventually("the copies do not catch up", has_caught_up)
    if "error" in json.loads(dcos("backup", "schedule", "--json"))["status"]:
        dcos("backup", "create")  # the remedy for a backup that has met the fault
    eventually("a problem stays", lambda: dcos("status"))


def listed_times() -> list[tuple[float, float]]:
    found = re.findall(r"any time from (\S+) to (\S+)", dcos("backup", "list", with_notes=True))
    return [
        (datetime.fromisoformat(first).timestamp(), datetime.fromisoformat(last).timestamp())
        for first, last in found
    ]


def is_listed(moment: float) -> bool:
    return any(first <= moment <= last for first, last in listed_times())


def choose_time() -> float | None:
    """None: the latest."""
    stretches = listed_times()
    assert stretches, '"No problems" is true: no time is listed'
    if regrets and is_listed(regrets[-1]):
        return regrets.pop()
    first, last = dice.choice([max(stretches), dice.choice(stretches)])
    return dice.choice([None, first, last, dice.uniform(first, last), dice.uniform(first, last)])


def read_other_volume() -> list[str]:
    file = WORK / "earlier.yaml"
    file.write_text((WORK / "shop/compose.yaml").read_text().replace("5432:", "5433:"))
    compose = ["compose", "-p", "earlier", "-f", str(file)]
    dcos(*compose, "up", "-d")
    eventually("the restored database does not answer", lambda: sql("SELECT 1", 5433))
    found = sql(FACTS, 5433).splitlines()
    dcos(*compose, "stop")
    return found


def restore(in_place: bool) -> None:
    target = [] if in_place else ["--to", "/earlier/rows", "--node", "a1"]
    moment, begun = choose_time(), time.time()
    when = datetime.fromtimestamp(moment, UTC).isoformat() if moment else "latest"
    print("restore to", when)
    try:
        said = dcos("backup", "restore", "--yes", VOLUME, "--at", when, *target)
    except CommandError:
        if not moment or is_listed(moment):
            raise
        restore(in_place)  # retention has taken that time meanwhile
        return
    print(said)
    if in_place:
        eventually("the restored database does not answer", lambda: sql(RIGHT_PASSWORD))
        found = sql(FACTS).splitlines()
        ledger.note(Change(begun, time.time(), "restore", found))
    else:
        found = read_other_volume()
    assert "Checked" in said
    ledger.check(moment or begun, set(found))


def main() -> None:
    buyer.start()
    await_no_problems()
    fault = FAULTS[int(sys.argv[1]) % len(FAULTS)]
    for chore, during in zip(dice.sample(CHORES, 3), [None, fault, None], strict=True):
        print(time.strftime("%T"), chore.__name__, during.__name__ if during else "")
        with during() if during else nullcontext():
            buyer.goes_on()
            eventually("the database does not answer", lambda: sql("SELECT 1"))
            chore()
            buyer.goes_on()
    buyer.pause.acquire()
    ledger.check(time.time(), set(sql(FACTS).splitlines()))
    await_no_problems()
    restore(in_place=int(sys.argv[1]) % 4 == 2)


main()
