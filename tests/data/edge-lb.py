# SPDX-License-Identifier: Apache-2.0
# An lb fed by hand, for tests of the edge: edge-lb.py PORT. POST /feed {"rows": [{key, row}], "gone": [key]} is the next version of
# what edges are told; GET /applied says which version all of them have applied: {"seq": n, "edges": how many are connected}.
# GET /posted/NAME returns all that edges have sent to /edge/v1/NAME.
import http.server, itertools, json, queue, sys, threading

lock = threading.Lock()
rows, seq, numbers = {}, 0, itertools.count(1)
edges, applied = {}, {}      # by subscriber: its queue of events, its version
posted = {}


class Lb(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):
        pass

    def answer(self, value):
        body = value if isinstance(value, bytes) else json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if self.path.startswith("/posted/"):
            self.answer(posted.get(self.path.replace("/posted/", "/edge/v1/"), b""))
            return
        if self.path == "/applied":
            with lock:
                self.answer({"seq": min((applied.get(n, 0) for n in edges), default=0), "edges": len(edges)})
            return
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        events = queue.Queue()
        with lock:
            number = next(numbers)
            edges[number] = events
            events.put({"snapshot": True, "subscriber": number, "rows": [{"key": k, "row": r} for k, r in rows.items()],
                        "term": 1, "seq": seq})
        try:
            while True:
                try:
                    self.wfile.write(b"event: rows\ndata: " + json.dumps(events.get(timeout=1)).encode() + b"\n\n")
                except queue.Empty:
                    self.wfile.write(b":\n\n")
        except OSError:
            with lock:
                del edges[number]

    def do_POST(self):
        global seq
        text = self.rfile.read(int(self.headers["Content-Length"]))
        body = None if "/logs/" in self.path else json.loads(text)
        with lock:
            posted[self.path] = posted.get(self.path, b"") + text
            if self.path == "/feed":
                seq += 1
                rows.update({r["key"]: r["row"] for r in body.get("rows", [])})
                for key in body.get("gone", []):
                    rows.pop(key, None)
                for one in edges.values():
                    one.put({**body, "term": 1, "seq": seq})
            elif self.path == "/edge/v1/applied":
                applied[body["subscriber"]] = body["seq"]
            self.answer({"seq": seq})


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Lb).serve_forever()
