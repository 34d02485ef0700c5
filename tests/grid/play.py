# SPDX-License-Identifier: Apache-2.0
"""play.py RUN...: plays the runs side by side, so that their waits overlap, and applies the rules."""

import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import observers
import plan
from project import MASTER, WORK, Project, Stuck
from rules import RULES

SIDE_BY_SIDE = int(os.environ.get("SIDE_BY_SIDE", "12"))
# Builds take turns, and get only the processor time that the services leave.
COSTLY_AT_ONCE = (SIDE_BY_SIDE + 2) // 3
CHOSEN = {name: RULES[name] for name in os.environ.get("RULES", "").split() or RULES}
printing = threading.Lock()


def attempt(project: Project, step: Callable[[Project], None]) -> None:
    try:
        if not project.stuck:
            step(project)
    except Stuck as why:
        project.stuck = str(why)


def each(function: Callable, items: list, at_once: int = SIDE_BY_SIDE) -> list:
    with ThreadPoolExecutor(at_once) as pool:
        return list(pool.map(function, items))


def back_up(projects: list[Project], only: str = "") -> None:
    """A backup saves the whole cluster unless it names a project, so these share one."""
    for project in projects:
        project.backed_up = time.time()
    is_ok, said = projects[0].call(f"dcos backup create {only}")
    for project in projects:
        own = [line for line in said.splitlines() if project.name in line]
        project.record.said += "\n".join([*own, ""])
        faults = [line for line in own if not line.startswith("Saved") and "app.db" not in line]
        if not is_ok and (faults or not (own or "has all other data" in said)):
            project.record.failures.append(f"the backup fails: {said[-400:]}")


def shell(script: str) -> None:
    with (WORK / "cluster.log").open("a") as log:
        subprocess.run(["bash", "-ec", script], stdout=log, stderr=log, check=True)


def restart_cluster(projects: list[Project], stopping: str) -> None:
    for project in projects:
        project.stopped = time.time()
    shell(f"{stopping}; start_grid_cluster")


def recover(projects: list[Project]) -> None:
    """All servers are lost, with their paths and their store of backups."""
    file = WORK / "recovery"
    shell(f"dcos backup recovery-file {file}")
    each(lambda p: attempt(p, Project.harm_data), projects)
    restart_cluster(
        projects,
        f"stop_cluster; rm -rf {WORK}/{{state,backups,srv}};"
        f" dcos-node restore --state-dir {WORK}/state/m1 --ip {MASTER} --node m1 {file}",
    )
    restored = time.time()
    is_ok, said = projects[0].call(f"dcos backup recover --yes {file}")
    for project in projects:
        project.record.said += "".join(re.findall(f".*{project.name}.*\n", said))
        project.record.given_up = project.backed_up, restored
        if not is_ok:
            project.record.failures.append(f"the recovery fails: {said[-400:]}")


def play_together(projects: list[Project]) -> None:
    each(lambda p: attempt(p, Project.set_up), projects)
    path = projects[0].run.path
    if path == "recovery":
        shell(f"dcos backup schedule --restic {WORK}/off-site")
    if projects[0].run.needs_backup:
        back_up(projects)
    if path == "recovery":
        recover(projects)
    if path == "reboot":
        restart_cluster(projects, "shut_cluster_down")
    if spoiled := [p for p in projects if p.run.path == "proof" and p.run.trouble != "none"]:
        each(lambda p: attempt(p, Project.spoil_next_backup), spoiled)
        back_up(projects)
    for project in (p for p in projects if p.run.path == "own-proof"):
        attempt(project, Project.harm_data)
        back_up([project], project.name)
    each(lambda p: attempt(p, Project.change), projects)
    each(Project.remove, projects)


def judge(project: Project) -> bool:
    if "harm" in CHOSEN and not project.stuck and project.record.needs_comparison():
        twin = Project(project.run._replace(settings="off"), f"{project.name}-")
        play_together([twin])
        project.record.unguarded, project.stuck = twin.record, twin.stuck
    breaches = (
        [f"the run is stuck: {project.stuck}"]
        if project.stuck
        else [
            f"{rule.__name__.replace('_', ' ')}: {breach}"
            for rule in CHOSEN.values()
            for breach in rule(project.record)
        ]
    )
    lines = [f"{'not ok' if breaches else 'ok'} grid: {project.run}", *breaches]
    if breaches:
        lines.append(f"see {project.log}; repeat with: make test-grid RUNS={project.run}")
    with printing:
        print("\n".join(line.strip() for line in lines).replace("\n", "\n    "), flush=True)
    return not breaches


def play_alone(run: plan.Run) -> bool:
    project = Project(run)
    play_together([project])
    return judge(project)


def play_in_batches(runs: list[plan.Run]) -> list[bool]:
    results = []
    for first in range(0, len(runs), SIDE_BY_SIDE):
        projects = [Project(run) for run in runs[first : first + SIDE_BY_SIDE]]
        play_together(projects)
        results += map(judge, projects)
    return results


def main() -> bool:
    runs = [plan.parse(text) for text in dict.fromkeys(sys.argv[1:])]
    alone = [run for run in runs if not run.needs_backup and run.path != "reboot"]
    observers.start()
    results = play_in_batches([run for run in runs if run.needs_backup and run.path != "recovery"])
    results += each(play_alone, [run for run in alone if not run.is_costly])
    results += each(play_alone, [run for run in alone if run.is_costly], COSTLY_AT_ONCE)
    for path in ("reboot", "recovery"):
        results += play_in_batches([run for run in runs if run.path == path])
    return all(results)


sys.exit(0 if main() else 1)
