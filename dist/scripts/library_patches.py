# SPDX-License-Identifier: Apache-2.0
"""Chooses and applies the patches of a library: Debian's, and ours from dist/patches.

Each of our patches names the versions that need it, in one of these lines:

    Versions: all
    Versions: below 3.6.8
    Versions: all that it fits        (the library also works without the patch)
"""

import fnmatch
import re
import subprocess
import sys
import tarfile
from dataclasses import dataclass
from pathlib import Path

from library_lock import Library, Release, numbers

VERSIONS = re.compile(rb"^Versions: (?:all(?P<optional> that it fits)?|below (?P<end>\S+))$", re.M)


@dataclass(frozen=True)
class Patch:
    name: str
    text: bytes
    is_optional: bool = False

    def run(self, tree: Path, *flags: str) -> bool:
        command = ["patch", "-sfp1", *flags]
        return subprocess.run(command, cwd=tree, input=self.text, check=False).returncode == 0

    def apply(self, tree: Path, library: str) -> bool:
        """False if the patch is optional and was left out."""
        if self.is_optional and not self.run(tree, "--dry-run"):
            print(f"note: {library} is built without the optional {self.name}, which does not fit.")
            return False
        if not self.run(tree):
            sys.exit(
                f"{self.name} does not fit {library}. Update the patch, "
                "or provide the locked files with SOURCES=DIR or DEBIAN_SNAPSHOT=URL."
            )
        return True


def debian_patches(library: Library, release: Release, store: Path) -> list[Patch]:
    if not release.patches:
        return []
    with tarfile.open(store / release.patches.name) as tar:
        files = {m.name: f.read() for m in tar if m.isfile() and (f := tar.extractfile(m))}
    series = files.get("debian/patches/series", b"").decode()
    return [
        Patch(name, files[f"debian/patches/{name}"])
        for name in re.findall(r"^[^#\s]+", series, re.MULTILINE)
        if not any(fnmatch.fnmatch(name, pattern) for pattern in library.skip)
    ]


def own_patches(folder: Path, version: str) -> list[Patch]:
    patches = []
    for path in sorted(folder.glob("*.patch")):
        text = path.read_bytes()
        versions = VERSIONS.search(text)
        if not versions:
            sys.exit(f"{path} names no versions. Add a line such as 'Versions: all'.")
        if not versions["end"] or numbers(version) < numbers(versions["end"].decode()):
            patches.append(Patch(path.name, text, bool(versions["optional"])))
    return patches
