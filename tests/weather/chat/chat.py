# SPDX-License-Identifier: Apache-2.0
"""A service whose connections stay idle: it accepts a WebSocket, names its instance, and says no more.

Each instance also holds such a connection to every other one, and tells the observers which are open.
"""

import contextlib
import json
import os
import select
import signal
import socket
import socketserver
import threading

INSTANCE = os.environ["MESOS_TASK_ID"]
OBSERVERS = ("203.0.113.1", 9099)
UPGRADE = b"Connection: Upgrade\r\nUpgrade: websocket\r\n"


class Silent(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError):
            while self.rfile.readline().strip():
                pass
            head = b"HTTP/1.1 101 Switching Protocols\r\n%bInstance: %b\r\n\r\n"
            self.wfile.write(head % (UPGRADE, INSTANCE.encode()))
            self.rfile.read()


def hold_siblings():
    held = {}  # socket: (address, instance)
    report = socket.socket(type=socket.SOCK_DGRAM)
    while True:
        with contextlib.suppress(OSError, IndexError):
            for address in set(socket.gethostbyname_ex("tasks.chat")[2]) - {
                a for a, _ in held.values()
            }:
                sibling = socket.create_connection((address, 8000), 2)
                sibling.sendall(b"GET /chat HTTP/1.1\r\n%b\r\n" % UPGRADE)
                held[sibling] = address, sibling.recv(999).decode().split("Instance: ")[1].strip()
        for ended in select.select(held, [], [], 2)[0]:
            del held[ended]
        with contextlib.suppress(OSError):
            facts = {"holder": INSTANCE, "held": [instance for _, instance in held.values()]}
            report.sendto(json.dumps(facts).encode(), OBSERVERS)


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
threading.Thread(target=hold_siblings, daemon=True).start()
socketserver.ThreadingTCPServer(("", 8000), Silent).serve_forever()
