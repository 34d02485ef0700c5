# SPDX-License-Identifier: Apache-2.0
"""makers.py PORT: the makers' lists of releases, and a registry that wants a token, on loopback."""

import json
import sys
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer

PORT = int(sys.argv[1])
GIT_TAGS = ["v1.0", "v1.10", "v1.10^{}", "v1.9", "v2.0", "v3.0-rc1", "v3.0.1rc1"]
PAGES = {
    "/tiny.git": "".join(f"003f{'a' * 40} refs/tags/{tag}\n" for tag in GIT_TAGS),
    "/inner.html": '<a href="inner-9.4.3.tar.gz">new</a> <a href="inner-9.2.1.tar.gz">old</a>',
}
IMAGE_TAGS = {
    "library/db": ["17.11-slim", "17.2-slim", "17.9-slim", "18.1-slim", "19.0", "19beta1-slim"],
    "makers/web": ["1", "2", "2.1", "latest"],
}
PAGE_TAGS = 2


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, text="", headers=()):
        self.send_response(status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(text.encode())

    def list_tags(self, path, first):
        name = path.removeprefix("/v2/").removesuffix("/tags/list")
        scope = f"repository:{name}:pull"
        if self.headers["Authorization"] != f"Bearer {scope}":
            challenge = f'Bearer realm="http://127.0.0.1:{PORT}/token",scope="{scope}"'
            self.answer(401, headers=[("WWW-Authenticate", challenge)])
        elif name not in IMAGE_TAGS:
            self.answer(404)
        else:
            end = first + PAGE_TAGS
            link = [("Link", f'<{path}?first={end}>; rel="next"')] if IMAGE_TAGS[name][end:] else []
            self.answer(200, json.dumps({"tags": IMAGE_TAGS[name][first:end]}), link)

    def do_GET(self):
        path, _, text = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        if path in PAGES:
            self.answer(200, PAGES[path])
        elif path == "/token":
            self.answer(200, json.dumps({"token": query["scope"]}))
        else:
            self.list_tags(path, int(query.get("first", 0)))


HTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
