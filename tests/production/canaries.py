# SPDX-License-Identifier: Apache-2.0
"""The searches of canaries.sh.

canaries.py find WORDS PATH...            print the words that the files hold, and where
canaries.py read TOKEN ADDRESSES NAME...  print the answers of all routes that read
canaries.py act TOKEN ADDRESSES NAME...   the same for all routes that change something
canaries.py knock LISTENERS               print what the ports tell without a login
canaries.py listeners PID ADDRESS...      print the ports of a network, at each address

WORDS has lines "PLACE WORD". The NAMEs fill the routes' placeholders.
"""

import base64
import contextlib
import http.client
import io
import itertools
import re
import sys
import threading
import time
import zipfile
import zlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path += [str(Path(__file__).parents[1] / folder) for folder in ("lib", "e2e/access")]
import every_route  # noqa: E402
import stranger  # noqa: E402

Request = tuple[str, int, str, str, str]  # address, port, method, target, body

MESOS_CALLS = "STATE TASKS EXECUTORS FRAMEWORKS CONTAINERS OPERATIONS FLAGS".split()
STREAM_SECONDS = 2


def spellings(word: bytes) -> Iterator[bytes]:
    """A word has only letters and digits, so a URL's encoding leaves it as it is."""
    yield word
    yield word.hex().encode()
    for shift in range(3):
        yield base64.b64encode(b" " * shift + word)[4:-4]


def contents(data: bytes, depth: int = 3) -> Iterator[bytes]:
    yield data
    if depth == 0:
        return
    with contextlib.suppress(zlib.error, zipfile.BadZipFile):
        if data.startswith(b"\x1f\x8b"):
            yield from contents(zlib.decompressobj(31).decompress(data), depth - 1)
        elif data.startswith(b"PK\3\4"):
            with zipfile.ZipFile(io.BytesIO(data)) as archive:
                for name in archive.namelist():
                    yield from contents(archive.read(name), depth - 1)


def find(words_file: str, *paths: str) -> None:
    words = dict(line.split() for line in Path(words_file).read_text().splitlines())
    for top in map(Path, paths):
        for file in top.rglob("*") if top.is_dir() else [top.resolve(strict=True)]:
            if file.is_symlink() or not file.is_file():
                continue
            for data in contents(file.read_bytes()):
                for place, word in words.items():
                    for at in (data.find(spelling) for spelling in spellings(word.encode())):
                        if at >= 0:
                            print(place, file, data[max(0, at - 100) : at + 30])


class Connections(threading.local):
    """Those of one thread, by address and port."""

    def __init__(self) -> None:
        self.kept: dict[tuple[str, int], http.client.HTTPConnection] = {}

    def to_try(self, address: str, port: int) -> Iterator[http.client.HTTPConnection]:
        if (address, port) in self.kept:
            yield self.kept.pop((address, port))
        yield http.client.HTTPSConnection(address, port, timeout=5, context=stranger.UNVERIFIED)
        yield http.client.HTTPConnection(address, port, timeout=5)


CONNECTIONS = Connections()


def ask(request: Request, token: str) -> bytes:
    address, port, method, target, body = request
    headers = {"Content-Type": "application/json", "Accept": "*/*"}
    if "events" in target:
        headers["Accept"] = "text/event-stream"
    if token:
        headers["Authorization"] = f"token={token}"
    said = b""
    for connection in CONNECTIONS.to_try(address, port):
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.request(method, target, body or None, headers)
            answer = connection.getresponse()
            said = f"\n{answer.status} {method} {address}:{port}{target} ".encode()
            until = time.monotonic() + STREAM_SECONDS
            while time.monotonic() < until:
                if not (more := answer.read1()):
                    answer.close()
                    CONNECTIONS.kept[address, port] = connection
                    return said
                said += more
        connection.close()
        if said:
            break
    return said


def ask_all(requests: set[Request], token: str) -> list[Request]:
    """Prints the answers, and returns the requests that have found something."""
    found = []
    with ThreadPoolExecutor(32) as pool:
        ordered = sorted(requests)
        answers = pool.map(lambda one: ask(one, token), ordered)
        for request, said in zip(ordered, answers, strict=True):
            sys.stdout.buffer.write(said)
            if said.startswith((b"\n200", b"\n403")):
                found.append(request)
    return found


def embeds() -> set[str]:
    """All that the program itself asks routes to add."""
    text = "".join(file.read_text() for file in Path("roles").rglob("*.c"))
    return set(re.findall(r"embed=([\w.]+)", text))


def filled(path: str, names: tuple[str, ...]) -> Iterator[str]:
    """The first two placeholders take all names; a further one repeats the second."""
    first, *rest = re.split(r"\{[^}]*\}", path)
    for chosen in itertools.product(names, repeat=min(len(rest), 2)):
        yield first + "".join(chosen[min(i, 1)] + text for i, text in enumerate(rest))


def sweep(reads: bool, token: str, addresses: str, *names: str) -> None:
    hosts = addresses.split(",")
    requests: set[Request] = set()
    for method, path, (_, port), _ in every_route.routes():
        if (method == "GET") != reads or "logout" in path:
            continue
        for host, target in itertools.product(hosts, filled(path, names)):
            at = 443 if port == 80 else port
            if reads:
                requests.add((host, at, method, target, ""))
            else:
                body = '{"id": "/shop/web", "project": "/shop", "instances": 0}'
                requests.add((host, at, method, target + "?force=true", body))
    for host, port in itertools.product(hosts, (5050, 5051)) if reads else ():
        for call in [f"GET_{name}" for name in MESOS_CALLS] + ["SUBSCRIBE"]:
            requests.add((host, port, "POST", "/api/v1", f'{{"type": "{call}"}}'))
    found = ask_all(requests, token)
    embedding = [
        row for row in found if row[2] == "GET" and re.search("compose|git|v2/|jobs", row[3])
    ]
    embedding = [row for row in embedding if "events" not in row[3] and row[1] != 1050]
    ask_all(
        {
            (host, port, method, f"{target}?whole=true&embed={embed}", "")
            for (host, port, method, target, _), embed in itertools.product(embedding, embeds())
        },
        token,
    )


def knock(listeners_file: str) -> None:
    targets = [line.split() for line in Path(listeners_file).read_text().splitlines()]
    paths = ["/row", *stranger.PRIVATE_PATHS]

    def is_open(target: list[str]) -> bool:
        connection = http.client.HTTPConnection(target[0], int(target[1]), timeout=1)
        with contextlib.suppress(OSError), contextlib.closing(connection):
            connection.connect()
            return True
        return False

    with ThreadPoolExecutor(32) as pool:
        reached = list(itertools.compress(targets, pool.map(is_open, targets)))
    ask_all({(host, int(port), "GET", path, "") for host, port in reached for path in paths}, "")


def listeners(pid: str, *addresses: str) -> None:
    for address, (_, port) in itertools.product(addresses, stranger.listeners(pid)):
        print(address, port)


if __name__ == "__main__":
    command, *arguments = sys.argv[1:]
    if command in ("read", "act"):
        sweep(command == "read", *arguments)
    elif command == "knock":
        knock(*arguments)
    elif command == "listeners":
        listeners(*arguments)
    else:
        find(*arguments)
