# SPDX-License-Identifier: Apache-2.0
"""Slow visitors for a proxy, and the site that they visit.

site PORT                     answers /N with N KiB, after reading a body
far PORT TO MBITS             a link to the port TO, with a round trip of 100 ms
h1|h2 PORT COUNT KIB SECONDS  COUNT visitors over TLS ask for such files, by h2 for 30 each. They
                              hardly read for SECONDS; then the first five must get all of theirs.
heads PORT COUNT              as many clients as are let in send 60 KB of a head, and no end
silent PORT COUNT SECONDS     as many requests for /silent over TLS get neither answer nor close
"""

import asyncio
import contextlib
import re
import resource
import socket
import ssl
import struct
import sys
import time

STREAMS = 30
DATA, HEADERS, RESET, SETTINGS, GOAWAY, WINDOW = 0, 1, 3, 4, 7, 8


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 32768)
    writer.transport.set_write_buffer_limits(0)
    with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            if length := re.search(rb"(?i)content-length: (\d+)", head):
                await reader.readexactly(int(length[1]))
            size = int(head.split()[1][1:] or 0) << 10
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % size)
            for at in range(0, size, 32768):
                writer.write(bytes(min(32768, size - at)))
                await writer.drain()


async def site(port: int) -> None:
    await (await asyncio.start_server(answer, "127.0.0.1", port, backlog=4096)).serve_forever()


async def carry(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, mbits: int) -> None:
    loop, free = asyncio.get_running_loop(), 0.0
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            free = max(free, loop.time()) + len(data) * 8 / (mbits * 1e6)
            loop.call_at(free + 0.05, writer.write, data)
            await asyncio.sleep(free - loop.time() - 0.02)
    loop.call_later(0.2, writer.close)


async def far(port: int, to: int, mbits: int) -> None:
    async def join(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        back, forth = await asyncio.open_connection("127.0.0.1", to)
        await asyncio.gather(carry(reader, forth, mbits), carry(back, writer, mbits))

    await (await asyncio.start_server(join, "127.0.0.1", port)).serve_forever()


def frame(kind: int, flags: int, stream: int, data: bytes) -> bytes:
    return len(data).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + data


class Visitor:
    def __init__(self, tls: ssl.SSLContext, h2: bool, port: int, kib: int) -> None:
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.settimeout(30)
        plain.connect(("127.0.0.1", port))
        self.socket = tls.wrap_socket(plain)
        self.input = self.socket.makefile("rb")
        self.h2, self.left = h2, (kib << 10) * (STREAMS if h2 else 1)
        path = b"/%d" % kib
        if h2:
            get = b"\x82\x87\x04" + bytes([len(path)]) + path + b"\x01\x0bphotos.test"
            self.socket.sendall(
                b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, 6 << 20))
                + frame(WINDOW, 0, 0, struct.pack(">I", 1 << 30))
                + b"".join(frame(HEADERS, 5, 1 + 2 * i, get) for i in range(STREAMS))
            )
        else:
            self.socket.sendall(b"GET %s HTTP/1.1\r\nHost: photos.test\r\n\r\n" % path)
            assert b" 200 " in self.input.readline()
            while self.input.readline().strip():
                pass

    def read_some(self) -> None:
        size, kind = min(self.left, 16384), DATA
        if self.h2:
            head = self.input.read(9)
            size, kind = int.from_bytes(head[:3], "big"), head[3]
        assert len(self.input.read(size)) == size and kind not in (RESET, GOAWAY)
        self.left -= size if kind == DATA else 0


def visit(h2: bool, port: int, count: int, kib: int, seconds: int) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    tls.set_alpn_protocols(["h2" if h2 else "http/1.1"])
    visitors = [Visitor(tls, h2, port, kib) for _ in range(count)]
    for _ in range(seconds):
        time.sleep(1)
        for visitor in visitors:
            visitor.read_some()
    for visitor in visitors[:5]:
        while visitor.left > 0:
            visitor.read_some()
    for visitor in visitors:
        assert visitor.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\x01"


def heads(port: int, count: int) -> None:
    clients = [socket.create_connection(("127.0.0.1", port), 60) for _ in range(count)]
    for client in clients:
        with contextlib.suppress(OSError):
            client.sendall(b"GET / HTTP/1.1\r\nCookie: " + b"x" * 60000)
    time.sleep(2)


def silent(port: int, count: int, seconds: int) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    clients = []
    for _ in range(count):
        clients.append(tls.wrap_socket(socket.create_connection(("127.0.0.1", port), 60)))
        clients[-1].sendall(
            b"GET /silent HTTP/1.1\r\nHost: photos.test\r\nCookie: %s\r\n\r\n" % (b"x" * 1000)
        )
    time.sleep(seconds)
    for client in clients:
        client.setblocking(False)
        with contextlib.suppress(ssl.SSLWantReadError):
            raise AssertionError(client.recv(100))


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
mode, numbers = sys.argv[1], [int(word) for word in sys.argv[2:]]
if mode == "site":
    asyncio.run(site(*numbers))
elif mode == "far":
    asyncio.run(far(*numbers))
elif mode == "silent":
    silent(*numbers)
elif mode == "heads":
    heads(*numbers)
else:
    visit(mode == "h2", *numbers)
