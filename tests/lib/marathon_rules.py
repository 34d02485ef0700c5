#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""marathon_rules.py URL TABLE SEED COUNT: compares random definitions of apps or pods with a table of what Marathon takes.

Each definition has one to three members whose values are chosen by the table: good ones, or bad ones in the ways that the table
forbids. A definition with a bad value has to be refused (422); one without may only be refused for reasons that are none of the
table's (rules between members). Prints what differs, and the seed.
"""
import http.client
import json
import random
import re
import sys
import urllib.parse

url, table, seed, count = urllib.parse.urlsplit(sys.argv[1]), sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
rnd = random.Random(seed)

# What has to stand beside a member so that it can be there at all.
AROUND = [
    ("container.docker.parameters[]", {"container": {"type": "DOCKER", "docker": {"image": "i", "parameters": [{"key": "label", "value": "a=b"}]}}}),
    ("container.docker", {"container": {"type": "DOCKER", "docker": {"image": "i"}}}),
    ("container.linuxInfo.ipcInfo", {"container": {"type": "MESOS", "linuxInfo": {"ipcInfo": {"mode": "PRIVATE"}}}}),
    ("container.volumes[].persistent", {"container": {"type": "MESOS", "volumes": [{"containerPath": "a", "mode": "RW", "persistent": {"size": 9}}]}}),
    ("container.volumes[].secret", {"container": {"type": "MESOS", "volumes": [{"containerPath": "a", "secret": "s"}]}}),
    ("container.volumes[]", {"container": {"type": "MESOS", "volumes": [{"containerPath": "a", "mode": "RW", "hostPath": "/a"}]}}),
    ("container", {"container": {"type": "MESOS"}}),
    ("fetch[]", {"fetch": [{"uri": "http://a/b"}]}),
    ("ipAddress.discovery.ports[]", {"ipAddress": {"discovery": {"ports": [{"name": "a"}]}}}),
    ("check.exec", {"check": {"exec": {"command": {"shell": "a"}}}}),
    ("check.http", {"check": {"http": {}}}),
    ("check.tcp", {"check": {"tcp": {}}}),
    ("healthChecks[].command", {"healthChecks": [{"protocol": "COMMAND", "command": {"value": "a"}}]}),
]
POD = {"id": "/a", "containers": [{"name": "a", "exec": {"command": {"shell": "a"}}}]}
AROUND_PODS = [
    ("containers[].endpoints[]", {"endpoints": [{"name": "a", "hostPort": 0}]}),
    ("containers[].image", {"image": {"id": "i"}}),
    ("containers[].healthCheck.http", {"endpoints": [{"name": "a"}], "healthCheck": {"http": {"endpoint": "a"}}}),
    ("containers[].healthCheck.tcp", {"endpoints": [{"name": "a"}], "healthCheck": {"tcp": {"endpoint": "a"}}}),
    ("containers[].healthCheck", {"healthCheck": {"exec": {"command": {"shell": "a"}}}}),
    ("containers[].check.http", {"endpoints": [{"name": "a"}], "check": {"http": {"endpoint": "a"}}}),
    ("containers[].check.tcp", {"endpoints": [{"name": "a"}], "check": {"tcp": {"endpoint": "a"}}}),
    ("containers[].check", {"check": {"exec": {"command": {"shell": "a"}}}}),
    ("containers[].linuxInfo.ipcInfo", {"linuxInfo": {"ipcInfo": {"mode": "SHARE_PARENT"}}}),
    ("containers[].volumeMounts[]", {"volumeMounts": [{"name": "v", "mountPath": "v"}]}),
    ("containers[].artifacts[]", {"artifacts": [{"uri": "http://a/b"}]}),
]
AROUND_VOLUMES = [
    ("volumes[].persistent", {"volumes": [{"name": "v", "persistent": {"size": 9}}]}),
    ("volumes[]", {"volumes": [{"name": "v"}]}),
    ("scheduling.placement.constraints[]", {"scheduling": {"placement": {"constraints": [{"fieldName": "a", "operator": "CLUSTER"}]}}}),
]
GOOD = {"string": ["a", "b1"], "integer": [0, 1, 80], "number": [0, 1, 0.5], "boolean": [True, False], "object": [{}], "array": [[]]}
WRONG = {"string": [7, ["a"]], "integer": ["x", 1.5], "number": ["x", True], "boolean": ["x", 3], "object": ["x", 7], "array": ["x", {}]}


def read_table(name):
    rules = {}
    for line in open(name, encoding="utf-8"):
        if line.startswith("#") or not line.strip():
            continue
        path, kind, *rest = line.rstrip("\n").split("\t")
        rules[path] = dict(type=kind, **dict(r.split("=", 1) if "=" in r else (r, "") for r in rest))
    for path, rule in rules.items():
        rule["needs"] = any(p.startswith(path + ".") and "required" in r and "." not in p[len(path) + 1:] for p, r in rules.items())
    return rules


def fits(rule, v):
    """As the table has it, for a value of the right type."""
    if "blank" in rule and v in ("", {}):
        return True
    if isinstance(v, dict):
        return not rule["needs"]
    if isinstance(v, str):
        return (int(rule.get("minLength", 0)) <= len(v) <= int(rule.get("maxLength", 1 << 30))
                and ("enum" not in rule or v in rule["enum"].split("|")) and ("pattern" not in rule or re.search(rule["pattern"], v)))
    if isinstance(v, list):
        return int(rule.get("minItems", 0)) <= len(v) <= int(rule.get("maxItems", 1 << 30))
    if isinstance(v, (int, float)) and not isinstance(v, bool):
        return float(rule.get("minimum", "-inf")) <= v <= float(rule.get("maximum", "inf"))
    return True


def values(rule):
    """(value, it is good)"""
    candidates = list(GOOD[rule["type"]])
    if "enum" in rule:
        candidates = rule["enum"].split("|") + ["NONSENSE"]
    elif "pattern" in rule:
        candidates += ["a-b", "A b", "-a"]
    for bound in ("minimum", "maximum"):
        if bound in rule:
            at = float(rule[bound])
            at = int(at) if rule["type"] == "integer" else at
            candidates += [at, at - 1, at + 1]
    for bound in ("minLength", "maxLength"):
        if bound in rule:
            candidates += ["a" * int(rule[bound]), "a" * max(int(rule[bound]) + (-1 if bound == "minLength" else 1), 0)]
    return [(v, bool(fits(rule, v))) for v in candidates] + [(v, False) for v in WRONG[rule["type"]]]


def put(document, path, value):
    at, names = document, re.findall(r"[^.\[\]]+|\[\]", path)
    for name, after in zip(names, names[1:] + [None]):
        below = value if after is None else [] if after == "[]" else {}
        if name == "[]":
            if after is None or not at:
                at[:] = [below]
            at = at[0]
        else:
            if after is None or not isinstance(at.get(name), (dict, list)):
                at[name] = below
            at = at[name]


def definition(rules, pods):
    app, chosen = json.loads(json.dumps(POD)) if pods else {"id": "/a", "cmd": "sleep 1"}, []
    for path in rnd.sample(sorted(rules), rnd.choice([1, 1, 1, 2, 3])):
        if chosen and any(path.split(".")[0].split("[")[0] == other.split(".")[0].split("[")[0] for other, *_ in chosen):
            continue
        for prefix, around in AROUND_PODS + AROUND_VOLUMES if pods else AROUND:
            if path.startswith(prefix) and path != prefix:
                (app["containers"][0] if prefix.startswith("containers") else app).update(json.loads(json.dumps(around)))
                break
        value, good = rnd.choice(values(rules[path]))
        put(app, path, value)
        chosen.append((path, value, good))
    return app, chosen


def ask(connection, app, kind):
    connection.request("PUT", url.path + "/v2/groups?dryRun=true&partialUpdate=true", json.dumps({"id": "/", kind: [app]}), {"Content-Type": "application/json"})
    answer = connection.getresponse()
    return answer.status, json.loads(answer.read())


def of_the_table(error):
    return error.startswith(("error.", "must fully match", "must not be empty", "got ")) and "expected less than" not in error and not error.endswith("expected 0.0")


def main():
    rules = {p: r for p, r in read_table(table).items() if r["type"] != "union"}
    pods = "containers" in rules
    connection, differences = http.client.HTTPConnection(url.hostname, url.port or 80), 0
    for _ in range(count):
        app, chosen = definition(rules, pods)
        status, answer = ask(connection, app, "pods" if pods else "apps")
        errors = [(d["path"], e) for d in answer.get("details", []) for e in d["errors"]] if status == 422 else []
        if all(good for *_, good in chosen):
            wrong = status != 200 and (status != 422 or any(of_the_table(e) for _, e in errors))
        else:
            wrong = status != 422
        if wrong:
            differences += 1
            print(f"{status} {chosen} {errors[:3]}")
    print(f"{count} definitions, {differences} differ, seed {seed}")
    return differences != 0


sys.exit(main())
