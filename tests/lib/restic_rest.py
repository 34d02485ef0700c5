# SPDX-License-Identifier: Apache-2.0
"""restic_rest.py ADDRESS PORT USER:PASSWORD: a repository in memory, by restic's REST protocol.

It deletes only locks, which is the worst case for uploads. As with rest-server, repositories
lie at most two directories deep."""

import json
import sys
from base64 import b64encode
from collections import defaultdict
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

folders: dict[str, dict[str, bytes]] = defaultdict(dict)
requests: list[str] = []


class Repository(BaseHTTPRequestHandler):
    authorization: str | None = None

    def serve(self) -> None:
        requests.append(self.requestline)
        folder, _, name = self.path.rpartition("/")
        files, status, body = folders[folder], 200, b""
        if self.headers.get("Authorization") != self.authorization:
            status = 401
        elif "create=true" in name and folder.count("/") > 2:
            status = 404
        elif self.command == "POST":
            files[name] = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        elif self.command == "DELETE":
            if folder.endswith("/locks"):
                files.pop(name, None)
        elif not name:
            body = json.dumps([{"name": n, "size": len(b)} for n, b in files.items()]).encode()
        elif name in files:
            first, last = self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")
            body = files[name][int(first) : int(last) + 1 if last else None]
        else:
            status = 404
        self.send_response_only(status)
        self.send_header("Content-Type", "application/vnd.x.restic.rest.v2")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    do_GET = do_HEAD = do_POST = do_DELETE = serve  # noqa: N815


if __name__ == "__main__":
    Repository.authorization = "Basic " + b64encode(sys.argv[3].encode()).decode()
    ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Repository).serve_forever()
