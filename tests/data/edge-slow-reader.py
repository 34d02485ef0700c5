#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# edge-slow-reader.py PORT: ask for /big with "Connection: close", and pause shortly before its end. Prints the body's length.
import socket
import sys
import time

SIZE, TAIL = 8388608, 60000
s = socket.socket()
s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
s.settimeout(30)
s.connect(("127.0.0.1", int(sys.argv[1])))
s.sendall(b"GET /big HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
answer = s.makefile("rb")
while answer.readline().strip():
    pass
count = len(answer.read(SIZE - TAIL))
time.sleep(2.5)                      # longer than LIMIT_HTTP_LINGER_US
print(count + len(answer.read()))
