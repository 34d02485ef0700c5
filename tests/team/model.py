# SPDX-License-Identifier: Apache-2.0
"""What the manual promises about a project that several people change. No I/O."""

from dataclasses import dataclass, replace

VARIABLES = ("KEY", "DB_PASSWORD", "REGION")
NO_NOTE = "unedited"


class Broken(Exception):
    """The product has broken a rule."""


def must(holds: object, rule: str, detail: object) -> None:
    if not holds:
        raise Broken(f"{rule}: {detail}")


@dataclass(frozen=True)
class Commit:
    number: int  # the history is linear
    sha: str
    site: str  # the name of the service with the domain
    is_broken: bool


@dataclass(frozen=True)
class Version:
    commit: Commit
    values: dict[str, str]
    has_worker: bool = True  # it comes from a second Compose file, and has the volume
    note: str = NO_NOTE  # edits in the page change it
    is_down: bool = False

    def reports(self) -> dict[str, str]:
        """What each service says about its code and variables."""
        line = " ".join(
            [f"code{self.commit.number}", self.note, *(self.values[name] for name in VARIABLES)]
        )
        services = [self.commit.site, "worker"] if self.has_worker else [self.commit.site]
        return {} if self.is_down else dict.fromkeys(services, line)

    def with_values(self, **values: str) -> "Version":
        return replace(self, values=self.values | values)

    def shipping(self, commit: Commit) -> "Version":
        return replace(self, commit=commit, note=NO_NOTE, is_down=False)


def rollbacks(now: Version, then: Version, flag: str) -> list[Version]:
    """The versions that a rollback may bring."""
    if flag == "--code-only":
        return [replace(then, values=now.values)]
    if flag:
        return [then]
    kept = then.with_values(DB_PASSWORD=now.values["DB_PASSWORD"])
    return [kept] if then.commit != now.commit else [kept, then]


def losses(before: Version, after: Version) -> list[str]:
    """The words that warnings must have when files replace what runs."""
    words = []
    if after.commit.number < before.commit.number:
        words.append(before.commit.sha[:8])
    if before.note != after.note and not before.is_down:
        words.append("NOTE")
    return words
