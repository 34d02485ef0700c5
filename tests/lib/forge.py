#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stands in for GitHub Enterprise and GitLab: forge.py ADDRESS PORT, in a directory with

    forge.pem, forge.key    its certificate
    token                   the access token that every request needs
    team/shop.git           the repository, served by git http-backend
    pulls                   a line "BRANCH ID" for each open pull request; ID 1 is no fork
    checks                  a line "COMMIT NAME RESULT" for each job of CI
    fine-grained            if it exists, the token may read Actions, but no checks
    limited                 if it exists, the next request to the API meets a rate limit
    statuses                gets a line "COMMIT CONTEXT STATE [URL]" for each status

Like the real ones, it refuses the other forge's words.
"""

import base64
import json
import os
import ssl
import subprocess
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

GITHUB = "/api/v3/repos/team/shop"
GITLAB = "/api/v4/projects/team%2Fshop"
STATES = {
    f"{GITHUB}/statuses": {"error", "failure", "pending", "success"},
    f"{GITLAB}/statuses": {"pending", "running", "success", "failed", "canceled", "skipped"},
}


def github_pull(branch: str, source: int) -> object:
    return {"head": {"ref": branch, "repo": {"id": source}}, "base": {"repo": {"id": 1}}}


def gitlab_pull(branch: str, source: int) -> object:
    return {"source_branch": branch, "source_project_id": source, "target_project_id": 1}


PULLS = {
    (f"{GITHUB}/pulls", "open"): github_pull,
    (f"{GITLAB}/merge_requests", "opened"): gitlab_pull,
}


class Forge(BaseHTTPRequestHandler):
    def answer(self, status: int, body: object = None) -> None:
        text = json.dumps(body).encode()
        self.send_response(status)
        if status == 403 and body is None:
            self.send_header("Retry-After", "20")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def has_token(self) -> bool:
        scheme, _, given = self.headers.get("Authorization", "").partition(" ")
        if scheme == "Basic":
            given = base64.b64decode(given).decode().partition(":")[2]
        wanted = "Bearer" if self.path.startswith("/api/") else "Basic"
        return scheme == wanted and given == Path("token").read_text().strip()

    def serve_git(self, body: bytes) -> None:
        url = urlsplit(self.path)
        variables = {
            "GIT_PROJECT_ROOT": os.getcwd(),
            "GIT_HTTP_EXPORT_ALL": "1",
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "REQUEST_METHOD": self.command,
            "PATH_INFO": url.path,
            "QUERY_STRING": url.query,
        }
        out = subprocess.check_output(["git", "http-backend"], input=body, env=variables)
        length = len(out.partition(b"\r\n\r\n")[2])
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n%s" % (length, out))

    def take_status(self, status: dict[str, str]) -> None:
        path, _, commit = self.path.rpartition("/")
        if status["state"] not in STATES[path] or len(status["description"]) > 140:
            self.answer(422)
            return
        line = f"{commit} {status['context']} {status['state']} {status.get('target_url', '')}"
        with open("statuses", "a") as statuses:
            print(line.strip(), file=statuses)
        self.answer(201, status)

    def list_pulls(self) -> None:
        """One a page, so that a client must turn pages."""
        url = urlsplit(self.path)
        query = parse_qs(url.query)
        page = int(query["page"][0])
        rows = map(str.split, Path("pulls").read_text().splitlines()[page - 1 : page])
        pull = PULLS[url.path, query["state"][0]]
        self.answer(200, [pull(branch, int(source)) for branch, source in rows])

    def list_checks(self) -> None:
        base, commit, kind = urlsplit(self.path).path.rsplit("/", 2)
        if kind == "check-runs" and os.path.exists("fine-grained"):
            self.answer(403, {"message": "Resource not accessible by personal access token"})
            return
        if kind == "runs":
            (commit,) = parse_qs(urlsplit(self.path).query)["head_sha"]
            self.answer(200, {"workflow_runs": [{"id": int(commit[:12], 16), "name": "CI"}]})
            return
        if kind == "jobs":
            commit = f"{int(commit):012x}"
        rows = map(str.split, Path("checks").read_text().splitlines())
        jobs = [(name, result) for of, name, result in rows if of.startswith(commit)]
        runs = [{"name": name, "conclusion": result} for name, result in jobs]
        statuses = [{"name": name, "status": result} for name, result in jobs]
        answers: dict[tuple[str, str], object] = {
            (f"{GITHUB}/commits", "status"): {"statuses": []},
            (f"{GITHUB}/commits", "check-runs"): {"check_runs": runs},
            (f"{GITHUB}/actions/runs", "jobs"): {"jobs": runs},
            (f"{GITLAB}/repository/commits", "statuses"): statuses,
        }
        self.answer(200, answers[base, kind])

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self.has_token() or "User-Agent" not in self.headers:
            self.answer(401)
        elif self.path.startswith("/team/shop.git/"):
            self.serve_git(body)
        elif os.path.exists("limited"):
            os.remove("limited")
            self.answer(403)
        elif self.command == "POST":
            self.take_status(json.loads(body))
        elif "/commits/" in self.path or "/actions/" in self.path:
            self.list_checks()
        else:
            self.list_pulls()

    do_POST = do_GET


def main() -> None:
    server = ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Forge)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("forge.pem", "forge.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
