# SPDX-License-Identifier: Apache-2.0
"""h2-stall.py PORT: clients of HTTP/2 that take no response lose their connection; a slow one keeps it."""
import socket
import sys
import time

DATA, HEADERS, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 4, 7, 8
END_STREAM, END_HEADERS = 1, 4
NO_WINDOW = b"\x00\x04" + bytes(4)
GET = b"\x82\x86\x01\x01x\x04"               # HPACK: GET http://x, and a path


class Client:
    def __init__(self, path):
        self.socket = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=15)
        self.incoming = self.socket.makefile("rb")
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, NO_WINDOW)
        self.send(HEADERS, END_HEADERS | END_STREAM, 1, GET + bytes([len(path)]) + path)

    def send(self, kind, flags, stream, payload):
        self.socket.sendall(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload)

    def receive(self, wanted):
        while True:
            head = self.incoming.read(9)
            self.incoming.read(int.from_bytes(head[:3], "big"))
            if head[3] == wanted:
                return
            assert head[3] != GOAWAY, "the connection was ended"


stalled, slow = [Client(b"/"), Client(b"/big")], Client(b"/head")
for _ in range(45):
    time.sleep(0.1)
    slow.send(WINDOW_UPDATE, 0, 1, (1).to_bytes(4, "big"))
    slow.receive(DATA)
for client in stalled:
    client.receive(GOAWAY)
    assert client.incoming.read() == b""
