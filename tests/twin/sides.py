# SPDX-License-Identifier: Apache-2.0
"""One project on one of the two engines: how commands reach it, and what can be seen of it."""

import json
import os
import re
import subprocess
import time
from contextlib import suppress
from pathlib import Path

import visitors

COMMAND_SECONDS = 240
UNSETTLED = {"created", "restarting", "removing", "starting"}


class Instance:
    """A running image/program. It takes orders through its /dev/shm."""

    def __init__(self, process):
        self.state = process / "root/dev/shm"
        self.start = (self.state / "start").read_text()

    def is_ready(self):
        return os.path.exists(self.state / "ready")

    def order(self, line):
        """Returns the output of a line of shell, or None if the program has ended."""
        answer = f"answer-{time.monotonic_ns()}"
        try:
            fifo = os.open(self.state / "orders", os.O_WRONLY | os.O_NONBLOCK)
            os.write(fifo, f"{{ {line}; echo end; }} >/dev/shm/{answer} 2>&1\n".encode())
            os.close(fifo)
            while self.is_ready():
                with suppress(FileNotFoundError):
                    if (text := (self.state / answer).read_text()).endswith("end\n"):
                        return text.removesuffix("end\n")
                time.sleep(0.1)
        except OSError:
            pass
        return None

    def probe(self, siblings):
        lines = self.order(f"probe {siblings}")
        pairs = (line.partition("=") for line in (lines or "").splitlines() if line)
        return None if lines is None else {name: value.strip() for name, _, value in pairs}


class Side:
    def __init__(self, project, server, program):
        self.project, self.server, self.program = project, server, program
        self.transcript = []
        self.written = {}
        self.observed = {}  # the instances of each service
        self.starts = set()  # theirs, after the step before

    def path(self, name=""):
        init = Path(os.environ["SERVERS"], f"{self.server}.init").read_text().strip()
        return Path(f"/proc/{init}/root/root", self.project.name, name)

    def write_files(self):
        for name, text in self.project.files().items():
            if self.written.get(name) != text:
                self.path(name).parent.mkdir(parents=True, exist_ok=True)
                self.path(name).write_text(text)
                self.written[name] = text

    def shell(self, *words):
        inside = ["timeout", str(COMMAND_SECONDS), "env", "-C", self.project.name]
        return subprocess.run(
            ["on", self.server, *inside, *words],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
        )

    def ask(self, *words):
        return self.shell(*self.program, *words)

    def run(self, *words):
        done = self.ask(*words)
        said = (done.stdout + done.stderr).splitlines()[-25:]
        self.transcript += [f"$ {' '.join([*self.program, *words])}", *said, f"= {done.returncode}"]
        return done

    def reboot(self):
        """All its servers at once, as Docker's only one."""
        has_three = self.server == "s1" and os.environ["LAYOUT"] == "three"
        servers = ["s1", "s2", "s3"] if has_three else [self.server]
        reboots = [subprocess.Popen(["server_reboot", server]) for server in servers]
        assert not any([reboot.wait() for reboot in reboots])

    def rows(self):
        return [
            json.loads(row) for row in self.ask("ps", "-a", "--format", "json").stdout.splitlines()
        ]

    def instances(self):
        """The project's programs on this side, by service."""
        found = {name: {} for name in self.project.servers()}
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if (process / "comm").read_text() != "program\n":
                    continue
                under_docker = "/server-s9/" in (process / "cgroup").read_text()
                owner = re.search(rb"(?:^|\0)TWIN=(\w+)\.(\w+)", (process / "environ").read_bytes())
                if (
                    owner
                    and owner[1].decode() == self.project.name
                    and under_docker == (self.server == "s9")
                ):
                    instance = Instance(process)
                    found[owner[2].decode()].setdefault(instance.start, instance)
        return {name: list(by_start.values()) for name, by_start in found.items()}

    def visit(self, port, request):
        return visitors.visit(
            f"203.0.113.1{self.server[1]}", port, self.project.site or "twin", request
        )

    def visit_all(self, name):
        seen = {}
        if self.project.port_of(name):
            seen["published port"] = self.visit(
                self.project.port_of(name), visitors.REQUESTS["page"]
            )
        if name == "web" and self.project.site:
            seen |= {
                subject: self.visit(80, request) for subject, request in visitors.REQUESTS.items()
            }
        return {("visitor", name, subject): answer for subject, answer in seen.items()}

    def observe(self):
        """Returns what is seen by (observer, service, subject), or None while something is starting."""
        instances, seen = self.instances(), {}
        if not all(one.is_ready() for some in instances.values() for one in some):
            return None
        rows = self.rows()
        if any({row["State"], row.get("Health")} & UNSETTLED for row in rows):
            return None
        for name in self.project.services:
            own = [row for row in rows if row["Service"] == name]
            running = [row for row in own if row["State"] == "running"]
            if len(running) != len(instances.get(name, [])):
                return None
            ports = [port for row in running for port in row["Publishers"] if port["URL"]]
            seen["script", name, "states"] = sorted({row["State"] for row in own})
            seen["script", name, "instances"] = len(running)
            seen["script", name, "health"] = sorted(row["Health"] for row in running)
            seen["script", name, "exit status"] = sorted({row["ExitCode"] for row in own})
            seen["script", name, "published"] = {
                (p["PublishedPort"], p["TargetPort"]) for p in ports
            }
        siblings = " ".join(name for name, some in instances.items() if some)
        for name, some in instances.items():
            probes = [one.probe(siblings) for one in some]
            if None in probes:
                return None
            seen["program", name, "not restarted"] = sum(one.start in self.starts for one in some)
            for subject in {subject for probe in probes for subject in probe}:
                seen["program", name, subject] = sorted(probe.get(subject, "") for probe in probes)
            seen |= self.visit_all(name)
        self.observed = instances
        return seen

    def remember(self):
        self.starts = {one.start for some in self.observed.values() for one in some}
