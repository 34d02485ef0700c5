# SPDX-License-Identifier: Apache-2.0
"""verdicts.py VERDICT SINCE: judges the observers' lines from that time on. Prints each breach, and fails if there is one.

The test adds lines of its own to $WORK/weather.log:

    {"who": "look", "end": TIME, "clean": no problem, "instances": [the chat's tasks], "struck": the public address of the fault's target}
    {"who": "cut", "end": TIME}                     the target has lost its private network
    {"who": "loss", "start": TIME, "end": TIME}     the loss of orders from that time was announced
    {"who": "takeover", "start": TIME, "end": TIME} a copy of the uploads as of `start` took over at `end`
"""

import bisect
import contextlib
import itertools
import json
import os
import sys
import time
from collections import Counter
from pathlib import Path

import outages

WORK = Path(os.environ["WORK"])
# The product aims at 10 and 2 seconds. A busy machine needs more, and the faults of this kind last for minutes.
GRACE_SECONDS = 30
# A server that is cut off may take uploads until its lease of 20 seconds ends.
UPLOADS_SECONDS = 20 + GRACE_SECONDS


def read_lines():
    for name in "observers.log", "weather.log":
        for line in (WORK / name).read_text().splitlines():
            with contextlib.suppress(ValueError):  # the last line may be incomplete
                yield json.loads(line)


def lines_of(who):
    return [line for line in LINES if line["who"] == who and line["end"] > SINCE]


def clock(seconds):
    return time.strftime("%T", time.gmtime(seconds))


def one_truth():
    """The stored orders come on stdin."""
    stored = Counter(int(number) for number in sys.stdin)
    losses = lines_of("loss")
    acknowledged = [order for order in lines_of("buyer") if "error" not in order]
    asked = (WORK / "orders-asked").stat().st_mtime
    if not acknowledged:
        yield "no order was acknowledged"
    yield from (f"order {number} is doubled" for number, count in stored.items() if count > 1)
    for order in acknowledged:
        announced = any(x["start"] <= order["end"] and order["start"] <= x["end"] for x in losses)
        if order["order"] not in stored and order["end"] < asked and not announced:
            yield f"order {order['order']}, taken by {order['address']} at {clock(order['end'])}, is lost"


def uploads_are_kept():
    """The stored uploads come on stdin. A takeover may lose those after its snapshot, for a short time."""
    stored = {int(number) for number in sys.stdin}
    asked = (WORK / "orders-asked").stat().st_mtime
    acknowledged = [u for u in lines_of("uploader") if "error" not in u and u["end"] < asked]
    takeovers = lines_of("takeover")
    if not acknowledged:
        yield "no upload was acknowledged"
    for upload in acknowledged:
        if upload["upload"] not in stored and not any(
            t["start"] <= upload["end"]
            and upload["start"] <= min(t["end"], t["start"] + UPLOADS_SECONDS)
            for t in takeovers
        ):
            yield f"upload {upload['upload']}, taken at {clock(upload['end'])}, is lost"


def open_failures(attempts):
    """Each unbroken series of attempts in which an open server failed."""
    attempts = sorted(attempts, key=lambda a: (a["address"], a["start"]))
    for (_, fails), series in itertools.groupby(
        attempts, lambda a: (a["address"], a["open"] and "error" in a)
    ):
        if fails:
            yield list(series)


def open_means_serving():
    """The majority stays open when only a cut-off server has the database, so that server's orders do not count."""
    struck = {look["struck"] for look in lines_of("look")}
    for who, ignored in ("visitor", set()), ("buyer", struck), ("uploader", struck):
        attempts = lines_of(who)
        served = [a["start"] for a in attempts if "error" not in a and a["address"] not in ignored]
        served.sort()
        for series in open_failures(attempts):
            in_vain = [
                a
                for a in series
                if bisect.bisect(served, a["start"] - 1) < bisect.bisect(served, a["start"] + 1)
            ]
            gaps = (b["start"] - a["start"] for a, b in itertools.pairwise(in_vain))
            # In a long gap no server has served, as between the two ends of an outage.
            if sum(gap for gap in gaps if gap <= GRACE_SECONDS) > GRACE_SECONDS:
                first, last = in_vain[0], in_vain[-1]
                yield (
                    f"{first['address']} was open and failed each {who} from {clock(first['start'])} "
                    f"to {clock(last['start'])}, while another server served: {last['error']}"
                )


def find_outages():
    attempts = lines_of("visitor") + lines_of("buyer")
    return outages.find((a["end"], "error" not in a) for a in attempts)


def outages_are_reported():
    clean_looks = [look["end"] for look in lines_of("look") if look["clean"]]
    return outages.unreported(find_outages(), clean_looks)


def outages_are_explained():
    """The output of `dcos compose explain` comes on stdin."""
    return outages.unexplained(find_outages(), sys.stdin.read())


def nobody_waits():
    """Connections through the fault's target count only after the fault, as nothing can reach that server before.

    An instance there that answers a visitor after a private cut was reached through that server's edge too.
    """
    cut = min((line["end"] for line in lines_of("cut")), default=float("inf"))
    looks = lines_of("look")
    first_seen = {}
    for line in lines_of("held"):
        index = bisect.bisect(looks, line["end"], key=lambda look: look["end"])
        if not 0 < index < len(looks):
            continue
        before, after = looks[index - 1], looks[index]
        live = set(before["instances"] + after["instances"])
        holder = line.get("holder") or line["address"]
        if holder == before["struck"] or ("holder" in line and holder not in live):
            continue
        for instance in set(line["held"]) - live:
            if before["struck"] and line.get("opened", {}).get(instance, 0) > cut:
                continue
            since = first_seen.setdefault((holder, instance), line["end"])
            if since and line["end"] - since > GRACE_SECONDS:
                first_seen[holder, instance] = None
                yield f"{holder} holds a connection to {instance}, which was given up before {clock(since)}"


def working_addresses():
    failed = set()
    addresses = {line.split()[0] for line in (WORK / "hosts").read_text().splitlines()}
    for who in ["visitor", "buyer"] + ["uploader"] * (WORK / "has-uploads").exists():
        good = {a["address"] for a in lines_of(who) if "error" not in a and a["start"] > SINCE}
        failed |= addresses - good
    return addresses - failed, failed


def all_serve():
    yield from (f"{address} does not serve" for address in working_addresses()[1])


def some_serve():
    if not working_addresses()[0]:
        yield "no address serves all kinds of visitors"


def alerts_have_ended():
    """Spare machines, which have the last digit 5, are not the cluster."""
    last = {}
    for line in lines_of("pager"):
        if not line["sender"].endswith("5"):
            for alert in json.loads(line["message"])["alerts"]:
                last[alert["kind"], alert["object"], alert["topic"]] = alert
    for alert in last.values():
        if alert["status"] == "firing":
            yield f"the alert {alert['code']} of {alert['object']} remains: {alert['cause']}"


def stranger_gets_nothing():
    yield from (f"a stranger got {x['error']}" for x in lines_of("stranger") if "error" in x)


SINCE = float(sys.argv[2])
LINES = list(read_lines())
breaches = list(globals()[sys.argv[1]]())
print(*breaches[:10], sep="\n", end="\n" if breaches else "")
sys.exit(f"{len(breaches)} in all" if len(breaches) > 10 else bool(breaches))
