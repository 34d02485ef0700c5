# SPDX-License-Identifier: Apache-2.0
"""A visitor of one seed's site, for the rule "no silent outage"."""

import json
import subprocess
import threading
import time

import outages
from cluster import EDGE, output
from model import must
from project import Project

PAUSE_SECONDS = 2
PATIENCE_SECONDS = 15


class Visitor:
    def __init__(self, project: Project) -> None:
        self.project = project
        self.visits: list[outages.Visit] = []
        self.clean_looks: list[float] = []
        self.has_left = threading.Event()
        threading.Thread(target=self.keep_visiting, daemon=True).start()

    def keep_visiting(self) -> None:
        p = self.project
        while not self.has_left.wait(PAUSE_SECONDS):
            if p.has_domain and not p.in_maintenance and not p.now.is_down:
                threading.Thread(target=self.visit, daemon=True).start()

    def visit(self) -> None:
        p = self.project
        code, _ = p.cluster.request(EDGE, "/report", {"Host": p.host}, seconds=PATIENCE_SECONDS)
        self.visits.append((time.time(), code == 200))
        if code != 200 and self.is_status_clean():
            self.clean_looks.append(time.time())

    def is_status_clean(self) -> bool:
        done = subprocess.run(["dcos", "status", "--json"], capture_output=True)
        return done.returncode == 0 and not any(
            problem["severity"] != "notice" and self.project.name in problem["object"].split("/")
            for problem in json.loads(done.stdout)
        )

    def judge(self) -> None:
        found = outages.find(self.visits)
        explained = output(*self.project.compose("explain")) if found else ""
        breaches = [
            *outages.unreported(found, self.clean_looks),
            *outages.unexplained(found, explained),
        ]
        must(not breaches, "no silent outage", breaches)
