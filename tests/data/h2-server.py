# SPDX-License-Identifier: Apache-2.0
"""h2-server.py PORT KIND: an HTTP/2 server that answers 200.

hundred  takes 100 requests per connection, as nginx takes 1,000
none     takes no request at all
narrow   takes four requests at a time and, like servers built on Python's h2, answers nothing after
         a GOAWAY; it prints a line for each GOAWAY
"""
import socketserver
import sys

DATA, HEADERS, SETTINGS, GOAWAY = 0, 1, 4, 7
END_STREAM, END_HEADERS = 1, 4
FOUR_STREAMS = b"\0\3\0\0\0\4"
STATUS_200 = b"\x88"                         # HPACK
NARROW = sys.argv[2] == "narrow"
LAST = {"hundred": 199, "none": 0, "narrow": 2**31 - 1}[sys.argv[2]].to_bytes(4, "big")


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload


class Server(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.read(24)
        self.wfile.write(frame(SETTINGS, 0, bytes(4), FOUR_STREAMS if NARROW else b""))
        while head := self.rfile.read(9):
            self.rfile.read(int.from_bytes(head[:3], "big"))
            kind, flags, stream = head[3], head[4], head[5:]
            if kind == GOAWAY and NARROW:
                print("GOAWAY", flush=True)
                return
            if kind == HEADERS and stream >= LAST:
                self.wfile.write(frame(GOAWAY, 0, bytes(4), LAST + bytes(4)))
            if kind in (DATA, HEADERS) and flags & END_STREAM and stream <= LAST:
                self.wfile.write(frame(HEADERS, END_HEADERS | END_STREAM, stream, STATUS_200))


socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Server).serve_forever()
