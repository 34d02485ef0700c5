# SPDX-License-Identifier: Apache-2.0
"""play.py 1-5,9 | phases: what the people of a team do, chosen by seed or phase by phase."""

import itertools
import json
import os
import random
import re
import signal
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import model
from cluster import Cluster
from model import Broken, Commit, Version, must
from project import API, Mishap, Project, Result
from visitor import Visitor

STEPS = int(os.environ.get("STEPS", "10"))
SIDE_BY_SIDE = 5
HANG_SECONDS = 135
LIVE_FILES = ["-f", "compose.yaml", "-f", "live.yaml"]


class Team(Project):
    def __init__(self, cluster: Cluster, name: str, seed: int) -> None:
        super().__init__(cluster, name, is_built=seed % 30 == 10)
        self.had_domain = False  # before `down`; a push brings it back
        self.ends_hung = seed % 10 == 5
        self.random = random.Random(seed)
        self.point: tuple[int, int, list[str]] | None = None  # the releases around it, and its rows
        self.backup: tuple[str, list[str]] | None = None  # its id and its rows

    def one_in(self, n: int) -> bool:
        return self.random.randrange(n) == 0

    def mishap(self, *more: str) -> Mishap | None:
        kind = self.random.choice(["leader", "interrupt", "interrupt", *more, *[""] * 9])
        return Mishap(kind, self.random.randrange(2)) if kind else None

    def good_commit(self) -> Commit:
        return self.commit(self.now.commit.site, False)

    def choose_commit(self) -> Commit:
        if self.one_in(4):
            return self.random.choice([commit for commit in self.commits if not commit.is_broken])
        site = self.fresh("web") if self.one_in(6) else self.now.commit.site
        return self.commit(site, self.one_in(5) and not self.now.is_down)

    def consent(self, words: list[str], mishap: Mishap | None) -> Result:
        """A refusal for a loss names it and changes nothing. Its user then adds the flag."""
        result = self.run(words, mishap)
        if result.is_ok or "would take away what the warnings name" not in result.said:
            return result
        must("Warning: " in result.said, "nothing vanishes", "the refusal names no loss")
        self.judge(result, [])
        flag = ["-o", "yes"] if words[0] == "git" else ["--yes"]
        return self.run([*words, *flag], None if mishap and mishap.struck_at else mishap)

    def change(
        self, words: list[str], wanted: list[Version], mishap: Mishap | None
    ) -> tuple[Result, bool]:
        result = self.consent(words, mishap)
        return result, self.expect(result, wanted)

    def expect(self, result: Result, wanted: list[Version]) -> bool:
        is_excused = result.is_unsure or wanted[0].commit.is_broken
        must(result.is_ok or is_excused, "no dead end", "a good change has failed")
        return self.judge(result, wanted)

    def check_losses(self, result: Result, before: Version) -> None:
        for word in model.losses(before, self.now) if result.is_ok else []:
            must(result.warns(word), "nothing vanishes", f"no warning names {word}")

    def ship(self, commit: Commit, flags: list[str], mishap: Mishap | None) -> bool:
        before = self.now
        region = self.stored.get("REGION", "live" if "--env-file" in flags else "example")
        wanted = replace(before.shipping(commit), has_worker="live.yaml" in flags).with_values(
            REGION=region
        )
        self.git("checkout", "-q", commit.sha)
        result, is_done = self.change(
            self.compose("up", "-d", "--build", "--remove-orphans", *flags), [wanted], mishap
        )
        self.check_losses(result, before)
        return is_done

    # ---- the steps ----

    def begin(self) -> None:
        self.insist(self.compose("env", "set", "KEY=first", "DB_PASSWORD=first"))
        self.insist(self.compose("remote"))
        flags = [*LIVE_FILES, "--env-file", ".env.live", "--domain", f"web={self.host}"]
        wanted = replace(self.now, is_down=False).with_values(REGION="live")
        self.judge(self.insist(self.compose("up", "-d", *flags)), [wanted])
        self.check_rows()

    def up(self) -> None:
        flags = ([] if self.one_in(4) else LIVE_FILES) + (
            [] if self.one_in(3) else ["--env-file", ".env.live"]
        )
        self.ship(self.choose_commit(), flags, self.mishap())

    def push(self) -> None:
        commit = self.good_commit() if self.now.is_down else self.choose_commit()
        before, mishap = self.now, self.mishap("revoke", "revoke", "interrupt")
        had_domain = self.had_domain if before.is_down else self.has_domain
        words = ["git", "push", self.push_url(), f"{commit.sha}:refs/heads/main"]
        result = self.consent(words, mishap)
        remedies = (
            [] if result.is_ok or result.is_unsure else result.remedies("env set|remote --domain")
        )
        for remedy in remedies:
            self.insist(remedy)
        if remedies:  # one round has to be enough
            result = self.consent(words, mishap)
        if "non-fast-forward" in result.said and commit.number < before.commit.number:
            self.judge(result, [])
        else:
            self.expect(result, [before.shipping(commit)])
        self.check_losses(result, before)
        must(self.has_domain or not had_domain or self.now.is_down, "nothing vanishes", self.host)
        self.check_git()

    def edit(self) -> None:
        note, upsets = self.fresh("note"), self.cluster.upsets
        self.say(f"$ the page sets NOTE={note}")
        code, text = self.cluster.post(
            f"{API}/releases", {"name": self.name, "edit": {"base.yaml": self.base(note)}}
        )
        self.say(json.dumps(json.loads(text)["plan"]["notes"]) if code == 201 else text)
        self.expect(
            Result(code == 201, text, self.was_upset(upsets)), [replace(self.now, note=note)]
        )

    def set_variable(self) -> None:
        name, value = self.random.choice(["KEY", "DB_PASSWORD"]), self.fresh("value")
        words, wanted = (
            self.compose("env", "set", f"{name}={value}"),
            [self.now.with_values(**{name: value})],
        )
        if self.now.is_down:
            self.judge(self.insist(words), wanted)
        else:
            self.change(words, wanted, self.mishap())

    def roll_back(self) -> None:
        before, number = self.now, self.random.choice(list(self.history))
        flag = self.random.choice(["", "", "--code-only", "--with-variables"])
        wanted = model.rollbacks(before, self.history[number], flag)
        result, _ = self.change(
            self.compose("rollback", str(number), *flag.split()), wanted, self.mishap()
        )
        if result.is_ok and not flag and before.commit != self.now.commit:
            must(
                before.values["KEY"] == self.now.values["KEY"] or result.warns("KEY"),
                "nothing vanishes",
                "KEY",
            )
        self.check_git()

    def build(self) -> None:
        self.good_commit()
        self.judge(self.insist(self.compose("build")), [self.now])

    def down(self) -> None:
        self.had_domain = self.has_domain
        self.judge(
            self.insist(self.compose("down", "--remove-orphans")), [replace(self.now, is_down=True)]
        )

    def clone(self) -> None:
        copy = self.fresh(f"{self.name}-copy")
        self.insist(["dcos", "compose", "clone", self.name, copy, "-e", "KEY=copied"])
        found = self.reports(copy)
        must(
            found == self.now.with_values(KEY="copied").reports(),
            "success is true",
            f"the clone has {found}",
        )
        self.judge(self.insist(["dcos", "compose", "-p", copy, "down", "--purge"]), [self.now])

    def switch_maintenance(self) -> None:
        self.in_maintenance = not self.in_maintenance
        self.judge(
            self.insist(self.compose("maintenance", "on" if self.in_maintenance else "off")),
            [self.now],
        )

    def save_data(self, mishap: Mishap | None) -> None:
        number, self.point = max(self.history), None
        if self.ship(self.good_commit(), [*LIVE_FILES, "--save-data"], mishap):
            self.point = (number, min(later for later in self.history if later > number), self.rows)

    def restore_data(self, mishap: Mishap | None) -> None:
        while not self.point or self.history[self.point[0]].commit == self.now.commit:
            self.save_data(None)
            self.check_rows()
        (number, update, rows), self.point = self.point, None
        words = self.compose(
            "rollback", str(number), "--with-data", "--before", str(update), "--yes"
        )
        if self.change(words, [self.history[number]], mishap)[1]:
            self.rows = rows

    def try_update(self, mishap: Mishap | None) -> None:
        commit = self.commit(self.now.commit.site, not mishap and self.one_in(3))
        self.ship(commit, [*LIVE_FILES, "--try"], mishap)

    def update(self) -> None:
        self.random.choice([self.save_data, self.restore_data, self.try_update])(
            self.mishap("leader")
        )

    def hang(self) -> None:
        """Whatever the team has done, an outage is still noticed. The health check goes on passing."""
        script = "busybox rm /tmp/report; busybox mkfifo /tmp/report"
        self.insist(self.compose("exec", self.now.commit.site, "sh", "-c", script))
        time.sleep(HANG_SECONDS)

    def back_up(self) -> None:
        """A backup is of all projects, so it meets whatever the other seeds are doing."""
        result = self.insist(["dcos", "backup", "create"])
        self.backup = (re.findall(r"^Backup (\S+) is in", result.said, re.M)[0], self.rows)
        self.judge(result, [self.now])

    def restore_backup(self) -> None:
        while not self.backup:
            self.back_up()
            self.check_rows()
        backup, self.rows = self.backup
        words = ["dcos", "backup", "restore", "--yes", f"/{self.name}/data", "--backup", backup]
        self.judge(self.insist(words), [self.now])

    # ---- whole runs ----

    def play_seed(self) -> None:
        for _ in range(STEPS):
            steps = [self.up, self.push, self.set_variable, self.roll_back] * 4
            if not self.now.is_down:
                steps += [self.edit, self.edit, self.update, self.update, self.down, self.clone]
                steps += [self.switch_maintenance] + [self.build] * (3 if self.is_built else 0)
                steps += [self.back_up, self.restore_backup] * 2
            self.random.choice(steps)()
            self.check_rows()
        if self.ends_hung and not self.now.is_down:
            self.hang()

    def play_phases(self) -> None:
        step = getattr(self, self.name.replace("-", "_"))
        for phase in itertools.count():
            mishap = Mishap("leader", phase)
            step(mishap)
            self.check_rows()
            if not mishap.struck_at:
                break
            print(f"# {self.name}: the leader was killed at: {mishap.struck_at}", flush=True)
            if self.point:  # it must have survived too
                self.restore_data(None)
                self.check_rows()
        must(phase > 0, "the test", "no phase was seen")


def play(team: Team, story: Callable[[Team], None]) -> bool:
    visitor = Visitor(team)
    try:
        team.begin()
        story(team)
        visitor.judge()
    except Broken as broken:
        team.say(f"# {broken}\n# {json.dumps(team.releases())}")
        print(f"not ok team: {team.name}: {broken}; see {team.log}", flush=True)
        return False
    finally:
        visitor.has_left.set()
        team.run(team.compose("down", "--purge"))
    print(f"ok team: {team.name}", flush=True)
    return True


def main() -> bool:
    signal.signal(
        signal.SIGINT, signal.default_int_handler
    )  # clients would inherit that it is ignored
    cluster = Cluster()
    if sys.argv[1] == "phases":
        names = ("save-data", "restore-data", "try-update")
        return all([play(Team(cluster, name, 1), Team.play_phases) for name in names])
    spans = [span.split("-") for span in sys.argv[1].split(",")]
    seeds = [n for span in spans for n in range(int(span[0]), int(span[-1]) + 1)]
    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        runs = [pool.submit(play, Team(cluster, f"seed{n}", n), Team.play_seed) for n in seeds]
    return all(run.result() for run in runs)


sys.exit(0 if main() else 1)
