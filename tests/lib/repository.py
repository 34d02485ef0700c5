#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
# repository.py IP PORT DIR: serve DIR as Universe's server does: /repo redirects to the document, which is sent with gzip and an ETag.
# While DIR/silent exists, requests get no answer and are logged in that file.
import http.server, pathlib, sys, threading

ip, port, top = sys.argv[1], int(sys.argv[2]), pathlib.Path(sys.argv[3])

class Handler(http.server.BaseHTTPRequestHandler):
	def answer(self, status, body=b"", **headers):
		self.send_response(status)
		for name, value in headers.items():
			self.send_header(name.replace("_", "-"), value)
		self.send_header("Content-Length", str(len(body)))
		self.end_headers()
		self.wfile.write(body)

	def do_GET(self):
		file = top / self.path.lstrip("/")
		if (top / "silent").exists():
			(top / "silent").write_text(self.path)
			threading.Event().wait()
		elif self.path == "/repo":
			self.answer(302, Location="repo.json")
		elif not file.is_file():
			self.answer(404)
		elif self.headers.get("If-None-Match") == '"1"':
			self.answer(304, ETag='"1"')
		elif "gzip" in self.headers.get("Accept-Encoding", "") and (packed := top / (file.name + ".gz")).exists():
			self.answer(200, packed.read_bytes(), Content_Encoding="gzip", Content_Type="application/json", ETag='"1"')
		else:
			self.answer(200, file.read_bytes())

http.server.ThreadingHTTPServer((ip, port), Handler).serve_forever()
