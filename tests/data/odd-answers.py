# SPDX-License-Identifier: Apache-2.0
# A server whose HTTP answers are unusual or broken: odd-answers.py PORT. The path names the answer. Without PORT it lists the names.
import socketserver, sys

OK = b"HTTP/1.1 200 OK\r\n"
BODY = b"Content-Length: 2\r\n\r\nok"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
ANSWERS = {
    "plain": OK + BODY,
    "no-reason": b"HTTP/1.1 200\r\n" + BODY,
    "empty-reason": b"HTTP/1.1 200 \r\n" + BODY,
    "latin1-reason": b"HTTP/1.1 200 tr\xe8s bien\r\n" + BODY,
    "unknown-status": b"HTTP/1.1 799 Odd\r\n" + BODY,
    "http-1.0": b"HTTP/1.0 200 OK\r\n\r\nok",
    "until-close": OK + b"\r\nok",
    "bare-line-feeds": b"HTTP/1.1 200 OK\nContent-Length: 2\n\nok",
    "continue-unasked": b"HTTP/1.1 100 Continue\r\n\r\n" + OK + BODY,
    "early-hints": b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + OK + BODY,
    "204-with-length": b"HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\n",
    "304-with-length": b"HTTP/1.1 304 Not Modified\r\nContent-Length: 2\r\n\r\n",
    "304-chunked": b"HTTP/1.1 304 Not Modified\r\nTransfer-Encoding: chunked\r\n\r\n",
    "empty-field": OK + b"X-Empty:\r\n" + BODY,
    "folded-field": OK + b"X-Long: a\r\n b\r\n" + BODY,
    "utf8-field": OK + b"X-Name: \xc3\xa4\r\n" + BODY,
    "space-before-colon": OK + b"X-Name : a\r\n" + BODY,
    "field-without-colon": OK + b"nonsense\r\n" + BODY,
    "large-field": OK + b"Set-Cookie: " + b"x" * 12000 + b"\r\n" + BODY,
    "many-fields": OK + b"X-A: b\r\n" * 90 + BODY,
    "length-twice": OK + b"Content-Length: 2\r\n" + BODY,
    "length-list": OK + b"Content-Length: 2, 2\r\n\r\nok",
    "length-with-blanks": OK + b"Content-Length:   2  \r\n\r\nok",
    "lengths-differ": OK + b"Content-Length: 1\r\n" + BODY,
    "length-negative": OK + b"Content-Length: -2\r\n\r\nok",
    "length-and-chunks": OK + b"Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    "more-than-length": OK + BODY + b"and more",
    "less-than-length": OK + b"Content-Length: 9\r\n\r\nok",
    "chunked-capitals": OK + b"Transfer-Encoding: Chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    "chunk-extension": CHUNKED + b"2;a=b\r\nok\r\n0\r\n\r\n",
    "chunk-size-with-blank": CHUNKED + b"2 \r\nok\r\n0\r\n\r\n",
    "chunk-trailer": CHUNKED + b"2\r\nok\r\n0\r\nX-Sum: 1\r\n\r\n",
    "chunks-unfinished": CHUNKED + b"2\r\nok\r\n",
    "chunk-size-invalid": CHUNKED + b"zz\r\nok\r\n0\r\n\r\n",
    "unasked-upgrade": b"HTTP/1.1 101 Switching Protocols\r\n\r\n",
    "head-unfinished": OK + b"X-A",
    "no-http": b"this is no HTTP\r\n\r\n",
    "nothing": b"",
}


class Server(socketserver.StreamRequestHandler):
    def handle(self):
        request = self.rfile.readline().split()
        while self.rfile.readline().strip():
            pass
        if request:
            self.wfile.write(ANSWERS[request[1][1:].decode()])


if len(sys.argv) == 1:
    print(*ANSWERS)
else:
    socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Server).serve_forever()
