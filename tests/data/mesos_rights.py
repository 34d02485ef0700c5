# SPDX-License-Identifier: Apache-2.0
# mesos_rights.py CASE: what grants and --acls let schedulers and operators do. For tests/e2e/access/access_mesos.sh.
import base64, json, subprocess, sys, urllib.parse

sys.dont_write_bytecode = True
sys.path.insert(0, "tests/lib")
import mesos
from mesos import scalar, value

MASTER = "192.168.65.90:5050"
anonymous = mesos.Master(MASTER)


def basic(name):
    return mesos.Master(MASTER, "Basic " + base64.b64encode(f"{name}:secret".encode()).decode())


def user(uid, address=MASTER):
    answer = mesos.Master("192.168.65.90").ask("POST", "/acs/api/v1/auth/login", {"uid": uid, "password": "secret-" + uid})
    return mesos.Master(address, "token=" + answer.json()["token"])


def refusal(framework, task_id, **members):
    """Why the master or the agent does not authorize the task."""
    offer = framework.offer()
    task = mesos.task(offer, task_id)
    task["command"] |= members.pop("command_has", {})
    framework.launch(offer, task | members)
    status = framework.update(task_id, "TASK_ERROR")
    assert status["reason"] == "REASON_TASK_UNAUTHORIZED", status
    return status["message"]


def reserved(role, principal):
    return {"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.1}, "reservations": [{"type": "DYNAMIC", "role": role, "principal": principal}]}


def agent_of(master):
    agent = master.get("/slaves")["slaves"][0]
    return value(agent["id"]), agent["pid"].split("@")[1]


def task_ids(master):
    """The tasks that a client sees, which must be the same in all documents."""
    ids = {t["id"] for f in master.get("/state")["frameworks"] for t in f["tasks"]}
    assert ids == {t["id"] for t in master.get("/tasks")["tasks"] if t["state"] == "TASK_RUNNING"}
    assert ids == {t["task_id"]["value"] for t in master.operator("GET_TASKS").get("tasks", [])}
    return ids


def first_events(master, until):
    connection = master.connect()
    connection.request("POST", "/api/v1", '{"type": "SUBSCRIBE"}', {"Content-Type": "application/json", "Accept": "application/json"} | master.login)
    stream, text = connection.getresponse(), ""
    yield
    while until not in text:
        text += stream.read(int(stream.readline())).decode()
    yield text


def acls_for_frameworks():
    assert "register_frameworks for 'ops'" in mesos.Framework(anonymous, "x", role="ops", principal="dev").refused
    assert "register_frameworks" in mesos.Framework(anonymous, "x", roles=["dev/a", "ops"], principal="dev", capabilities=["MULTI_ROLE"]).refused
    f = mesos.Framework(anonymous, "dev", user="nobody", role="dev/web", principal="dev", capabilities=["RESERVATION_REFINEMENT"])
    assert f.ask("UPDATE_FRAMEWORK", {"framework_info": f.info | {"id": value(f.id), "role": "ops"}}).status == 403
    assert "run_tasks for 'root'" in refusal(f, "root", command_has={"user": "root"})
    assert "the agent's --acls" in refusal(f, "daemon", command_has={"user": "daemon"})
    for key in "user", "u":
        docker = {"type": "DOCKER", "docker": {"image": "127.0.0.1:1/x", "parameters": [{"key": key, "value": "daemon"}]}}
        assert "the agent's --acls do not allow run_tasks for 'daemon'" in refusal(f, key, container=docker)
    f.accept(f.offer(), {"type": "RESERVE", "id": value("r"), "reserve": {"resources": [reserved("dev/web", "dev")]}})
    assert "reserve_resources" in f.wait("UPDATE_OPERATION_STATUS")["update_operation_status"]["status"]["message"]
    basic("dev").operator("TEARDOWN", 403, framework_id=value(f.id))
    basic("ops").operator("TEARDOWN", framework_id=value(f.id))


def acls_for_operators():
    dev, ops = basic("dev"), basic("ops")
    agent, _ = agent_of(ops)
    for who, status in (dev, 403), (anonymous, 403), (ops, 200):
        who.operator("UPDATE_WEIGHTS", status, weight_infos=[{"role": "ops", "weight": 2}])
        who.operator("UPDATE_QUOTA", status, quota_configs=[{"role": "ops", "limits": {"cpus": {"value": 1}}}])
        who.operator("GET_MAINTENANCE_STATUS", status)
        who.operator("RESERVE_RESOURCES", 202 if who is ops else 403, agent_id=agent, resources=[reserved("ops", "ops")])
        for path in "/flags", "/metrics/snapshot", "/maintenance/schedule", "/registrar(1)/registry":
            assert who.ask("GET", path).status == status, path
        assert ("flags" in who.get("/state")) == (who is ops)
    dev.operator("UNRESERVE_RESOURCES", 403, agent_id=agent, resources=[reserved("ops", "ops")])
    dev.operator("DRAIN_AGENT", 403, agent_id=agent)
    for path in "/weights", "/quota", "/roles":
        assert "ops" in json.dumps(ops.get(path)) and "ops" not in json.dumps(dev.get(path)), path


def acls_for_readers():
    dev, ops = basic("dev"), basic("ops")
    events = first_events(dev, "shown")
    next(events)
    secret = mesos.Framework(anonymous, "hidden-framework", principal="ops")
    secret.run("hidden-task")
    f = mesos.Framework(anonymous, "dev", user="nobody", role="dev/web", principal="ops")
    offer = f.offer()
    as_root = mesos.task(offer, "hidden-root")
    as_root["command"]["user"] = "root"
    f.launch(offer, as_root)
    f.update("hidden-root", "TASK_RUNNING")
    f.run("shown")
    assert "hidden" not in next(events)
    mesos.eventually(lambda: {t["id"] for t in ops.get("/tasks")["tasks"] if t["state"] == "TASK_RUNNING"} == {"hidden-task", "hidden-root", "shown"})
    assert len(task_ids(ops)) == 3 and task_ids(dev) == {"shown"} and task_ids(anonymous) == set()
    assert "hidden" not in json.dumps([dev.get("/state-summary"), dev.get("/frameworks"), dev.operator("GET_STATE")])
    agent = mesos.Master(agent_of(ops)[1])
    for document in agent.get("/state"), agent.operator("GET_STATE"), agent.get("/containers"):
        assert "shown" in json.dumps(document) and "hidden" not in json.dumps(document)
    for framework, task, status in (f, "shown", 200), (secret, "hidden-task", 403):
        path = f"/frameworks/{framework.id}/executors/{task}/runs/latest"
        assert agent.ask("GET", "/files/browse?path=" + urllib.parse.quote(path)).status == status
        agent.operator("LIST_FILES", status, path=path)
    container = next(t for t in ops.get("/tasks")["tasks"] if t["id"] == "shown")["statuses"][-1]["container_status"]["container_id"]
    agent.operator("LAUNCH_NESTED_CONTAINER", 403, container_id={"value": "x", "parent": container}, command={"value": "true", "user": "root"})
    secret.end()
    f.end()


def grants_for_frameworks():
    svc = user("svc")
    assert "framework:role:other create" in mesos.Framework(svc, "svc", role="other").refused
    assert mesos.Framework(svc, "svc", role="svc-role:x").refused
    claims = {"type": "SUBSCRIBE", "subscribe": {"framework_info": {"name": "svc", "user": "nobody", "role": "svc-role", "principal": "ops"}}}
    assert "does not match" in svc.ask("POST", "/api/v1/scheduler", claims).text()
    admin = user("admin")
    ownerless = mesos.Framework(admin, "ownerless", role="svc-role")
    marathon = next(f["id"] for f in admin.get("/state")["frameworks"] if f["name"] == "marathon")
    for theirs in ownerless.id, marathon:
        assert mesos.Framework(svc, "svc", role="svc-role", id=value(theirs)).refused
    ownerless.end()

    f = mesos.Framework(svc, "svc", user="nobody", role="svc-role")
    assert "task:user:root create" in refusal(f, "a", command_has={"user": "root"})
    docker = {"type": "DOCKER", "docker": {"image": "x", "parameters": [{"key": "user", "value": "root"}]}}
    assert "task:user:root create" in refusal(f, "b", container=docker)
    assert "task:app_id:/shop/web create" in refusal(f, "shop_web.12345678-1234-1234-1234-123456789abc")
    shop = {"labels": [{"key": "DCOS_SPACE", "value": "/shop"}]}
    for name, missing in ("shop/key", "dcos:secrets:default:/shop/key read"), ("identity:token", "task:app_id:/shop create"):
        variable = {"name": "KEY", "type": "SECRET", "secret": {"type": "REFERENCE", "reference": {"name": name}}}
        assert missing in refusal(f, name[:4], labels=shop, command_has={"environment": {"variables": [variable]}})
    f.run("mine")
    renamed = f.info | {"id": value(f.id), "name": "shop/web", "principal": "svc"}      # its tasks would get that app's identity
    assert "task:app_id:/shop/web create" in f.ask("UPDATE_FRAMEWORK", {"framework_info": renamed}).text()
    assert "task:app_id:/shop/web create" in mesos.Framework(svc, **renamed).refused

    agent, address = agent_of(admin)
    svc.operator("RESERVE_RESOURCES", 403, agent_id=agent, resources=[reserved("other", "svc")])
    svc.operator("UNRESERVE_RESOURCES", 403, agent_id=agent, resources=[reserved("ops", "ops")])
    svc.operator("RESERVE_RESOURCES", 202, agent_id=agent, resources=[reserved("svc-role", "svc")])
    svc.operator("UNRESERVE_RESOURCES", 202, agent_id=agent, resources=[reserved("svc-role", "svc")])
    svc.operator("TEARDOWN", 403, framework_id=value(marathon))
    svc.operator("GET_STATE", 403)

    # The grants of DC/OS' documents for looking at one service.
    for reader in user("reader"), user("reader", address):
        state = reader.get("/state")
        assert [x["name"] for x in state["frameworks"]] == ["svc"] and "mine" in json.dumps(state) and "flags" not in state
    assert [x["framework_info"]["name"] for x in user("reader").operator("GET_FRAMEWORKS")["frameworks"]] == ["svc"]
    assert [x["agent_info"]["id"] for x in user("reader").operator("GET_AGENTS")["agents"]] == [agent]
    for call in "GET_FRAMEWORKS", "GET_AGENTS":
        svc.operator(call, 403)
    assert svc.ask("GET", "/state").status == 403 and user("svc", address).ask("GET", "/state").status == 403
    svc.operator("TEARDOWN", framework_id=value(f.id))


def volumes_keep_their_owner():
    """Mesos finds a volume whichever principal a request names."""
    admin, svc = user("admin"), user("svc")
    agent, _ = agent_of(admin)
    disk = reserved("svc-role", "ops") | scalar("disk", 10)

    def volume(name, principal):
        return disk | {"disk": {"persistence": {"id": name, "principal": principal}, "volume": {"container_path": "v", "mode": "RW"}}}

    admin.operator("RESERVE_RESOURCES", 202, agent_id=agent, resources=[disk | scalar("disk", 30)])
    admin.operator("CREATE_VOLUMES", 202, agent_id=agent, volumes=[volume("theirs", "ops"), volume("own", "svc")])
    claimed = volume("theirs", "svc")
    refined = claimed | {"reservations": disk["reservations"] + reserved("svc-role/a", "svc")["reservations"]}
    for call, members in (("DESTROY_VOLUMES", {"volumes": [claimed]}), ("GROW_VOLUME", {"volume": claimed, "addition": disk}),
                          ("SHRINK_VOLUME", {"volume": claimed, "subtract": {"value": 1}}), ("RESERVE_RESOURCES", {"resources": [refined]})):
        answer = svc.ask("POST", "/api/v1", {"type": call, call.lower(): members | {"agent_id": agent}})
        assert answer.status == 403 and "volume:principal:ops delete" in answer.text(), (call, answer.status, answer.text())
    f = mesos.Framework(svc, "svc", user="nobody", role="svc-role", capabilities=["RESERVATION_REFINEMENT"])
    f.accept(f.offer(), {"type": "DESTROY", "id": value("d"), "destroy": {"volumes": [claimed]}})
    assert "volume:principal:ops delete" in f.wait("UPDATE_OPERATION_STATUS")["update_operation_status"]["status"]["message"]
    svc.operator("TEARDOWN", framework_id=value(f.id))
    svc.operator("DESTROY_VOLUMES", 202, agent_id=agent, volumes=[volume("own", "svc")])
    admin.operator("DESTROY_VOLUMES", 202, agent_id=agent, volumes=[claimed])
    admin.operator("UNRESERVE_RESOURCES", 202, agent_id=agent, resources=[disk | scalar("disk", 30)])


def subscriptions_end():
    """A scheduler loses its stream with the grant for one role, and with its login. Its tasks stay."""
    def org(verb):
        subprocess.run(f"dcos security org users {verb} svc dcos:mesos:master:framework:role:second create".split(), check=True)

    admin, svc = user("admin"), user("svc")
    org("grant")
    f = mesos.Framework(svc, "svc", user="nobody", roles=["svc-role", "second"], capabilities=["MULTI_ROLE"])
    org("revoke")
    f.wait_end()
    f.info["roles"] = ["svc-role"]
    f.subscribe(["svc-role"])
    assert not f.refused, f.refused
    mesos.Master("192.168.65.90", svc.login["Authorization"]).ask("GET", "/acs/api/v1/auth/logout")
    f.wait_end()
    assert f.id in [x["id"] for x in admin.get("/state")["frameworks"]]
    admin.operator("TEARDOWN", framework_id=value(f.id))


globals()[sys.argv[1]]()
