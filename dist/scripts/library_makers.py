# SPDX-License-Identifier: Apache-2.0
"""Asks the makers of libraries, and the registry of the catalogue's images, for their versions."""

import http.client
import json
import os
import re
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from library_lock import numbers

# What a request may raise. ValueError: the answer is not JSON, or not what was asked for.
FAILURES = (OSError, ValueError, http.client.HTTPException)
PAGES_MAX = 100


def get(url: str, token: str = "") -> tuple[str, str]:
    """The answer's text, and its Link header."""
    headers = {"User-Agent": "dcos-node"} | ({"Authorization": f"Bearer {token}"} if token else {})
    with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=30) as answer:
        return answer.read().decode(errors="replace"), answer.headers.get("Link", "")


def library_versions(releases: str) -> list[str]:
    """Follows a line `releases` of the lock file. Leaves out release candidates."""
    url, prefix = releases.split()
    pattern = re.escape(prefix) + r"(\d+(?:[._]\d+)+)(?:\.tar|(?![\w.^-]))"
    found = {version.replace("_", ".") for version in re.findall(pattern, get(url)[0])}
    if not found:
        raise ValueError(f"{url} names no version after {prefix}")
    return sorted(found, key=numbers)


def anonymous_token(challenge: str) -> str:
    fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
    realm = fields.pop("realm", "")
    answer = json.loads(get(f"{realm}?{urllib.parse.urlencode(fields)}")[0])
    return str(answer.get("token") or answer.get("access_token"))


def image_tags(repository: str) -> list[str]:
    """All tags, by the OCI distribution API. REGISTRY_MIRROR stands in for Docker Hub."""
    host, _, path = repository.partition("/")
    if path and re.search(r"[.:]", host):
        base = f"https://{host}"
    else:
        base = os.environ.get("REGISTRY_MIRROR", "https://registry-1.docker.io").rstrip("/")
        path = repository if path else f"library/{repository}"
    url, token = f"{base}/v2/{path}/tags/list?n=1000", ""
    tags: list[str] = []
    for _ in range(PAGES_MAX):
        try:
            text, link = get(url, token)
        except urllib.error.HTTPError as error:
            if error.code != http.HTTPStatus.UNAUTHORIZED or token:
                raise
            token = anonymous_token(error.headers.get("WWW-Authenticate", ""))
            continue
        tags += json.loads(text).get("tags") or []
        if not (following := re.search(r"<([^>]+)>", link)):
            return tags
        url = urllib.parse.urljoin(url, following[1])
    raise ValueError(f"the list of tags has more than {PAGES_MAX} pages")


def image_versions(repository: str, tag: str) -> list[str]:
    """The tags that differ from `tag` only in their numbers, oldest first."""
    form = re.compile(re.sub(r"\d+", r"\\d+", re.escape(tag)))
    found = list(filter(form.fullmatch, image_tags(repository)))
    if not found:
        raise ValueError(f"the registry has no tag like {tag}")
    return sorted(found, key=numbers)


def catalogue_images(catalogue: Path) -> list[str]:
    """The images that each package's newest release names."""
    images = set()
    for package in filter(Path.is_dir, catalogue.iterdir()):
        file = max(package.iterdir(), key=lambda release: numbers(release.name)) / "resource.json"
        resource = json.loads(file.read_text()) if file.exists() else {}
        images |= set(resource.get("assets", {}).get("container", {}).get("docker", {}).values())
    return sorted(images)
