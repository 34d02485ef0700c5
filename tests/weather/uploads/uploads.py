# SPDX-License-Identifier: Apache-2.0
"""POST /uploads/N stores a file durably. GET /uploads lists the contents of all files."""

import http.server
import os
import signal
from pathlib import Path

FILES = Path("/uploads")


class Uploads(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(b"".join(file.read_bytes() for file in FILES.glob("[0-9]*")))

    def do_POST(self):
        name = Path(self.path).name
        content = b"%d\n" % int(name)
        with (FILES / name).open("wb", buffering=0) as file:
            file.write(content)
            os.fsync(file)
        self.answer(content)

    def answer(self, body):
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
http.server.ThreadingHTTPServer(("", 8000), Uploads).serve_forever()
