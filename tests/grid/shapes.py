# SPDX-License-Identifier: Apache-2.0
"""The files of a run's project. JSON is YAML too."""

import json
import os

from plan import Run

REGISTRY = "master.mesos:5000"
MAIN = "/app/cgi-bin/main"
CHECKS = {"real": f"{MAIN} check", "passes": "true"}
POSTGRES = {
    "image": os.environ["POSTGRES_IMAGE"],
    "stop_signal": "SIGINT",
    "environment": {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "$DB_PASSWORD"},
}
DEEP_POSTGRES = POSTGRES | {
    "environment": POSTGRES["environment"] | {"PGDATA": "/var/lib/postgresql/18/docker"}
}
LOCKED_REDIS = {
    "image": f"{REGISTRY}/redis:1",
    "environment": {"WORD": "secret"},
    "command": ["sh", "-c", 'exec redis-server --dir /data --requirepass "$$WORD"'],
}
MARIADB = {
    "image": f"{REGISTRY}/mariadb:1",
    "command": "--innodb-log-file-size=4M",
    "environment": {
        "MYSQL_ROOT_PASSWORD": "root-secret",
        "MYSQL_DATABASE": "shop",
        "MYSQL_USER": "shop",
        "MYSQL_PASSWORD": "secret",
    },
}
MONGODB = {
    "image": f"{REGISTRY}/mongo4:1",
    "environment": {"MONGO_INITDB_ROOT_USERNAME": "shop", "MONGO_INITDB_ROOT_PASSWORD": "secret"},
}
DATABASES = {  # each with the directory of its data
    "redis": ({"image": f"{REGISTRY}/redis:1"}, "/data"),
    "locked-redis": (LOCKED_REDIS, "/data"),
    "deep-postgres": (DEEP_POSTGRES, "/var/lib/postgresql"),
    "mariadb": (MARIADB, "/var/lib/mysql"),
    "mongodb": (MONGODB, "/data/db"),
    "etcd": ({"image": f"{REGISTRY}/etcd:1"}, "/etcd-data"),
    "postgres": (POSTGRES, os.environ["POSTGRES_MOUNT"]),
    "protected": (POSTGRES, os.environ["POSTGRES_MOUNT"]),
}


def start_period(run: Run) -> str:
    """A database's first start takes long on a busy machine. Nobody plans for a slow migration."""
    is_long = run.has_database_server and run.trouble != "migrates-slowly"
    return "120s" if is_long else "30s"


def needs_second_volume(run: Run) -> bool:
    """So that the command has something to copy, and can overlook the real data."""
    has_own = run.place in ("volume", "relative", "nested")
    return (run.needs_backup or run.is_undo) and not has_own


def dockerfile(run: Run, name: str, version: int, flaw: str) -> str:
    lines = [f"FROM {REGISTRY}/{name}/app:1", f"ENV VERSION={version} FLAW={flaw}"]
    if run.service != "worker":
        lines.append("EXPOSE 80")
    if run.source == "dockerfile" and run.check in CHECKS:
        times = f"--interval=5s --timeout=5s --start-period={start_period(run)}"
        lines.append(f"HEALTHCHECK {times} CMD {CHECKS[run.check]}")
    return "\n".join(lines) + "\n"


def web_service(run: Run, name: str, version: int) -> dict:
    web = {"restart": "always", "environment": ["TROUBLE", "DATABASE_URL"], "volumes": []}
    web |= (
        {"image": f"{REGISTRY}/{name}/app:{version}"} if run.source == "image" else {"build": "."}
    )
    if run.service != "worker":
        web |= {"expose": [80], "x-dcos": f"{name}.test"}
    if run.check in CHECKS:
        times = {"interval": "5s", "timeout": "5s", "start_period": start_period(run)}
        web["healthcheck"] = {"test": CHECKS[run.check], **times}
    return web


def add_first_step(run: Run, services: dict) -> None:
    web = services["web"]
    step = {key: web[key] for key in ("image", "build", "environment") if key in web}
    services["step"] = step | {"command": f"{MAIN} first_step"}
    web["depends_on"] = {"step": {"condition": "service_completed_successfully"}}
    if run.place == "catalogue":
        package = {"packages": {"DATABASE_URL": "db"}}
        site = {"domain": web["x-dcos"]} if "x-dcos" in web else {}
        web |= {"environment": ["TROUBLE"], "x-dcos": site | package}
        services["step"] |= {"environment": ["TROUBLE"], "x-dcos": package}
    elif "db" in services:
        times = {"interval": "2s", "timeout": "10s", "start_period": "120s"}
        services["db"]["healthcheck"] = {"test": "pg_isready -h 127.0.0.1", **times}
        services["step"]["depends_on"] = {"db": {"condition": "service_healthy"}}


def compose_file(run: Run, name: str, version: int) -> str:
    web = web_service(run, name, version)
    services, volumes = {"web": web}, {}
    if run.source == "shared-build":
        web["image"] = f"{name}-code"
        services["jobs"] = {"image": web["image"], "command": "sleep 100000", "init": True}
    keeper, directory = web, "/data"
    if run.has_database_server and run.place != "catalogue":
        database, directory = DATABASES[run.data]
        keeper = services["db"] = {**database, "restart": "always", "volumes": []}
        web["depends_on"] = ["db"]
    if run.place in ("volume", "named", "shared") or (run.place == "late" and version > 1):
        volumes["data"] = {"name": f"{name}-data"} if run.place in ("named", "shared") else {}
        keeper["volumes"].append(f"data:{directory}")
    elif run.place == "nested":
        volumes["data"] = {}
        keeper["volumes"].append(f"data:{os.path.dirname(directory)}")
    elif run.place in ("relative", "absolute"):
        source = "./data" if run.place == "relative" else f"{os.environ['WORK']}/srv/{name}"
        keeper["volumes"].append(f"{source}:{directory}")
    if run.has_first_step:
        add_first_step(run, services)
    if needs_second_volume(run):
        volumes["conf"] = {}
        web["volumes"].append("conf:/conf")
    return json.dumps({"services": services, "volumes": volumes}, indent=1)


def neighbour_file(name: str) -> str:
    """Another project, which mounts the same volume."""
    reader = {"image": f"{REGISTRY}/{name}/app:1", "command": "sleep 100000", "init": True}
    return json.dumps(
        {
            "services": {"reader": {**reader, "volumes": ["data:/data"]}},
            "volumes": {"data": {"name": f"{name}-data", "external": True}},
        }
    )
