# SPDX-License-Identifier: Apache-2.0
"""acme-busy.py PORT CERTIFICATE KEY: an authority that refuses two requests, with each form of Retry-After."""
import socket
import ssl
import sys

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(*sys.argv[2:])
listener = context.wrap_socket(socket.create_server(("127.0.0.1", int(sys.argv[1]))), server_side=True)
for after in (b"7200", b"Fri, 01 Jan 2100 00:00:00 GMT"):
    with listener.accept()[0] as s:
        s.recv(65536)
        s.sendall(b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % after)
