# SPDX-License-Identifier: Apache-2.0
"""What clients asked and servers answered, line by line, such that two servers that behave alike give the same text.

zxids are numbered by their order (z1 < z2 …), session ids by who has them, wall-clock times are T. Lists whose order means nothing
are sorted. That zxids and times make sense is checked here, as the text does not show it."""
import re
import threading
import time

from raw import ERRORS, EVENT_XID, EVENTS, OPEN, OPS, Closed, Connection, fields_of

DEFAULTS = {"data": b"", "acl": OPEN, "flags": 0, "watch": False, "version": -1, "ttl": 0, "type": 3, "zxid": 0, "prefix": "",
            "exist": [], "child": [], "persistent": [], "recursive": []}
UNORDERED = ("names", "paths", "clients", "acl")
SCENARIOS = {}


def scenario(function):
    """A function of a Transcript, known by its name."""
    SCENARIOS[function.__name__] = function
    return function


class Transcript:
    def __init__(self, hosts):
        self.hosts, self.lines, self.sessions, self.clients = hosts, [], {}, []
        self.lock = threading.Lock()

    def say(self, *words):
        with self.lock:
            self.lines.append(" ".join(str(w) for w in words))

    def client(self, name, member=0, **session):
        """A client with a session at that member: new, or `session=`, `password=` of another."""
        client = Client(self, name, self.hosts[member % len(self.hosts)], **session)
        self.clients.append(client)
        return client

    def settle(self):
        """Waits until all members have applied all changes. Until its leader has, ZooKeeper checks writes against the old ACL."""
        for host in self.hosts:
            connection = Connection(host)
            connection.connect()                        # a new session is a change, and is applied in order
            connection.close()

    def text(self):
        text = "\n".join(self.lines) + "\n"
        order = {z: f"z{n}" for n, z in enumerate(sorted({int(z) for z in re.findall("<zxid (\\d+)>", text)}), 1)}
        return re.sub("<zxid (\\d+)>", lambda m: order[int(m[1])], text)

    def end(self):
        for client in self.clients:
            client.connection.close()

    def show(self, value, name=""):
        if isinstance(value, dict):
            if "czxid" in value:
                return self.show_stat(value)
            return " ".join(f"{k}={self.show(v, k)}" if k != "path" else self.show(v) for k, v in value.items())
        if value == OPEN:
            return "open"
        if isinstance(value, (list, tuple)):
            parts = [self.show(v, name) for v in value]
            return "[" + ", ".join(sorted(parts) if name in UNORDERED else parts) + "]"
        if isinstance(value, (str, bytes)) and len(value) > 200:
            return f"({len(value)} of {value[:10]!r})"
        return value if isinstance(value, str) and value.isprintable() else repr(value)

    def show_stat(self, stat):
        assert stat["czxid"] <= stat["mzxid"] or stat["czxid"] == 0, stat
        assert stat["mzxid"] != stat["czxid"] or stat["mtime"] == stat["ctime"], stat
        for kind in ("ctime", "mtime"):
            assert stat[kind] == 0 or abs(stat[kind] / 1000 - time.time()) < 600, stat
        shown = []
        for key, value in stat.items():
            if key.endswith("zxid"):
                value = f"<zxid {value}>" if value > 0 else value
            elif key.endswith("time"):
                value = "T" if value else 0
            elif key == "owner" and value:
                value = self.sessions.get(value, hex(value & 0xFFFFFFFFFFFFFFFF))
            shown.append(f"{key}={value}")
        return "(" + " ".join(shown) + ")"


class Client:
    """c.create("/a", flags=EPHEMERAL) and so on, for each operation: asks, waits, notes what came, and gives the answer."""

    def __init__(self, transcript, name, host, **session):
        self.t, self.name, self.host, self.zxid = transcript, name, host, 0
        self.connection = Connection(host)
        try:
            self.session = self.connection.connect(**session)
        except Closed:
            self.session = None
            self.say("connect -> closed")
            return
        self.id, self.password = self.session["session"], self.session["password"]
        new = "expired" if self.session["timeout"] == 0 else "the same" if self.id in self.t.sessions else "new"
        if new != "expired":
            self.t.sessions.setdefault(self.id, name)
        session = {k: v for k, v in session.items() if k not in ("session", "password", "zxid")}
        self.say("connect", self.arguments([], session), "->", new, f"session, timeout {self.session['timeout']}")

    def say(self, *words):
        self.t.say(f"{self.name}:", *(w for w in words if w != ""))

    def arguments(self, args, named):
        return " ".join([self.t.show(v) for v in args] + [f"{k}={self.t.show(v)}" for k, v in named.items() if k != "zxid"])

    def ask(self, op, *args, **named):
        """Send only; `answer` waits."""
        layout = fields_of(OPS[op][1])
        values = dict(zip((name for name, _ in layout), args)) | named
        values = [values[name] if name in values else DEFAULTS[name] for name, _ in layout]
        return self.connection.ask(op, *values), op, f"{op} {self.arguments(args, named)}".rstrip()

    def answer(self, asked):
        xid, op, words = asked
        while True:
            try:
                frame = self.connection.next()
            except Closed:
                self.say(words, "-> closed")
                return None
            if frame is None:
                self.say(words, "-> nothing")
                return None
            got, zxid, err, rest = frame
            if got == EVENT_XID:
                self.show_event(zxid, rest)
                continue
            assert got == xid, f"answer {got} to {xid}"
            if op != "auth":                            # whose answer says 0
                assert zxid >= self.zxid, f"zxid {zxid} after {self.zxid}"
                self.zxid = zxid
            answer = ERRORS.get(err, err) if err else rest.record(OPS[op][2])
            self.say(words, "->", self.t.show(answer) or "ok", *(["and", len(rest.data), "bytes more"] if rest.data else []))
            return answer

    def show_event(self, zxid, rest):
        event = rest.record("Event")
        self.say(f"event {EVENTS.get(event['type'], event['type'])} {event['path']}",
                 *([f"state {event['state']}"] if event["state"] != 3 else []), *([f"zxid {zxid}"] if zxid != -1 else []))
        return event

    def event(self, wait=20):
        """The next event, which must come."""
        frame = self.connection.next(wait)
        if frame is None:
            self.say("no event")
        else:
            assert frame[0] == EVENT_XID, frame
            return self.show_event(frame[1], frame[3])

    def closed(self, wait=20):
        """Wait until the server closes the connection."""
        try:
            while frame := self.connection.next(wait):
                self.say("unasked", frame[:3])
            self.say("still connected")
        except Closed:
            self.say("closed by the server")

    def until(self, holds, wait=20):
        """Look again and again, without a word, until it holds."""
        end = time.monotonic() + wait
        while not holds():
            assert time.monotonic() < end, "it never came"
            time.sleep(0.02)

    def hang_up(self):
        """Close the connection, leave the session."""
        self.say("hangs up")
        self.connection.close()

    def __getattr__(self, op):
        if op not in OPS:
            raise AttributeError(op)
        return lambda *args, **named: self.answer(self.ask(op, *args, **named))
