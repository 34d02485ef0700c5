# SPDX-License-Identifier: Apache-2.0
"""acme-advice.py PORT WORK: Pebble's directory, plus renewal information (RFC 9773).

The certificate whose id is in WORK/revoked is to be renewed at once, others in 2099.
"""

import http.server
import json
import pathlib
import ssl
import sys

work = pathlib.Path(sys.argv[2])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/dir":
            answer = json.loads((work / "directory").read_text())
            answer["renewalInfo"] = f"https://{self.headers['Host']}/advice"
        else:
            revoked = self.path == "/advice/" + (work / "revoked").read_text()
            year = 2020 if revoked else 2099
            window = {"start": f"{year}-01-01T00:00:00Z", "end": f"{year}-01-02T00:00:00Z"}
            answer = {"suggestedWindow": window}
        body = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


server = http.server.HTTPServer(("", int(sys.argv[1])), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(work / "pebble.pem", work / "pebble.key")
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
