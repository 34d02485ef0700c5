# SPDX-License-Identifier: Apache-2.0
"""
The one table of differences from Docker that are no faults, each with its reason. Being safer is a
reason, and so is having several nodes; being documented is none.

A row's subject is the first cell of its row in dist/docs/from-compose.md. Run this file to compare the
two tables. A row with a test explains what the twin sees; the twin's projects do not reach the others.
"""

import os
import re
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from projects import STALE

NET_RAW = 1 << 13
EXECUTOR_BYTES = 32 << 20


@dataclass
class Difference:
    twin: object
    observer: str  # program, visitor, script; or command, whose name is in `service`
    service: str
    subject: str
    docker: object
    dcos: object

    def __str__(self):
        where = f"{self.observer}, {self.service}, {self.subject}"
        return f"{where}: {self.docker!r} under Docker, {self.dcos!r} here"

    def followed(self, pattern):
        """Whether the sequence so far has such a command."""
        return any(re.match(pattern, command) for command in self.twin.history)

    def just_followed(self, pattern):
        """The same for the commands since the last check."""
        return any(re.match(pattern, command) for command in self.twin.history[self.twin.checked :])

    def is_restart(self):
        if self.subject == "signals":  # a text for each instance
            return self.dcos and not any(self.dcos)
        is_wiped = self.subject.endswith((" /scratch/mine", " /own/mine"))
        return (self.subject == "not restarted" or is_wiped) and not self.dcos

    def holds_for_each(self, test):
        """Whether both sides have a value for each instance, and each pair passes."""
        is_paired = self.docker and self.dcos and len(self.docker) == len(self.dcos)
        return is_paired and all(map(test, self.docker, self.dcos))


@dataclass
class Row:
    subject: str
    reason: str
    test: Callable[[Difference], bool] = lambda _: False


def lacks_raw_sockets(d):
    return d.subject == "capabilities" and d.holds_for_each(
        lambda theirs, ours: int(theirs, 16) & ~NET_RAW == int(ours, 16)
    )


def has_executors_memory(d):
    """On a machine with cgroup v1, the twin's Docker discards the limit; the file's then counts."""
    if d.subject == "memory" and d.docker is None:
        megabytes = int(d.twin.project.services[d.service].get("mem_limit", "0m")[:-1])
        return megabytes and set(d.dcos) == {str((megabytes << 20) + EXECUTOR_BYTES)}
    return d.subject == "memory" and d.holds_for_each(
        lambda theirs, ours: theirs.isdigit() and str(int(theirs) + EXECUTOR_BYTES) == ours
    )


def forgets_status(d):
    return d.subject == "exit status" and d.dcos == [0] and d.followed("kill|stop")


def is_stale(d, name):
    return d.twin.project.services.get(name, {}).get("healthcheck") == STALE


def fails_for_check(d):
    """An update of a running service is no such case: a check that has failed before blocks none."""
    stale = [name for name in d.twin.project.servers() if is_stale(d, name)]
    if d.service == "restart" and (named := d.twin.history[-1].split()[1:]):
        stale = set(stale) & set(named)
    is_update = d.just_followed("edit release") and set(stale) <= set(d.twin.running)
    return (
        (d.observer, d.docker, d.dcos) == ("command", "success", "failure")
        and d.service in ("up", "scale", "start", "restart")
        and stale
        and not is_update
    )


def closes_port(d):
    return d.observer == "visitor" and is_stale(d, d.service) and d.dcos in ("no answer", (503,))


def is_given_to_user(d):
    """Under Docker, only root may write to the twin's ./data. A sibling of root sees the new owner."""
    project = d.twin.project
    users = [
        n for n in project.servers() if project.runs_as_user(n) and project.mounts(n, "relative")
    ]
    if d.observer != "program" or " /data" not in d.subject:
        return False
    return d.service in users or (users and d.subject.startswith("owner "))


def is_secret_of_user(d):
    return d.subject == "owner /run/secrets/key" and all(
        ours.endswith(" 444") for ours in d.dcos or [""]
    )


def is_anonymous(d):
    return d.observer == "program" and re.search(" /(modules|declared)", d.subject)


def outlasts_down(d):
    return is_anonymous(d) and d.followed(r"down$|rm -fs?\b")


def ends_with_instance(d):
    several = "deploy" in d.twin.project.services.get(d.service, {})
    return is_anonymous(d) and (several or d.followed(rf".*scale {d.service}="))


def restarts_to_share(d):
    service = d.twin.project.services.get(d.service, {})
    has_volumes = service.get("volumes") or "declared" in service.get("image", "")
    return d.is_restart() and has_volumes and d.followed(rf".*scale {d.service}=")


def restarts_for_files(d):
    if d.subject != "not restarted":  # what the restart has wiped stays away
        return d.is_restart() and d.followed("edit configuration")
    return (
        d.is_restart()
        and d.just_followed("edit configuration")
        and d.twin.project.mounts(d.service, "configuration")
    )


def has_other_container(d):
    """
    An instance whose server boots last starts on another. Of too many replicas, Docker removes the one
    with the highest number, and the cluster the one that started last.
    """
    is_own = d.observer == "program" and re.search(" /(own|tmp)/", d.subject)
    may_have_moved = os.environ["LAYOUT"] == "three" and d.followed("reboot")
    return is_own and (may_have_moved or d.followed(rf".*scale {d.service}="))


def is_unavailable(d):
    """Caddy may close the connection before an upload has been sent."""
    is_cut = d.subject == "upload" and d.docker == "no answer"
    return d.observer == "visitor" and (d.docker == (502,) or is_cut) and d.dcos == (503,)


def refuses_unpublished(d):
    return d.service == "port" and d.docker[1].endswith(":0") and d.dcos[0] == "failure"


def refuses_absent(d):
    return (
        (d.observer, d.docker, d.dcos) == ("command", "success", "failure")
        and d.service in ("stop", "start", "restart")
        and d.followed("rm ")
    )


def lists_failed(d):
    return (
        d.service == "ps"
        and [line for line in d.dcos[1] if not line.endswith("=exited")] == d.docker[1]
    )


# fmt: off
ROWS = [
    # subject                                    reason
    Row("`up` without `-d`",                     "the cluster runs the services, and a client's end must not stop them"),
    Row("`up -d`",                               "safer: a script learns that a service does not come up", fails_for_check),
    Row("ports 80 and 443",                      "the projects of a server share them through the edge"),
    Row("a database's port without an address",  "safer: Docker opens it to the internet, past the firewall"),
    Row("clients of a published port",           "an answer has to return through the node that took the connection"),
    Row("`_`, `.` and capitals in names",        "an app's id is part of names in DNS"),
    Row("no reservation",                        "the scheduler needs a size to choose a node"),
    Row("no memory limit",                       "safer: a tenant's quota must cover all that it can use"),
    Row("`mem_limit`",                           "Mesos adds its executor's share, and released apps use it", has_executors_memory),
    Row("`NET_RAW`",                             "safer: the machine's root could read other projects' traffic", lacks_raw_sockets),
    Row("an unhealthy instance",                 "safer: visitors go to the healthy ones", closes_port),
    Row("a site without an instance",            "no server has given a bad answer, so the status is 503", is_unavailable),
    Row("a container's own files",               "they must not hold an instance on a node that has failed", has_other_container),
    Row("`restart: no`",                         "safer: the loss of a database's server must not end its clients for good"),
    Row("a reboot",                              "the cluster reboots and drains nodes by itself, which must end or start no service"),
    Row("a stopped or killed service",           "it has no instance, so there is no status to show", forgets_status),
    Row("`kill -s HUP`",                         "safer: a reload must not switch the restart policy off"),
    Row("from one instance to several",          "its volumes become shared, which is part of its definition", restarts_to_share),
    Row("an edit of a mounted file",             "the nodes get a copy with the release, and can roll it back", restarts_for_files),
    Row("anonymous volumes",                     "safer: a database without a named volume survives `down`", outlasts_down),
    Row("anonymous volumes of replicas",         "a new instance may be on another node", ends_with_instance),
    Row("replicas of an image with a `VOLUME`",  "safer: the single instance's data would vanish from the service"),
    Row("`./data` of root",                      "the user cannot change the owner of a directory on a node", is_given_to_user),
    Row("a secret's file",                       "its owner on the user's machine means nothing on a node", is_secret_of_user),
    Row("`image` beside `build`",                "safer: a build is not published by accident, and all nodes can get it"),
    Row("an external network `proxy`",           "a network is only a name, so there is nothing to create"),
    Row("a volume that is external or has `name: rows`", "permissions follow paths"),
    Row("`node.labels.X`, `node.hostname`",      "these are Mesos' words for Swarm's"),
    Row("`run`",                                 "safer: a lost client leaves nothing running unseen"),
    Row("the host name",                         "safer: programs such as RabbitMQ name their data after it"),
    Row("`../data`, `~/data`",                   "safer: a project reaches no other project's data by a relative path"),
    Row("an unquoted date",                      "safer: the program gets what the user wrote"),
    Row("`init: true`",                          "safer: our init runs the node's executable, so /proc hides it"),
    Row("`cp`",                                  "a stopped service has no container"),
    Row("`top`",                                 "the ids of a node mean nothing where the command is typed"),
    Row("`port`",                                "safer: Docker prints the port 0, and succeeds", refuses_unpublished),
    Row("`stop`, `start`, `restart`",            "safer: a mistyped project must not look like a stopped one", refuses_absent),
    Row("`stats`, `images`",                     "Mesos' statistics have no block I/O, and each node has its own images"),
    Row("`--format`",                            "Go's templates are a language of their own; `json` and jq do the rest"),
    Row("`exec -w`, `exec -e`",                  "Mesos' sessions have no working directory, and older agents must work"),
    Row("`logs`",                                "Mesos keeps stdout and stderr in two files"),
    Row("`ps`",                                  "safer: a failure is not hidden", lists_failed),
]
# fmt: on


def explain(difference):
    return next((row for row in ROWS if row.test(difference)), None)


def documented():
    manual = Path(__file__).parents[2].joinpath("dist/docs/from-compose.md").read_text()
    table = manual.split("\n## Different\n")[1].split("\n## ")[0]
    return set(re.findall(r"^\| ([^|]+) \|", table, re.MULTILINE))


def main():
    subjects = {row.subject for row in ROWS}
    for subject in sorted(documented() - subjects):
        print(f"from-compose.md has a difference without a reason: {subject}")
    for subject in sorted(subjects - documented()):
        print(f"from-compose.md lacks a difference: {subject}")
    return subjects != documented()


if __name__ == "__main__":
    sys.exit(main())
