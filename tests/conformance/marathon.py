# SPDX-License-Identifier: Apache-2.0
"""What Marathon's own tests pin down of its API, phrase by phrase. Those that need no cluster of their own, or much of one, are here;
tests/conformance/marathon_scope says where the others are."""
import http.client
import json
import time

from rest import PATIENCE_S, call, eventually, expect, refused, stream, test

QUIET = {"cmd": "sleep 1000", "cpus": 0.01, "mem": 16, "portDefinitions": []}
HUGE = QUIET | {"cpus": 1000}                    # waits for ever: enough for what is about definitions


def app(name):
    return expect(200, "GET", f"/v2/apps{name}").json["app"]


def running(name, count=1):
    def holds():
        now = app(name)
        return now["tasksRunning"] == count and not now["deployments"] and now["tasks"]
    return eventually(holds)


def done(deployment):
    eventually(lambda: all(d["id"] != deployment for d in expect(200, "GET", "/v2/deployments").json))


def deployed(answer):
    done(answer.json.get("deploymentId") or answer.json["deployments"][0]["id"])
    return answer


# ---- AppsResource, AppDeployIntegration ----

@test("AppsResource", "create: 201 with the app, its place and its deployment")
def create(name):
    answer = expect(201, "POST", "/v2/apps", HUGE | {"id": name})
    assert answer.json["id"] == name and answer.json["tasksRunning"] == 0 and answer.headers["Location"].endswith(name)
    assert answer.headers["Marathon-Deployment-Id"] == answer.json["deployments"][0]["id"]
    assert expect(409, "POST", "/v2/apps", HUGE | {"id": name}).json["message"] == f"An app with id [{name}] already exists."


@test("AppsResource", "negative resources and instances that are no whole number are refused")
def numbers(name):
    refused(QUIET | {"id": name, "mem": -128}, "/mem", "expected 0.0 or more")
    refused(QUIET | {"id": name, "cpus": -1}, "/cpus", "expected 0.0 or more")
    refused(QUIET | {"id": name, "instances": -1}, "/instances", "expected 0 or more")
    expect(422, "POST", "/v2/apps", QUIET | {"id": name, "instances": 1.5})


@test("AppsResource", "ports are as good as portDefinitions")
def ports(name):
    definition = {"id": name, "cmd": "x", "cpus": 1000, "ports": [12345, 12346]}
    made = expect(201, "POST", "/v2/apps", definition).json
    assert [p["port"] for p in made["portDefinitions"]] == [12345, 12346] and "ports" not in made, made


@test("AppsResource", "PUT with partialUpdate=false replaces, PATCH and PUT change what they name")
def replace(name):
    expect(201, "POST", "/v2/apps", HUGE | {"id": name, "env": {"A": "b"}, "labels": {"x": "y"}})
    expect(200, "PATCH", f"/v2/apps{name}?force=true", {"labels": {"x": "z"}})
    now = app(name)
    assert now["labels"] == {"x": "z"} and now["env"] == {"A": "b"} and now["cpus"] == 1000
    expect(200, "PUT", f"/v2/apps{name}?force=true&partialUpdate=false", {"cmd": "sleep 5", "cpus": 999})
    now = app(name)
    assert "env" not in now and not now.get("labels") and now["cmd"] == "sleep 5" and now["mem"] == 128
    expect(404, "PATCH", f"/v2/apps{name}-absent", {"cpus": 1})
    expect(201, "PUT", f"/v2/apps{name}-put", HUGE)


@test("AppsResource", "an app changes from the host's network to one of its own; the network needs a name or there is a default")
def network(name):
    expect(201, "POST", "/v2/apps", {"id": name, "cmd": "x", "cpus": 1000, "portDefinitions": [{"port": 0, "name": "web"}]})
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"container": {"type": "MESOS"}, "networks": [{"mode": "container"}]})
    now = app(name)
    assert now["networks"] == [{"mode": "container", "name": "dcos"}] and "portDefinitions" not in now, now


@test("AppsResource", "BRIDGE, USER and HOST of old definitions become networks")
def old_networks(name):
    def made(kind, docker, **members):
        definition = {"id": f"{name}-{kind}", "cpus": 1000, "container": {"type": "DOCKER", "docker": {"image": "busybox"} | docker}} | members
        return expect(201, "POST", "/v2/apps", definition).json
    bridge = made("bridge", {"network": "BRIDGE", "portMappings": [{"containerPort": 80, "hostPort": 0}]})
    assert bridge["networks"] == [{"mode": "container/bridge"}] and bridge["container"]["portMappings"][0]["containerPort"] == 80
    assert "network" not in bridge["container"]["docker"] and "portMappings" not in bridge["container"]["docker"]
    user = made("user", {"network": "USER"}, ipAddress={"networkName": "dcos"})
    assert user["networks"] == [{"mode": "container", "name": "dcos"}] and "ipAddress" not in user
    host = made("host", {"network": "HOST"})
    assert host["networks"] == [{"mode": "host"}]


@test("AppsResource", "a container without an image does not get one, nor one with an image a second kind")
def container(name):
    made = expect(201, "POST", "/v2/apps", HUGE | {"id": name, "container": {"type": "MESOS"}}).json
    assert "docker" not in made["container"], made


@test("AppsResource", "secrets and pullConfig name secrets of the app")
def secrets(name):
    ok = HUGE | {"id": name, "secrets": {"word": {"source": "word"}}, "env": {"WORD": {"secret": "word"}}}
    expect(201, "POST", "/v2/apps", ok)
    refused(ok | {"id": name + "-2", "env": {"WORD": {"secret": "other"}}}, "/env/WORD/secret", "references an undefined secret")
    image = {"type": "DOCKER", "docker": {"image": "x", "pullConfig": {"secret": "word"}}}
    # A meant difference: Marathon refuses pullConfig for the type DOCKER; here one runtime pulls for both types.
    expect(201, "POST", "/v2/apps", ok | {"id": name + "-3", "container": image})
    image["type"] = "MESOS"
    expect(201, "POST", "/v2/apps", ok | {"id": name + "-4", "container": image})
    image["docker"]["pullConfig"] = {"secret": "other"}
    refused(ok | {"id": name + "-5", "container": image}, "/container/docker/pullConfig", "must refer to an existing secret")


@test("AppsResource", "the list has counts and deployments, and more where that is asked for")
def index(name):
    expect(201, "POST", "/v2/apps", HUGE | {"id": name, "labels": {"kind": "Odd"}})
    found = expect(200, "GET", f"/v2/apps?id={name.upper()}").json["apps"]
    assert [a["id"] for a in found] == [name] and found[0]["tasksStaged"] == 0 and len(found[0]["deployments"]) == 1
    assert "tasks" not in found[0] and "taskStats" not in found[0]
    found = expect(200, "GET", f"/v2/apps?id={name}&embed=apps.tasks&embed=apps.taskStats&embed=apps.readiness").json["apps"][0]
    assert found["tasks"] == [] and found["taskStats"] == {} and found["readinessCheckResults"] == []
    for selector, count in (("kind==Odd", 1), ("kind!=Odd", 0), ("kind", 1), ("kind%20in%20(Odd,%20Even)", 1), ("kind%20notin%20(Odd)", 0)):
        assert len(expect(200, "GET", f"/v2/apps?id={name}&label={selector}").json["apps"]) == count, selector
    assert "Can not parse label selector" in expect(422, "GET", "/v2/apps?label=a==").text
    assert len(expect(200, "GET", f"/v2/apps?id={name}&label=").json["apps"]) == 1


@test("AppsResource", "restart: of one that exists a deployment, else 404")
def restart(name):
    expect(404, "POST", f"/v2/apps{name}/restart")
    expect(201, "POST", "/v2/apps", QUIET | {"id": name})
    before = running(name)[0]["id"]
    done(expect(200, "POST", f"/v2/apps{name}/restart").json["deploymentId"])
    assert running(name)[0]["id"] != before


@test("AppDeploy", "the same definition again restarts nothing, nor does an empty update")
def again(name):
    expect(201, "POST", "/v2/apps", QUIET | {"id": name})
    task, version = running(name)[0]["id"], app(name)["versionInfo"]
    done(expect(200, "PUT", f"/v2/apps{name}", QUIET | {"id": name}).json["deploymentId"])
    done(expect(200, "PUT", f"/v2/apps{name}", {}).json["deploymentId"])
    assert running(name)[0]["id"] == task and app(name)["versionInfo"] == version


@test("AppDeploy", "an app that fails is delayed; the delay is shown, can be ended, and a new configuration ends it, a new number does not")
def delay(name):
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "cmd": "exit 1", "backoffSeconds": 3000, "maxLaunchDelaySeconds": 3600})
    queued = lambda: next((q for q in expect(200, "GET", "/v2/queue").json["queue"] if q.get("app", {}).get("id") == name), None)  # noqa: E731
    late = lambda: (queued() or {"delay": {"timeLeftSeconds": 0}})["delay"]["timeLeftSeconds"] > 1000  # noqa: E731
    eventually(late)
    assert queued()["delay"]["overdue"] is False
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"instances": 2})
    assert late()
    expect(204, "DELETE", f"/v2/queue{name}/delay")
    eventually(late)                             # it ran again, and failed again
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"cmd": "sleep 1000"})
    running(name, 2)
    expect(404, "DELETE", f"/v2/queue{name}/delay")


@test("AppDeploy", "the last failure is embedded on request; a restart ends the delay")
def restart_delayed(name):
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "cmd": "exit 1", "backoffSeconds": 3000, "maxLaunchDelaySeconds": 3600})
    def failure():
        return expect(200, "GET", f"/v2/apps?id={name}&embed=apps.lastTaskFailure").json["apps"][0]["lastTaskFailure"]
    first = eventually(failure)
    assert first["state"] == "TASK_FAILED" and first["appId"] == name
    expect(200, "POST", f"/v2/apps{name}/restart?force=true")
    eventually(lambda: failure()["taskId"] != first["taskId"])


@test("AppDeploy", "a user or an artifact that does not exist fails the task, and the failure names it")
def bad_launch(name):
    for kind, members in (("user", {"user": "no-such-one"}), ("file", {"fetch": [{"uri": "file:///no-such-one"}]})):
        expect(201, "POST", "/v2/apps", QUIET | {"id": f"{name}-{kind}", "backoffSeconds": 300} | members)
    for kind in ("user", "file"):
        assert "no-such-one" in eventually(lambda k=kind: app(f"{name}-{k}")["lastTaskFailure"])["message"]


@test("AppDeploy", "a task has the terminal and the shared memory that its app asks for")
def terminal(name):
    container = {"type": "MESOS", "linuxInfo": {"ipcInfo": {"mode": "PRIVATE", "shmSize": 7}}}
    cmd = "test -t 1 && df -k /dev/shm | grep -qw 7168 && touch ready; exec sleep 1000"
    check = {"protocol": "COMMAND", "command": {"value": "test -e ready"}, "intervalSeconds": 2, "timeoutSeconds": 1}
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "cmd": cmd, "tty": True, "container": container, "healthChecks": [check]})
    eventually(lambda: app(name)["tasksHealthy"] == 1)


@test("DeploymentPlan", "other args alone are a new configuration")
def other_args(name):
    expect(201, "POST", "/v2/apps", {"id": name, "cpus": 1000, "args": ["a"]})
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"args": ["b"]})
    assert app(name)["versionInfo"]["lastConfigChangeAt"] == app(name)["version"]


@test("AppUpdate", "an update keeps the container, the upgrade strategy, readiness checks and accepted roles")
def update_keeps(name):
    kept = {"container": {"type": "DOCKER", "docker": {"image": "x"}}, "acceptedResourceRoles": ["*"],
            "upgradeStrategy": {"minimumHealthCapacity": 0.3, "maximumOverCapacity": 0.4},
            "portDefinitions": [{"port": 0, "name": "web"}], "readinessChecks": [{"portName": "web"}]}
    made = expect(201, "POST", "/v2/apps", HUGE | kept | {"id": name}).json
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"mem": 64})
    assert {k: app(name)[k] for k in kept} == {k: made[k] for k in kept}


@test("AppDeploy", "versions: one for each change, the newest in versionInfo by kind of change, each can be read")
def versions(name):
    first = expect(201, "POST", "/v2/apps", HUGE | {"id": name, "instances": 1}).json
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"instances": 2})
    scaled = app(name)
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"cpus": 1001})
    changed = app(name)
    assert first["version"] == first["versionInfo"]["lastScalingAt"] == first["versionInfo"]["lastConfigChangeAt"]
    assert scaled["versionInfo"] == {"lastScalingAt": scaled["version"], "lastConfigChangeAt": first["version"]}, scaled["versionInfo"]
    assert changed["versionInfo"] == {"lastScalingAt": changed["version"], "lastConfigChangeAt": changed["version"]}
    assert sorted(expect(200, "GET", f"/v2/apps{name}/versions").json["versions"]) == [first["version"], scaled["version"], changed["version"]]
    old = expect(200, "GET", f"/v2/apps{name}/versions/{first['version']}").json
    assert old["instances"] == 1 and old["cpus"] == 1000
    expect(404, "GET", f"/v2/apps{name}/versions/2000-01-01T00:00:00.000Z")


@test("AppUpdate", "a version stands beside the id only; one that there never was is not found")
def version_alone(name):
    made = expect(201, "POST", "/v2/apps", HUGE | {"id": name}).json
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"cpus": 1001})
    refused({"version": made["version"], "cpus": 5}, "/", "The 'version' field may only be combined with the 'id' field.", method="PUT", to=f"/v2/apps{name}")
    assert call("PUT", f"/v2/apps{name}?force=true", {"version": "2000-01-01T00:00:00.000Z"}).status in (404, 422)
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"id": name, "version": made["version"]})
    assert app(name)["cpus"] == 1000


@test("AppDeploy", "a task is killed and replaced; with scale it is not, and all are killed at once")
def kill(name):
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "instances": 3})
    victim = running(name, 3)[0]["id"]
    assert expect(200, "DELETE", f"/v2/apps{name}/tasks/{victim}").json["task"]["id"] == victim
    eventually(lambda: victim not in [t["id"] for t in running(name, 3)])
    victim = running(name, 3)[0]["id"]
    done(expect(200, "DELETE", f"/v2/apps{name}/tasks/{victim}?scale=true").json["deploymentId"])
    assert victim not in [t["id"] for t in running(name, 2)] and app(name)["instances"] == 2
    before = {t["id"] for t in running(name, 2)}
    assert {t["id"] for t in expect(200, "DELETE", f"/v2/apps{name}/tasks").json["tasks"]} == before
    eventually(lambda: not before & {t["id"] for t in running(name, 2)})
    done(expect(200, "DELETE", f"/v2/apps{name}/tasks?scale=true").json["deploymentId"])
    assert app(name)["instances"] == 0 and app(name)["tasks"] == []
    assert expect(404, "DELETE", f"/v2/apps{name}/tasks/{victim}").json["message"] == f"Task '{victim}' does not exist"


@test("AppDeploy", "tty and the kill grace period are kept")
def tty(name):
    made = expect(201, "POST", "/v2/apps", HUGE | {"id": name, "tty": True, "taskKillGracePeriodSeconds": 7}).json
    assert made["tty"] is True and made["taskKillGracePeriodSeconds"] == 7


@test("AppDeploy", "service ports stay what they are when something else changes")
def same_ports(name):
    made = expect(201, "POST", "/v2/apps", {"id": name, "cmd": "x", "cpus": 1000, "portDefinitions": [{"port": 0}, {"port": 0}]}).json
    given = [p["port"] for p in made["portDefinitions"]]
    assert len(set(given)) == 2 and all(10000 <= p < 20000 for p in given)
    expect(200, "PUT", f"/v2/apps{name}?force=true", {"cpus": 999})
    assert [p["port"] for p in app(name)["portDefinitions"]] == given


@test("AppDeploy", "a first deployment is rolled back by removing the app, or ended by force with the app left")
def stop(name):
    expect(201, "POST", "/v2/apps", HUGE | {"id": name})
    deployment = app(name)["deployments"][0]["id"]
    assert expect(202, "DELETE", f"/v2/deployments/{deployment}?force=true").text == ""
    eventually(lambda: not app(name)["deployments"])
    expect(200, "PUT", f"/v2/apps{name}", {"cpus": 999})
    expect(200, "DELETE", f"/v2/deployments/{app(name)['deployments'][0]['id']}")
    assert app(name)["cpus"] == 1000
    expect(201, "POST", "/v2/apps", HUGE | {"id": name + "-new"})
    expect(200, "DELETE", f"/v2/deployments/{app(name + '-new')['deployments'][0]['id']}")
    eventually(lambda: call("GET", f"/v2/apps{name}-new").status == 404)


# ---- PathId ----

@test("PathId", "which ids are taken")
def ids(name):
    for good in ("hy-phenated", "9numbered", "dot.ted", "deep/ly/nes/ted", "trailing/", "./not.point.less", "tasks/within"):
        made = expect(201, "POST", "/v2/apps", HUGE | {"id": f"{name}/{good}"}).json
        assert made["id"] == f"{name}/{good.removeprefix('./').removesuffix('/')}", made["id"]
    for bad in ("app!", "app[", "asd asd", "app-", "nest./ted", "nest/-ted", ".../asd", "Upper", "under_score", "test/restart", "tasks", "x/versions"):
        assert call("POST", "/v2/apps", HUGE | {"id": f"{name}/{bad}"}).status == 422, bad


# ---- AppDefinition, RunSpecValidator ----

@test("AppDefinition", "either cmd or args; a container with an image needs neither, an empty one does not do")
def commands(name):
    base = {"id": name, "cpus": 1000}
    refused(base, "/", "must either contain one of 'cmd' or 'args', and/or a 'container'")
    refused(base | {"cmd": "a", "args": ["b"]}, "/", "cmd")
    refused(base | {"container": {"type": "MESOS"}}, "/", "must either contain")
    expect(201, "POST", "/v2/apps", base | {"container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
    expect(201, "POST", "/v2/apps", base | {"id": name + "-args", "args": ["sleep", "5"]})


@test("AppDefinition", "persistent volumes: a size, a path within the sandbox, read and write")
def volumes(name):
    def put(path="data", mode="RW", **persistent):
        return HUGE | {"id": name, "container": {"type": "MESOS", "volumes": [{"containerPath": path, "mode": mode, "persistent": {"size": 8} | persistent}]}}
    for bad in (put(size=0), put(size=-1), put(mode="RO"), put(path="."), put(path=".."), put(path="a/b"), put(type="path", maxSize=99),
                put(constraints=[["path", "LIKE", "a"]])):
        assert call("POST", "/v2/apps", bad).status == 422, bad["container"]
    made = expect(201, "POST", "/v2/apps", put()).json
    assert made["upgradeStrategy"] == {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0} and made["unreachableStrategy"] == "disabled"
    for change in put(size=7), put(path="other"):
        refused(change, "/", "Persistent volumes can not be changed!", method="PUT", to=f"/v2/apps{name}?force=true")
    # A meant difference: Marathon refuses a larger volume and other resources; here both change where the volume is.
    expect(200, "PUT", f"/v2/apps{name}?force=true", put(size=16) | {"cpus": 5})


def resident(name, *paths):
    rows = [{"containerPath": path, "mode": "RW", "persistent": {"size": 8}} for path in paths]
    return QUIET | {"id": name, "container": {"type": "MESOS", "volumes": rows}}


@test("AppDefinition", "two persistent volumes cannot have one path")
def volume_twice(name):
    refused(resident(name, "data", "data"), "/container/volumes", "two persistent volumes at 'data'")


@test("ResidentTask", "a killed task returns to its volume with a new id; a wiped one gets a new volume")
def incarnation(name):
    def successor(task, query):
        expect(200, "DELETE", f"/v2/apps{name}/tasks/{task['id']}{query}")
        return eventually(lambda: next(t for t in running(name) if t["id"] != task["id"]))
    expect(201, "POST", "/v2/apps", resident(name, "data"))
    first = running(name)[0]
    second = successor(first, "")
    assert second["localVolumes"] == first["localVolumes"]
    assert successor(second, "?wipe=true")["localVolumes"] != first["localVolumes"]


@test("AppDefinition", "MARATHON_SINGLE_INSTANCE_APP: one instance, which goes before the next comes")
def single(name):
    one = HUGE | {"id": name, "labels": {"MARATHON_SINGLE_INSTANCE_APP": "true"}, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}}
    expect(201, "POST", "/v2/apps", one)
    expect(422, "POST", "/v2/apps", one | {"id": name + "-2", "instances": 2})
    expect(422, "POST", "/v2/apps", one | {"id": name + "-3", "upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0}})
    expect(422, "PUT", f"/v2/apps{name}?force=true", {"instances": 2})


@test("AppDefinition", "a health check names a port or an index that there is")
def check_ports(name):
    base = {"id": name, "cmd": "x", "cpus": 1000, "portDefinitions": [{"port": 0}]}
    refused(base | {"healthChecks": [{"portIndex": 1}]}, "/healthChecks(0)", "must address an element of the ports array")
    expect(201, "POST", "/v2/apps", base | {"healthChecks": [{"port": 8080}]})
    assert expect(201, "POST", "/v2/apps", base | {"id": name + "-2", "healthChecks": [{}]}).json["healthChecks"][0]["portIndex"] == 0


# ---- GroupsResource, GroupDeploy ----

@test("GroupsResource", "an empty group is created, changed and removed; one that there is not is not found")
def empty_group(name):
    expect(404, "GET", f"/v2/groups{name}")
    deployed(expect(201, "POST", "/v2/groups", {"id": name}))
    assert "already created" in expect(409, "POST", "/v2/groups", {"id": name}).json["message"]
    deployed(expect(200, "PUT", f"/v2/groups{name}", {"id": name}))
    assert expect(200, "GET", f"/v2/groups{name}").json["apps"] == []
    deployed(expect(200, "DELETE", f"/v2/groups{name}"))
    assert expect(404, "GET", f"/v2/groups{name}").json["message"] == f"Group '{name}' does not exist"


@test("GroupDeploy", "the same group again restarts nothing; a change needs force while it is being deployed; it is rolled back")
def group_again(name):
    group = {"id": name, "apps": [QUIET | {"id": f"{name}/a"}]}
    deployed(expect(201, "POST", "/v2/groups", group))
    task = running(f"{name}/a")[0]["id"]
    for query, count in (("", 1), ("?embed=group.apps&embed=group.apps.tasks", 1), ("?embed=group.groups", 0), ("?embed=group.pods", 0)):
        assert len(expect(200, "GET", f"/v2/groups{name}{query}").json.get("apps", [])) == count, query
    deployed(expect(200, "PUT", f"/v2/groups{name}", group))
    assert running(f"{name}/a")[0]["id"] == task
    change = expect(200, "PUT", f"/v2/groups{name}", {"id": name, "apps": [HUGE | {"id": "a"}]}).json
    assert expect(409, "PUT", f"/v2/groups{name}", group).json["deployments"] == [{"id": change["deploymentId"]}]
    deployed(expect(200, "DELETE", f"/v2/deployments/{change['deploymentId']}"))
    assert running(f"{name}/a")[0]["id"] == task


@test("GroupDeploy", "dependencies: relative to the group, in order, no circles")
def dependencies(name):
    apps = [HUGE | {"id": "web", "dependencies": ["db"]}, HUGE | {"id": "db", "dependencies": ["../base/disk"]}]
    tree = {"id": name, "groups": [{"id": "top", "apps": apps}, {"id": "base", "apps": [HUGE | {"id": "disk"}]}]}
    steps = expect(200, "PUT", f"/v2/groups{name}?dryRun=true", tree).json["steps"]
    scales = [a["app"] for s in steps for a in s["actions"] if a["action"] == "ScaleApplication"]
    assert scales == [f"{name}/base/disk", f"{name}/top/db", f"{name}/top/web"], steps
    expect(404, "GET", f"/v2/groups{name}")      # it was a question
    tree["groups"][1]["apps"][0]["dependencies"] = ["../top/web"]
    refused(tree, "/", "Dependency graph has cyclic dependencies.", method="PUT", to=f"/v2/groups{name}")
    in_groups = {"id": name, "groups": [{"id": "top", "apps": [HUGE | {"id": "web"}], "dependencies": [f"{name}/base"]},
                                        {"id": "base", "apps": [HUGE | {"id": "disk"}]}]}
    steps = expect(200, "PUT", f"/v2/groups{name}?dryRun=true", in_groups).json["steps"]
    assert [a["app"] for s in steps for a in s["actions"] if a["action"] == "ScaleApplication"] == [f"{name}/base/disk", f"{name}/top/web"]


@test("GroupsResource", "versions are a plain array; no group is made where an app is")
def group_versions(name):
    expect(201, "POST", "/v2/groups", {"id": name, "apps": [HUGE | {"id": "a"}]})
    known = expect(200, "GET", f"/v2/groups{name}/versions").json
    assert isinstance(known, list) and known
    assert [a["id"] for a in expect(200, "GET", f"/v2/groups{name}/versions/{known[0]}").json["apps"]] == [f"{name}/a"]
    assert call("POST", "/v2/groups", {"id": f"{name}/a"}).status == 409


@test("GroupDeploy", "a rollback restores the apps and pods that were removed, also when the group is gone")
def group_restored(name):
    place = f"/v2/groups{name}"
    def contents(version=""):
        group = expect(200, "GET", place + (version and f"/versions/{version}")).json
        return [(s["id"].removeprefix(name), s.get("cmd")) for s in group["apps"] + group["pods"]]
    def change(method, body=None):
        return deployed(expect(200, method, place, body)).json["version"]
    both = [("/a", "sleep 1000"), ("/p", None)]
    first = change("PUT", {"apps": [QUIET | {"id": "a"}], "pods": [pod("p")]})
    emptied = change("PUT", {"apps": [], "pods": []})
    other = change("PUT", {"apps": [QUIET | {"id": "a", "cmd": "other", "instances": 0}]})
    assert expect(200, "GET", place + "/versions").json == [other, emptied, first]
    assert [contents(v) for v in (first, emptied, other)] == [both, [], [("/a", "other")]]
    change("PUT", {"version": emptied})
    assert contents() == []
    change("DELETE")
    change("PUT", {"version": first})
    assert contents() == both and expect(200, "GET", f"/v2/pods{name}/p::status").json["status"] == "STABLE"
    task = running(f"{name}/a")[0]["id"]
    change("PUT", {"version": first})
    assert running(f"{name}/a")[0]["id"] == task
    change("PUT", {"apps": [], "pods": []})
    change("PUT", {"apps": [QUIET | {"id": "p", "instances": 0}]})
    assert "was a pod" in expect(409, "PUT", place, {"version": first}).json["message"]


@test("GroupDeploy", "the version that a group shows is that of its last change, also of a removal")
def group_shown_version(name):
    place = f"/v2/groups{name}"
    expect(200, "PUT", place, {"apps": [HUGE | {"id": "a"}, HUGE | {"id": "b"}]})
    removal = expect(200, "DELETE", f"/v2/apps{name}/b").json["version"]
    assert expect(200, "GET", place).json["version"] == removal


def group_settings(place):
    def flat(group):
        return [(group["id"], group["enforceRole"], group["dependencies"])] + [s for g in group["groups"] for s in flat(g)]
    return flat(expect(200, "GET", place).json)


@test("GroupDeploy", "a rollback restores subgroups, their dependencies and enforceRole")
def group_settings_restored(name):
    place = f"/v2/groups{name}"
    def change(method, body=None):
        return deployed(expect(200, method, place, body)).json["version"]
    empty = change("PUT", {"enforceRole": True})
    first = change("PUT", {"groups": [{"id": "a", "dependencies": ["../b"]}, {"id": "b"}]})
    then = [(name, True, []), (f"{name}/a", False, [f"{name}/b"]), (f"{name}/b", False, [])]
    change("PUT", {"groups": [{"id": "a", "dependencies": []}, {"id": "c"}]})
    expect(200, "PATCH", place, {"enforceRole": False})
    versions = expect(200, "GET", place + "/versions").json
    assert versions[2:] == [first, empty] and versions[0] == expect(200, "GET", place).json["version"]
    assert group_settings(f"{place}/versions/{first}") == then
    change("PUT", {"version": first})
    assert group_settings(place) == then
    change("DELETE")
    change("PUT", {"version": first})
    assert group_settings(place) == then
    change("PUT", {"version": empty})
    assert group_settings(place) == then[:1]
    expect(404, "PUT", place, {"version": "2001-01-01T00:00:00.000Z"})


@test("GroupDeploy", "the rollback of a deployment restores the dependencies of its groups")
def group_deployment_undone(name):
    place = f"/v2/groups{name}"
    deployed(expect(200, "PUT", place, {"dependencies": ["/old"]}))
    tree = {"dependencies": ["/new"], "groups": [{"id": "g", "dependencies": ["/new"], "apps": [HUGE | {"id": "a"}]}]}
    deployment = expect(200, "PUT", place, tree).json["deploymentId"]
    deployed(expect(200, "DELETE", f"/v2/deployments/{deployment}"))
    assert group_settings(place) == [(name, False, ["/old"])]


@test("GroupDeploy", "the rollback of a deployment removes the groups it created, unless they are in use")
def group_creation_undone(name):
    place = f"/v2/groups{name}"
    tree = {"id": name, "groups": [{"id": g, "dependencies": ["/new"], "apps": [HUGE | {"id": "a"}]} for g in ("g", "h")]}
    deployment = expect(201, "POST", "/v2/groups", tree).json["deploymentId"]
    deployed(expect(200, "DELETE", f"/v2/deployments/{deployment}"))
    expect(404, "GET", place)
    for kind, joined in ("apps", HUGE | {"instances": 0}), ("groups", {}):
        deployment = expect(201, "POST", "/v2/groups", tree).json["deploymentId"]
        expect(201, "POST", f"/v2/{kind}", joined | {"id": f"{name}/g/joined"})
        deployed(expect(200, "DELETE", f"/v2/deployments/{deployment}"))
        assert group_settings(place)[:2] == [(name, False, []), (f"{name}/g", False, [])]
        expect(200, "GET", f"/v2/{kind}{name}/g/joined")
        expect(404, "GET", f"{place}/h")
        deployed(expect(200, "DELETE", f"{place}?force=true"))


@test("GroupDeploy", "a rollback does not start an old definition on other persistent volumes")
def group_other_volumes(name):
    place = f"/v2/groups{name}"
    first = deployed(expect(200, "PUT", place, {"apps": [resident("db", "old") | {"instances": 0}]})).json["version"]
    deployed(expect(200, "DELETE", f"/v2/apps{name}/db"))
    deployed(expect(201, "POST", "/v2/apps", resident(f"{name}/db", "new") | {"instances": 0}))
    refused({"version": first}, "/container/volumes", "had other persistent volumes", method="PUT", to=place)
    deployed(expect(200, "DELETE", f"/v2/apps{name}/db"))
    expect(200, "PUT", place, {"version": first})


@test("GroupsResource", "POST adds to the root group, but overwrites none of its apps")
def root_exists(name):
    expect(201, "POST", "/v2/apps", HUGE | {"id": name})
    for root in ({}, {"id": "/"}):
        answer = expect(409, "POST", "/v2/groups?force=true", root | {"apps": [HUGE | {"id": name, "cmd": "other"}]})
        assert answer.json["message"] == f"{name} already exists. Use PUT to change it."
    expect(201, "POST", "/v2/groups?force=true", {"id": "/", "apps": [HUGE | {"id": name + "-new"}]})
    assert app(name + "-new")["cmd"] == HUGE["cmd"]
    expect(200, "DELETE", f"/v2/apps{name}-new?force=true")
    assert app(name)["cmd"] == HUGE["cmd"]


@test("GroupsResource", "a relative id that repeats the group of the path means that group")
def own_id(name):
    for given in ("db", f"{name[1:]}/db"):
        group = {"id": given, "apps": [HUGE | {"id": "a"}]}
        steps = expect(200, "PUT", f"/v2/groups{name}/db?dryRun=true", group).json["steps"]
        assert {a["app"] for s in steps for a in s["actions"]} == {f"{name}/db/a"}, steps


@test("GroupDeploy", "dependencies: ../db is the app's sibling, if there is one")
def sibling(name):
    apps = [HUGE | {"id": "api", "dependencies": ["../db"]}, HUGE | {"id": "db"}]
    expect(201, "POST", "/v2/groups", {"id": name, "apps": apps})
    expect(201, "POST", "/v2/apps", HUGE | {"id": f"{name}/web", "dependencies": ["../api"]})
    assert app(f"{name}/api")["dependencies"] == [f"{name}/db"]
    assert app(f"{name}/web")["dependencies"] == [f"{name}/api"]


@test("GroupsResource", "an app may be below another app, but not have the id of a created group")
def path_clash(name):
    text = "Groups and Applications may not have the same identifier."
    expect(201, "POST", "/v2/apps", HUGE | {"id": f"{name}/a"})
    for other in (f"{name}/a/b/c", f"{name}/a/b"):
        expect(201, "POST", "/v2/apps", HUGE | {"id": other})
    for other in (f"{name}/a/b/c", f"{name}/a/b"):
        deployed(expect(200, "DELETE", f"/v2/apps{other}?force=true"))
    expect(201, "POST", "/v2/groups", {"id": f"{name}/g"})
    refused(HUGE | {"id": f"{name}/g"}, "/", text)
    refused({"id": name, "apps": [HUGE | {"id": "x"}], "groups": [{"id": "x"}]}, "/", text, method="PUT", to=f"/v2/groups{name}")
    refused({"id": name, "groups": [{"id": "a"}]}, "/", text, method="PUT", to=f"/v2/groups{name}")
    # One change may put one in the place of the other.
    tree = {"id": name, "apps": [], "groups": [{"id": "a", "apps": [HUGE | {"id": "b"}]}]}
    expect(200, "PUT", f"/v2/groups{name}?force=true", tree)
    assert [g["id"] for g in expect(200, "GET", f"/v2/groups{name}").json["groups"]] == [f"{name}/a"]


@test("GroupsResource", "enforceRole is for groups right below the root")
def enforce(name):
    expect(201, "POST", "/v2/groups", {"id": name, "enforceRole": True})
    assert expect(201, "POST", "/v2/apps", HUGE | {"id": f"{name}/a"}).json["role"] == name[1:]
    expect(422, "POST", "/v2/apps", HUGE | {"id": f"{name}/b", "role": "another"})
    expect(200, "PATCH", f"/v2/groups{name}", {"enforceRole": False})
    expect(422, "PUT", f"/v2/groups{name}/below", {"enforceRole": True})


# ---- PodsResource ----

def pod(name, **members):
    return {"id": name, "containers": [{"name": "one", "exec": {"command": {"shell": "sleep 1000"}}, "resources": {"cpus": 0.01, "mem": 32}}]} | members


def big_pod(name, **members):
    made = pod(name, **members)
    made["containers"][0]["resources"]["cpus"] = 1000
    return made


@test("PodsResource", "create, read, change, remove; HEAD says that there are pods")
def pods(name):
    expect(200, "HEAD", "/v2/pods")
    made = expect(201, "POST", "/v2/pods", big_pod(name))
    assert made.headers["Marathon-Deployment-Id"] and made.headers["Location"].endswith(name) and made.json["networks"] == [{"mode": "host"}]
    assert made.json["executorResources"] == {"cpus": 0.1, "mem": 32, "disk": 10}, made.json
    expect(409, "POST", "/v2/pods", big_pod(name))
    expect(200, "PUT", f"/v2/pods{name}?force=true", big_pod(name, scaling={"kind": "fixed", "instances": 2}))
    assert expect(400, "PUT", f"/v2/pods{name}?force=true", big_pod("/bla")).json["message"] == f"'{name}' does not match definition's id ('/bla')"
    assert len(expect(200, "GET", f"/v2/pods{name}::versions").json) == 2
    assert expect(200, "GET", f"/v2/pods{name}::status").json["status"] == "DEGRADED"
    assert name in [p["id"] for p in expect(200, "GET", "/v2/pods/::status").json]
    gone = expect(202, "DELETE", f"/v2/pods{name}?force=true")
    assert gone.headers["Marathon-Deployment-Id"]
    eventually(lambda: call("GET", f"/v2/pods{name}").status == 404)
    assert expect(404, "DELETE", f"/v2/pods{name}").json["message"] == f"Pod '{name}' does not exist"


@test("PodsResource", "a network: the default one by name, ports of containers only there")
def pod_networks(name):
    ports = [{"name": "web", "containerPort": 80, "hostPort": 0}]
    def networked(kind, endpoints, **network):
        made = big_pod(f"{name}-{kind}", networks=[network])
        made["containers"][0]["endpoints"] = endpoints
        return made
    assert expect(201, "POST", "/v2/pods", networked("own", ports, mode="container")).json["networks"] == [{"mode": "container", "name": "dcos"}]
    expect(201, "POST", "/v2/pods", networked("bridge", ports, mode="container/bridge"))
    refused(networked("host", ports, mode="host"), "/containers(0)/endpoints(0)/containerPort", "is not allowed when using host-mode networking", to="/v2/pods")
    refused(networked("none", [{"name": "web"}], mode="container"), "/containers(0)/endpoints(0)/containerPort",
            "is required when using container-mode networking", to="/v2/pods")


def pod_instances(name, count):
    def holds():
        status = expect(200, "GET", f"/v2/pods{name}::status").json
        return status["status"] == "STABLE" and len(status["instances"]) == count and status["instances"]
    return eventually(holds)


@test("PodsResource", "several instances are killed at once, but not by the API of tasks")
def pod_kill(name):
    expect(201, "POST", "/v2/pods", pod(name, scaling={"kind": "fixed", "instances": 2}))
    before = pod_instances(name, 2)
    task = before[0]["containers"][0]["containerId"]
    # A meant difference: Marathon answers 200 and kills nothing.
    assert "belongs to a pod" in expect(422, "POST", "/v2/tasks/delete", {"ids": [task]}).json["message"]
    ids = {i["id"] for i in before}
    expect(200, "DELETE", f"/v2/pods{name}::instances", sorted(ids))
    eventually(lambda: not ids & {i["id"] for i in pod_instances(name, 2)})


@test("PodsResource", "with legacySharedCgroups a container may use the memory of the others")
def pod_shared_cgroups(name):
    shared = pod(name, legacySharedCgroups=True)
    small = shared["containers"][0]
    shared["containers"].append(small | {"name": "two", "resources": {"cpus": 0.01, "mem": 128}})
    small["exec"] = {"command": {"shell": "dd if=/dev/zero of=/dev/null bs=64M count=1 && touch ready; exec sleep 1000"}}
    small["healthCheck"] = {"exec": {"command": {"shell": "test -e ready"}}, "intervalSeconds": 2, "timeoutSeconds": 1}
    expect(201, "POST", "/v2/pods", shared)
    pod_instances(name, 1)


def when_ready(container, command):
    """The container, healthy once the command has succeeded."""
    return container | {"exec": {"command": {"shell": f"{command} && touch ready; exec sleep 1000"}},
                        "healthCheck": {"exec": {"command": {"shell": "test -e ready"}}, "intervalSeconds": 2,
                                        "timeoutSeconds": 1, "delaySeconds": 0}}


@test("PodsResource", "resourceLimits let a container use more than the whole pod requests")
def pod_limits(name):
    made = pod(name)
    one = made["containers"][0] | {"resourceLimits": {"mem": 200, "cpus": "unlimited"}}
    made["containers"] = [when_ready(one, "dd if=/dev/zero of=/dev/null bs=100M count=1")]
    expect(201, "POST", "/v2/pods", made)
    pod_instances(name, 1)


@test("PodsResource", "containers with SHARE_PARENT share the pod's /dev/shm, and others have their own")
def pod_shared_memory(name):
    made = pod(name, linuxInfo={"ipcInfo": {"mode": "PRIVATE", "shmSize": 7}})
    alone = made["containers"][0]
    shares = alone | {"linuxInfo": {"ipcInfo": {"mode": "SHARE_PARENT"}}}
    made["containers"] = [when_ready(alone, "df -k /dev/shm | grep -qw 65536"),
                          when_ready(shares | {"name": "two"}, "df -k /dev/shm | grep -qw 7168 && touch /dev/shm/word"),
                          when_ready(shares | {"name": "three"}, "until test -e /dev/shm/word; do sleep 0.1; done")]
    expect(201, "POST", "/v2/pods", made)
    pod_instances(name, 1)


# ---- HttpEventStream, EventsIntegration, TaskKilling ----

def listen(*types):
    return stream("/v2/events?" + "&".join(f"event_type={t}" for t in types))


def events(response):
    end = time.monotonic() + PATIENCE_S
    while line := response.readline():           # heartbeats come every 10 s
        assert time.monotonic() < end, "the stream goes on without the expected event"
        if line.startswith(b"data:") and line.endswith(b"\n"):
            yield json.loads(line[5:])


@test("EventsIntegration", "the events of an app's life come in order, TASK_KILLING among them")
def life_events(name):
    heard = []
    with listen("add_health_check_event", "remove_health_check_event", "status_update_event",
                "app_terminated_event") as response:
        check = {"protocol": "COMMAND", "command": {"value": "true"}, "intervalSeconds": 2, "timeoutSeconds": 1}
        deployed(expect(201, "POST", "/v2/apps", QUIET | {"id": name, "healthChecks": [check]}))
        expect(200, "DELETE", f"/v2/apps{name}")
        for event in events(response):
            if event.get("appId") == name:
                heard.append(event.get("taskStatus", event["eventType"]))
            if "app_terminated_event" in heard:
                break
    assert [e for e in dict.fromkeys(heard) if e not in ("TASK_STAGING", "TASK_STARTING")] == [
        "add_health_check_event", "TASK_RUNNING", "remove_health_check_event", "TASK_KILLING", "TASK_KILLED",
        "app_terminated_event"], heard


@test("EventsIntegration", "an update that changes nothing is announced, and its deployment succeeds")
def unchanged_events(name):
    deployed(expect(201, "POST", "/v2/apps", QUIET | {"id": name, "instances": 0}))
    with listen("api_post_event") as posts, listen("deployment_success") as successes:
        deployment = expect(200, "PUT", f"/v2/apps{name}", {}).json["deploymentId"]
        assert any(event["appDefinition"]["id"] == name for event in events(posts))
        assert any(event["id"] == deployment for event in events(successes))


@test("HttpEventStream", "a listener that leaves is announced; one that does not read is cut off")
def listeners(name):
    with listen("event_stream_detached") as watcher:
        listen("none").close()
        assert next(events(watcher))["remoteAddress"]
    large = HUGE | {"instances": 0, "labels": {"large": "x" * 100000}}
    with listen("api_post_event") as slow:
        for _ in range(200):                     # 20 MB: more than its backlog and the kernel's buffers
            assert call("PUT", f"/v2/apps{name}?force=true", large).status in (200, 201)
        try:
            assert len(list(events(slow))) < 200
        except (ConnectionError, http.client.IncompleteRead):
            pass
    expect(200, "DELETE", f"/v2/apps{name}?force=true")


# ---- TasksResource ----

@test("TasksResource", "killing with scale needs force while the app is being deployed")
def tasks_force(name):
    never_healthy = [{"protocol": "COMMAND", "command": {"value": "false"}, "gracePeriodSeconds": 3000}]
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "healthChecks": never_healthy})
    task = eventually(lambda: app(name)["tasks"][0]["id"])
    expect(409, "POST", "/v2/tasks/delete?scale=true", {"ids": [task]})
    deployed(expect(200, "POST", "/v2/tasks/delete?scale=true&force=true", {"ids": [task]}))
    assert app(name)["instances"] == 0


@test("TasksResource", "tasks are killed by their ids: replaced, scaled down, or with what they keep")
def tasks_by_id(name):
    expect(201, "POST", "/v2/apps", QUIET | {"id": name, "instances": 3})
    first, second, _ = (t["id"] for t in running(name, 3))
    assert [t["id"] for t in expect(200, "POST", "/v2/tasks/delete", {"ids": [first]}).json["tasks"]] == [first]
    running(name, 3)
    expect(200, "POST", "/v2/tasks/delete?wipe=true", {"ids": [second]})
    third = eventually(lambda: [t["id"] for t in running(name, 3) if t["id"] not in (first, second)])[0]
    done(expect(200, "POST", "/v2/tasks/delete?scale=true", {"ids": [third]}).json["deploymentId"])
    assert app(name)["instances"] == 2
    assert expect(400, "POST", "/v2/tasks/delete?scale=true&wipe=true", {"ids": [third]}).json["message"] == "You cannot use scale and wipe at the same time."
    assert "Invalid task id" in expect(400, "POST", "/v2/tasks/delete", {"ids": ["nonsense"]}).json["message"]


@test("TasksResource", "tasks are listed by state, as JSON and as text")
def tasks_listed(name):
    expect(201, "POST", "/v2/apps", {"id": name, "cmd": "sleep 1000", "cpus": 0.01, "mem": 16, "portDefinitions": [{"port": 0}]})
    task = running(name)[0]
    service = app(name)["portDefinitions"][0]["port"]
    assert task["id"] in [t["id"] for t in expect(200, "GET", "/v2/tasks?status=running").json["tasks"]]
    assert task["id"] not in [t["id"] for t in expect(200, "GET", "/v2/tasks?status=staging").json["tasks"]]
    for query in ("status=RUNNING", "status=nonsense"):
        assert task["id"] in [t["id"] for t in expect(200, "GET", "/v2/tasks?" + query).json["tasks"]]
    lines = expect(200, "GET", "/v2/tasks", Accept="text/plain").text.split("\n")
    assert f"{name[1:]}\t{service}\t{task['host']}:{task['ports'][0]}\t" in lines, lines


# ---- QueueResource ----

@test("QueueResource", "what waits is there with its definition and how many; what does not is not found")
def queue(name):
    expect(201, "POST", "/v2/apps", HUGE | {"id": name, "instances": 4})
    row = eventually(lambda: next(q for q in expect(200, "GET", "/v2/queue").json["queue"] if q.get("app", {}).get("id") == name))
    assert row["count"] == 4 and row["delay"] == {"timeLeftSeconds": 0, "overdue": True} and row["app"]["cpus"] == 1000, row
    assert expect(404, "DELETE", f"/v2/queue{name}-none/delay").json["message"] == f"Application {name}-none not found in tasks queue."


# ---- AssignDynamicServiceLogic ----

@test("AssignDynamicServiceLogic", "ports that are asked for twice are refused, equal ones of different apps are not")
def port_twice(name):
    base = {"id": name, "cmd": "x", "cpus": 1000}
    refused(base | {"portDefinitions": [{"port": 10500}, {"port": 10500}]}, "/portDefinitions", "Ports must be unique.")
    refused(base | {"portDefinitions": [{"port": 0, "name": "a"}, {"port": 0, "name": "a"}]}, "/portDefinitions", "Port names must be unique.")
    expect(201, "POST", "/v2/apps", base | {"portDefinitions": [{"port": 10501}]})
    expect(201, "POST", "/v2/apps", base | {"id": name + "-2", "portDefinitions": [{"port": 10501}]})


# ---- the server ----

@test("Info, Leader", "what clients ask first")
def info(_name):
    told = expect(200, "GET", "/v2/info").json
    assert told["name"] == "marathon" and told["elected"] is True and "vips" in told["marathon_config"]["features"] and told["frameworkId"]
    assert expect(200, "GET", "/v2/leader").json == {"leader": told["leader"]}
    assert expect(200, "GET", "/ping").text == "pong"
    assert expect(200, "GET", "/v2/plugins").json == {"plugins": []}
    assert expect(302, "GET", "/").headers["Location"].endswith("/#/services")


@test("HttpBindings", "what is no JSON, of the wrong type, or nowhere")
def errors(_name):
    assert expect(400, "POST", "/v2/apps", "{").json["message"] == "Invalid JSON"
    expect(400, "POST", "/v2/apps", "5")
    expect(422, "POST", "/v2/apps", {"id": 5})
    expect(404, "GET", "/v2/nothing")
    assert expect(404, "GET", "/v2/apps//nope").json["message"] == "App '/nope' does not exist"
    assert expect(404, "DELETE", "/v2/deployments/nope").json["message"] == "DeploymentPlan nope does not exist"
