# SPDX-License-Identifier: Apache-2.0
"""What a database must hold at a time, by the client's own record of its commits."""

import json
from pathlib import Path
from typing import NamedTuple


class Change(NamedTuple):
    """It took effect between two times. Without an acknowledgement, `ended` is infinite."""

    begun: float
    ended: float
    kind: str  # add, remove, or restore
    facts: list[str]


class Ledger:
    """In a file, so that a day can return to an earlier day."""

    def __init__(self, path: Path) -> None:
        self.path = path
        path.touch()

    def note(self, change: Change) -> None:
        with self.path.open("a") as out:
            out.write(json.dumps(change) + "\n")

    def at(self, moment: float) -> tuple[set[str], set[str]]:
        """The facts that must hold, and those that may."""
        must: set[str] = set()
        may: set[str] = set()
        lines = self.path.read_text().splitlines()
        for change in sorted(Change(*json.loads(line)) for line in lines):
            if change.begun > moment:
                break
            facts, is_over = set(change.facts), change.ended <= moment
            if change.kind == "add":
                must, may = must | facts if is_over else must, may | facts
            elif change.kind == "remove":
                must, may = must - facts, may - facts if is_over else may
            else:
                must, may = (facts, facts) if is_over else (must & facts, may | facts)
        return must, may

    def check(self, moment: float, found: set[str]) -> None:
        must, may = self.at(moment)
        assert must <= found, f"the right rows: missing {sorted(must - found)}"
        assert found <= may, f"the right rows: too many {sorted(found - may)}"
        print(f"  {len(found)} facts are right, of which {len(found - must)} were uncertain")
