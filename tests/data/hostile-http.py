# SPDX-License-Identifier: Apache-2.0
# hostile-http.py IP PORT PATH BODY-PATH: requests that no front door may pass on to PATH, which answers GET, or to BODY-PATH, which
# takes a POST. Each must be refused with its status and the connection be closed.
# A last argument --also-tls says that the port takes the byte 0x16 for the start of a handshake.
import socket, sys

ip, port, path, body_path = sys.argv[1], int(sys.argv[2]), sys.argv[3].encode(), sys.argv[4].encode()

H = b"Host: a\r\n"
CASES = [
    ("bare LF after the request line", b"GET " + path + b" HTTP/1.1\nHost: a\n\n", 400),
    ("bare LF in the head", b"GET " + path + b" HTTP/1.1\r\nHost: a\nX: y\r\n\r\n", 400),
    ("length and chunked", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400),
    ("chunked and length", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: chunked\r\nContent-Length: 4\r\n\r\n0\r\n\r\n", 400),
    ("two lengths", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: 4\r\nContent-Length: 5\r\n\r\nabcd", 400),
    ("two equal lengths", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: 4\r\nContent-Length: 4\r\n\r\nabcd", 400),
    ("list of lengths", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: 4, 4\r\n\r\nabcd", 400),
    ("length with a sign", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: +4\r\n\r\nabcd", 400),
    ("negative length", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: -1\r\n\r\n", 400),
    ("length beyond 64 bits", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Content-Length: 99999999999999999999\r\n\r\n", 400),
    ("chunked not last", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n", 400),
    ("coding that is not passed on", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 501),
    ("unknown coding", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n", 400),
    ("coding twice", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n", 400),
    ("chunked twice", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: chunked\r\n" * 2 + b"\r\n0\r\n\r\n", (400, 501)),
    ("coding behind a strange blank", b"POST " + path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: \x0bchunked\r\n\r\n0\r\n\r\n", 400),
    ("bare CR", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X: a\rY: b\r\n\r\n", 400),
    ("blank in a name", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X Y: b\r\n\r\n", 400),
    ("blank before the first field", b"GET " + path + b" HTTP/1.1\r\n X: a\r\n" + H + b"\r\n", 400),
    ("control character in the target", b"GET " + path + b"\x01 HTTP/1.1\r\n" + H + b"\r\n", 400),
    ("blank in the target", b"GET " + path + b" HTTP/1.1 x HTTP/1.1\r\n" + H + b"\r\n", 400),
    ("blank before the colon", b"GET " + path + b" HTTP/1.1\r\nHost : a\r\n\r\n", 400),
    ("folded field", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X: a\r\n b\r\n\r\n", 400),
    ("NUL in a value", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X: a\0b\r\n\r\n", 400),
    ("field without colon", b"GET " + path + b" HTTP/1.1\r\n" + H + b"nonsense\r\n\r\n", 400),
    ("no host", b"GET " + path + b" HTTP/1.1\r\n\r\n", 400),
    ("two hosts", b"GET " + path + b" HTTP/1.1\r\n" + H + H + b"\r\n", 400),
    ("user in the target", b"GET http://x@a" + path + b" HTTP/1.1\r\n" + H + b"\r\n", 400),
    ("target of no kind", b"GET hostile HTTP/1.1\r\n" + H + b"\r\n", 400),
    ("CONNECT", b"CONNECT a:80 HTTP/1.1\r\n" + H + b"\r\n", 501),
    ("TRACE", b"TRACE " + path + b" HTTP/1.1\r\n" + H + b"\r\n", 501),
    ("invalid method", b"HOS(TILE " + path + b" HTTP/1.1\r\n" + H + b"\r\n", 400),
    ("version 2", b"GET " + path + b" HTTP/2.0\r\n" + H + b"\r\n", (400, 505)),
    ("nearly HTTP/2", b"PRI * HTTP/2.0\r\n\r\nNO\r\n\r\n", (400, 505)),
    ("not HTTP", (b"\x17" if "--also-tls" in sys.argv else b"\x16") + b"\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 400),
    ("large field", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X: " + b"a" * 70000 + b"\r\n\r\n", 431),
    ("many fields", b"GET " + path + b" HTTP/1.1\r\n" + H + b"X: a\r\n" * 200 + b"\r\n", 431),
    ("large target", b"GET /" + b"a" * 40000 + b" HTTP/1.1\r\n" + H + b"\r\n", 414),
    ("unknown expectation", b"GET " + path + b" HTTP/1.1\r\n" + H + b"Expect: wonders\r\n\r\n", 417),
]


def answer(data, s=None):                  # on a new connection, or what is still to come on s
    with s or socket.create_connection((ip, port)) as s:
        s.settimeout(20)
        s.sendall(data)
        got = b""
        while piece := s.recv(65536):
            got += piece
        return got


def refused(name, want, data, s=None):
    try:
        got = answer(data, s)
        status = int(got.split(b" ", 2)[1])
    except Exception as e:
        status, got = repr(e), b""
    if status in (want if isinstance(want, tuple) else (want,)) and (b"\n" + got).count(b"\nHTTP/1.1 ") == 1:
        return 0
    print(f"{name}: got {status}, wanted {want}: {got[:200]!r}")
    return 1


slow = [socket.create_connection((ip, port)) for _ in range(200)]       # there all the time, with half a head
for s in slow:
    s.sendall(b"GET " + path + b" HTTP/1.1\r\nHost:")
failed = sum(refused(name, want, data) for name, data, want in CASES)
failed += sum(refused("slow head", 408, b"", s) for s in slow)

# Malformed chunks come after the head was sent on: the server must never see the request as whole, and the client gets no 200.
body = b'{"type": "GET_HEALTH"}'
size = b"%x" % len(body)
for name, rest in [("chunk size", size + b"\r\n" + body + b"\r\nzz\r\n\r\n"), ("chunk end", size + b"\r\n" + body + b"X\r\n0\r\n\r\n"),
                   ("bare LF in a chunk", size + b"\n" + body + b"\n0\n\n"), ("huge chunk size", b"fffffffffffffffff\r\n" + body),
                   ("extension without end", size + b";" + b"x" * 70000)]:
    try:
        got = answer(b"POST " + body_path + b" HTTP/1.1\r\n" + H + b"Transfer-Encoding: chunked\r\n\r\n" + rest)
    except ConnectionError:
        got = b""
    if got.startswith(b"HTTP/1.1 200"):
        failed += 1
        print(f"{name}: got 200")
sys.exit(failed > 0)
