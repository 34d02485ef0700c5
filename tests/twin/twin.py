# SPDX-License-Identifier: Apache-2.0
"""
twin.py SEED...: for each seed, runs one project and one sequence of commands under Docker (s9) and
here (s1), and compares what programs, visitors and deploy scripts see after each step. A difference
is a fault unless a row of differences.py explains it. A seed that is a multiple of ten also reboots,
so it runs alone; of the others, TWIN_JOBS (3) run at a time.
"""

import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import steps
from differences import Difference, explain
from projects import Project
from sides import Side

STEP_COUNT = 7
SETTLE_SECONDS = 120  # for both sides to come to rest
AGREE_SECONDS = 30  # after that, for what follows a state by itself, such as a restart


class Fault(Exception):
    pass


class Twin:
    def __init__(self, seed):
        self.seed, self.project = seed, Project(seed)
        self.random = self.project.random
        self.docker = Side(self.project, "s9", ["docker-compose"])
        self.dcos = Side(self.project, "s1", ["dcos", "compose"])
        self.history, self.explained = [], set()
        self.running = []  # the services that ran on both sides at the last check
        self.checked = 0  # the length of the history then

    def both(self, action):
        with ThreadPoolExecutor(2) as pool:
            return list(pool.map(action, (self.docker, self.dcos)))

    def unexplained(self, docker, dcos):
        faults = []
        for key in sorted(docker.keys() | dcos.keys()):
            if docker.get(key) != dcos.get(key):
                difference = Difference(self, *key, docker.get(key), dcos.get(key))
                row = explain(difference)
                if row:
                    self.explained.add(row.subject)
                else:
                    faults.append(str(difference))
        return faults

    def note(self, observer, service, subject, values):
        faults = self.unexplained(*({(observer, service, subject): value} for value in values))
        if faults:
            raise Fault(faults)

    def compare(self, command, reading, *words):
        """Runs a command on both sides, and compares what `reading` takes from its result."""
        self.history.append(" ".join(words))
        self.note(
            "command", command, reading.__name__, self.both(lambda side: reading(side.run(*words)))
        )

    def check(self):
        """Waits until both sides are at rest and agree. A side that is at rest is observed again only if they differ."""
        deadline, seen, faults = time.monotonic() + SETTLE_SECONDS, {}, None
        while True:
            self.both(lambda side: seen.get(side) or seen.update({side: side.observe()}))
            if all(seen.values()):
                if faults is None:
                    deadline = time.monotonic() + AGREE_SECONDS
                faults = self.unexplained(seen.pop(self.docker), seen.pop(self.dcos))
                if not faults:
                    break
            if time.monotonic() > deadline:
                restless = [side.server for side, sight in seen.items() if not sight]
                raise Fault(faults or [f"the services do not come to rest on {restless}"])
            time.sleep(2)
        self.both(Side.remember)
        self.checked = len(self.history)
        self.running = [
            name for name, some in self.docker.observed.items() if some and self.dcos.observed[name]
        ]

    def play(self):
        self.project.versions["tag"] = 2
        steps.move_tags(self)
        self.both(Side.write_files)
        sequence = [steps.up, steps.write, *self.random.choices(steps.STEPS, k=STEP_COUNT)]
        if self.seed % 10 == 0:
            sequence.insert(self.random.randrange(2, len(sequence)), steps.reboot)
        for step in sequence:
            if step(self) is not False and step not in steps.READ_ONLY:
                self.check()

    def clean_up(self, side):
        side.ask("down", "-v", "-t", "0")
        if side is self.dcos:
            side.shell("dcos", "volume", "remove", f"/{self.project.name}/local.data")
        side.shell("rm", "-rf", f"/srv/{self.project.name}", f"/root/{self.project.name}")

    def report(self):
        """Plays the seed, and prints its verdict. Its files and all output go to $WORK/seed-N.log."""
        start, faults = time.monotonic(), []
        try:
            self.play()
        except Fault as fault:
            faults = fault.args[0]
            self.both(lambda side: side.run("ps", "-a"))
        record = [
            self.project.files()["compose.yaml"],
            *self.docker.transcript,
            *self.dcos.transcript,
        ]
        Path(os.environ["WORK"], f"seed-{self.seed}.log").write_text("\n".join(record) + "\n")
        self.both(self.clean_up)
        lines = [
            f"{'not ok' if faults else 'ok'} twin: seed {self.seed}, {', '.join(self.project.services)}"
        ]
        lines += [
            f"#   {time.monotonic() - start:.0f} s; explained: {'; '.join(sorted(self.explained)) or 'nothing'}"
        ]
        if faults:
            lines += ["    after: " + "; ".join(command[:40] for command in self.history)]
            lines += [f"    {line}" for line in faults]
        print("\n".join(lines), flush=True)
        return not faults


def main(seeds):
    with ThreadPoolExecutor(int(os.environ.get("TWIN_JOBS", 3))) as pool:
        results = list(pool.map(lambda seed: Twin(seed).report(), [s for s in seeds if s % 10]))
    results += [Twin(seed).report() for seed in seeds if seed % 10 == 0]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main([int(word) for word in sys.argv[1:]]))
