# SPDX-License-Identifier: Apache-2.0
"""One seed's project: its repository, the commands that change it, and the checks after each."""

import os
import re
import shlex
import signal
import subprocess
import time
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Any

from cluster import WORK, Cluster, attempts, output
from model import NO_NOTE, VARIABLES, Commit, Version, must

API = "/dcos/v1/compose"
COMMAND_SECONDS = 600
SERVICE = """services:
  {site}:
    extends: {{file: base.yaml, service: base}}
    expose: [80]
"""
WORKER = """services:
  worker:
    extends: {file: base.yaml, service: base}
    volumes: ["data:/data"]
volumes: {data: }
"""
BASE = """services:
  base:
    {code}
    command: sh /code
    stop_signal: SIGKILL
    restart: unless-stopped
    healthcheck: {{test: [CMD, test, -e, /tmp/report]}}
    environment: [KEY, DB_PASSWORD, REGION, NOTE={note}]
"""
CODE = "echo code{number} $NOTE $KEY $DB_PASSWORD $REGION >/tmp/report; exec httpd -f -h /tmp\n"


@dataclass
class Mishap:
    kind: str  # interrupt, revoke or leader
    phase: int  # it strikes at this sign of the command's progress
    struck_at: str = ""


@dataclass
class Result:
    is_ok: bool
    said: str
    is_unsure: bool  # the client may have missed the outcome

    def warns(self, word: str) -> bool:
        return any("Warning:" in line and word in line for line in self.said.splitlines())

    def remedies(self, verbs: str) -> list[list[str]]:
        commands = re.findall(rf"`(dcos compose -p \S+ (?:{verbs})[^`]*)`", self.said)
        return [shlex.split(command) for command in dict.fromkeys(commands)]


class Project:
    def __init__(self, cluster: Cluster, name: str, is_built: bool) -> None:
        self.cluster, self.name, self.is_built = cluster, name, is_built
        self.dir, self.log = WORK / name, WORK / f"{name}.log"
        self.host = f"{name}.example.com"
        self.commits: list[Commit] = []
        self.history: dict[int, Version] = {}  # by the number of a good release
        self.stored: dict[str, str] = {}
        self.rows: list[str] = []  # of the worker's volume
        self.has_domain, self.in_maintenance = True, False
        self.serial = 0
        self.token = self.token_name = ""
        self.dir.mkdir()
        self.git("init", "-q", "-b", "main")
        files = {
            ".env": "REGION=example\n",
            ".env.live": "REGION=live\n",
            ".gitignore": ".env.live\n",
            "Dockerfile": f"FROM {os.environ['BOX']}\nCOPY code /code\n",
            "base.yaml": self.base(NO_NOTE),
            "live.yaml": WORKER,
        }
        for path, text in files.items():
            (self.dir / path).write_text(text)
        self.now = Version(
            self.commit("web", False), dict.fromkeys(VARIABLES, "first"), is_down=True
        )

    def say(self, text: str) -> None:
        with self.log.open("a") as log:
            print(text, file=log)

    def fresh(self, stem: str) -> str:
        self.serial += 1
        return f"{stem}{self.serial}"

    # ---- the repository ----

    def git(self, *words: str) -> str:
        return output("git", *words, cwd=self.dir)

    def base(self, note: str) -> str:
        mounted = f"image: {os.environ['BOX']}\n    volumes: ['./code:/code:ro']"
        return BASE.format(
            code="build: .\n    image: code" if self.is_built else mounted, note=note
        )

    def commit(self, site: str, is_broken: bool) -> Commit:
        number = len(self.commits)
        if self.commits:
            self.git("checkout", "-q", "main")
        (self.dir / "compose.yaml").write_text(SERVICE.format(site=site))
        (self.dir / "code").write_text(
            ("exit 1\n" if is_broken else "") + CODE.format(number=number)
        )
        self.git("add", "-A")
        self.git("commit", "-qm", f"Change {number}")
        self.commits.append(Commit(number, self.git("rev-parse", "HEAD"), site, is_broken))
        self.say(f"# {self.commits[-1]}")
        return self.commits[-1]

    # ---- commands ----

    def compose(self, *words: str) -> list[str]:
        return ["dcos", "compose", "-p", self.name, *words]

    def push_url(self) -> str:
        for _ in attempts("no token is made"):
            if self.token:
                break
            self.token_name = self.fresh("ci")
            words = self.compose("token", "create", self.token_name, "--allow", "/box")
            self.token = subprocess.run(words, capture_output=True, text=True).stdout.strip()
        return f"https://git:{self.token}@{self.cluster.masters[0]}/git/{self.name}.git"

    def releases(self) -> Any:
        return self.cluster.get(f"{API}/projects/{self.name}")["releases"]

    def await_phase(self, client: "subprocess.Popen[bytes]", start: int, phase: int) -> str:
        """Phases are the stages of a trial, and each kind of progress of the release. "": too late."""
        seen: dict[str, str] = {}
        while len(seen) <= phase and client.poll() is None:
            signs = re.findall(r"^\w+ing .*copy.*", self.log.read_text()[start:], re.M)
            signs += [
                one.get("progress", "stored") for one in self.releases() if "ended" not in one
            ]
            for sign in signs:
                verb = re.findall(r"[A-Za-z]+", sign)[:1]
                kind = "".join(verb + re.findall(r" copy| stop| health", sign)[:1])
                seen.setdefault(kind, sign)
            time.sleep(0.1)
        return list(seen.values())[-1] if len(seen) > phase else ""

    def strike(self, kind: str, client: "subprocess.Popen[bytes]", leader: int) -> None:
        if kind == "leader":
            self.cluster.kill_leader(leader)
        elif kind == "interrupt":
            os.killpg(client.pid, signal.SIGINT)
        else:
            subprocess.run(self.compose("token", "revoke", self.token_name), capture_output=True)
            self.token = ""

    def run(self, words: list[str], mishap: Mishap | None = None) -> Result:
        self.say("$ " + re.sub(r"git:\S+@", "", shlex.join(words)))
        start = len(self.log.read_text())
        kills = mishap and mishap.kind == "leader"
        with self.cluster.killer if kills else nullcontext(), self.log.open("a") as log:
            leader = self.cluster.leader_pid() if kills else 0
            upsets = self.cluster.upsets
            client = subprocess.Popen(
                words, cwd=self.dir, stdout=log, stderr=log, start_new_session=True
            )
            if mishap and (phase := self.await_phase(client, start, mishap.phase)):
                mishap.struck_at = phase
                self.say(f"# {mishap}")
                self.strike(mishap.kind, client, leader)
        code = client.wait(COMMAND_SECONDS)
        self.say(f"# status {code}")
        is_unsure = self.was_upset(upsets) or bool(mishap and mishap.struck_at)
        return Result(code == 0, self.log.read_text()[start:], is_unsure)

    def was_upset(self, upsets: int) -> bool:
        return upsets % 2 == 1 or upsets != self.cluster.upsets

    def insist(self, words: list[str]) -> Result:
        """A user repeats a command that an election has disturbed."""
        for _ in attempts(f"no dead end: {words} fails again and again"):
            result = self.run(words)
            if result.is_ok:
                break
            must(result.is_unsure, "no dead end", f"{words} fails")
        return result

    # ---- observing ----

    def reports(self, name: str) -> dict[str, str]:
        """Waits until the project is at rest, and asks each container."""
        for _ in attempts("no dead end: the project does not come to rest"):
            upsets = self.cluster.upsets
            if any("ended" not in release for release in self.releases()):
                continue
            found = {}
            for app in self.cluster.get(f"/service/marathon/v2/apps?id=/{name}/&embed=apps.tasks")[
                "apps"
            ]:
                if app["id"].startswith(f"/{name}/"):
                    asks = [
                        ["dcos", "task", "exec", task["id"], "cat", "/tmp/report"]
                        for task in app["tasks"]
                    ]
                    lines = {
                        subprocess.run(ask, capture_output=True, text=True).stdout.strip()
                        for ask in asks
                    }
                    found[app["id"].split("/")[-1]] = " and ".join(lines - {""})
            if all(found.values()) or not self.was_upset(upsets):
                break
        return found

    def judge(self, result: Result, wanted: list[Version]) -> bool:
        """Finds out which version runs. Returns whether that is a wanted one."""
        found = self.reports(self.name)
        allowed = (
            wanted if result.is_ok else [self.now, *wanted] if result.is_unsure else [self.now]
        )
        if not result.is_ok and all(version.reports() != found for version in allowed):
            found = self.recover(result)
        matches = [version for version in allowed if version.reports() == found]
        rule = "success is true" if result.is_ok else "failure is harmless"
        must(matches, rule, f"found {found}, expected {[version.reports() for version in allowed]}")
        self.now = matches[0]
        self.check_records()
        self.check_domain(result)
        return self.now in wanted

    def recover(self, result: Result) -> dict[str, str]:
        """Pastes the way back that the failed release has printed."""
        told = Result(False, self.releases()[-1].get("reason", ""), False)
        self.say(f"# the release says: {told.said}")
        for remedy in told.remedies("rollback")[:1]:
            result.said += self.insist([*remedy, "--yes"]).said
        return self.reports(self.name)

    def check_records(self) -> None:
        shown = self.cluster.get(f"{API}/releases/{self.name}?embed=source")
        current, self.stored = shown["release"], shown["variables"]["stored"]
        must(
            self.stored.items() <= self.now.values.items(),
            "one account",
            f"it has stored {self.stored}",
        )
        if self.now.is_down:
            return
        must(
            current.get("commit") == self.now.commit.sha,
            "one account",
            f"the current release is {current}",
        )
        must(
            current["services"].keys() == self.now.reports().keys(),
            "one account",
            current["services"],
        )
        must(
            f"NOTE={self.now.note}]" in shown["source"]["files"]["base.yaml"],
            "one account",
            "the page's file",
        )
        if current["state"] == "succeeded":
            self.history[current["number"]] = self.now

    def check_git(self) -> None:
        for seen in attempts("one account: git says", 60):
            rows = self.cluster.get(f"/dcos/v1/git/projects/{self.name}")["deployments"]
            seen.append(rows)
            pushed = [
                one for one in self.releases() if "author" in one and one["state"] == "succeeded"
            ]
            if not pushed or rows[0].get("deployed") in (pushed[-1]["commit"], self.now.commit.sha):
                break
        refs = self.cluster.text(f"/git/{self.name}.git/info/refs?service=git-receive-pack")
        branch = re.findall(r"(\w{40}) refs/heads/main", refs)
        must(branch in ([], [self.now.commit.sha]), "one account", f"git's branch is at {branch}")

    def check_domain(self, result: Result) -> None:
        if self.now.is_down:
            self.has_domain &= not result.warns(self.host) and not result.is_unsure
            return
        app = self.cluster.get(f"/service/marathon/v2/apps/{self.name}/{self.now.commit.site}")[
            "app"
        ]
        had_domain, self.has_domain = (
            self.has_domain,
            app["labels"].get("HAPROXY_0_VHOST") == self.host,
        )
        is_excused = self.host in result.said or (result.is_unsure and not result.is_ok)
        must(self.has_domain or not had_domain or is_excused, "nothing vanishes", self.host)
        report = self.now.reports()[self.now.commit.site]
        for seen in attempts("success is true: a visitor gets", 60):
            code, page = self.cluster.visit(self.host)
            seen.append((code, page[:80]))
            if not self.has_domain or (
                code == 503 if self.in_maintenance else page.strip() == report
            ):
                break

    def check_rows(self) -> None:
        """Also writes a further row."""
        if "worker" in self.now.reports():
            self.rows = [*self.rows, self.fresh("row")]
            script = f"cd /data; : >{self.rows[-1]}; echo row*"
            found = output(*self.compose("exec", "worker", "sh", "-c", script)).split()
            must(
                sorted(found) == sorted(self.rows),
                "nothing vanishes",
                f"found {found}, expected {self.rows}",
            )
