# SPDX-License-Identifier: Apache-2.0
"""
The steps of a sequence. Each is a function of the twin: it chooses by the project's seed, and then
runs the same commands on both sides. A step that does not apply returns False.
"""

import json

from registry import move_tag
from projects import STALE
from visitors import SLOW_REQUEST


def status(done):
    return {0: "success", 124: "no end"}.get(done.returncode, "failure")


def output(done):
    return status(done), done.stdout.strip()


def some_services(t):
    return t.random.choice([[], [t.random.choice(t.project.servers())]])


def a_running_service(t):
    return t.random.choice(t.running) if t.running else None


def up(t, *flags):
    t.compare("up", status, "up", "-d", *flags)


def edit(t, what):
    t.history.append(f"edit {what}")
    t.project.versions[what] += 1
    t.both(lambda side: side.write_files())


def move_tags(t):
    t.project.versions["tag"] = 3 - t.project.versions["tag"]
    for image in ("box", "declared"):
        move_tag(image, t.project.versions["tag"], t.project.name)


def edit_variable(t):
    edit(t, "release")
    up(t)


def edit_configuration(t):
    edit(t, "configuration")
    up(t)


def edit_code(t):
    edit(t, "code")
    up(t, *t.random.choice([[], ["--build"], ["--build"]]))


def moved_tag(t):
    t.history.append("move the tags")
    move_tags(t)
    t.random.choice([up, edit_variable, lambda t: up(t, "--pull", "always")])(t)


def scale(t):
    choices = [name for name in t.project.servers() if name != "db" and not t.project.port_of(name)]
    if not choices:
        return False
    name = t.random.choice(choices)
    count = f"{name}={t.random.choice([1, 2, 3])}"
    words = [*t.random.choice([["scale"], ["up", "-d", "--scale"]]), count]
    if "declared" in t.project.services[name].get("image", ""):
        if "several instances would lose" in t.dcos.run(*words, "--dry-run").stderr:
            t.explained.add("replicas of an image with a `VOLUME`")
            t.compare("rm", status, "rm", "-fsv", name)  # the refusal's remedy
    t.compare("scale", status, *words)


def recreate(t):
    up(t, t.random.choice(["--force-recreate", "-V"]))


def stop(t):
    t.compare("stop", status, "stop", *some_services(t))


def start(t):
    t.compare("start", status, "start")


def restart(t):
    t.compare("restart", status, "restart", *some_services(t))


def kill(t):
    t.compare("kill", status, "kill", *some_services(t))


def hang_up(t):
    t.compare("kill", status, "kill", "-s", "HUP", *some_services(t))


def was_signalled(t):
    """Docker then takes the container for stopped by hand, and restarts it no more."""
    return any(command.startswith("kill -s") for command in t.history)


def remove(t):
    t.compare("rm", status, "rm", t.random.choice(["-f", "-fs", "-fsv"]), *some_services(t))


def down(t):
    t.compare("down", status, "down", *t.random.choice([[], [], ["-v"]]))
    t.check()
    up(t)


def write(t):
    """Each program writes to its own files and to all its mounts, as far as it may."""
    mounts = "$(grep -oE ' /(rows|modules|declared|data|srv|scratch) ' /proc/mounts)"
    line = f"for d in /own {mounts}; do echo {len(t.history)} >$d/mine; done"
    t.history.append("write")
    t.both(lambda side: [one.order(line) for name in t.running for one in side.observed[name]])


def lacks_dependency(t, name):
    """A failure is then restarted here, so the two sides would part for good; see differences.py."""
    services = t.project.services
    needed = [services[other] for other in services[name].get("depends_on", [])]
    return services[name]["restart"] == "no" and any(s.get("healthcheck") == STALE for s in needed)


def crash(t):
    name, code = a_running_service(t), t.random.choice([0, 3])
    if name and code != 0 and "reboot" in t.history and t.project.services[name]["restart"] == "no":
        return False  # the row "`restart: no`": the outcome depends on the time since the reboot
    if not name or was_signalled(t) or (code != 0 and lacks_dependency(t, name)):
        return False
    t.history.append(f"crash {name} {code}")
    t.both(lambda side: [one.order(f"exit {code}") for one in side.observed[name]])


def run_command(t):
    name = t.random.choice(t.project.servers())
    verb = t.random.choice([["exec"], ["run", "--rm", "--no-deps"]])
    flags = t.random.choice([[], ["-u", "app"], ["-w", "/bin"], ["-e", "RELEASE=mine"]])
    script = "echo $(id -u) $PWD $RELEASE $(cat /version /code /rows/mine); exit 7"
    if verb[0] == "run" and name not in t.running:
        return False
    t.compare(
        verb[0], lambda d: (d.returncode, d.stdout), *verb, "-T", *flags, name, "sh", "-c", script
    )


def copy(t):
    name = a_running_service(t)
    if not name:
        return False
    source = t.random.choice(["conf", "conf/.", "conf/settings", "missing"])
    target = t.random.choice(["/tmp", "/tmp/new", "/tmp/new/", "/tmp/no/such", "/version"])
    if target == "/version" and source == "conf/settings":
        return False
    t.both(
        lambda side: side.shell(
            "sh", "-c", "rm -rf sent back; cp -r conf sent; chown -R 12:13 sent"
        )
    )
    flags = t.random.choice([[], ["-a"]])
    t.compare("cp", status, "cp", *flags, source.replace("conf", "sent"), f"{name}:{target}")
    listing = "find {} -mindepth 1 -exec stat -c '%n %u:%g %a %s' {{}} + | grep -v ' 755 ' | sort"
    t.compare("cp", output, "exec", "-T", name, "sh", "-c", listing.format("/tmp"))
    t.compare("cp", status, "cp", f"{name}:/tmp", "back")
    t.note(
        "command",
        "cp",
        "back",
        t.both(lambda side: side.shell("sh", "-c", listing.format("back")).stdout),
    )
    t.both(lambda side: side.ask("exec", "-T", "-u", "0", name, "sh", "-c", "rm -rf /tmp/*"))


def inspect(t):
    def programs(done):
        rows = [line.split(None, 9) for line in done.stdout.splitlines()[1:]]
        return status(done), sorted((row[0], row[9]) for row in rows if "-p 8080" in row[9])

    def containers(done):
        return status(done), sorted(
            row["ContainerName"] for row in json.loads(done.stdout or "[]") or []
        )

    def fields(done):
        return status(done), [sorted(json.loads(line)) for line in done.stdout.splitlines()]

    def lines(done):
        return status(done), sorted(done.stdout.split())

    t.compare("top", programs, "top")
    t.compare("port", output, "port", t.random.choice(t.project.servers()), "8080")
    t.compare("images", containers, "images", "--format", "json")
    t.compare("stats", fields, "stats", "--no-stream", "--format", "json")
    t.compare("ps", lines, "ps", "--format", "{{.Service}}={{.State}}")
    t.compare("ps", lines, "ps", "--services", "--status", "running")


def visit_slowly(t):
    if not t.project.site or "web" not in t.running:
        return False
    t.note("visitor", "web", "slow answer", t.both(lambda side: side.visit(80, SLOW_REQUEST)))


def reboot(t):
    """Here exactly those services return that ran. Docker is brought to that, so all else is compared."""
    before = t.docker.rows()
    t.history.append("reboot")
    t.both(lambda side: side.reboot())
    for row in before:
        policy, ran = t.project.services[row["Service"]]["restart"], row["State"] == "running"
        if policy in (("no", "on-failure") if ran else ("always",)):
            t.explained.add("a reboot")
            t.docker.shell("docker", "start" if ran else "stop", row["Name"])


STEPS = [
    *[up, edit_variable, edit_configuration, edit_code, moved_tag, moved_tag, scale, recreate],
    *[stop, start, restart, kill, hang_up, remove, down, write, crash, run_command, copy, inspect],
    visit_slowly,
]
# These change nothing that the observers see.
READ_ONLY = [run_command, copy, inspect, visit_slowly]
