# SPDX-License-Identifier: Apache-2.0
"""h2-trailers.py PORT NAME VALUE: an HTTP/2 server whose answers have that field, a length and a trailer."""
import socketserver
import sys

DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload


def fields(*pairs):
    return b"".join(b"\0" + bytes([len(k)]) + k + bytes([len(v)]) + v for k, v in pairs)


class Server(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.read(24)
        self.wfile.write(frame(SETTINGS, 0, bytes(4)))
        while head := self.rfile.read(9):
            self.rfile.read(int.from_bytes(head[:3], "big"))
            if head[3] == HEADERS:
                self.answer(head[5:])

    def answer(self, stream):
        first = fields((b":status", b"200"), (b"content-length", b"2"), HINT)
        self.wfile.write(frame(HEADERS, END_HEADERS, stream, first) + frame(DATA, 0, stream, b"ok") +
                         frame(HEADERS, END_HEADERS | END_STREAM, stream, fields((b"grpc-status", b"7"))))


HINT = (sys.argv[2].encode(), sys.argv[3].encode())
socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Server).serve_forever()
