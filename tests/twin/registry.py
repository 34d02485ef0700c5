# SPDX-License-Identifier: Apache-2.0
"""registry.py IMAGE VERSION TAG: moves a tag of the twin's registries to a version of the image."""

import os
import sys
from pathlib import Path


def move_tag(image, version, tag):
    """By a rename in the registry's storage: its API rewrites files that other seeds are reading."""
    library = Path(os.environ["WORK"], "mirror/docker/registry/v2/repositories/library")
    tags = library / image / "_manifests/tags"
    link = tags / tag / "current/link"
    link.parent.mkdir(parents=True, exist_ok=True)
    link.with_name("next").write_bytes((tags / str(version) / "current/link").read_bytes())
    link.with_name("next").replace(link)


if __name__ == "__main__":
    move_tag(*sys.argv[1:])
