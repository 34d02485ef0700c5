# SPDX-License-Identifier: Apache-2.0
"""A differential fuzzer: random changes of apps and groups go to the API and to a small model of
Marathon's rules. Statuses and definitions must agree after each change, and every deployment must
end or say why it cannot. MODEL_SEED and MODEL_STEPS choose the run."""
import math
import os
import random

from rest import call, eventually, expect, test

DEFAULTS = {"mem": 128, "instances": 1, "env": {}, "labels": {}}
FIXED = {"cmd": "sleep 1000", "cpus": 0.01, "portDefinitions": [], "taskKillGracePeriodSeconds": 1}
VALUES = {"mem": [16, 24, 32, 32, 32, -1], "instances": [0, 0, 0, 1, 2],
          "env": [{}, {"A": "1"}, {"B": "2"}], "labels": [{}, {"x": "1"}, {"y": "2"}]}
APPS = ["a", "b", "g", "g/a", "g/b", "h/a", "h/b"]      # unlike in Marathon, "g" may exist beside "g/a"


class Model:
    """Each change_* method returns a request, its status, and the apps if it succeeds."""

    def __init__(self, root, rnd):
        self.root, self.rnd, self.apps = root, rnd, {}
        self.history = []                        # (version, apps) after each change

    def some_app(self):
        return f"{self.root}/{self.rnd.choice(APPS)}"

    def fields(self):
        chosen = {k: self.rnd.choice(v) for k, v in VALUES.items() if self.rnd.random() < 0.6}
        return {"mem": 16} | chosen

    def change_create(self):
        name, fields = self.some_app(), self.fields()
        status = 409 if name in self.apps else 201
        request = "POST", "/v2/apps?", FIXED | fields | {"id": name}
        return request, status, self.apps | {name: DEFAULTS | fields}

    def change_update(self):
        name, fields, partial = self.some_app(), self.fields(), self.rnd.random() < 0.5
        base = self.apps.get(name, DEFAULTS) if partial else DEFAULTS
        request = "PUT", f"/v2/apps{name}?partialUpdate={str(partial).lower()}&", FIXED | fields
        return request, 200 if name in self.apps else 201, self.apps | {name: base | fields}

    def change_patch(self):
        name, fields = self.some_app(), self.fields()
        if name not in self.apps:
            return ("PATCH", f"/v2/apps{name}?", {"mem": 16}), 404, self.apps
        return ("PATCH", f"/v2/apps{name}?", fields), 200, self.apps | {name: self.apps[name] | fields}

    def change_remove(self):
        name = self.some_app()
        rest = {k: v for k, v in self.apps.items() if k != name}
        return ("DELETE", f"/v2/apps{name}?", None), 200 if name in self.apps else 404, rest

    def change_group(self):
        group, partial = f"{self.root}/h", self.rnd.random() < 0.5
        named = {f"{group}/{n}": self.fields() for n in "ab" if self.rnd.random() < 0.7}
        kept = {k: v for k, v in self.apps.items() if partial or not k.startswith(group + "/")}
        body = {"apps": [FIXED | fields | {"id": name} for name, fields in named.items()]}
        request = "PUT", f"/v2/groups{group}?partialUpdate={str(partial).lower()}&", body
        return request, 200, kept | {name: DEFAULTS | fields for name, fields in named.items()}

    def change_scale(self):
        factor = self.rnd.choice([0, 0.5, 1])
        scaled = {k: v | {"instances": math.ceil(v["instances"] * factor)} for k, v in self.apps.items()}
        return ("PUT", f"/v2/groups{self.root}?", {"scaleBy": factor}), 200, scaled

    def change_rollback(self):
        if not self.history:
            return self.change_create()
        version, apps = self.rnd.choice(self.history[-20:])
        return ("PUT", f"/v2/groups{self.root}?", {"version": version}), 200, apps

    def step(self):
        """The next request, and the statuses that the rules allow."""
        change = self.rnd.choice([name for name in dir(self) if name.startswith("change_")])
        request, status, after = getattr(self, change)()
        if any(app["mem"] < 0 for app in after.values()):
            return request, {422, 409} if status == 409 else {422}
        if status < 300:
            self.apps = after
        return request, {status}


def served(root):
    return {app["id"]: app for app in expect(200, "GET", f"/v2/apps?id={root}/").json["apps"]}


def reasons_to_wait(name):
    row = next(q for q in expect(200, "GET", "/v2/queue").json["queue"] if q.get("app", {}).get("id") == name)
    return [r["reason"] for r in row["processedOffersSummary"]["rejectSummaryLastOffers"] if r["declined"]]


def definition(app):
    return {k: app.get(k, default) for k, default in DEFAULTS.items()}


def compare_versions(before, after):
    """A version is new if and only if something changed; scaling alone restarts nothing."""
    for name in before.keys() & after.keys():
        old, new = before[name], after[name]
        changed = {k for k in DEFAULTS if definition(old)[k] != definition(new)[k]}
        assert (old["version"] != new["version"]) == bool(changed), (old, new)
        restarts = old["versionInfo"]["lastConfigChangeAt"] != new["versionInfo"]["lastConfigChangeAt"]
        assert restarts == bool(changed - {"instances"}), (old, new)


@test("Model", "random changes of apps and groups do what Marathon's rules say, and all deployments end")
def random_changes(name):
    root = f"{name}-model"
    seed = int(os.environ.get("MODEL_SEED", "1"))
    model, before = Model(root, random.Random(seed)), {}
    expect(201, "POST", "/v2/groups", {"id": root})
    for number in range(int(os.environ.get("MODEL_STEPS", "150"))):
        earlier = model.apps
        (method, path, body), statuses = model.step()
        answer = call(method, path + "force=true", body)
        told = f"seed {seed}, step {number}: {method} {path} {body}: {answer.status} {answer.text[:300]}"
        assert answer.status in statuses, f"expected {statuses}; {told}"
        after = served(root)
        assert {name: definition(app) for name, app in after.items()} == model.apps, told
        compare_versions(before, after)
        before = after
        if model.apps != earlier:
            model.history.append((answer.json["version"], model.apps))
    eventually(lambda: all(not app["deployments"] and app["tasksRunning"] == app["instances"]
                           for app in served(root).values()))
    expect(201, "POST", "/v2/apps", FIXED | {"id": f"{root}/large", "cpus": 1000})
    eventually(lambda: "InsufficientCpus" in reasons_to_wait(f"{root}/large"))
    expect(200, "DELETE", f"/v2/groups{root}?force=true")
