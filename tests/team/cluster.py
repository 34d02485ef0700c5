# SPDX-License-Identifier: Apache-2.0
"""The local cluster that all seeds share, seen from outside."""

import http.client
import json
import os
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from model import Broken

WORK = Path(os.environ["WORK"])
EDGE = "192.168.65.60"
WAIT_SECONDS = 180


def attempts(failure: str, seconds: int = WAIT_SECONDS) -> Iterator[list[object]]:
    """Yields until the caller leaves its loop. The caller may note in the list what it saw."""
    seen: list[object] = []
    start = time.monotonic()
    while (waited := time.monotonic() - start) < seconds:
        yield seen
        time.sleep(min(0.2 + waited / 10, 2))
    raise Broken(f"{failure} {seen[-1:]}")


def output(*words: str, cwd: Path = WORK) -> str:
    """For commands that may be repeated, as during an election."""
    for seen in attempts(f"{words} fails"):
        done = subprocess.run(words, cwd=cwd, capture_output=True, text=True)
        if done.returncode == 0:
            break
        seen.append(done.stderr)
    return done.stdout.strip()


def status() -> Any:
    return json.loads(output("dcos-node", "status", "--json", "--state-dir", str(WORK / "state")))


class Cluster:
    def __init__(self) -> None:
        self.masters = [master["ip"] for master in status()["masters"]]
        self.login = {
            "Authorization": "token=" + output("dcos", "config", "show", "core.dcos_acs_token")
        }
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname = False
        self.tls.verify_mode = ssl.CERT_NONE
        self.killer = threading.Lock()  # one master is missing at most
        self.upsets = 0  # counts the beginnings and ends of elections, so it is odd during one

    def request(
        self, address: str, path: str, headers: dict[str, str], body: Any = None, seconds: int = 60
    ) -> tuple[int, str]:
        link = http.client.HTTPConnection(address, timeout=seconds)  # the edge gets no certificates
        if address != EDGE:
            link = http.client.HTTPSConnection(address, timeout=seconds, context=self.tls)
        try:
            link.request("POST" if body else "GET", path, body and json.dumps(body), headers)
            answer = link.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            link.close()

    def post(self, path: str, body: Any) -> tuple[int, str]:
        return self.request(
            self.masters[0], path, self.login | {"Content-Type": "application/json"}, body
        )

    def text(self, path: str) -> str:
        for seen in attempts(f"GET {path} fails"):
            code, text = self.request(self.masters[len(seen) % len(self.masters)], path, self.login)
            seen.append(text)
            if code == 200:
                break
        return text

    def get(self, path: str) -> Any:
        return json.loads(self.text(path))

    def visit(self, host: str) -> tuple[int, str]:
        return self.request(EDGE, "/report", {"Host": host})

    def leader_pid(self, other_than: int = 0) -> int:
        """Waits until all masters run and one of them leads."""
        for _ in attempts("the masters do not recover"):
            now = status()
            pids = {
                row["node"]: int(row["pid"]) for row in now["processes"] if row["role"] == "master"
            }
            leaders = [master["node"] for master in now["masters"] if master["ip"] == now["leader"]]
            if leaders and all(pid > 0 and pid != other_than for pid in pids.values()):
                break
        return pids[leaders[0]]

    def kill_leader(self, pid: int) -> None:
        self.upsets += 1
        os.kill(pid, signal.SIGKILL)
        self.leader_pid(other_than=pid)
        for _ in attempts("the agents do not return"):
            if [agent["active"] for agent in self.get("/mesos/slaves")["slaves"]] == [True, True]:
                break
        self.upsets += 1
