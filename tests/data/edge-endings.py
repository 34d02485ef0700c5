#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""edge-endings.py PEM COMMAND: every protocol through the edge, in every way that a connection can be slow or end.

This is both the clients and their server, on port 31040. The edges have patience for 4 s and the app for 1 s.
Ports: 10040 HTTP, 10041 TLS, 10042 TCP; 10050 to 10052 likewise for an edge that COMMAND retires.
"""
import collections
import concurrent.futures
import contextlib
import fcntl
import os
import socket
import ssl
import struct
import subprocess
import sys
import termios
import threading
import time

BLOCK = os.urandom(65521)
SMALL, LARGE, ENDLESS = 200_000, 6_000_000, 1 << 40
server_done = collections.defaultdict(threading.Event)


def pattern(at, count):
    return (BLOCK[at % len(BLOCK):] + BLOCK)[:count]


# ---- the server: /UPLOAD/DOWNLOAD/ENDING/ID; only the end of the connection ends its answer ----

def serve(s):
    with s, s.makefile("rb") as incoming:
        head = b"".join(iter(lambda: incoming.readline().strip(), b""))
        if not head:
            return
        _, upload, download, ending, name = head.split()[1].decode().split("/")
        try:
            if b"websocket" in head:
                s.sendall(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            assert incoming.read(int(upload)) == b"x" * int(upload)
            if b"websocket" not in head:
                s.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
            for at in range(0, int(download), len(BLOCK)):
                s.sendall(BLOCK[:int(download) - at])
            while ending == "reset" and fcntl.ioctl(s, termios.TIOCOUTQ, bytes(4)) != bytes(4):
                time.sleep(0.01)
            if ending == "reset":
                s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        except ConnectionError:
            pass
        server_done[name].set()


def listen(listener):
    while True:
        threading.Thread(target=serve, args=listener.accept()[:1], daemon=True).start()


# ---- clients: pieces() yields the answer's body, and raises an OSError unless it ends cleanly ----

class Tcp:
    port, version, headers = 2, "1.1", "Content-Length: {}\r\n"

    def __init__(self, row):
        self.row, self.socket = row, socket.socket()
        self.socket.settimeout(30)
        if row.slow_s or row.stalls:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        if row.size == SMALL:                # small segments keep the output in the edge, not in its kernel
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
        self.socket.connect(("127.0.0.1", (10050 if row.retires else 10040) + self.port))
        if self.port == 1:
            context = ssl.create_default_context(cafile=sys.argv[1])
            context.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
            self.socket = context.wrap_socket(self.socket, server_hostname="h2.example", suppress_ragged_eofs=False)
        self.incoming = self.socket.makefile("rb", 2048)

    def ask(self, path):
        self.socket.sendall(f"PUT {path} HTTP/{self.version}\r\nHost: x\r\n{self.headers.format(self.row.upload)}\r\n".encode())

    def write(self, data, last):
        self.socket.sendall(data)

    def half_close(self):
        self.socket.shutdown(socket.SHUT_WR)

    def read(self, count):
        data = self.incoming.read(count)
        if len(data) < count:
            raise ConnectionError("cut")
        return data

    def head(self):
        assert self.incoming.readline().split()[1] in (b"101", b"200")
        while self.incoming.readline().strip():
            pass

    def pieces(self):
        yield from iter(lambda: self.incoming.read1(2048), b"")


class Http10(Tcp):
    port, version = 0, "1.0"


class Tls(Http10):
    port = 1

    def half_close(self):                    # send close_notify, but don't wait for the edge's
        self.socket.setblocking(False)
        try:
            self.socket.unwrap()
        except ssl.SSLWantReadError:
            pass
        self.socket.settimeout(30)

    def pieces(self):
        try:
            yield from super().pieces()
        except ssl.SSLZeroReturnError:
            pass


class WebSocket(Tcp):
    port, headers = 0, "Connection: Upgrade\r\nUpgrade: websocket\r\n"


class Http11(Tcp):
    port = 0

    def pieces(self):
        while left := int(self.read(1) + self.incoming.readline(), 16):
            for at in range(0, left, 2048):
                yield self.read(min(2048, left - at))
            self.read(2)


class Http2(Tcp):
    port = 0
    DATA, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE, END_STREAM, END_HEADERS = 0, 1, 3, 4, 8, 1, 4

    def send(self, kind, flags, stream, payload):
        self.socket.sendall(len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload)

    def ask(self, path):
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(self.SETTINGS, 0, 0, struct.pack(">HI", 4, self.row.window))
        self.send(self.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        fields = b"\x02\x03PUT\x86\x01\x01x\x04" + bytes([len(path)]) + path.encode()
        if self.row.upload:
            fields += b"\x0f\x0d\x01" + str(self.row.upload).encode()
        self.send(self.HEADERS, self.END_HEADERS | (not self.row.upload), 1, fields)

    def write(self, data, last):
        self.send(self.DATA, last, 1, data)

    def head(self):
        pass

    def pieces(self):
        while True:
            head = self.read(9)
            left, kind, last = int.from_bytes(head[:3], "big"), head[3], head[4] & self.END_STREAM
            if kind == self.RST_STREAM:
                raise ConnectionError("reset")
            if kind != self.DATA:
                self.read(left)
                continue
            for at in range(0, left, 2048):
                yield self.read(min(2048, left - at))
            if last:
                return
            if left and not (self.row.stalls or self.row.half_close):    # a socket closed too early answers with a reset
                self.send(self.WINDOW_UPDATE, 0, 1, struct.pack(">I", left))


# ---- the table ----

ALL = (Http10, Http11, Http2, Tls, WebSocket, Tcp)
NOT_2 = tuple(p for p in ALL if p is not Http2)
Row = collections.namedtuple("Row", "name protocols size clean slow_s upload ending half_close stalls retires window writes_on",
                             defaults=(0, 0, "close", False, False, False, 1 << 30, False))
ROWS = [
    Row("slow reader", ALL, LARGE, True, slow_s=7),
    Row("slow writer", ALL, SMALL, True, upload=3),
    Row("stalled reader", ALL, ENDLESS, False, stalls=True),
    Row("half close", NOT_2, SMALL, True, slow_s=7, half_close=True),
    Row("half close", [Http2], ENDLESS, False, half_close=True),
    Row("server ends", ALL, SMALL, True, slow_s=7),
    Row("server resets", ALL, SMALL, False, slow_s=3, ending="reset"),
    Row("writer to a server that is gone", [WebSocket, Tcp], SMALL, True, writes_on=True),
    Row("edge retires", NOT_2, SMALL, True, slow_s=3, retires=True),
    Row("edge retires", [Http2], SMALL, True, slow_s=7, retires=True),     # the edge's last connection
    Row("small window", [Http2], 40_000_000, True, window=16384),
]
retire = threading.Barrier(len(ALL), lambda: subprocess.run(sys.argv[2], shell=True, check=True))


def run(row, protocol, name):
    client, done, got, clean = protocol(row), server_done[name], 0, True
    client.ask(f"/{row.upload}/{row.size}/{row.ending}/{name}")
    for i in range(row.upload):
        time.sleep(2.4 if i else 0.2)
        client.write(b"x", i == row.upload - 1)
    if row.half_close:
        client.half_close()
    client.head()
    if row.stalls:
        assert done.wait(30), "the edge waits forever"
    if row.retires:
        done.wait(1)
        retire.wait(30)
    slow_until = time.monotonic() + row.slow_s
    try:
        for piece in client.pieces():
            assert piece == pattern(got, len(piece)), f"wrong bytes at {got}"
            got += len(piece)
            if time.monotonic() < slow_until:
                time.sleep(len(piece) / 15000)
    except (ConnectionError, ssl.SSLError):
        clean = False
    assert clean == row.clean and row.size in (got, ENDLESS), f"{got} bytes, then a {'clean end' if clean else 'cut'}"
    if row.writes_on:
        with contextlib.suppress(ConnectionError):
            for _ in range(1000):            # more than all buffers on the way hold
                client.write(BLOCK, False)
            raise AssertionError("the edge discards what the server can no longer get")


threading.Thread(target=listen, args=[socket.create_server(("127.0.0.1", 31040), backlog=100)], daemon=True).start()
cases = [(row, protocol) for row in ROWS for protocol in row.protocols]
with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
    results = [pool.submit(run, *case, str(i)) for i, case in enumerate(cases)]
failed = [f"{row.name}, {protocol.__name__}: {r.exception()!r}" for (row, protocol), r in zip(cases, results) if r.exception()]
sys.exit("\n".join(failed) or 0)
