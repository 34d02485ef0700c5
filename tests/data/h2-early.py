# SPDX-License-Identifier: Apache-2.0
"""h2-early.py PORT SERVER-PORT: a server answers an upload before its body; the client of HTTP/2
finishes the upload, and its next request on that connection must be served."""
import http.server
import socket
import sys
import threading

DATA, HEADERS, RESET, SETTINGS, PING = 0, 1, 3, 4, 6
END_STREAM, END_HEADERS = 1, 4
GET, POST = b"\x82", b"\x83"                 # HPACK
TARGET = b"\x86\x84\x01\x01x"                # http://x/
LENGTH = b"\x0f\x0d\x014"                    # content-length: 4


class Hasty(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")

    do_POST = do_GET


def send(kind, flags, stream, payload=b""):
    client.sendall(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload)


def receive(wanted):
    while True:
        head = incoming.read(9)
        payload = incoming.read(int.from_bytes(head[:3], "big"))
        assert head[3] != RESET or head[8] == 1, "the second request was reset"
        if head[3] == wanted:
            return payload


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Hasty)
threading.Thread(target=server.serve_forever, daemon=True).start()
client = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=20)
incoming = client.makefile("rb")
client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
send(SETTINGS, 0, 0)
send(HEADERS, END_HEADERS, 1, POST + TARGET + LENGTH)
assert receive(DATA) == b"ok"
for flags, piece in (0, b"late"), (END_STREAM, b""):
    send(DATA, flags, 1, piece)
    send(PING, 0, 0, bytes(8))
    receive(PING)
send(HEADERS, END_HEADERS | END_STREAM, 3, GET + TARGET)
assert receive(DATA) == b"ok"
