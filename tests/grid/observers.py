# SPDX-License-Identifier: Apache-2.0
"""Fills the records of the runs: visitors, a buyer, a scanner, `dcos status`, and what the apps tell."""

import contextlib
import http.client
import http.server
import itertools
import json
import os
import subprocess
import threading
import time

from rules import PAGES, VISIT_SECONDS, Record

EDGE = "192.168.65.60"
ADDRESS = (os.environ["OUTSIDE"], 8099)
SCRIPT = "/cgi-bin/index.cgi"
PATIENCE_SECONDS = 15
LOOK_SECONDS = 3

watched: dict[str, "Observers"] = {}  # by the project's name


def background(function, *arguments) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Observers:
    def __init__(self, name: str, record: Record) -> None:
        self.name, self.record = name, record
        self.url = f"http://{ADDRESS[0]}:{ADDRESS[1]}/{name}"
        self.numbers = map(str, itertools.count(1))
        self.trouble = ""  # which the app hears of
        watched[name] = self

    def get(self, path: str, seconds: int = PATIENCE_SECONDS) -> int:
        """Returns the last status, or 0."""
        with (
            contextlib.suppress(OSError, http.client.HTTPException),
            contextlib.closing(http.client.HTTPConnection(EDGE, timeout=seconds)) as link,
        ):
            link.request("GET", path, headers={"Host": f"{self.name}.test"})
            answer = link.getresponse()
            answer.read()
            return self.get(answer.headers["Location"]) if answer.status == 302 else answer.status
        return 0

    def note(self, page: str, is_good: bool) -> None:
        if self.name in watched:
            self.record.visits[page].append((time.time(), is_good))

    def visit(self, page: str) -> None:
        status = self.get("/" if page == "front" else f"{SCRIPT}/{page}")
        self.note(page, str(status) in ("200", self.record.run.service))

    def acknowledge(self, order: str) -> None:
        if self.name in watched:
            self.record.orders[order] = time.time()

    def buy(self) -> None:
        order = next(self.numbers)
        is_taken = self.get(f"{SCRIPT}/order?{order}") == 200
        self.note("order", is_taken)
        if is_taken:
            self.acknowledge(order)

    def use_site(self) -> None:
        while self.name in watched and self.get(f"{SCRIPT}/other") != 200:
            time.sleep(1)
        for turn in itertools.takewhile(lambda _: self.name in watched, itertools.count()):
            for page in PAGES:
                background(self.visit, page)
            if turn % 2 == 0:
                background(self.buy)
            if turn % 5 == 0:
                background(self.get, f"/backup{turn}.zip")
            if self.record.run.service == "polls":  # most clients leave before there is news
                for seconds in 20, 25, 35 if turn % 4 else 60:
                    background(self.get, f"{SCRIPT}/poll", seconds)
            time.sleep(VISIT_SECONDS)

    def hear(self, event: str, order: str = "") -> str:
        """A worker fetches its orders here."""
        self.record.events[event].append(time.time())
        if event == "done":
            self.acknowledge(order)
        return (
            next(self.numbers) if event == "next" else self.trouble if event == "trouble" else "ok"
        )

    def bad_times(self) -> list[float]:
        visits = [visit for page in (*PAGES, "order") for visit in self.record.visits[page]]
        return sorted([at for at, is_good in visits if not is_good] + self.record.events["crash"])

    def has_worked_for(self, seconds: int) -> bool:
        now = time.time()
        has_order = max([0, *self.record.orders.values()]) > now - PATIENCE_SECONDS
        return has_order and max([0, *self.bad_times()]) < now - seconds

    def leave(self) -> None:
        watched.pop(self.name, None)


class Listener(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        name, *words = self.path[1:].split("/")
        observers = watched.get(name)
        answer = observers.hear(*words) if observers else ""
        self.send_response_only(200 if answer else 404)
        self.end_headers()
        self.wfile.write(answer.encode())


def look_on() -> None:
    while True:
        done = subprocess.run(["dcos", "status", "--json"], capture_output=True)
        for name, observers in list(watched.items()) if done.returncode == 0 else []:
            problems = [p for p in json.loads(done.stdout) if name in p["object"].split("/")[:2]]
            observers.record.looks.append((time.time(), problems))
        time.sleep(LOOK_SECONDS)


def start() -> None:
    background(http.server.ThreadingHTTPServer(ADDRESS, Listener).serve_forever)
    background(look_on)
