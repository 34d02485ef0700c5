# SPDX-License-Identifier: Apache-2.0
"""plan.py SEED: prints a layout and its rounds. Five seeds in a row have every layout and every fault.

plan.py LAYOUT ROUND... prints them again, or says why one of them is impossible.
A round is FAULT:TARGET:MOMENT:REPAIR. REPAIR says when a physical remedy takes effect: `late` is
after the cluster has given the machine up, so that the operator has to do without it.
With PROTECT=yes, a seed has three servers and two rounds, and thirteen seeds have the further faults too.
"""

import os
import random
import sys

LAYOUTS = ["one", "two", "three", "three-public", "three-agent"]
ROLES = ["master", "agent", "edge", "lb", "dns", "log", "registry"]
SETTINGS = ["directory", "address", "log", "port"]
# The variants of a fault count as one value.
FAULTS = [
    ["power-cut"],
    ["private-cut"],
    ["private-cut-in", "private-cut-out"],
    ["public-cut"],
    ["frozen"],
    ["disk-full"],
    ["disk-back"],
    ["clone"],
    ["new-address"],
    [f"dead-{role}" for role in ROLES],
    [f"setting-{setting}" for setting in SETTINGS],
    ["restore-nearby"],
    ["ctrl-c"],
]
TARGETS = ["leader", "follower", "database", "backups", "terminal"]
MOMENTS = ["idle", "release", "backup", "move", "drain", "upgrade"]
REPAIRS = ["soon", "late"]
ROUNDS = 4
SHORTAGES = ["no-bytes", "no-inodes", "no-processes"]
GROUP = LAYOUTS
if os.environ.get("PROTECT") == "yes":
    FAULTS += [
        ["disk-read-only"],
        ["disk-hung"],
        ["database-hung"],
        ["link-cut"],
        ["packet-loss"],
        ["private-down"],
        ["no-room"],
        *([shortage] for shortage in SHORTAGES),
        ["tunnel-blocked"],
        ["large-packets"],
        ["all-reboot"],
    ]
    TARGETS.append("standby")
    ROUNDS = 2
    GROUP = ["three", "three-public", "three", "three-agent"] * 3 + ["three"]


def objection(layout, fault, target, moment, repair):
    tables = LAYOUTS, sum(FAULTS, []), TARGETS, MOMENTS, REPAIRS
    for value, table in zip((layout, fault, target, moment, repair), tables, strict=True):
        if value not in table:
            return f"'{value}' is none of {', '.join(table)}"
    if fault.startswith("private") and layout in ("one", "three-public"):
        return "this layout has no private network"
    if layout == "one" and (target == "follower" or moment in ("move", "drain")):
        return "that needs a second server"
    if fault == "ctrl-c" and moment == "idle":
        return "there is no command to interrupt"
    if fault in ("database-hung", "no-room") and target != "database":
        return "that fault needs the target database"
    if fault in SHORTAGES and target not in ("database", "standby"):
        return "that fault needs the target database or standby"
    if fault == "frozen" and repair == "soon":
        return "a machine is frozen for minutes, so its repair is late"
    return None


def is_new(variants, hand):
    return all(each.split(":")[0] not in variants for each in hand)


def deal(seed):
    """Deals all faults to the layouts of the seed's group, and fills each hand at random."""
    group, place = divmod(seed - 1, len(GROUP))
    dice = random.Random(group)
    starved = ["database", "standby"][group % 2]
    hands = [(layout, []) for layout in GROUP]
    faults = [variants for _ in range(3) for variants in dice.sample(FAULTS, len(FAULTS))]
    for variants in faults:
        for layout, hand in sorted(hands, key=lambda each: (len(each[1]), dice.random())):
            choices = [
                (fault, target, moment, repair)
                for fault in variants
                for target in ([starved] if fault in SHORTAGES else TARGETS)
                for moment in MOMENTS
                for repair in REPAIRS
                if not objection(layout, fault, target, moment, repair)
            ]
            if choices and len(hand) < ROUNDS and is_new(variants, hand):
                hand.append(":".join(dice.choice(choices)))
                break
    return GROUP[place], *hands[place][1]


plan = deal(int(sys.argv[1])) if sys.argv[1].isdigit() else sys.argv[1:]
for each in plan[1:]:
    if each.count(":") != 3:
        sys.exit(f"{each}: write a round as FAULT:TARGET:MOMENT:REPAIR")
    if why := objection(plan[0], *each.split(":")):
        sys.exit(f"{plan[0]} {each}: {why}")
print(*plan)
