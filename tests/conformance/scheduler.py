# SPDX-License-Identifier: Apache-2.0
"""The scheduler API: /api/v1/scheduler."""
import json

from mesos import Missing, amount, eventually, scalar, task, value
from run import test

API = "/api/v1/scheduler"
SUBSCRIBE = {"type": "SUBSCRIBE", "subscribe": {"framework_info": {"user": "root", "name": "s"}}}
JSON = "application/json"
PROTOBUF = "application/x-protobuf"


def refuses(c, status, body, *words, method="POST", **headers):
    answer = c.master.ask(method, API, body, **headers)
    assert answer.status == status, f"{answer.status} {answer.text()}"
    assert all(word in answer.text() for word in words), answer.text()
    return answer


def begins(c, accept, body=SUBSCRIBE):
    """Subscribe by hand; returns headers and the first bytes of the stream, and hangs up."""
    connection = c.master.connect()
    connection.request("POST", API, json.dumps(body), {"Content-Type": JSON} | ({"Accept": accept} if accept else {}))
    response = connection.getresponse()
    first = response.read(20)
    connection.close()
    return response, first


@test("S1", "calls are POST and say what they are written in")
def content_type(c):
    refuses(c, 400, json.dumps(SUBSCRIBE), "Content-Type")
    refuses(c, 415, json.dumps(SUBSCRIBE), Content_Type="text/plain")
    answer = refuses(c, 405, None, method="GET")
    assert "POST" in answer.headers["Allow"]


@test("S2", "what is no call is refused")
def no_call(c):
    refuses(c, 400, "{\"type\": \"SUBSCRIBE\"", "Failed to parse body into JSON", Content_Type=JSON)
    refuses(c, 400, "[1]", "Failed to convert JSON into Call protobuf", Content_Type=JSON)
    refuses(c, 400, "\x0a\x7f", "Failed to parse body into Call protobuf", Content_Type=PROTOBUF)
    refuses(c, 400, "{}", "Failed to validate scheduler::Call: Expecting 'type' to be present", Content_Type=JSON)


@test("S3", "Accept chooses the encoding of the stream")
def accept(c):
    for wish, type_, first in (None, JSON, b"{"), ("*/*", JSON, b"{"), (JSON, JSON, b"{"), (PROTOBUF, PROTOBUF, b"\x08\x01\x12"):
        response, body = begins(c, wish)
        assert (response.status, response.headers["Content-Type"]) == (200, type_), (wish, response.status)
        assert body.split(b"\n", 1)[1].startswith(first), (wish, body)
    assert begins(c, "text/html")[0].status == 406


@test("S4", "SUBSCRIBE is answered by a stream: SUBSCRIBED, HEARTBEAT, then offers")
def subscribe(c):
    f = c.framework("s4", suppressed=False)
    assert f.response.headers["Transfer-Encoding"] == "chunked" and f.stream
    said = f.last["subscribed"]
    assert said["framework_id"]["value"] and said["heartbeat_interval_seconds"] == 15 and said["master_info"]["port"] == 5050
    f.offers()
    assert f.types[:3] == ["SUBSCRIBED", "HEARTBEAT", "OFFERS"]


@test("S5", "a SUBSCRIBE has no stream id; a second one ends the first stream")
def resubscribe(c):
    refuses(c, 400, SUBSCRIBE, "Mesos-Stream-Id", Mesos_Stream_Id="x")
    old = c.framework("s5", failover_timeout=60.0)
    new = c.framework("s5", failover_timeout=60.0, id=value(old.id))
    assert old.wait("ERROR")["error"]["message"] == "Framework failed over"
    old.wait_end()
    assert new.id == old.id and new.stream != old.stream


@test("S6", "TEARDOWN needs the right stream id and ends the framework")
def teardown(c):
    f = c.framework("s6")
    call = {"type": "TEARDOWN", "framework_id": value(f.id)}
    refuses(c, 400, call, "Mesos-Stream-Id")
    refuses(c, 400, call, "didn't match", Mesos_Stream_Id="x")
    assert f.ask("TEARDOWN").status == 202
    f.wait_end()
    eventually(lambda: f.id in [done["id"] for done in c.master.get("/frameworks")["completed_frameworks"]])


@test("S7", "an ACKNOWLEDGE whose uuid has not 16 bytes is refused")
def short_uuid(c):
    f = c.framework("s7")
    answer = f.ask("ACKNOWLEDGE", {"agent_id": value("a"), "task_id": value("t"), "uuid": "YWJj"})
    assert answer.status == 400, answer.status


@test("S8", "an empty framework id asks for a new one")
def empty_id(c):
    f = c.framework("s8", id=value(""))
    assert len(f.id) > 5


@test("S9", "roles that cannot be are refused by an ERROR event")
def bad_roles(c):
    multi = {"capabilities": ["MULTI_ROLE"]}
    for info, why in (({"role": "/x"}, "'FrameworkInfo.role' is not a valid role: /x"),
                      ({"roles": ["x"]}, "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable"),
                      ({"role": "x", "roles": ["y"]} | multi, "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable"),
                      ({"roles": ["x", "x"]} | multi, "'FrameworkInfo.roles' contains duplicate items"),
                      ({"roles": ["a//b"]} | multi, "'FrameworkInfo.roles' contains invalid role: a//b")):
        f = c.framework("s9", suppressed=False, **info)
        assert f.refused and why in f.refused, f.refused
        f.wait_end()


@test("S10", "a failover_timeout below zero is refused by an ERROR event")
def bad_timeout(c):
    for seconds in -1.0, "NaN", 1e300:
        assert "failover_timeout" in c.framework("s10", failover_timeout=seconds).refused


@test("S11", "the id of a framework that has ended is refused")
def removed(c):
    f = c.framework("s11")
    f.call("TEARDOWN")
    f.wait_end()
    assert c.framework("s11", id=value(f.id)).refused == "Framework has been removed"


@test("S12", "a framework keeps its principal, and its connection when another one tries")
def principal(c):
    f = c.framework("s12", principal="one", failover_timeout=60.0)
    other = c.framework("s12", principal="two", id=value(f.id))
    assert other.refused == "Changing framework's principal is not allowed."
    f.offer()


@test("S13", "what a framework says of itself anew is shown")
def new_info(c):
    f = c.framework("s13", failover_timeout=60.0, capabilities=["MULTI_ROLE"], roles=["a"])
    labels = {"labels": [{"key": "k", "value": "v"}]}
    c.framework("s13b", id=value(f.id), failover_timeout=90.0, hostname="h", webui_url="http://w", labels=labels,
                capabilities=["MULTI_ROLE", "PARTITION_AWARE"], roles=["a", "b"])
    shown = eventually(lambda: (now := c.master.framework(f.id)) and now["name"] == "s13b" and now)
    assert (shown["hostname"], shown["webui_url"], shown["failover_timeout"]) == ("h", "http://w", 90.0)
    assert shown["roles"] == ["a", "b"] and "PARTITION_AWARE" in shown["capabilities"] and shown["labels"] == labels["labels"]


@test("S15", "tasks outlive their scheduler's connection until failover_timeout has passed")
def disconnect(c):
    f = c.framework("s15", failover_timeout=3.0)
    f.run("s15")
    f.hang_up()
    shown = eventually(lambda: (now := c.master.framework(f.id)) and not now["active"] and now)
    assert [t["state"] for t in shown["tasks"]] == ["TASK_RUNNING"] and not shown["offers"]
    gone = eventually(lambda: (now := c.master.framework(f.id)) and now["completed_tasks"] and now)
    assert gone["completed_tasks"][0]["state"] == "TASK_KILLED" and gone["unregistered_time"] > 0


@test("S16", "without a failover_timeout the end of the connection is the end")
def no_failover(c):
    f = c.framework("s16")
    f.hang_up()
    eventually(lambda: f.id in [done["id"] for done in c.master.get("/frameworks")["completed_frameworks"]], 3)


@test("S17", "DECLINE refuses for a time, REVIVE ends that, SUPPRESS stops offers, by role if wished", alone=True)
def filters(c):
    eventually(lambda: not any(a["used_resources"].get("cpus") for a in c.master.get("/slaves")["slaves"]))   # what is freed is offered anew
    f = c.framework("s17", suppressed=False, capabilities=["MULTI_ROLE"], roles=["a", "b"])
    offered = set()
    while len(offered) < 2 * len(c.master.get("/slaves")["slaves"]):      # each agent to each role, never again
        for offer in f.offers():
            where = offer["agent_id"]["value"], offer["allocation_info"]["role"]
            assert where not in offered, where
            offered.add(where)
            f.call("DECLINE", offer_ids=[offer["id"]], filters={"refuse_seconds": 1000.0})
    f.call("REVIVE", roles=["b"])
    offers = f.offers()
    assert {offer["allocation_info"]["role"] for offer in offers} == {"b"}
    f.call("SUPPRESS", roles=["b"])
    f.call("DECLINE", offer_ids=[offer["id"] for offer in offers], filters={"refuse_seconds": 0.0})
    c.framework("s17").offer()                                            # to others they are offered
    assert not f.has("OFFERS")
    f.call("REVIVE", roles=["a", "unknown"])                              # one is wrong: the call is dropped
    f.call("REVIVE", roles=["a"])
    assert {offer["allocation_info"]["role"] for offer in f.offers()} == {"a"}


@test("S19", "SHUTDOWN ends an executor with its tasks")
def shutdown(c):
    f = c.framework("s19")
    offer = f.run("s19")
    f.call("SHUTDOWN", executor_id=value("s19"), agent_id=offer["agent_id"])
    f.update("s19", "TASK_KILLED")


@test("S20", "REQUEST is accepted and does nothing")
def request(c):
    c.framework("s20").call("REQUEST", requests=[])


@test("S21", "offers of one agent can be taken together, the same one only once")
def several_offers(c):
    f = c.framework("s21", capabilities=["PARTITION_AWARE"])
    offer = f.offer()
    f.launch([offer, offer], task(offer, "twice"))
    status = f.update("twice", "TASK_DROPPED")
    assert status["reason"] == "REASON_INVALID_OFFERS" and status["source"] == "SOURCE_MASTER" and "uuid" not in status
    assert status["message"] == f"Task launched with invalid offers: Duplicate offer {offer['id']['value']} in offer list"
    f.launch(offer, task(offer, "late"))
    assert "is no longer valid" in f.update("late", "TASK_DROPPED")["message"]
    old = c.framework("s21")
    offer = old.offer()
    old.launch([offer, offer], task(offer, "old"))
    assert old.update("old", "TASK_LOST")["reason"] == "REASON_INVALID_OFFERS"


@test("S22", "of two tasks the good one runs and what is left is offered again")
def one_bad_task(c):
    f = c.framework("s22")
    offer = f.offer()
    f.launch(offer, task(offer, "a/b"), task(offer, "good", cpus=0.1))
    status = f.update("a/b", "TASK_ERROR")
    assert status["reason"] == "REASON_TASK_INVALID" and status["message"] == "'a/b' contains invalid characters"
    f.update("good", "TASK_RUNNING")
    again = f.offer(lambda other: other["agent_id"] == offer["agent_id"])
    agent = next(a for a in c.master.get("/slaves")["slaves"] if a["id"] == offer["agent_id"]["value"])
    assert amount(again["resources"], "cpus") <= agent["resources"]["cpus"] - 0.1 + 1e-9      # other tests take and free some meanwhile


@test("S23", "what a refused task would have taken is offered again")
def refused_resources(c):
    f = c.framework("s23")
    offer = f.offer()
    whole = amount(offer["resources"], "cpus")
    f.launch(offer, task(offer, "much", cpus=whole + 1))
    assert "is more than available" in f.update("much", "TASK_ERROR")["message"]
    f.offer(lambda other: other["agent_id"] == offer["agent_id"])


@test("S24", "a thousandth of a CPU can be had; finer parts are rounded")
def thousandths(c):
    f = c.framework("s24")
    f.run("tiny", cpus=0.001)
    f.run("fine", cpus=0.0114)
    shown = c.master.get(f"/tasks?framework_id={f.id}")["tasks"]
    assert {t["id"]: t["resources"]["cpus"] for t in shown} == {"tiny": 0.001, "fine": 0.011}


@test("S25", "an update comes again with the same uuid until it is acknowledged; then the next one comes")
def explicit_acknowledgement(c):
    f = c.framework("s25", acknowledge=False)
    offer = f.offer()
    f.launch(offer, task(offer, "s25"))
    first = f.wait("UPDATE")["update"]["status"]
    again = f.wait("UPDATE", where=lambda e: e["update"]["status"]["uuid"] == first["uuid"])["update"]["status"]
    assert again["state"] == first["state"]
    f.acknowledge(first)
    second = f.wait("UPDATE", where=lambda e: e["update"]["status"]["uuid"] != first["uuid"])["update"]["status"]
    assert (first["state"], second["state"]) == ("TASK_STARTING", "TASK_RUNNING")


@test("S26", "updates that the master makes have no uuid")
def master_updates(c):
    f = c.framework("s26")
    offer = f.offer()
    f.launch(offer, task(offer, "none", cpus=0, mem=0))
    f.launch(offer, task(offer, "late"))
    f.call("RECONCILE", tasks=[{"task_id": value("never")}])
    for task_id, state in ("none", "TASK_ERROR"), ("late", "TASK_LOST"), ("never", "TASK_LOST"):
        assert "uuid" not in f.update(task_id, state)


@test("S27", "UPDATE_FRAMEWORK changes roles and refuses what cannot change")
def update_framework(c):
    f = c.framework("s27", suppressed=False, capabilities=["MULTI_ROLE"], roles=["a"], principal="p")
    offer = f.offers()[0]
    info = f.info | {"id": value(f.id)}
    f.call("UPDATE_FRAMEWORK", 200, framework_info=info | {"roles": ["b"]})
    f.wait("RESCIND", where=lambda e: e["rescind"]["offer_id"] == offer["id"])
    f.wait("OFFERS", where=lambda e: e["offers"]["offers"][0]["allocation_info"]["role"] == "b")
    eventually(lambda: c.master.framework(f.id)["roles"] == ["b"])
    for wrong in {"principal": "q"}, {"user": "nobody"}, {"checkpoint": True}, {"roles": ["/"]}:
        answer = f.ask("UPDATE_FRAMEWORK", {"framework_info": info | wrong})
        assert answer.status == 400, (wrong, answer.status)
    assert "unsupported; attempted to update from 'root' to 'nobody'" in f.ask(
        "UPDATE_FRAMEWORK", {"framework_info": info | {"user": "nobody"}}).text()


@test("S27", "offer constraints keep away agents, until UPDATE_FRAMEWORK takes them back")
def constraints(c):
    here = c.master.get("/slaves")["slaves"][0]["hostname"]
    only = lambda regex: {"role_constraints": {"*": {"groups": [{"attribute_constraints": [{
        "selector": {"pseudoattribute_type": "HOSTNAME"}, "predicate": {"text_matches": {"regex": regex}}}]}]}}}
    assert "Failed to construct regex" in c.framework("s27", constraints=only("(")).refused
    f = c.framework("s27", constraints=only("nowhere.*"), suppressed=False)
    other = c.framework("s27")
    other.offer()
    assert not f.has("OFFERS")
    assert c.master.framework(f.id)["offer_constraints"] == only("nowhere.*")
    [row] = [x for x in c.master.operator("GET_FRAMEWORKS")["frameworks"] if x["framework_info"]["id"] == value(f.id)]
    assert row["offer_constraints"] == only("nowhere.*")
    other.end()
    info = f.info | {"id": value(f.id)}
    f.call("UPDATE_FRAMEWORK", 200, framework_info=info, offer_constraints=only(here.replace(".", "\\.")))
    assert {offer["hostname"] for offer in f.offers()} == {here}


@test("S28", "each framework has its numbers, of which one says whether it is there")
def framework_metrics(c):
    f = c.framework("s28 x", failover_timeout=60.0, capabilities=["MULTI_ROLE"], roles=["s28"])
    numbers = lambda: {name.split(f.id + "/")[1]: n for name, n in c.master.get("/metrics/snapshot").items()
                       if name.startswith(f"master/frameworks/s28%20x/{f.id}/")}
    assert numbers()["subscribed"] == 1 and numbers()["roles/s28/suppressed"] == 1
    offer = f.offer()
    f.launch(offer, task(offer, "s28", "exit 0"))
    f.update("s28", "TASK_FINISHED")
    eventually(lambda: numbers().get("tasks/terminal/task_finished") == 1)
    now = numbers()
    assert now["calls/accept"] == 1 and now["events/subscribed"] == 1 and now["calls"] >= 3 and now["events"] >= 4
    assert now["offers/accepted"] == 1 and now["offers/sent"] == now["offers/accepted"] + now["offers/declined"]
    f.hang_up()
    eventually(lambda: numbers()["subscribed"] == 0)
    f.subscribe()
    assert numbers()["subscribed"] == 1
    f.end()
    eventually(lambda: numbers() == {})


@test("S29", "an offer says where it is and whom its resources are for")
def offer_members(c):
    f = c.framework("s29", capabilities=["MULTI_ROLE"], roles=["s29"])
    offer = f.offer()
    agent = next(a for a in c.master.get("/slaves")["slaves"] if a["id"] == offer["agent_id"]["value"])
    assert offer["id"]["value"] and offer["framework_id"]["value"] == f.id and offer["hostname"] == agent["hostname"]
    assert offer["url"]["scheme"] == "http" and offer["url"]["path"] == "/slave(1)" and offer["url"]["address"]["port"] == agent["port"]
    assert offer["allocation_info"] == {"role": "s29"}
    assert all(r["allocation_info"] == {"role": "s29"} for r in offer["resources"])
    f.launch(offer, task(offer, "s29", "exec sleep 1000"))
    f.update("s29", "TASK_RUNNING")
    assert c.master.framework(f.id)["tasks"][0]["role"] == "s29"
    old = c.framework("s29").offer()
    assert "allocation_info" not in old and all("allocation_info" not in r for r in old["resources"])
