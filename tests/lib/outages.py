# SPDX-License-Identifier: Apache-2.0
"""The rule "no silent outage", for all tests that have a visitor. No I/O.

A visit is (when it ended, whether it succeeded). A span is (start, end). Times are Unix seconds.
"""

import bisect
import re
import time
from collections.abc import Iterable, Iterator
from datetime import datetime

Visit = tuple[float, bool]
Span = tuple[float, float]

OUTAGE_SECONDS = 60
GRACE_SECONDS = 30  # for the news to reach `status` on a busy machine
PART_SECONDS = 15
MOSTLY = 0.7


def clock(seconds: float) -> str:
    return time.strftime("%T", time.gmtime(seconds))


def find(visits: Iterable[Visit]) -> list[Span]:
    """The spans of a minute or more, in each part of which the visitors have mostly failed."""
    visits = sorted(visits)
    spans: list[Span] = []
    for index, (at, is_good) in enumerate(visits):
        if is_good:
            continue
        part = visits[bisect.bisect(visits, (at - PART_SECONDS,)) : index + 1]
        failed = [when for when, was_good in part if not was_good]
        if len(failed) >= MOSTLY * len(part):
            goes_on = spans and at - spans[-1][1] < PART_SECONDS
            spans.append((spans.pop()[0] if goes_on else failed[0], at))
    return [(start, end) for start, end in spans if end - start >= OUTAGE_SECONDS]


def unreported(outages: list[Span], clean_looks: list[float]) -> Iterator[str]:
    """A visitor who gives up does so some time after the outage, so its last part is not judged."""
    for start, end in outages:
        due = start + OUTAGE_SECONDS + GRACE_SECONDS
        if silent := [at for at in clean_looks if due < at < end - PART_SECONDS]:
            yield f"status was clean at {clock(silent[0])}, in an outage from {clock(start)} to {clock(end)}"


def unexplained(outages: list[Span], explained: str) -> Iterator[str]:
    """`explained` is the output of `dcos compose explain`, whose periods follow an empty line."""
    periods = [
        [datetime.fromisoformat(text).timestamp() for text in times]
        for times in re.findall(r"\n\n.+ from (\S+Z) to (\S+Z)", explained)
    ]
    for start, end in outages:
        covered = sum(any(a <= at < b for a, b in periods) for at in range(int(start), int(end)))
        if covered < (end - start) / 2:
            yield f"explain omits the outage from {clock(start)} to {clock(end)}"
