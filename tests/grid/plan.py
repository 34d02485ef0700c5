# SPDX-License-Identifier: Apache-2.0
"""plan.py [SEED]: prints runs in which every sensible pair of values from two rows occurs. No I/O."""

import itertools
import random
import sys
from typing import NamedTuple

HTTP_TROUBLES = ("500", "500-front", "500-behind", "hangs")
MIGRATIONS = ("migrates-slowly", "migrates-crashes")
LOSSES = ("empty", "damaged")
PASSWORDS = ("password", "password-down", "password-undo", "password-proof")
PROOFS = ("proof", "own-proof")
# Most runs get the first value of a row. That is the cheapest, or the default.
ROWS = {
    "service": ("plain", "login", "401", "404", "hostname", "polls", "slow", "worker"),
    "check": ("none", "real", "passes"),
    "data": (
        *"none files sqlite redis locked-redis etcd".split(),
        *"postgres deep-postgres mariadb mongodb protected".split(),
    ),
    "place": tuple(
        "none volume named relative absolute layer late shared nested catalogue".split()
    ),
    "source": ("image", "build", "shared-build", "dockerfile"),
    "path": (
        *"none restart up again env page push amend rollback trial auto undo".split(),
        *"export leave restore reboot recovery".split(),
        *PASSWORDS,
        *PROOFS,
    ),
    "trouble": ("none", *HTTP_TROUBLES, "crashes", "crashes-later", *MIGRATIONS, *LOSSES, "unfit"),
    "settings": ("defaults", "off"),
}


class Run(NamedTuple):
    service: str
    check: str
    data: str
    place: str
    source: str
    path: str
    trouble: str
    settings: str

    def __str__(self) -> str:
        return ":".join(self)

    @property
    def engine(self) -> str:
        """A locked Redis has a password, and a deep PostgreSQL has the layout of version 18.

        The product knows nothing of etcd.
        """
        return self.data.split("-")[-1]

    @property
    def has_database_server(self) -> bool:
        return self.data not in ("none", "files", "sqlite")

    @property
    def is_costly(self) -> bool:
        is_heavy = self.engine in ("postgres", "mariadb", "mongodb", "protected")
        return self.source != "image" or is_heavy

    @property
    def is_undo(self) -> bool:
        return self.path in ("undo", "password-undo")

    @property
    def has_first_step(self) -> bool:
        """A service runs once before the app, and fails unless the data is ready for it."""
        has_file = self.source != "dockerfile"
        return has_file and (self.path in PASSWORDS[1:] or self.trouble == "unfit")

    @property
    def needs_backup(self) -> bool:
        return self.path in ("restore", "recovery", *PASSWORDS, *PROOFS) and not self.is_undo

    @property
    def returns_data(self) -> bool:
        return self.needs_backup or self.path in ("export", "leave")

    @property
    def has_guards(self) -> bool:
        return self.settings == "defaults"


def makes_sense(r: Run) -> bool:
    """Each line has a condition, and what that condition demands."""
    alone = ("catalogue",) if r.has_database_server else ("none", "volume", "layer")
    demands = (
        (True, (r.data == "none") == (r.place == "none")),
        (r.place == "layer", not r.has_database_server),
        # The data has no volume until the second version.
        (r.place == "late", r.path in ("up", "push") and r.trouble == "none" and r.data != "files"),
        (r.place == "catalogue", r.data in ("postgres", "protected")),
        (r.data == "protected", r.place in ("volume", "named", "relative", "catalogue")),
        # The image has a VOLUME, and the file mounts the directory above that.
        (r.place == "nested", r.data in ("mariadb", "mongodb")),
        (r.source == "dockerfile", r.place in alone),
        (r.source == "dockerfile", r.path not in ("up", "again", "page", "trial", "password-down")),
        (r.path == "auto", r.source == "image"),
        (r.is_undo or r.returns_data, r.data != "none"),
        (r.path == "export", r.place not in ("absolute", "layer")),
        (r.path == "leave", r.place != "absolute"),
        (r.returns_data, r.trouble in ("none", *LOSSES)),
        (r.path in ("restart", "reboot", "amend", "leave", *PASSWORDS), r.trouble == "none"),
        (r.path in PASSWORDS, r.engine in ("postgres", "protected")),
        # The old version's first step refuses the data that an undo has brought back.
        (r.trouble == "unfit", r.path == "undo" and r.has_first_step),
        (r.trouble == "unfit", r.place == "volume" and r.data in ("files", "postgres")),
        (r.trouble in MIGRATIONS + LOSSES, r.place not in ("none", "layer")),
        (r.trouble in (*MIGRATIONS, "empty"), r.path != "none"),
        (r.trouble in HTTP_TROUBLES, r.service != "worker"),
        (r.trouble == "500-behind", r.service == "login"),
    )
    return all(demand for condition, demand in demands if condition)


def parse(text: str) -> Run:
    values = text.split(":")
    if len(values) != len(ROWS):
        sys.exit(f"'{text}' is no run; write {':'.join(ROWS).upper()}")
    for (row, known), value in zip(ROWS.items(), values, strict=True):
        if value not in known:
            sys.exit(f"'{value}' is no {row}; choose from {', '.join(known)}")
    if not makes_sense(Run(*values)):
        sys.exit(f"the values of '{text}' do not fit together; see makes_sense in plan.py")
    return Run(*values)


def pairs_of(run: Run) -> set:
    return set(itertools.combinations(enumerate(run), 2))


def improve(run: Run, wanted: tuple, missing: set) -> Run:
    """Changes two values at a time, so that the run keeps the wanted pair and gains missing ones."""
    free = [row for index, row in enumerate(ROWS) if index not in dict(wanted)]
    for one, other in itertools.combinations(free, 2):
        changed = (run._replace(**{one: a, other: b}) for a in ROWS[one] for b in ROWS[other])
        run = max(filter(makes_sense, changed), key=lambda r: len(pairs_of(r) & missing))
    return run


def generate(seed: int) -> list[Run]:
    examples = {}
    for run in filter(makes_sense, map(Run._make, itertools.product(*ROWS.values()))):
        examples.update(dict.fromkeys(pairs_of(run), run))
    missing, order, runs = set(examples), sorted(examples), []
    random.Random(seed).shuffle(order)
    for pair in order:
        if pair in missing:
            runs.append(improve(examples[pair], pair, missing))
            missing -= pairs_of(runs[-1])
    assert not missing
    return runs


if __name__ == "__main__":
    print(*generate(int(sys.argv[1]) if sys.argv[1:] else 1), sep="\n")
