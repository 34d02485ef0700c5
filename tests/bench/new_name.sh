#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From the moment in which Marathon says that an app runs until the name servers of all ten nodes know it, among 10,000 tasks of emulated agents.
. tests/lib/e2e.sh
. tests/lib/bench.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
# shellcheck disable=SC2034
quorum_flags=(--agent-reregister-rate 1000000)
master=127.0.9.1 nodes=(127.0.9.{50..59}) tasks=10000

led() { [ -n "$(quorum_leader)" ]; }
launched() { grep -q "^running" "$WORK/launcher.out"; }
knows() { dig +short +time=5 +tries=1 @"$1" -p 5353 "$2" | grep "^10\."; }

cat >"$WORK/new.py" <<'END'
import http.client, json, socket, struct, sys, time
master, *nodes = sys.argv[1:]

def ask(method, path, body=None):
    c = http.client.HTTPConnection(master, 8080, timeout=30)
    c.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
    return json.loads(c.getresponse().read())

def named(name, node):
    labels = b"".join(bytes([len(p)]) + p.encode() for p in name.split("."))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(5)
        s.sendto(struct.pack(">HHHHHH", 7, 0x100, 1, 0, 0, 0) + labels + b"\0\0\1\0\1", (node, 5353))
        return s.recv(4096)[6:8] != b"\0\0"

def wait_for(what):
    end = time.time() + 30
    while not what():
        assert time.time() < end
    return time.time()

for i in range(20):
    ask("POST", "/v2/apps", {"id": f"/new{i}", "cmd": "sleep 1000", "cpus": 0.01, "mem": 1})
    runs = wait_for(lambda: ask("GET", f"/v2/apps/new{i}")["app"]["tasksRunning"])
    known = max(wait_for(lambda: named(f"new{i}.marathon.mesos", node)) for node in nodes)
    print("%.1f" % ((known - runs) * 1000))
END

start() {
	master_start m1
	pids=("$(cat "$WORK/m1.pid")")
	eventually 20 test -s "$WORK/m1/identity/cert.pem" && eventually 20 led && emulated_start 100 && eventually 60 emulated_back 0 || return 1
	build/musl/bench/launcher $master 5050 1 $tasks 100 >"$WORK/launcher.out" 2>"$WORK/launcher.err" 9>&- &
	pids+=($!)
	eventually 120 launched || return 1
	for node in "${nodes[@]}"; do
		dcos-node dns --state-dir "$WORK/$node" --node "node${node##*.}" --ip "$node" --masters $master \
			--join-token-file "$WORK/m1/identity/token" --listen "$node" --port 5353 2>"$WORK/dns-$node.log" 9>&- &
		pids+=($!)
		eventually 60 knows "$node" load-0.load-0.mesos || return 1
	done
}

if start >&2 && python3 "$WORK/new.py" $master "${nodes[@]}" >"$WORK/times" 2>"$WORK/error"; then
	figure "an app's running to its name on all of ${#nodes[@]} nodes, among $tasks tasks, p50" "$(percentile 50 <"$WORK/times")" ms - - '<= 50'
	figure 'the slowest of 20' "$(percentile 100 <"$WORK/times")" ms - - -
else
	e2e_report 'names are there' "$WORK/error"
fi
kill "${pids[@]}"
emulated_end
wait
