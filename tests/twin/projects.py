# SPDX-License-Identifier: Apache-2.0
"""Composes a project from parts by a seed. Every service runs image/program."""

import json
import os
import random

# Each check costs Docker a tenth of a second of CPU, so they are rare once a service is up.
READY = {
    "test": "test -e /dev/shm/ready",
    "interval": "5m",
    "start_period": "2m",
    "start_interval": "2s",
}
STALE = {"test": "curl localhost", "interval": "8s", "retries": 1}
# The mounts by kind; image/probe reports on each target.
MOUNTS = {
    "named": "rows:/rows",
    "anonymous": "/modules",
    "configuration": "./conf:/conf:ro",
    "relative": "./data:/data",
    "absolute": "/srv/${COMPOSE_PROJECT_NAME}:/srv",
    "memory": {"type": "tmpfs", "target": "/scratch"},
}
SETTINGS = [
    {"user": "app"},
    {"user": "1234:5678"},
    {"init": True},
    {"read_only": True},
    {"cap_drop": ["ALL"]},
    {"working_dir": "/tmp"},
    {"mem_limit": "100m"},
    {"env_file": "more.env"},
    {"secrets": ["key"]},
    {"group_add": ["mail"]},
]


class Project:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.name = f"twin{seed}"
        self.ports = iter(range(8100 + seed % 200 * 4, 9000))
        self.services, self.site = {}, None
        self.versions = {"release": 1, "configuration": 1, "code": 1, "tag": 1}
        self.add_web()
        for part in (self.add_database, self.add_worker, self.add_proxy, self.add_step):
            if self.chance(0.4):
                part()

    def chance(self, share):
        return self.random.random() < share

    def add(self, name, images=("public", "moving", "private", "built", "declared")):
        service = self.services[name] = {
            "public": {"image": "box:1"},
            "moving": {"image": f"box:{self.name}"},
            "private": {"image": f"{os.environ['PRIVATE']}/library/box:{self.name}"},
            "built": {"build": "app"},
            "declared": {"image": f"declared:{self.name}"},
        }[self.random.choice(images)]
        service["environment"] = {"TWIN": f"{self.name}.{name}", "EMPTY": "", "UNSET": None}
        service["restart"] = self.random.choice(["no", "always", "unless-stopped", "on-failure"])
        return service

    def vary(self, service):
        service["environment"]["RELEASE"] = "${RELEASE}"
        if self.chance(0.25):
            service["environment"]["SLOW"] = "4"
        for setting in self.random.sample(SETTINGS, self.random.randrange(4)):
            service.update(setting)
        kinds = self.random.sample(list(MOUNTS), self.random.randrange(4))
        service["volumes"] = [MOUNTS[kind] for kind in kinds]
        check = self.random.choice([None, None, READY, READY, READY, STALE])
        if check:
            service["healthcheck"] = check

    def add_web(self):
        web = self.add("web")
        self.vary(web)
        if self.chance(0.7):
            web["ports"] = [f"{next(self.ports)}:8080"]
            if self.chance(0.6):
                self.site = f"{self.port_of('web')}.example.com"  # Caddy takes the port from it
                web["x-dcos"] = f"{self.site}:8080"
        elif self.chance(0.5):
            web["expose"] = [8080]

    def add_database(self):
        database = self.add("db", ("public", "moving", "declared"))
        database.update(volumes=["db:/rows"], healthcheck=READY)
        condition = self.random.choice(["service_started", "service_healthy"])
        self.services["web"].setdefault("depends_on", {})["db"] = {"condition": condition}

    def add_worker(self):
        worker = self.add("worker")
        self.vary(worker)
        if self.chance(0.4):
            worker["deploy"] = {"replicas": 2}

    def add_proxy(self):
        proxy = self.add("proxy", ("public",))
        proxy["environment"]["UPSTREAM"] = "web"
        proxy.update(ports=[f"{next(self.ports)}:8080"], depends_on=["web"])

    def add_step(self):
        """A service that runs once; the web service may wait for it."""
        step = self.add("step", ("public", "built"))
        step.update(restart="no", volumes=["rows:/rows"])
        step["command"] = ["sh", "-c", "echo ${RELEASE} >/rows/migrated"]
        if self.chance(0.6):
            awaited = {"condition": "service_completed_successfully"}
            self.services["web"].setdefault("depends_on", {})["step"] = awaited

    def servers(self):
        return [name for name in self.services if name != "step"]

    def port_of(self, name):
        return next((int(p.split(":")[0]) for p in self.services[name].get("ports", [])), None)

    def runs_as_user(self, name):
        return "user" in self.services[name] or "declared" in self.services[name].get("image", "")

    def mounts(self, name, kind):
        return MOUNTS[kind] in self.services[name].get("volumes", [])

    def files(self):
        document = {
            "services": self.services,
            "volumes": {"rows": None, "db": None},
            "secrets": {"key": {"file": "key"}},
        }
        return {
            "compose.yaml": json.dumps(document, indent=1),
            ".env": f"RELEASE={self.versions['release']}\n",
            "more.env": "FROM_FILE='two words'\n",
            "key": "made up\n",
            "conf/settings": f"{self.versions['configuration']}\n",
            "data/seed": "from the checkout\n",
            "app/Dockerfile": f"FROM box:1\nRUN echo {self.versions['code']} >/code\n",
        }
