# SPDX-License-Identifier: Apache-2.0
"""The weather's observers. A visitor and a buyer use each address, and WebSockets stay open at each.

verdicts.py judges the lines that they print.
"""

import contextlib
import functools
import http.client
import json
import select
import socket
import time

import observing
from observing import SITE, background, every, note

PAUSE_SECONDS = 2
WEBSOCKETS = 3  # at each address, so that they lead to several instances
ADDRESSES_MAX = 10


def is_ready(address):
    with (
        contextlib.suppress(OSError, http.client.HTTPException),
        contextlib.closing(http.client.HTTPConnection(address, timeout=2)) as connection,
    ):
        connection.request("GET", "/_dcos/ready")
        return connection.getresponse().status == 200
    return False


def connect(address, facts):
    """A server is `open` if it accepts the connection, or calls itself ready."""
    facts["address"] = address
    try:
        plain = socket.create_connection((address, 443), 2)
    except OSError:
        facts["open"] = is_ready(address)
        raise
    facts["open"] = True
    return plain


def upload(connect, n):
    def is_stored(answer):
        return answer.read() == b"%d\n" % n

    observing.attempt("uploader", connect, "POST", f"/uploads/{n}", is_stored, upload=n)


def use_each_address(n):
    for index, address in enumerate(observing.addresses()):
        there = functools.partial(connect, address)
        background(observing.visit, there)
        background(observing.buy, there, n * ADDRESSES_MAX + index)
        if (observing.WORK / "has-uploads").exists():
            background(upload, there, n * ADDRESSES_MAX + index)


def open_websocket(address):
    """Keepalives find a server that has rebooted, but never give up on a silent one."""
    plain = socket.create_connection((address, 443), 1)
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in ("KEEPIDLE", 5), ("KEEPINTVL", 5), ("KEEPCNT", 127):
        plain.setsockopt(socket.IPPROTO_TCP, getattr(socket, f"TCP_{option}"), value)
    connection = observing.secure(plain)
    upgrade = "Connection: Upgrade\r\nUpgrade: websocket"
    connection.sendall(f"GET /chat HTTP/1.1\r\nHost: {SITE}\r\n{upgrade}\r\n\r\n".encode())
    return connection, connection.recv(999).decode().split("nstance: ")[1].split()[0]


def hold_websockets(address):
    held = {}  # socket: (instance, when it answered)
    while address in observing.addresses():
        with contextlib.suppress(OSError, IndexError):
            while len(held) < WEBSOCKETS:
                connection, instance = open_websocket(address)
                held[connection] = instance, time.time()
        time.sleep(PAUSE_SECONDS)
        for ended in select.select(held, [], [], 0)[0]:
            del held[ended]
            ended.close()
        oldest = dict(reversed(held.values()))
        note("held", time.time(), address=address, held=list(oldest), opened=oldest)


def follow_addresses():
    known = set()
    while True:
        now = set(observing.addresses())
        for address in now - known:
            background(hold_websockets, address)
        known = now
        time.sleep(PAUSE_SECONDS)


def hear_chat():
    with socket.socket(type=socket.SOCK_DGRAM) as reports:
        reports.bind(observing.RECEIVER)
        while True:
            facts = json.loads(reports.recv(9999))
            note("held", time.time(), **facts)


observing.start_pager()
background(hear_chat)
observing.await_opening()
background(follow_addresses)
background(every, 120, observing.snoop)
every(PAUSE_SECONDS, use_each_address)
