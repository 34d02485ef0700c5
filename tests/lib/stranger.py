# SPDX-License-Identifier: Apache-2.0
"""Asks the ports of the test's servers for what needs a login.

observing.py uses it from the public network. As `stranger.py URL` it runs in a task, asks its own
server, and reports to URL.
"""

import contextlib
import http.client
import signal
import socket
import ssl
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PRIVATE_PATHS = """
/v2/apps /service/marathon/v2/apps /state /mesos/state /flags /containers /v1/jobs /v2/_catalog
/metrics /metrics/snapshot /system/health/v1 /v1/vips /v1/enumerate /haproxy?stats
/exhibitor/v1/config/get-state /acs/api/v1/users /secrets/v1/store /kv/v1/keys/ /edge/v1/stream
""".split()
QUESTION = b"\0\1\1\0\0\1\0\0\0\0\0\0\4shop\7example\3com\0\0\1\0\1"
UNVERIFIED = ssl._create_unverified_context()


def listeners(pid):
    """The addresses and ports that listen in the network of a process."""
    found = set()
    for table in "tcp", "tcp6":
        for line in Path(f"/proc/{pid}/net/{table}").read_text().splitlines()[1:]:
            _, local, _, state, *_ = line.split()
            address = socket.inet_ntoa(bytes.fromhex(local[-13:-5])[::-1])
            if state == "0A":
                own = table == "tcp" and address != "0.0.0.0"
                found.add((address if own else "127.0.0.1", int(local[-4:], 16)))
    return found


def ask(listener):
    leaks = []
    for connection in (
        http.client.HTTPConnection(*listener, timeout=1),
        http.client.HTTPSConnection(*listener, timeout=1, context=UNVERIFIED),
    ):
        with (
            contextlib.suppress(OSError, http.client.HTTPException),
            contextlib.closing(connection),
        ):
            for path in PRIVATE_PATHS:
                connection.request("GET", path)
                answer = connection.getresponse()
                if answer.status == 200:
                    leaks.append(f"{listener[0]}:{listener[1]}{path}")
                answer.read()
    return leaks


def ask_all(targets):
    with ThreadPoolExecutor(8) as pool:
        return sorted({leak for leaks in pool.map(ask, targets) for leak in leaks})


def resolves(address):
    with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(1)
        udp.sendto(QUESTION, (address, 53))
        return udp.recv(512)[6:8] != b"\0\0"
    return False


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        with contextlib.suppress(OSError):
            urllib.request.urlopen(sys.argv[1], " ".join(ask_all(listeners("self"))).encode(), 5)
        time.sleep(10)
