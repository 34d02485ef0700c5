#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Collects logs by OTLP/HTTP and by syslog over TCP: collector.py HTTP_PORT SYSLOG_PORT FILE [CERT KEY]. Each line goes to FILE, with its source in front.

While FILE.down exists, OTLP is answered with 503 and syslog connections are cut. Where OpenTelemetry's own messages can be imported, only what
they know is accepted."""
import http.server
import json
import os
import socket
import ssl
import sys
import threading
import time

try:
    from google.protobuf.json_format import Parse
    from opentelemetry.proto.collector.logs.v1.logs_service_pb2 import ExportLogsServiceRequest
except ImportError:
    Parse = None

http_port, syslog_port, path = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
lock = threading.Lock()


def down():
    return os.path.exists(path + ".down")


def keep(lines):
    with lock, open(path, "a", encoding="utf-8") as out:
        out.writelines(line + "\n" for line in lines)


class Otlp(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"]))
        body = json.loads(text)
        if self.path == "/locked" and (self.headers["api-key"], self.headers["Authorization"]) != ("a b", "Basic bWU6aHVzaA=="):
            self.send_error(401)
            return
        if down():
            self.send_error(503)
            return
        if self.path in ("/small", "/slow") and len(text) > 100000:
            self.send_error(413)
            return
        if self.path == "/slow":
            time.sleep(0.5)
        if self.path == "/wrong" or b"invalid-line" in text:
            self.send_error(400)
            return
        if self.path == "/moved":
            self.send_response(301)
            self.send_header("Location", "/v1/logs")
            self.end_headers()
            return
        if self.path == "/busy":
            self.send_response(429)
            self.send_header("Retry-After", "60")
            self.end_headers()
            return
        if Parse:
            Parse(text, ExportLogsServiceRequest())
        lines = []
        for resource in body["resourceLogs"]:
            for record in resource["scopeLogs"][0]["logRecords"]:
                names = {a["key"]: a["value"]["stringValue"] for a in record["attributes"]}
                assert record["timeUnixNano"].isdigit()
                lines.append((names.get("dcos.component") or names["dcos.task.id"]) + " " + record["body"]["stringValue"])
        keep(lines)
        reply = b'{"partialSuccess":{"rejectedLogRecords":"1"}}' if b"rejected-line" in text else b"{}"
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_):
        pass


def syslog(connection):
    """Reads a message per line, as Fluent Bit does; "LENGTH MESSAGE" while FILE.octets exists."""
    if sys.argv[4:]:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*sys.argv[4:])
        connection = tls.wrap_socket(connection, server_side=True)
    with connection, connection.makefile("rb") as stream:
        data = b"" if down() else stream.read()
    lines = []
    while data:
        if os.path.exists(path + ".octets"):
            length, _, data = data.partition(b" ")
            message, data = data[:int(length)], data[int(length):]
        else:
            message, data = data.split(b"\n", 1)
        assert message.startswith(b"<")
        _, _, _, app, _, _, rest = message.decode().split(" ", 6)
        lines.append(app + " " + rest[2 if rest.startswith("- ") else rest.index('"] ') + 3:])
    keep(lines)


def accept(server):
    while True:
        threading.Thread(target=syslog, args=(server.accept()[0],), daemon=True).start()


threading.Thread(target=accept, args=(socket.create_server(("127.0.0.1", syslog_port)),), daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", http_port), Otlp).serve_forever()
