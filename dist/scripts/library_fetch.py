# SPDX-License-Identifier: Apache-2.0
"""Finds a library's locked files by their checksums, wherever they still are.

The places are a local directory, npm, a Debian mirror, Debian's snapshot archive, and the makers.
Only if none of them has a file does Debian's signed successor stand in.
"""

from __future__ import annotations

import fcntl
import functools
import http.client
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.parse
import urllib.request
from pathlib import Path

from library_lock import File, Library, Release, numbers

APT_HELPER = Path("/usr/lib/apt/apt-helper")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
SUITES = {"": ["trixie", "sid"], "-security": ["trixie-security"]}
LISTS_FRESH_SECONDS = 3600
LIST_ERRORS: list[str] = []  # why debian_releases() may have missed some


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, check=False)


@functools.cache
def mirror(kind: str) -> str:
    """The address of Debian's archive, or with "-security" of its security archive. May be ""."""
    given = os.environ.get("DEBIAN_MIRROR")
    if given is not None:
        return given and given.rstrip("/") + kind
    script = Path(__file__).with_name("debian-mirror")
    found = run(script, kind).stdout.strip().rstrip("/")
    return found or (mirror("") + kind if kind and mirror("") else "")


@functools.cache
def snapshot_archive() -> str:
    """The address of Debian's snapshot archive, which apt knows from version 2.7 on. May be ""."""
    given = os.environ.get("DEBIAN_SNAPSHOT")
    if given is not None or not shutil.which("apt-config"):
        return (given or "").rstrip("/")
    known = run("apt-config", "dump", "--format=%v", "Acquire::Snapshots::URI::Origin::Debian")
    return known.stdout.partition("/archive/")[0]


def debian_releases(name: str, store: Path) -> list[Release]:
    """What the mirror's signed lists have, oldest first. Leaves the machine's own lists alone."""
    if not mirror("") or not APT_HELPER.exists():
        LIST_ERRORS.append("This machine has no apt, or no Debian mirror.")
        return []
    apt = store.resolve() / "apt"
    sources = apt / "sources.list"
    (apt / "lists/partial").mkdir(parents=True, exist_ok=True)
    options = [
        f"-oDir::Etc::sourcelist={sources}",
        "-oDir::Etc::sourceparts=-",
        f"-oDir::State::lists={apt}/lists",
        f"-oDir::Cache={apt}",
        "-oAPT::Sandbox::User=root",
    ]
    with open(apt / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not sources.exists() or time.time() - sources.stat().st_mtime > LISTS_FRESH_SECONDS:
            lines = [
                f"deb-src [signed-by={KEYRING}] {mirror(kind)} {suite} main\n"
                for kind, suites in SUITES.items()
                for suite in suites
            ]
            sources.write_text("".join(lines))
            update = run("apt-get", *options, "--error-on=any", "update")
            if update.returncode != 0:
                LIST_ERRORS.append(update.stderr)
                os.utime(sources, (0, 0))
        records = run("apt-cache", *options, "showsrc", "--only-source", name).stdout
    releases = filter(None, map(read_record, records.split("\n\n")))
    return sorted(set(releases), key=age)


def read_record(record: str) -> Release | None:
    rows = re.findall(r"^ (\w{64}) \d+ (\S+\.(orig|debian)\.tar\.\w+)$", record, re.MULTILINE)
    files = {kind: File(name, sha256) for sha256, name, kind in rows}
    version = re.search(r"^Version: (?:\d+:)?(?:.*really)?([\d.]+\d)[-+]", record, re.MULTILINE)
    if len(files) < 2 or not version:
        return None
    return Release(version[1], files["orig"], files["debian"])


def is_stable_update(release: Release) -> bool:
    return bool(release.patches and re.search(r"deb\d+u", release.patches.name))


def age(release: Release) -> tuple[list[int], bool, list[int]]:
    """Orders releases. For one version, only Debian's updates of stable are sure to have fixes."""
    name = release.patches.name if release.patches else ""
    return numbers(release.version), is_stable_update(release), numbers(name)


def patch_releases(library: Library, store: Path) -> list[Release]:
    """Debian's successors that only fix bugs, oldest first."""
    series = numbers(library.release.version)[:2]
    return [
        release
        for release in debian_releases(library.name, store)
        if numbers(release.version)[:2] == series and age(release) > age(library.release)
    ]


def successors(library: Library, store: Path) -> list[Release]:
    """Debian's releases that may stand in for the locked release, the best first."""
    ours = numbers(library.release.version)
    of_series = sorted(patch_releases(library, store), key=is_stable_update)
    later = [
        release
        for release in debian_releases(library.name, store)
        if numbers(release.version)[0] == ours[0] and numbers(release.version)[:2] > ours[:2]
    ]
    return of_series[::-1] + sorted(later[::-1], key=lambda release: numbers(release.version)[:2])


class Fetcher:
    """Puts files into `store`, and only files with the right checksum."""

    def __init__(self, library: Library, store: Path) -> None:
        self.library = library
        self.store = store
        self.failures: list[str] = []

    def download(self, url: str, file: File, by_apt: bool) -> bool:
        part = self.store / f"{file.name}.part"
        try:
            if by_apt:  # with apt's proxies and logins
                options = ["-oAPT::Sandbox::User=root", "-oAcquire::Retries=2"]
                result = run(APT_HELPER, *options, "download-file", url, part)
                if result.returncode != 0:
                    raise OSError(result.stderr.split("\n")[0].split("  ", 1)[-1])
            else:
                with urllib.request.urlopen(url, timeout=60) as answer:
                    part.write_bytes(answer.read())
            if not file.is_at(part):
                raise OSError("its checksum is not the locked one")
        except (OSError, http.client.HTTPException) as error:
            self.failures.append(f"{url}: {error}")
            part.unlink(missing_ok=True)
            return False
        part.replace(self.store / file.name)
        return True

    def from_disk(self, file: File) -> bool:
        local = Path(os.environ.get("SOURCES") or "sources") / file.name
        if not file.is_at(self.store / file.name) and file.is_at(local):
            shutil.copyfile(local, self.store / file.name)
        return file.is_at(self.store / file.name)

    def from_debian(self, file: File) -> bool:
        name = self.library.name
        letter = name[:4] if name.startswith("lib") else name[0]
        path = f"main/{letter}/{name}/{urllib.parse.quote(file.name, safe='+')}"
        by_apt = APT_HELPER.exists() and "DEBIAN_MIRROR" not in os.environ
        return any(
            mirror(kind) and self.download(f"{mirror(kind)}/{pool}/{path}", file, by_apt)
            for kind, pool in (("", "pool"), ("-security", "pool/updates"))
        )

    def from_npm(self, file: File) -> bool:
        package = f"{self.library.npm}@{self.library.release.version}"
        if shutil.which("npm"):
            result = run("npm", "pack", "--pack-destination", self.store, package)
            why = result.stderr if result.returncode else "its checksum is not the locked one"
        else:
            why = "npm is not installed"
        self.failures.append(f"npm pack {package}: {why.strip()}")
        return file.is_at(self.store / file.name)

    def from_snapshot(self, file: File) -> bool:
        if not file.sha1 or not snapshot_archive():
            return False
        return self.download(f"{snapshot_archive()}/file/{file.sha1}", file, False)

    def has(self, file: File) -> bool:
        places = [self.from_npm] if self.library.npm else [self.from_debian, self.from_snapshot]
        return self.from_disk(file) or any(place(file) for place in places)

    def locked_source(self) -> File | None:
        """Debian's archive of the locked version, or else the makers'."""
        url, file = self.library.upstream_url, self.library.upstream_file
        if self.has(self.library.release.source):
            return self.library.release.source
        return file if url and (self.from_disk(file) or self.download(url, file, False)) else None

    def successor(self) -> Release | None:
        for newer in [] if self.library.npm else successors(self.library, self.store):
            if all(self.has(file) for file in newer.files):
                return newer
        self.failures += [f"no successor can be listed: {error}" for error in LIST_ERRORS]
        return None

    def fetch(self) -> Release:
        locked = self.library.release
        self.store.mkdir(parents=True, exist_ok=True)
        source = self.locked_source()
        patches = locked.patches if locked.patches and self.has(locked.patches) else None
        found = Release(locked.version, source, patches) if source else None
        if not found or (self.library.fixes and not patches):
            found = self.successor() or found
        if not found:
            names = " and ".join(file.name for file in locked.files)
            sys.exit(
                "\n  ".join([f"{self.library.name} cannot be downloaded:", *self.failures])
                + f"\nCheck the network. Or put {names} into a directory and give SOURCES=DIR, "
                "or name Debian's snapshot archive with DEBIAN_SNAPSHOT=URL."
            )
        return found
