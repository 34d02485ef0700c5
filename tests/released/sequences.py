# SPDX-License-Identifier: Apache-2.0
"""sequences.py before|after FIRST-LAST: a team's commands, chosen by seed, around an upgrade.

Before the upgrade, the release plays each sequence in one project, and its beginning in a second.
Afterwards this build plays the rest there, and the whole sequence in a new project. Each step must
have the release's outcome.
"""

import json
import os
import random
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

WORK = Path(os.environ["WORK"])
MASTER = "http://192.168.65.90"
STEPS = 8
SIDE_BY_SIDE = 4
COMPOSE = """x-app: &app
  image: {box}
  stop_signal: SIGKILL
  environment: [KEY, VERSION, DB_USER, DB_PASSWORD]
  volumes: ["./code:/code:ro", "{reports}:/reports"]
services:
  web: {{<<: *app, command: sh /code, restart: always, healthcheck: {{test: test -e /tmp/up}}}}
  seed: {{<<: *app, command: "sh -c 'echo >>/reports/seeds'", profiles: [seed]}}
"""
FUNCTIONS = """
code() { echo "${2:-:}; CODE=$1 env >/reports/web; : >/tmp/up; exec sleep 10000" >code; }
setting() { sed -i "s/^$1=.*/$1=$2/" .env; }
commit() { git add -A; git commit -qm Change; }
up() { commit; dcos compose "$@" up -d --remove-orphans; }
push() { commit; git push "$REMOTE" main; }
"""
FIRST = "code 0; up"
UPS = [
    "code {n}; up",
    "code {n}; up --profile seed",
    "code {n}; up -f compose.yaml -f debug.yaml",
    "code {n}; VERSION=urgent up",
    "code {n}; setting DB_USER user{n}; setting DB_PASSWORD word{n}; up",
]
PUSHES = [
    "code {n}; push",
    "code {n}; setting VERSION {n}; push",
    "code {n}; setting DB_PASSWORD word{n}; push",
    "code {n} 'exit 1'; push",
]
OTHERS = [
    "dcos compose env set KEY=key{n}",
    "dcos compose env set DB_PASSWORD=stored{n}",
    "dcos compose remote -f compose.yaml",
    "dcos compose rollback",
    "dcos compose rollback 1",
    "dcos compose rollback 2",
]


def differing(old, new):
    return {key for key in old if old[key] != new[key] and key != "said"}


def get(path):
    with urllib.request.urlopen(MASTER + path, timeout=60) as answer:
        return json.load(answer)


class Project:
    def __init__(self, name):
        self.name, self.dir, self.reports = name, WORK / name, WORK / f"{name}.reports"
        if self.dir.exists():
            return
        subprocess.run(["git", "init", "-q", "-b", "main", self.dir], check=True)
        self.reports.mkdir()
        files = {
            "compose.yaml": COMPOSE.format(box=os.environ["BOX"], reports=self.reports),
            "debug.yaml": "services: {web: {environment: [MODE=debug]}}",
            ".env": "VERSION=0\nDB_USER=user\nDB_PASSWORD=word\n",
        }
        for path, text in files.items():
            (self.dir / path).write_text(text)

    def await_rest(self):
        for _ in range(1000):
            apps = get(f"/service/marathon/v2/apps?embed=apps.tasks&id=/{self.name}/")["apps"]
            if all(
                not app["deployments"] and ("ended" in app or app["id"].endswith("/web"))
                for app in apps
            ):
                return sorted(app["id"].split("/")[-1] for app in apps)
            time.sleep(0.3)
        raise TimeoutError(f"{self.name} does not come to rest")

    def play(self, step):
        (self.reports / "seeds").write_text("")
        done = subprocess.run(
            ["bash", "-ec", FUNCTIONS + step],
            cwd=self.dir,
            env=os.environ | {"REMOTE": f"{MASTER}/git/{self.name}.git"},
            capture_output=True,
            text=True,
        )
        services = self.await_rest()
        project = get(f"/dcos/v1/compose/projects/{self.name}?embed=variables")
        web = dict(line.split("=", 1) for line in (self.reports / "web").read_text().splitlines())
        names = ("CODE", "MODE", "KEY", "VERSION", "DB_USER", "DB_PASSWORD")
        return {name: web.get(name) for name in names} | {
            "status": done.returncode,
            "said": done.stdout + done.stderr,
            "services": services,
            "seeded": bool((self.reports / "seeds").read_text()),
            "release": project["current"],
            "stored": project["variables"]["stored"],
        }


def sequence(seed):
    """The steps, and how many of them come before the upgrade."""
    choice = random.Random(seed).choice
    steps = [choice(choice([UPS, PUSHES, OTHERS])).format(n=n) for n in range(1, STEPS)]
    return [FIRST, *steps], choice(range(1, STEPS // 2))


def play_release(seed):
    steps, split = sequence(seed)
    whole, begun = Project(f"seed{seed}-released"), Project(f"seed{seed}-upgraded")
    (WORK / f"seed{seed}.json").write_text(json.dumps([whole.play(step) for step in steps]))
    subprocess.run(["dcos", "compose", "-p", whole.name, "down"], check=True)
    for step in steps[:split]:
        begun.play(step)
    return True


def compare(seed, project, start):
    steps, outcomes = sequence(seed)[0], json.loads((WORK / f"seed{seed}.json").read_text())
    for n in range(start, STEPS):
        old, new = outcomes[n], project.play(steps[n])
        if keys := differing(old, new):
            print(f"{project.name}: {keys} differ after {steps[: n + 1]}\n{old}\n{new}")
            return False
    print(f"{project.name}: played to its end")
    return True


def play_build(seed):
    starts = {"upgraded": sequence(seed)[1], "new": 0}
    return all(compare(seed, Project(f"seed{seed}-{kind}"), n) for kind, n in starts.items())


def main(phase, seeds):
    first, last = map(int, seeds.split("-"))
    play = play_release if phase == "before" else play_build
    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        return all(list(pool.map(play, range(first, last + 1))))


sys.exit(0 if main(*sys.argv[1:]) else 1)
