# SPDX-License-Identifier: Apache-2.0
"""Reads dist/libraries.lock, which explains its own keys."""

from __future__ import annotations

import configparser
import hashlib
import re
from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True)
class File:
    name: str
    sha256: str
    sha1: str = field(default="", compare=False)

    def is_at(self, path: Path) -> bool:
        return path.is_file() and hashlib.sha256(path.read_bytes()).hexdigest() == self.sha256

    def __str__(self) -> str:
        return f"{self.name} {self.sha256} {self.sha1}".rstrip()


@dataclass(frozen=True)
class Release:
    version: str
    source: File
    patches: File | None

    @property
    def files(self) -> list[File]:
        return [self.source, self.patches] if self.patches else [self.source]


@dataclass(frozen=True)
class Library:
    name: str
    release: Release
    licence: str
    notice: str
    npm: str
    carrier: str  # the library whose source has this one; usually itself
    skip: list[str]
    fixes: list[str]
    upstream_url: str
    upstream_file: File
    releases: str


def numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


def read_lock(path: Path) -> dict[str, Library]:
    lock = configparser.ConfigParser(interpolation=None)
    lock.read_string(path.read_text())
    libraries = {}
    for name in lock.sections():
        row = lock[name]
        carrier = row.get("part-of", name)
        source = File(*lock[carrier]["source"].split())
        patches = File(*row["patches"].split()) if "patches" in row else None
        url, _, sha256 = row.get("upstream", "").partition(" ")
        libraries[name] = Library(
            name=name,
            release=Release(row["version"], source, patches),
            licence=row["licence"],
            notice=row.get("notice", ""),
            npm=row.get("npm", ""),
            carrier=carrier,
            skip=row.get("skip", "").split(),
            fixes=row.get("fixes", "").split(),
            upstream_url=url,
            upstream_file=File(f"{name}-{Path(url).name}", sha256) if sha256 else source,
            releases=row.get("releases", ""),
        )
    return libraries
