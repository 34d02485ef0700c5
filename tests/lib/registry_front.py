#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""registry_front.py UPSTREAM LOG PORT:MODE...: what may stand before a registry, a port for each. LOG gets "PORT METHOD PATH range=…
authorization=…" lines. MODE, joined by '+':
  plain     everything passes
  cut       of a blob half of what is left comes, then the connection breaks
  slow      a blob over 4 KB takes four seconds
  damage    the first byte of blobs over 4 KB is another one
  away=URL  blobs are elsewhere
  tls=FILE  speaks TLS with this certificate and key
  clients=FILE  with tls: wants a client certificate that this one has signed
  proxy     a proxy for CONNECT, to that port of this machine, whatever the name
  token     wants tokens; gives them to user:secret (or $REGISTRY_PASSWORD) at /token, each for three requests (with cut: two)
  guests    with token: gives them only to those who send no credentials
  realm=HOST  with token: the address under which clients reach this port
  moody     with token: the token server answers 503, then redirects; "mistyped" in a path is out of every scope
  limited   answers 429 and that one may come again in 8 seconds, then all is well; with "hour" in the path, in an hour
  spent     answers each HEAD with 429 and that one may come again in an hour
  unlucky   answers the first request with "unlucky" in its path with 404
  shaky     closes the connection at the first request for each path
  mute      the first blob over 4 KB gets its headers and then nothing
  partial   answers 404 to requests for a range, so with cut it has half of each large blob
  tags=N    lists N tags of commits, in pages, and after them 1.99 and 2.99
  lossy     breaks the first upload of a blob over 4 KB in the middle
"""
import base64
import http.client
import http.server
import json
import os
import select
import socket
import socketserver
import ssl
import sys
import threading
import time

upstream, log = sys.argv[1:3]
PASSWORD = os.environ.get("REGISTRY_PASSWORD", "secret")
lock = threading.Lock()
tokens = {}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):
        pass

    def answer(self, status, headers, body=b""):
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def note(self):
        with lock, open(log, "a") as out:
            print(self.server.server_port, self.command, self.path, "range=" + self.headers.get("Range", "-"),
                  "authorization=" + self.headers.get("Authorization", "-"),
                  "content-range=" + self.headers.get("Content-Range", "-"), file=out)

    def allowed(self):
        auth = self.headers.get("Authorization", "")
        with lock:
            tokens[auth] = tokens.get(auth, 0) - 1
            return tokens[auth] >= 0

    def do_CONNECT(self):
        self.note()
        with socket.create_connection(("127.0.0.1", int(self.path.split(":")[1]))) as up:
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            ends = {self.connection: up, up: self.connection}
            while True:
                for end in select.select(list(ends), [], [])[0]:
                    data = end.recv(65536)
                    if not data:
                        self.close_connection = True
                        return
                    ends[end].sendall(data)

    def do_change(self):
        """Uploads and manifests on their way up."""
        self.note()
        size = int(self.headers.get("Content-Length", 0))
        cut = "lossy" in self.server.mode and self.command == "PATCH" and size > 4096
        body = self.rfile.read(size // 2 if cut else size)
        if "token" in self.server.mode and not self.allowed():
            return self.refuse()
        up = http.client.HTTPConnection(upstream)
        sent = {k: v for k, v in self.headers.items() if k in ("Content-Type", "Content-Range", "Accept")}
        up.request(self.command, self.path, body=body, headers=sent)
        reply = up.getresponse()
        answer = reply.read()
        if cut:
            self.server.mode.remove("lossy")
            self.close_connection = True
            return None
        here = "http://127.0.0.1:%d" % self.server.server_port
        keep = [(k, v.replace("http://" + upstream, here)) for k, v in reply.getheaders()
                if k in ("Content-Type", "Location", "Range", "Docker-Content-Digest")]
        return self.answer(reply.status, keep, answer)

    do_POST = do_PUT = do_PATCH = do_change

    def do_HEAD(self):
        self.note()
        if "token" in self.server.mode and not self.allowed():
            return self.refuse()
        if "spent" in self.server.mode:
            return self.answer(429, [("Retry-After", "3600")])
        up = http.client.HTTPConnection(upstream)
        up.request("HEAD", self.path, headers={"Accept": self.headers.get("Accept", "*/*")})
        reply = up.getresponse()
        self.send_response(reply.status)
        self.send_header("Content-Length", reply.getheader("Content-Length", "0"))
        self.send_header("Docker-Content-Digest", reply.getheader("Docker-Content-Digest", ""))
        self.end_headers()
        return None

    def refuse(self):
        challenge = 'Bearer realm="http://%s:%d/token",service="front"' % (self.server.realm, self.server.server_port)
        challenge += ',error="insufficient_scope"' if "mistyped" in self.path else ""
        return self.answer(401, [("WWW-Authenticate", challenge)], b"{}" if self.command != "HEAD" else b"")

    def do_GET(self):
        self.note()
        mode, away = self.server.mode, self.server.away
        if self.server.tags and "/tags/list" in self.path:
            last = self.path.partition("last=")[2]
            start = self.server.tags.index(last) + 1 if last else 0
            return self.answer(200, [], json.dumps({"tags": self.server.tags[start:start + 1000]}).encode())
        if "shaky" in mode and self.path not in mode:
            mode.append(self.path)
            self.close_connection = True
            return None
        if "partial" in mode and "Range" in self.headers:
            return self.answer(404, [], b"{}")
        if "token" in mode:
            if "moody" in mode and self.path.startswith("/token?"):
                mode.append("asked")
                return self.answer(307, [("Location", "/token2?" + "x" * 5000)]) if mode.count("asked") > 1 else self.answer(503, [])
            if self.path.startswith("/token"):
                wanted = None if "guests" in mode else "Basic " + base64.b64encode(f"user:{PASSWORD}".encode()).decode()
                if self.headers.get("Authorization") != wanted:
                    return self.answer(401, [], b"{}")
                with lock:
                    token = "t%d" % len(tokens)
                    tokens["Bearer " + token] = 2 if "cut" in mode else 3
                return self.answer(200, [], json.dumps({"token": token}).encode())
            if not self.allowed() or "mistyped" in self.path:
                return self.refuse()
        with lock:
            if "unlucky" in mode and "unlucky" in self.path:
                mode.remove("unlucky")
                return self.answer(404, [], b"{}")
        if "limited" in mode:
            long = "hour" in self.path
            if not long:
                mode.remove("limited")
            return self.answer(429, [("Retry-After", "3600" if long else "8")], b'{"errors": [{"message": "you have pulled too much"}]}')
        blob = "/blobs/" in self.path
        if blob and away:
            return self.answer(307, [("Location", away + self.path)])
        up = http.client.HTTPConnection(upstream)
        up.request("GET", self.path, headers={k: v for k, v in self.headers.items() if k in ("Accept", "Range")})
        reply = up.getresponse()
        body = reply.read()
        keep = [(k, v) for k, v in reply.getheaders() if k in ("Content-Type", "Content-Range", "Docker-Content-Digest", "Range")]
        if blob and "damage" in mode and len(body) > 4096:
            body = bytes([body[0] ^ 1]) + body[1:]
        if blob and "mute" in mode and len(body) > 4096:
            mode.remove("mute")
            self.send_response(reply.status)
            self.send_header("Content-Length", str(len(body)))
            return self.end_headers()
        if blob and "slow" in mode and len(body) > 4096:
            self.send_response(reply.status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            for at in range(0, len(body), len(body) // 40):
                self.wfile.write(body[at:at + len(body) // 40])
                self.wfile.flush()
                time.sleep(0.1)
            return None
        if blob and "cut" in mode and len(body) > 4096:
            self.send_response(reply.status)
            for name, value in keep:
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body[:len(body) // 2])
            self.close_connection = True
            return None
        return self.answer(reply.status, keep, body)


class Server(socketserver.ThreadingMixIn, http.server.HTTPServer):
    daemon_threads = True


for spec in sys.argv[3:]:
    port, mode = spec.split(":", 1)
    server = Server(("127.0.0.1", int(port)), Handler)
    server.mode = mode.split("+")
    options = dict(m.split("=", 1) for m in server.mode if "=" in m)
    server.away = options.get("away")
    server.tags = "tags" in options and ["0-%08x" % n for n in range(int(options["tags"]))] + ["1.99", "2.99"]
    server.realm = options.get("realm", "127.0.0.1")
    if "tls" in options:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(options["tls"])
        if "clients" in options:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(options["clients"])
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever).start()
