# SPDX-License-Identifier: Apache-2.0
"""large_requests.py EDGE-PID REGEX: the kinds of large_requests.sh. Prints one figure for each.

A kind is a function that sends its requests and removes what they made. Sizes are the limits of net/limits.h and of the routes.
Each request names the statuses that it expects, so a kind cannot pass because a slip made the master refuse it.
"""
import json
import multiprocessing
import os
import re
import resource
import selectors
import socket
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

import mesos

MASTER, AGENT, WORK = "192.168.65.90", "192.168.65.111", os.environ["WORK"]
MARATHON, MESOS, FEEDER = f"http://{MASTER}/marathon/v2", f"http://{MASTER}:5050", "http://127.0.0.1:62081"
MIB, AIM_MS, PATIENCE = 1 << 20, 300, 300
ELEMENTS = 10000            # LIMIT_APP_ELEMENTS
DEFINITIONS = 12000         # LIMIT_REQUEST_APPS
KINDS = []


def kind(function):
    KINDS.append(function)
    return function


# ---- the other clients ----

def ask_http(host, port, path):
    with socket.create_connection((host, port), PATIENCE) as s:
        s.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".encode())
        assert s.recv(4096)


def ask_dns():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(PATIENCE)
        s.sendto(b"\0\7\1\0\0\1\0\0\0\0\0\0\6leader\5mesos\0\0\1\0\1", (MASTER, 53))
        s.recv(512)


QUESTIONS = {
    ("m1", "master"): lambda: ask_http(MASTER, 8080, "/v2/info"),
    ("m1", "dns"): ask_dns,
    ("a1", "agent"): lambda: ask_http(AGENT, 5051, "/health"),
    ("a1", "lb"): lambda: ask_http(AGENT, 62080, "/v1/version"),
    ("a1", "log"): lambda: ask_http(AGENT, 1050, "/"),
    ("host", "edge"): lambda: ask_http("127.0.0.1", 80, "/"),
}


def role_pids():
    status = json.loads(run("dcos-node", "status", "--json", "--state-dir", WORK + "/state"))
    pids = {(p["node"], p["role"]): p["pid"] for p in status["processes"]} | {("host", "edge"): int(sys.argv[1])}
    return [pids[role] for role in QUESTIONS]


def cpu_ms(pid):
    """CPU time of the main thread, which answers the clients."""
    with open(f"/proc/{pid}/schedstat") as f:
        return int(f.read().split()[0]) / 1e6


def watch(pids, waits, cpus):
    """Asks each role again and again. A process of its own, so that building a request cannot delay it."""
    def keep_asking(n, ask):
        while True:
            start, before = time.monotonic(), cpu_ms(pids[n])
            try:
                ask()
                wait, cpu = (time.monotonic() - start) * 1000, cpu_ms(pids[n]) - before
                if wait > waits[n]:
                    waits[n] = wait
                if cpu > cpus[n]:
                    cpus[n] = cpu
            except (OSError, AssertionError):
                waits[n] = float("inf")
            time.sleep(0.03)
    for row in enumerate(QUESTIONS.values()):
        threading.Thread(target=keep_asking, args=row).start()


def settle(pids):
    """Waits for the work that follows an answer."""
    def idle():
        before = sum(map(cpu_ms, pids))
        time.sleep(0.5)
        return sum(map(cpu_ms, pids)) - before < 50
    for ask in QUESTIONS.values():
        ask()
    mesos.eventually(idle, PATIENCE)


# ---- requests ----

def run(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, timeout=PATIENCE).stdout


def compact(value):
    return json.dumps(value, separators=(",", ":")).encode()


def send(statuses, method, url, body=None, headers=None):
    data = body if body is None or isinstance(body, bytes) else compact(body)
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"} | (headers or {}), method=method)
    try:
        answer = urllib.request.urlopen(request, timeout=PATIENCE)
    except urllib.error.HTTPError as refusal:
        answer = refusal
    text = answer.read()
    assert str(answer.status) in str(statuses).split("|"), f"{method} {url}: {answer.status} {text[:300]}"
    return text


def filled(before, member, after, size):
    """JSON of nearly `size` bytes: one list of equal members."""
    return before + b",".join([member] * ((size - len(before + after)) // (len(member) + 1))) + after


def until(what):
    while not what():
        time.sleep(0.2)


def deployed():
    until(lambda: send(200, "GET", MARATHON + "/deployments") == b"[]")


def app(name="/large/x", **members):
    return {"id": name, "cmd": "exec sleep 100000", "instances": 0, "cpus": 0.01, "mem": 32, "portDefinitions": []} | members


def names(count, value="v"):
    return {f"K{i}": value for i in range(count)}


def put_group(status=200, **members):
    send(status, "PUT", MARATHON + "/groups/large?force=true", members)
    deployed()


def start(definition):
    send(201, "POST", MARATHON + "/apps", definition)
    deployed()


def chain(count, closed=False):
    return [app(f"a{i}", dependencies=[f"/large/a{(i + 1) % count}"] if closed or i + 1 < count else []) for i in range(count)]


def operator(status, call, **members):
    return send(status, "POST", MESOS + "/api/v1", {"type": call, call.lower(): members})


def reserved(n, **members):
    return mesos.scalar("mem", 1, reservations=[{"type": "DYNAMIC", "role": "r", "labels": {"labels": [{"key": str(n)}]}}], **members)


def scheduler_call(status, framework, body):
    send(status, "POST", MESOS + "/api/v1/scheduler", body, {"Mesos-Stream-Id": framework.stream})


def unreserve_all():
    agent = json.loads(send(200, "GET", MESOS + "/slaves"))["slaves"][0]
    rows = agent["reserved_resources_full"].get("r", [])
    for at in range(0, len(rows), 500):
        operator(202, "UNRESERVE_RESOURCES", agent_id=mesos.value(agent["id"]), resources=rows[at:at + 500])


class Listeners:
    """Clients of Marathon's events that read everything."""

    def __init__(self, count):
        self.selector, self.ended = selectors.DefaultSelector(), False
        for _ in range(count):
            s = socket.create_connection((MASTER, 8080))
            s.sendall(b"GET /v2/events HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n")
            self.selector.register(s, selectors.EVENT_READ)
        self.reader = threading.Thread(target=self.read)

    def read(self):
        while not self.ended:
            for key, _ in self.selector.select(0.1):
                try:
                    assert key.fileobj.recv(MIB)
                except (OSError, AssertionError):       # too slow, and cut off
                    self.selector.unregister(key.fileobj)

    def __enter__(self):
        self.reader.start()

    def __exit__(self, *why):
        self.ended = True
        self.reader.join()
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()


# ---- Mesos ----

@kind
def reservations_by_an_operator():
    agent = mesos.value(json.loads(send(200, "GET", MESOS + "/slaves"))["slaves"][0]["id"])
    for at in range(0, 4000, 1000):
        operator("400|409" if at else 202, "RESERVE_RESOURCES", agent_id=agent, resources=[reserved(at + n) for n in range(1000)])
    unreserve_all()


@kind
def accept_with_5000_reservations():
    f = mesos.Framework(mesos.Master(MASTER + ":5050"), "large", roles=["r"], capabilities=["MULTI_ROLE", "RESERVATION_REFINEMENT"])
    offer = f.offer()
    f.accept(offer, *({"type": "RESERVE", "reserve": {"resources": [reserved(n, allocation_info={"role": "r"})]}} for n in range(5000)))
    f.offer()
    f.end()
    unreserve_all()


@kind
def quotas_of_1000_roles():
    def update(status, roles, amounts):
        limits = names(amounts, {"value": 1})
        operator(status, "UPDATE_QUOTA", force=True, quota_configs=[{"role": f"q{i}", "limits": limits} for i in range(roles)])
    update(400, 1, 12000)
    update(400, 1000, 64)
    update(200, 312, 64)
    update(200, 1000, 20)
    send(200, "GET", MESOS + "/roles")
    update(200, 1000, 0)


@kind
def scheduler_calls_of_32_MiB():
    f = mesos.Framework(mesos.Master(MASTER + ":5050"), "large")
    head = b'{"framework_id":{"value":"%s"},' % f.id.encode()
    scheduler_call(202, f, filled(head + b'"type":"DECLINE","decline":{"offer_ids":[', compact(mesos.value("x" * 60)), b"]}}", 32 * MIB))
    scheduler_call("400|413", f, filled(head + b'"type":"ACCEPT","accept":{"operations":[', b"{}", b"]}}", 32 * MIB))
    task = compact({"task_id": mesos.value("t" * 100), "agent_id": mesos.value("a" * 200)})
    scheduler_call(202, f, filled(head + b'"type":"RECONCILE","reconcile":{"tasks":[', task, b"]}}", 32 * MIB))
    f.end()


@kind
def protobuf_of_empty_members():
    def field(number, content):
        size, length = len(content), b""
        while size > 127:
            size, length = size >> 7, length + bytes([size & 127 | 128])
        return bytes([number << 3 | 2]) + length + bytes([size]) + content
    accept = field(4, field(2, b"") * (16 * MIB - 16))
    send("400|413", "POST", MESOS + "/api/v1/scheduler", accept, {"Content-Type": "application/x-protobuf"})


@kind
def operator_call_of_empty_members():
    body = filled(b'{"type":"UPDATE_QUOTA","update_quota":{"quota_configs":[', b"{}", b"]}}", 8 * MIB)
    send("400|413", "POST", MESOS + "/api/v1", body)


@kind
def maintenance_of_50000_machines():
    machines = [{"hostname": f"m{i}.example"} for i in range(50000)]
    for windows in [{"machine_ids": machines, "unavailability": {"start": {"nanoseconds": 1}}}], []:
        send(200, "POST", MESOS + "/maintenance/schedule", {"windows": windows})
        send(200, "GET", MESOS + "/maintenance/status")


# ---- one definition ----

@kind
def app_of_empty_members():
    for member in b"healthChecks", b"portDefinitions", b"unknown":
        send("400|413|422", "POST", MARATHON + "/apps", filled(b'{"id":"/large/x","%s":[' % member, b"{}", b"]}", 4 * MIB))


@kind
def app_with_10000_ports():
    put_group(apps=[app(portDefinitions=[{"port": 0, "name": f"p{i}"} for i in range(ELEMENTS)])])
    put_group(apps=[app(portDefinitions=[{"port": 20000 + i} for i in range(ELEMENTS)], requirePorts=True)])


@kind
def app_with_10000_of_each_map():
    secrets = {f"s{i}": {"source": f"s{i}"} for i in range(ELEMENTS)}
    for value in "12":
        put_group(apps=[app(env={f"K{i}": {"secret": f"s{i}"} for i in range(ELEMENTS)}, labels=names(ELEMENTS, value), secrets=secrets)])


@kind
def app_with_10000_of_each_list():
    volumes = [{"containerPath": f"v{i}", "mode": "RW", "persistent": {"size": 1}} for i in range(ELEMENTS)]
    for value in "12":
        put_group(apps=[app(constraints=[[f"f{i}", "LIKE", value + ".*"] for i in range(ELEMENTS)], container={"type": "MESOS", "volumes": volumes},
                            fetch=[{"uri": f"file:///{i}"} for i in range(256)], dependencies=[f"/d{i}" for i in range(ELEMENTS)])])


@kind
def app_with_16_networks_and_10000_mappings():
    networks = [f"n{i}" for i in range(16)]
    mappings = [{"containerPort": i + 1, "hostPort": 0, "name": f"p{i}", "networkNames": [networks[i % 16]]} for i in range(ELEMENTS)]
    put_group(apps=[app(networks=[{"mode": "container", "name": n} for n in networks], container={"type": "MESOS", "portMappings": mappings})])


@kind
def app_with_1000_hosts_and_1000_paths():
    start(app(portDefinitions=[{"port": 0}], labels={
        "HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": ",".join(f"h{i}.example" for i in range(1000)),
        "HAPROXY_0_PATH": " ".join(f"/p{i}" for i in range(1000))}))
    send(200, "GET", MARATHON + "/apps/large/x")


@kind
def pod_with_10000_variables():
    containers = [{"name": f"c{i}", "resources": {"cpus": 0.01, "mem": 32}, "exec": {"command": {"shell": "true"}}} for i in range(256)]
    for status, count in (422, 256), (201, 32):
        send(status, "POST", MARATHON + "/pods", {
            "id": "/large/x", "containers": containers[:count], "environment": names(ELEMENTS), "scaling": {"kind": "fixed", "instances": 0}})


@kind
def job_with_10000_variables():
    job = {"id": "large", "run": {"cmd": "true", "cpus": 0.01, "mem": 32, "disk": 0, "env": names(ELEMENTS)}}
    send(201, "POST", f"http://{MASTER}:9000/v1/jobs", job)
    send(200, "DELETE", f"http://{MASTER}:9000/v1/jobs/large")


@kind
def package_with_10000_options():
    media = "application/vnd.dcos.package.render-%s+json;charset=utf-8;version=v1"
    for count in 9990, 60000:
        send("200|400", "POST", f"http://{MASTER}/package/render", {"packageName": "redis", "options": names(count)},
             {"Content-Type": media % "request", "Accept": media % "response"})


# ---- many definitions ----

@kind
def group_of_empty_members():
    for member in b"apps", b"groups", b"unknown":
        for size in 2 * MIB, 32 * MIB:
            send("200|413", "PUT", MARATHON + "/groups/large", filled(b'{"%s":[' % member, b"{}", b"]}", size))


@kind
def group_of_the_most_apps():
    put_group(413, apps=[app(f"a{i}") for i in range(100000)])
    for mem in 32, 64:
        put_group(apps=[app(f"a{i}", mem=mem, labels=names(40)) for i in range(DEFINITIONS)])
    for path in "/apps", "/groups", "/groups/large/versions", "/apps?label=K1==w":
        send(200, "GET", MARATHON + path)


@kind
def group_of_the_largest_apps():
    put_group(apps=[app(f"a{i}", env=names(ELEMENTS)) for i in range(98)])


@kind
def group_of_the_most_groups():
    for mem in 32, 64:
        put_group(groups=[{"id": f"g{i}", "apps": [app("a", mem=mem)]} for i in range(DEFINITIONS // 2)])


@kind
def dependencies_in_a_circle():
    put_group(422, apps=chain(DEFINITIONS, closed=True))


@kind
def dependencies_in_a_chain():
    put_group(apps=chain(DEFINITIONS))


@kind
def dependencies_in_a_chain_with_a_listener():
    with Listeners(1):
        put_group(apps=chain(DEFINITIONS))


@kind
def dependencies_of_a_group_with_many_apps():
    for status, count in (413, ELEMENTS), (200, 50):
        put_group(status, dependencies=[f"/d{i}" for i in range(count)], apps=[app(f"a{i}") for i in range(5000)])


@kind
def apps_that_claim_one_virtual_host():
    labels = {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "one.example"}
    put_group(apps=[app(f"a{i}", labels=labels, portDefinitions=[{"port": 0}]) for i in range(9000)])
    send(200, "GET", MARATHON + "/apps?embed=waiting")


@kind
def events_for_500_listeners():
    with Listeners(500):
        send(200, "PUT", MARATHON + "/apps", [app(f"/large/a{i}") for i in range(1000)])
        deployed()


@kind
def large_files_in_the_command_line():
    with open(WORK + "/group.json", "wb") as f:
        f.write(compact({"id": "/large", "apps": [app(f"a{i}", labels=names(100)) for i in range(5000)]}))
    run("dcos", "marathon", "group", "add", WORK + "/group.json")
    deployed()
    for words in "app list", "app list --json", "group list", "group show large":
        run("dcos", "marathon", *words.split())


# ---- tasks, files and connections ----

@kind
def names_of_25_tasks_with_1000_ports():
    start(app(instances=25, portDefinitions=[{"port": 0, "name": f"p{i}"} for i in range(1000)]))
    start(app("/large/next", instances=1))
    send(200, "GET", f"http://{AGENT}:62080/v1/records")


@kind
def tasks_with_10000_variables():
    start(app(instances=100, env=names(ELEMENTS)))


@kind
def tasks_with_certificates():
    start(app(instances=200, env={"PEM": {"secret": "c"}}, secrets={"c": {"source": "identity:certificate"}}))


@kind
def edge_with_10000_hosts_and_8000_connections():
    def feed(**change):
        seq = json.loads(send(200, "POST", FEEDER + "/feed", change))["seq"]
        until(lambda: json.loads(send(200, "GET", FEEDER + "/applied"))["seq"] >= seq)
    rows = [{"key": f"f/{i}", "row": {
        "task_id": str(i), "app_id": f"/a{i}", "agent_ip": "127.0.0.1", "state": 1, "ports": [{"number": 62081}],
        "labels": [{"key": "HAPROXY_GROUP", "value": "external"}, {"key": "HAPROXY_0_VHOST", "value": f"h{i}.example"}]}} for i in range(10000)]
    feed(rows=rows)
    clients = [socket.create_connection(("127.0.0.1", 80)) for _ in range(8000)]
    feed(gone=["f/0"])
    send(200, "GET", "http://127.0.0.1/applied", headers={"Host": "h9999.example"})
    for path in "/metrics", "/haproxy?stats;csv":
        send(200, "GET", "http://127.0.0.1:9090" + path)
    for client in clients:
        client.close()
    feed(gone=[row["key"] for row in rows])


@kind
def image_with_100000_files():
    for i in range(100):
        os.makedirs(f"{WORK}/images/files/{i}")
        for k in range(1000):
            os.mknod(f"{WORK}/images/files/{i}/{k}")
    image, store = ("dcos-node", "image"), ("--store-dir", WORK + "/images/store")
    run(*image, "load", *store, "-i", WORK + "/images/small.tar")
    run(*image, "build", *store, "--from", "example/small:1", "-t", "example/many:1", WORK + "/images/files")
    run(*image, "save", *store, "-o", WORK + "/images/many.tar", "example/many:1")
    start(app(instances=1, container={"type": "MESOS", "docker": {"image": "example/many:1"}}))


@kind
def log_line_of_50_MB():
    start(app(instances=1, cpus=1, cmd="head -c 50000000 /dev/zero | tr '\\0' x; echo; echo end; exec sleep 100000"))
    until(lambda: run("dcos", "task", "log", "--lines=1", "/large/x").strip() == b"end")
    run("dcos", "task", "log", "--lines=1000", "/large/x")
    run("dcos", "log", "search", "xxx", "--task", "/large/x")


@kind
def sandbox_with_100000_files():
    start(app(instances=1, cpus=1, cmd="seq 100000 | xargs touch; echo end; exec sleep 100000"))
    until(lambda: run("dcos", "task", "log", "--lines=1", "/large/x").strip() == b"end")
    run("dcos", "task", "ls", "--long", "/large/x")


@kind
def backup_of_100_MB():
    for i in range(100):
        send("200|201", "PUT", f"{MESOS}/kv/v1/keys/large/{i}", os.urandom(1000000))
    with open(WORK + "/passphrase", "w") as f:
        f.write("correct horse")
    run("dcos-node", "backup", "--state-dir", WORK + "/state/m1", "--masters", MASTER, "--passphrase-file", WORK + "/passphrase", WORK + "/backup")
    os.remove(WORK + "/backup")


# ---- measuring ----

def measure(function, pids, waits, cpus):
    """Prints the kind's figure. Returns whether its requests were answered as expected."""
    name, start_s, ok = function.__name__.replace("_", " "), time.monotonic(), True
    waits[:] = cpus[:] = [0] * len(pids)
    try:
        function()
    except (AssertionError, OSError, subprocess.SubprocessError) as why:
        print(f"{name}: {why!r}", file=sys.stderr)
        ok = False
    send("200|404", "DELETE", MARATHON + "/groups/large?force=true")
    deployed()
    settle(pids)
    assert role_pids() == pids, f"{name}: a process ended"
    wait, role = max(zip(waits, (role for _, role in QUESTIONS)))
    cpu, busy = max(zip(cpus, (role for _, role in QUESTIONS)))
    print(f"{name}: others wait\t{wait:.0f}\tms\tCPU of {busy} in a wait\t{cpu:.0f}\t-\t<= {AIM_MS}", flush=True)
    print(f"{name}: {time.monotonic() - start_s:.1f} s; the longest wait was for {role}", file=sys.stderr)
    return ok


def main():
    resource.setrlimit(resource.RLIMIT_NOFILE, (20000, 20000))
    pids = role_pids()
    waits, cpus = (multiprocessing.Array("d", len(pids)) for _ in range(2))
    multiprocessing.Process(target=watch, args=(pids, waits, cpus), daemon=True).start()
    return not all([measure(function, pids, waits, cpus) for function in KINDS if re.search(sys.argv[2], function.__name__)])


sys.exit(main())
