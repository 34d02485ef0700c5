#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
exec python3 - <<'END'
import http.server, os, pathlib, signal, sys

KEPT = pathlib.Path("/data/kept")
LIMIT = next(p for p in (pathlib.Path("/sys/fs/cgroup", n) for n in ("memory.max", "memory/memory.limit_in_bytes")) if p.exists())


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        KEPT.write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(b"")

    def do_GET(self):
        self.answer((LIMIT if self.path == "/heap" else KEPT).read_bytes())


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
http.server.HTTPServer(("", int(os.environ["PORT0"])), Handler).serve_forever()
END
