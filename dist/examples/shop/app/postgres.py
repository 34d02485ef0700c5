# SPDX-License-Identifier: Apache-2.0
"""Just enough of PostgreSQL's protocol for the shop, so that its image needs no build step.

A real program would install a driver in its Dockerfile.
"""

import hashlib
import hmac
import os
import socket
import struct
from base64 import b64decode, b64encode


class Session:
    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.input = connection.makefile("rb")

    def send(self, kind: bytes, body: bytes = b"") -> None:
        self.connection.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def receive(self) -> tuple[bytes, bytes]:
        head = self.input.read(5)
        if len(head) < 5:
            raise OSError("the database has closed the connection")
        kind, length = struct.unpack("!cI", head)
        body = self.input.read(length - 4)
        if kind == b"E":
            raise OSError(body.partition(b"\0M")[2].partition(b"\0")[0].decode())
        return kind, body

    def rows(self) -> list[str]:
        """Reads until the server is ready again. Rows must have one column."""
        found = []
        while (message := self.receive())[0] != b"Z":
            if message[0] == b"D":
                found.append(message[1][6:].decode())
        return found

    def log_in(self, password: bytes) -> None:
        """SCRAM-SHA-256, RFC 7677."""
        self.send(b"", b"\0\3\0\0user\0postgres\0\0")
        self.receive()
        first = b"n=,r=" + b64encode(os.urandom(18))
        self.send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + b"n,," + first)
        challenge = self.receive()[1][4:]
        nonce, salt, rounds = (field[2:] for field in challenge.split(b","))
        salted = hashlib.pbkdf2_hmac("sha256", password, b64decode(salt), int(rounds))
        key = hmac.digest(salted, b"Client Key", "sha256")
        last = b"c=biws,r=" + nonce
        talk = b",".join([first, challenge, last])
        signature = hmac.digest(hashlib.sha256(key).digest(), talk, "sha256")
        proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
        self.send(b"p", last + b",p=" + b64encode(proof))
        self.rows()


def query(sql: str, seconds: float = 10) -> list[str]:
    with socket.create_connection((os.environ["PGHOST"], 5432), seconds) as connection:
        session = Session(connection)
        session.log_in(os.environ["PGPASSWORD"].encode())
        session.send(b"Q", sql.encode() + b"\0")
        rows = session.rows()
        session.send(b"X")
        return rows
