# SPDX-License-Identifier: Apache-2.0
"""compose_projects.py MASTER-PID PROJECTS RELEASES: fills the cluster up to that many projects.

Prints the master's CPU time in ms for one deployment and for one list of all projects. Each project
has a service with a domain; only the measured project runs a container.
"""

import json
import os
import statistics
import sys
import time
import urllib.request
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

API = "http://192.168.65.90/dcos/v1/compose"
ROUNDS = 15


def call(path: str, body: object = None) -> Any:
    data = json.dumps(body).encode() if body else None
    request = urllib.request.Request(API + path, data, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=120) as answer:
        return json.load(answer)


def deploy(name: str, scale: int) -> None:
    web = {
        "image": os.environ["BOX"],
        "init": True,
        "command": "httpd -f",
        "healthcheck": {"test": "true"},
        "environment": {"RELEASE": str(uuid.uuid4())},
        "scale": scale,
        "x-dcos": f"{name}.test:80",
    }
    files = {"compose.yaml": json.dumps({"services": {"web": web}})}
    release = call("/releases", {"name": name, "source": {"files": files}})["release"]
    while "ended" not in release:
        time.sleep(0.05)
        release = call(f"/releases/{name}?number={release['number']}")["release"]
    assert release["state"] == "succeeded", release


def projects() -> Any:
    return call("/projects?brief=true")["projects"]


def cpu_ms(pid: str) -> float:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e6


def cost(pid: str, work: Callable[[], object]) -> float:
    costs = []
    for _ in range(ROUNDS):
        before = cpu_ms(pid)
        work()
        costs.append(cpu_ms(pid) - before)
    return round(statistics.median(costs), 1)


def main(pid: str, count: int, releases: int) -> None:
    def fill(number: int) -> None:
        for _ in range(releases):
            deploy(f"p{number:04}", 0)

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(fill, range(len(projects()), count)))
    assert len(projects()) == count
    print(cost(pid, lambda: deploy(f"p{count - 1:04}", 1)), cost(pid, projects))


main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
