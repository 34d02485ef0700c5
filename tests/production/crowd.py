# SPDX-License-Identifier: Apache-2.0
"""crowd.py AUTHORITY ADDRESS...: 300 slow HTTP/2 visitors and 3,000 slow downloads at once.

Fails unless each gets status 200 and keeps receiving.
"""

import contextlib
import itertools
import queue
import resource
import socket
import ssl
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

SITE = b"shop.example.com"
DATA, HEADERS, RESET, SETTINGS, GOAWAY, WINDOW = 0, 1, 3, 4, 7, 8
STATUS_200 = 0x88
STREAMS = range(1, 12, 2)
PIECE = 16384
READERS = 32
REST_SECONDS = 25
TCPI_BYTES_RECEIVED = struct.Struct("128xQ")
addresses = itertools.cycle(sys.argv[2:])
contexts = {name: ssl.create_default_context(cafile=sys.argv[1]) for name in ("h2", "http/1.1")}
for name, context in contexts.items():
    context.set_alpn_protocols([name])


def connect(protocol):
    plain = socket.socket()
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, PIECE)
    plain.settimeout(60)
    plain.connect((next(addresses), 443))
    return contexts[protocol].wrap_socket(plain, server_hostname=SITE)


def bytes_received(connection):
    info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, TCPI_BYTES_RECEIVED.size)
    return TCPI_BYTES_RECEIVED.unpack(info)[0]


def frame(kind, flags, stream, body=b""):
    return struct.pack("!IBI", len(body) << 8 | kind, flags, stream) + body


def download():
    connection = connect("http/1.1")
    connection.sendall(b"GET /catalogue HTTP/1.1\r\nHost: %s\r\n\r\n" % SITE)
    answer = connection.makefile("rb")
    status = answer.readline()
    assert status.startswith(b"HTTP/1.1 200"), status
    while len(answer.read(PIECE)) == PIECE:
        yield bytes_received(connection)
    raise EOFError("a download was cut off")


def browse():
    """With Chromium's windows, so that only TCP slows the edge down."""
    connection = connect("h2")
    request = b"\x82\x87\x04\x0a/catalogue\x01%c%s" % (len(SITE), SITE)
    connection.sendall(
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        + frame(SETTINGS, 0, 0, struct.pack("!HI", 4, 6 << 20))
        + frame(WINDOW, 0, 0, struct.pack("!I", 15 << 20))
        + b"".join(frame(HEADERS, 5, stream, request) for stream in STREAMS)
    )
    answer = connection.makefile("rb")
    while True:
        word, flags, _ = struct.unpack("!IBI", answer.read(9))
        kind, body = word & 255, answer.read(word >> 8)
        assert kind not in (RESET, GOAWAY), body
        assert kind != HEADERS or STATUS_200 in body[:4], body
        if kind == SETTINGS and not flags:
            connection.sendall(frame(SETTINGS, 1, 0))
        if kind == DATA:
            yield bytes_received(connection)


resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
crowd = [browse() for _ in range(300)] + [download() for _ in range(3000)]
read_at = {}
waiting = queue.SimpleQueue()  # those who are in, by the time of their last read
gathered = threading.Event()


def read(visitor):
    """Until more has arrived: the edge sees progress only when a read opens TCP's window."""
    try:
        before = next(visitor)
        while next(visitor) == before:
            pass
    except Exception as error:
        if visitor in read_at:
            error.add_note(f"it last read {time.monotonic() - read_at[visitor]:.0f} s ago")
        raise
    read_at[visitor] = time.monotonic()


def arrive(visitor):
    read(visitor)
    waiting.put(visitor)


def keep_reading():
    """An edge drops a client after 75 s without a read, so no read waits for a slow arrival."""
    while not gathered.is_set():
        with contextlib.suppress(queue.Empty):
            visitor = waiting.get(timeout=1)
            gathered.wait(read_at[visitor] + REST_SECONDS - time.monotonic())
            arrive(visitor)


with ThreadPoolExecutor(8) as arriving, ThreadPoolExecutor(READERS) as reading:
    readers = [reading.submit(keep_reading) for _ in range(READERS)]
    try:
        list(arriving.map(arrive, crowd))
    finally:
        gathered.set()
    for reader in readers:
        reader.result()
    for _ in range(4):
        time.sleep(1)
        list(reading.map(read, sorted(crowd, key=read_at.get)))
