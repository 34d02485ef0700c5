# SPDX-License-Identifier: Apache-2.0
"""One run's project, and what its user types: the set-up, and a method `by_PATH` for each path."""

import itertools
import json
import os
import re
import shlex
import subprocess
import time
import zlib
from collections.abc import Callable
from pathlib import Path
from threading import Thread

import shapes
from observers import PATIENCE_SECONDS, Observers, background
from outages import clock
from plan import Run
from rules import WATCH_SECONDS, Record, alarms

WORK = Path(os.environ["WORK"])
MASTER = "192.168.65.90"
COMMAND_SECONDS = 900
USUAL_SECONDS = 30  # of good traffic before the change
CALM_SECONDS = 40  # longer than a version lives that crashes later
UNCOVERED = r"app\.db|left out|leaves? out|run without|/srv/"  # such a refusal names data


class Stuck(Exception):
    """The run cannot go on, so no rule can judge it."""


def wait_until(holds: Callable[[], object], seconds: int, pause: int = 1) -> bool:
    end = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > end:
            return False
        time.sleep(pause)
    return True


class Project:
    def __init__(self, run: Run, prefix: str = "g") -> None:
        self.run, self.record = run, Record(run)
        self.name = f"{prefix}{zlib.crc32(str(run).encode()):08x}"
        self.dir, self.log = WORK / self.name, WORK / f"{self.name}.log"
        self.observers = Observers(self.name, self.record)
        self.is_pushed = run.path in ("push", "amend") or run.source == "dockerfile"
        self.backed_up = 0.0  # when the last backup began
        self.stopped = 0.0  # when a reboot, a `down` or the loss of all servers began
        self.good = 0  # the number of the release before the change
        self.stuck = ""
        self.dir.mkdir()
        self.say(f"# {run}")

    # ---- commands ----

    def say(self, text: str) -> None:
        with self.log.open("a") as log:
            print(text, file=log)

    def call(self, command: str) -> tuple[bool, str]:
        """A command that begins with `compose` is meant for this project."""
        command = re.sub("^compose", f"dcos compose -p {self.name}", command)
        self.say(f"{clock(time.time())} $ {command}")
        words = ["timeout", str(COMMAND_SECONDS), *shlex.split(command)]
        done = subprocess.run(words, cwd=self.dir, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        said = done.stdout.decode(errors="replace")
        self.say(f"{said}{clock(time.time())} status {done.returncode}")
        return done.returncode == 0, said

    def must(self, command: str) -> str:
        is_ok, said = self.call(command)
        if not is_ok:
            raise Stuck(f"`{command}` fails: {said[-400:]}")
        return said

    def type_in(self, command: str) -> bool:
        """The rules judge this command. After a refusal that names data, its remedy is pasted."""
        is_ok, said = self.call(command)
        remedies = [r for r in re.findall(r"`(dcos [^`]*)`", said) if "--accept-loss" not in r]
        if not is_ok and remedies and re.search(UNCOVERED, said):
            self.record.said += said + self.call(remedies[0])[1]
            is_ok, said = self.call(command)
        self.record.said += said
        if not is_ok:
            self.record.failures.append(f"`{command}` fails: {said[-400:]}")
        if re.search(r"Trial passed|Proof of \S+ passed|passed its trial", said):
            self.record.passed = said
        return is_ok

    def releases(self) -> list[dict]:
        url = f"http://{MASTER}/dcos/v1/compose/projects/{self.name}"
        return json.loads(subprocess.check_output(["curl", "-fsS", url]))["releases"]

    # ---- versions ----

    def publish(self, tag: int, version: int, flaw: str) -> None:
        run = self.run
        self.must(
            f"dcos-node image build -t {shapes.REGISTRY}/{self.name}/app:{tag} -e PATH=/bin"
            f" -e SERVICE={run.service} -e DATA={run.engine} -e VERSION={version} -e FLAW={flaw}"
            f" -e OBSERVERS={self.observers.url} -e LISTENS={'yes' * (run.path == 'none')}"
            f""" --cmd '["{shapes.MAIN}", "serve"]' --push --own-registry {MASTER}:5000"""
            f" {WORK}/roots/{run.engine}"
        )

    def write(self, version: int, flaw: str) -> str:
        """Returns the command that ships this version."""
        run, name = self.run, self.name
        if version == 1 or run.source == "image":
            self.publish(version, version, flaw)
        if run.source != "image":
            (self.dir / "Dockerfile").write_text(shapes.dockerfile(run, name, version, flaw))
        if run.source != "dockerfile":
            (self.dir / "compose.yaml").write_text(shapes.compose_file(run, name, version))
        if not self.is_pushed:
            return "compose up -d --build"
        self.must("git add -A")
        amends = run.path == "amend" and version > 1
        self.must(f"git commit -qm 'Version {version}' {'--amend' * amends}")
        return f"git push {'--force' * amends} https://{MASTER}/git/{name}.git main"

    # ---- the set-up ----

    def prepare_data(self) -> None:
        name, url = self.name, "postgresql://shop:secret@db/shop"
        if self.run.place == "absolute":
            (WORK / "srv" / name).mkdir(parents=True)
            self.must(f"dcos volume create /{name}/project.node.host-path --node a1")
        if self.run.place == "catalogue":
            options = {
                "service": {"cpus": 0.1},
                "postgresql": {"image": shapes.POSTGRES["image"], "database": "shop"},
            }
            install = f"dcos package install postgresql --app-id /{name}/db --yes --wait"
            self.must(f"{install} --options '{json.dumps(options)}'")
            secret = self.must(f"dcos security secrets get {name}/db-url")
            url = re.findall(r"postgresql://\S+", secret)[0]
        if self.run.engine in ("postgres", "protected") and self.run.source != "dockerfile":
            self.must(f"compose env set DATABASE_URL={url} DB_PASSWORD=secret")

    def prepare_pushes(self) -> None:
        flags = {
            f"--domain web={self.name}.test": self.run.service != "worker",
            "--volume /data": self.run.place == "volume",
            "--volume /conf": shapes.needs_second_volume(self.run),
            "--database db": self.run.place == "catalogue",
        }
        wanted = [flag for flag, fits in flags.items() if fits and self.run.source == "dockerfile"]
        self.must("git init -q -b main")
        self.must(f"compose remote {' '.join(wanted)}")

    def switch_on_guards(self) -> None:
        run = self.run
        if run.data == "protected":
            self.must("compose protect --yes")
        if not run.has_guards and run.is_undo:
            self.type_in("compose save-data on")
        if run.path == "auto":
            rights = "--allow dcos:host:files" * (run.place == "absolute")
            self.type_in(f"compose auto-update on --after 0s --cron '0 3 29 2 *' {rights}")

    def set_up(self) -> None:
        if not self.run.has_guards:
            self.must(f"dcos safeguards off --project /{self.name}")
        self.prepare_data()
        if self.is_pushed:
            self.prepare_pushes()
        self.must(self.write(1, "none"))
        if self.run.place == "shared":
            file = WORK / f"{self.name}-next.yaml"
            file.write_text(shapes.neighbour_file(self.name))
            self.must(f"dcos compose -p {self.name}-next -f {file} up -d")
        if self.run.service != "worker":
            background(self.observers.use_site)
        if not wait_until(lambda: self.record.orders, 180):
            raise Stuck("the first version takes no order")
        if self.run.has_database_server:  # whose first start can be a real outage on a busy machine
            wait_until(lambda: not alarms(self.record.looks[-1][1]), CALM_SECONDS)
            del self.record.looks[:-1]
        self.switch_on_guards()
        self.good = self.releases()[-1]["number"]
        time.sleep(USUAL_SECONDS)

    # ---- the paths ----

    def by_none(self) -> None:
        if self.run.trouble == "damaged":
            self.harm_data()
        elif self.run.trouble != "none":
            self.observers.trouble = self.run.trouble
        else:
            time.sleep(WATCH_SECONDS - CALM_SECONDS)

    def by_up(self) -> None:
        self.type_in(self.write(2, self.run.trouble))

    by_push = by_amend = by_up

    def by_again(self) -> None:
        command = self.write(2, self.run.trouble)
        self.type_in(command)
        self.type_in(command)

    def by_restart(self) -> None:
        self.type_in("compose restart")

    def by_env(self) -> None:
        self.type_in(f"compose env set TROUBLE={self.run.trouble}")

    def by_page(self) -> None:
        text = (self.dir / "compose.yaml").read_text()
        edit = {"compose.yaml": text.replace("TROUBLE", f"TROUBLE={self.run.trouble}")}
        (self.dir / "request").write_text(json.dumps({"name": self.name, "edit": edit}))
        url = f"http://{MASTER}/dcos/v1/compose/releases"
        self.type_in(f"curl -sS --fail-with-body --json @request {url}")
        wait_until(lambda: "ended" in self.releases()[-1], COMMAND_SECONDS, 5)
        release = self.releases()[-1]
        shown = [release.get("reason", ""), *(f"Warning: {w}" for w in release.get("warnings", []))]
        self.say("\n".join(shown))
        self.record.said += "\n".join(shown)

    def begin_update(self, is_patient: bool) -> Thread:
        update = background(self.type_in, self.write(2, self.run.trouble))
        wait_until(
            lambda: self.releases()[self.good :] or not update.is_alive(), COMMAND_SECONDS, 5
        )
        update.join(None if is_patient else 20)
        return update

    def by_rollback(self) -> None:
        """The user does not wait for the end of a release that is in trouble."""
        update = self.begin_update(self.run.trouble == "none")
        self.record.rolled_back = time.time()
        self.type_in(f"compose rollback {self.good} --yes")
        update.join()

    def by_trial(self) -> None:
        """Some places cannot be in a copy. The user hears of that first, and then accepts it."""
        command = self.write(2, self.run.trouble) + " --try"
        if self.run.place == "absolute" or (self.run.place, self.run.data) == ("layer", "sqlite"):
            is_ok, said = self.call(f"{command}-only")
            if is_ok or not re.search(UNCOVERED, said):
                raise Stuck(f"a trial does not stop at data that it lacks: {said[-400:]}")
            command += " --partial"
        self.type_in(command)

    def by_auto(self) -> None:
        self.publish(1, 2, self.run.trouble)
        self.type_in("compose auto-update now")

    def by_undo(self) -> None:
        """A version that hangs counts as starting for minutes, for which no user waits."""
        began = time.time()
        update = self.begin_update(self.run.trouble != "hangs")
        time.sleep(10)
        if self.run.trouble == "unfit":
            self.fail_to_undo(began)
        else:
            self.undo(began)
        update.join()

    def undo(self, began: float) -> None:
        partial = " --partial" * (self.run.place in ("absolute", "shared"))  # as no point has those
        is_package = self.run.place == "catalogue" and (
            self.run.has_first_step or self.run.source == "dockerfile"
        )
        data = "--all-data" if is_package else "--with-data"
        if self.type_in(f"compose rollback {self.good} {data} --yes{partial}"):
            self.record.given_up = began, time.time()

    def fail_to_undo(self, began: float) -> None:
        """The project stays down until the user pastes the remedy of `status`."""
        self.observers.trouble = "unfit"
        self.undo(began)
        if self.record.given_up:
            raise Stuck("an undo succeeds although the old version's first step fails")
        self.record.given_up = began, time.time()
        time.sleep(WATCH_SECONDS - CALM_SECONDS)
        down = [p for p in self.record.looks[-1][1] if p["code"] == "project-left-down"]
        if not down:
            raise Stuck("`status` does not name the project that an undo has left down")
        self.must(down[0]["remedies"][0]["steps"][0]["run"])

    def harm_data(self) -> None:
        if self.run.trouble != "none":
            self.must(f"compose exec -T web {shapes.MAIN} {self.run.trouble}")

    def restore(self) -> None:
        """If the command's question names a volume that it leaves out, its remedy is pasted."""
        command = f"dcos backup restore /{self.name}"
        wider = re.search(r"`(dcos backup restore [^`]*)` restores both", self.call(command)[1])
        if self.type_in(f"{wider[1] if wider else command} --yes"):
            self.record.given_up = self.backed_up, time.time()

    def by_restore(self) -> None:
        self.harm_data()
        self.restore()

    def change_password(self) -> None:
        if self.run.place != "catalogue" or self.run.has_first_step or self.is_pushed:
            self.type_in("compose password")
        elif "also in web.DATABASE_URL" not in self.call("compose password")[1]:
            raise Stuck("the change overlooks the copy of the package's URL in a variable")
        time.sleep(USUAL_SECONDS)  # or the restarts of a slow service add up to a real outage

    def by_password(self) -> None:
        """The backup then brings the old password back."""
        self.change_password()
        self.restore()

    def by_password_down(self) -> None:
        self.change_password()
        self.stopped = time.time()
        self.type_in("compose down")
        self.restore()
        self.type_in("compose up -d --build")
        self.by_reboot()

    def by_password_undo(self) -> None:
        """An undo of the change alone would bring the old variables to the new password."""
        began = time.time()
        self.by_up()
        self.change_password()
        if self.run.place != "catalogue" and self.call("compose rollback --with-data --yes")[0]:
            raise Stuck("a change of password has a restore point")
        self.undo(began)

    def by_password_proof(self) -> None:
        self.change_password()
        if self.run.place != "catalogue":
            self.by_proof()
        elif "not judged" in self.call(f"dcos backup prove /{self.name}")[1]:
            self.restore()
        else:
            raise Stuck("a proof judges a package's backup by a later password")

    def by_export(self) -> None:
        began = time.time()
        names = [
            volume["name"]
            for volume in json.loads(self.must("dcos volume list --json"))
            if volume["state"] == "READY"
            and f"/{self.name}" in volume.get("projects", [])
            and "standby_of" not in volume
        ]
        if not names:
            raise Stuck("the project has no volume")
        for number, name in enumerate(names):
            self.type_in(f"dcos volume export {name} ../{self.name}-{number}.tar")
        self.harm_data()
        for number, name in enumerate(names):
            self.type_in(f"dcos volume import --yes {name} ../{self.name}-{number}.tar")
        self.record.given_up = began, time.time()

    def by_leave(self) -> None:
        """The archives come back as they would on another cluster."""
        began = time.time()
        self.type_in(f"compose leave ../{self.name}-left")
        archives = re.findall(r"Copying (/\S+) to (\S+\.tar)", self.record.said)
        if not archives and self.run.place != "layer":
            raise Stuck("`leave` writes no archive")
        for name, file in archives:
            self.type_in(f"dcos volume import --yes {name} ../{self.name}-left/{file}")
        self.record.given_up = began, time.time()

    def by_reboot(self) -> None:
        """All has been started again. The user knows of that outage, so the rules do not."""
        record, started = self.record, time.time()
        wait_until(lambda: max(record.orders.values()) > started, WATCH_SECONDS)
        wait_until(lambda: self.observers.has_worked_for(PATIENCE_SECONDS), CALM_SECONDS)
        wait_until(lambda: not alarms(record.looks[-1][1]), CALM_SECONDS)
        for rows in (*record.visits.values(), record.looks):
            rows[:] = [row for row in rows if row[0] < self.stopped]

    by_recovery = by_reboot

    def spoil_next_backup(self) -> None:
        self.call(f"dcos backup prove /{self.name}")
        self.harm_data()

    def by_proof(self) -> None:
        if self.type_in(f"dcos backup prove /{self.name}"):
            self.restore()

    by_own_proof = by_proof

    # ---- the outcome ----

    def watch(self, began: float) -> None:
        """Until the service is calm, or has been in trouble for long enough to judge that."""
        seen, changed = self.observers, time.time()

        def is_clear() -> bool:
            bad = itertools.pairwise([0, *(at for at in seen.bad_times() if at > began)])
            starts = [at for before, at in bad if at - before > CALM_SECONDS]
            is_migrating = self.record.events["migrating"] and not self.record.events["migrated"]
            is_calm = seen.has_worked_for(CALM_SECONDS) and not is_migrating
            return is_calm or time.time() > max(starts, default=changed) + WATCH_SECONDS

        time.sleep(CALM_SECONDS)
        wait_until(is_clear, 2 * WATCH_SECONDS)
        self.record.works = seen.has_worked_for(10)
        seen.leave()

    def change(self) -> None:
        record, began = self.record, time.time()
        getattr(self, f"by_{self.run.path.replace('-', '_')}")()
        self.watch(began)
        if not record.looks or record.looks[-1][0] < time.time() - CALM_SECONDS:
            raise Stuck("`dcos status` does not answer")
        record.explained = self.must("compose explain --since 2h")
        for release in self.releases():
            if release["state"] != "succeeded":
                record.failures.append(f"a release is {release['state']}: {release.get('reason')}")
        if self.run.data != "none":
            is_ok, said = self.call(f"compose exec -T web {shapes.MAIN} orders")
            said = (
                said
                if is_ok
                else self.call(f"compose run -T --no-deps web {shapes.MAIN} orders")[1]
            )
            record.stored = set(said.splitlines())

    def log_timeline(self) -> None:
        rows = {f"{page} works": visits for page, visits in self.record.visits.items()}
        rows["status"] = [
            (at, [p["code"] for p in alarms(found)]) for at, found in self.record.looks
        ]
        lines = [f"{clock(at)} crash" for at in self.record.events["crash"]]
        for what, row in rows.items():
            changes = [now for i, now in enumerate(row) if i == 0 or row[i - 1][1] != now[1]]
            lines += [f"{clock(at)} {what}: {value}" for at, value in changes]
        self.say("\n".join(["# what the observers saw", *sorted(lines)]))

    def remove(self) -> None:
        self.observers.leave()
        self.call("compose logs --tail 10")
        if self.run.place == "shared":
            self.call(f"dcos compose -p {self.name}-next down --purge")
        if self.run.data == "protected":
            self.call("compose unprotect --yes")
        self.call("compose down --purge -v")
        if self.run.place == "catalogue":
            self.call(f"dcos package uninstall postgresql --app-id /{self.name}/db --yes --wait")
        self.log_timeline()
