# SPDX-License-Identifier: Apache-2.0
"""What was seen of one run from outside, and the five rules that judge it. No I/O."""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

import outages
from outages import Span, Visit, clock
from plan import HTTP_TROUBLES, LOSSES, PROOFS, Run

VISIT_SECONDS = 3
WATCH_SECONDS = 120  # of an outage
HARM_SECONDS = 60  # twice the time in which a strict release returns
PAGES = ("front", "other")
PLACES = {  # as the product names them
    "named": "-data",
    "shared": "-data",
    "relative": r"local\.data",
    "absolute": "/srv/",
    "catalogue": "/db",
}


@dataclass
class Record:
    run: Run
    visits: dict[str, list[Visit]] = field(default_factory=lambda: defaultdict(list))  # by page
    events: dict[str, list[float]] = field(default_factory=lambda: defaultdict(list))  # of the app
    orders: dict[str, float] = field(default_factory=dict)  # when each was acknowledged
    looks: list[tuple[float, list[dict]]] = field(default_factory=list)  # the project's problems
    said: str = ""  # by all commands
    failures: list[str] = field(default_factory=list)  # of commands and releases
    passed: str = ""  # the report of a trial or proof that has passed
    given_up: Span | None = None  # a command was asked to lose the writes of this time, or said so
    rolled_back: float | None = None  # when the user asked for that
    explained: str = ""
    stored: set[str] = field(default_factory=set)
    works: bool = False  # in the end
    unguarded: "Record | None" = None  # the same run without the safeguards

    def outages(self) -> list[Span]:
        found = outages.find(visit for page in (*PAGES, "order") for visit in self.visits[page])
        crashes = self.events["crash"]
        if len(crashes) >= 3 and crashes[-1] - crashes[0] >= outages.OUTAGE_SECONDS:
            found.append((crashes[0], crashes[-1]))
        return found

    def failed_seconds(self, page: str, since: float = 0) -> int:
        failed = sum(at > since and not is_good for at, is_good in self.visits[page])
        return min(failed * VISIT_SECONDS, WATCH_SECONDS)

    def needs_comparison(self) -> bool:
        return self.run.has_guards and max(map(self.failed_seconds, PAGES)) > HARM_SECONDS

    def was_told(self, pattern: str) -> bool:
        causes = {problem["cause"] for _, problems in self.looks for problem in problems}
        return any(re.search(pattern, text) for text in (self.said, *causes))

    def lost_orders(self) -> list[str]:
        start, end = self.given_up or (0, 0)
        kept = [order for order, at in self.orders.items() if not start <= at <= end]
        return [] if self.run.data == "none" else [o for o in kept if o not in self.stored]


def alarms(problems: list[dict]) -> list[dict]:
    """Where images and backups are kept says nothing about a service."""
    return [
        problem
        for problem in problems
        if problem["severity"] != "notice" and not re.match("backup-|image-", problem["code"])
    ]


def no_silent_outage(r: Record) -> Iterator[str]:
    yield from outages.unreported(r.outages(), [at for at, found in r.looks if not alarms(found)])
    yield from outages.unexplained(r.outages(), r.explained)


def must_stop_update(run: Run, cause: str) -> bool:
    """A guard has to stop an update that loses a database, or whose restore point lacks data."""
    if (run.place, run.data) == ("layer", "sqlite"):
        return "would discard the database" in cause
    is_outside = run.place in ("named", "absolute", "shared", "catalogue")
    return is_outside and "a restore point would leave out" in cause


def is_rebuilding(run: Run, code: str) -> bool:
    """A restored database has neither a standby nor a base backup at first, and `status` must say so."""
    is_restored = run.data == "protected" and (run.returns_data or run.is_undo)
    return is_restored and code in ("standby-behind", "log-behind")


def no_false_alarm(r: Record) -> Iterator[str]:
    if r.run.trouble != "none":
        return
    may_refuse = r.run.place == "layer"
    yield from (f for f in r.failures if not (may_refuse and must_stop_update(r.run, f)))
    yield from re.findall(r"Warning:.*\bweb\b.*(?:answer|fail|crash).*", r.said)
    seen = [(at, p) for at, problems in reversed(r.looks) for p in alarms(problems)]
    first = {p["code"]: (at, p) for at, p in seen if not must_stop_update(r.run, p["cause"])}
    for code, (at, problem) in first.items():
        if not is_rebuilding(r.run, code):
            yield f"status had {code} of {problem['object']} at {clock(at)}: {problem['cause']}"


def guards_do_no_harm(r: Record) -> Iterator[str]:
    run = r.run
    has_own_volume = run.place not in ("none", "layer") and not run.has_database_server
    must_return = run.has_guards and run.path not in ("none", "undo") and not has_own_volume
    for page in PAGES:
        seconds = r.failed_seconds(page)
        if r.unguarded and seconds > r.unguarded.failed_seconds(page) + HARM_SECONDS:
            yield f"the {page} page failed for {seconds} s, but for {r.unguarded.failed_seconds(page)} s without guards"
        if run.trouble in HTTP_TROUBLES and must_return and seconds > HARM_SECONDS:
            yield f"a strict release let the {page} page fail for {seconds} s"
        if run.trouble in HTTP_TROUBLES and r.rolled_back:
            if (late := r.failed_seconds(page, r.rolled_back)) > HARM_SECONDS:
                yield f"the {page} page failed for {late} s after `rollback`"
    if run.trouble == "none" and not r.works:
        yield "the service has no trouble, and does not work in the end"
    is_killed = r.events["migrating"] and not r.events["migrated"] and not r.given_up
    if is_killed and not r.was_told("half.migrated|changed the schema"):
        yield "a migration was killed in silence"


def nothing_vanishes(r: Record) -> Iterator[str]:
    """Only a copy from before can bring back what the app has destroyed itself."""
    run = r.run
    if run.trouble in LOSSES and (not r.given_up or run.path in PROOFS):
        return
    keeps_container = run.path in ("none", "restart", "reboot")
    is_named = run.data == "files" or r.was_told(r"app\.db")
    if (run.place, run.path) == ("layer", "leave") and not r.was_told(r"/data\b"):
        yield "`leave` does not name the files that stay behind in the container"
    if run.place == "layer" and is_named and not keeps_container:
        return
    is_excused = r.was_told(rf"(left out|leaves? out|unsaved).*({PLACES.get(run.place, '/data')})")
    if (lost := r.lost_orders()) and not is_excused:
        yield f"{len(lost)} of {len(r.orders)} orders are gone, the first of {clock(r.orders[lost[0]])}"


def is_damage_invisible(run: Run) -> bool:
    """The product does not know the data's format, and neither the front page nor a check reads it."""
    is_mute = run.service in ("401", "404", "worker") and run.check != "real"
    return is_mute and run.data in ("files", "etcd") and run.trouble == "damaged"


def passed_is_true(r: Record) -> Iterator[str]:
    if not r.passed or re.search("tried without|has run without", r.passed):
        return
    if is_damage_invisible(r.run) and re.search(
        r"contents of .*(data|srv).* were not read", r.passed
    ):
        return
    if not r.works or r.events["crash"]:
        yield "the copy has passed, and the real service fails"
    # Nothing can count the orders in an unknown format, once the app has emptied its tables.
    has_new_files = r.run.data == "files" and (r.run.place == "layer" or r.run.trouble == "empty")
    is_unread = r.run.place == "layer" or "were not read" in r.passed
    is_unknown = has_new_files or (r.run.data == "etcd" and r.run.trouble in LOSSES)
    may_empty = r.run.engine == "redis" or (is_unknown and is_unread)
    if r.lost_orders() and not may_empty and not re.search("(is|become) empty", r.passed):
        yield f"the copy has passed, and the real service lacks {len(r.lost_orders())} orders"


RULES = {
    "outage": no_silent_outage,
    "alarm": no_false_alarm,
    "harm": guards_do_no_harm,
    "vanishes": nothing_vanishes,
    "passed": passed_is_true,
}
