#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An agent of this build takes over the containers, pods and executors that an agent of the
# released executable ($RELEASED) started, and restarts none of them.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/replace.sh

programs() { pgrep -f '^sleep 100[0-9]|lib/executor.py' | sort; }
running() {
	expect 200 GET /mesos/state &&
		jq -r '.frameworks[].tasks[] | select(.state == "TASK_RUNNING").id' "$WORK/body" | sort
}
count_is() { [ "$("$1" | wc -l)" = "$2" ]; }

mkdir -p "$WORK/images"
python3 tests/lib/mkimage.py docker "$WORK/images/small.tar" test/small:1
cat >"$WORK/plain.json" <<'END'
{"id": "/plain", "cmd": "echo before; exec sleep 1001", "cpus": 0.01, "mem": 16, "instances": 2}
END
cat >"$WORK/bridged.json" <<'END'
{"id": "/bridged", "cpus": 0.01, "mem": 16, "networks": [{"mode": "container/bridge"}],
 "cmd": "mkdir /www; echo served >/www/index.html; busybox httpd -h /www; exec sleep 1002",
 "container": {"type": "MESOS", "docker": {"image": "test/small:1"},
               "portMappings": [{"containerPort": 80, "hostPort": 31080}]}}
END
jq -n '{id: "/pod", containers: [3, 4] | map({name: "c\(.)", resources: {cpus: 0.01, mem: 16},
	exec: {command: {shell: "exec sleep 100\(.)"}}})}' >"$WORK/pod.json"
served() {
	expect 200 GET /mesos/slaves &&
		curl -sSf -m 5 "http://$(jq -r '.slaves[0].hostname' "$WORK/body"):31080/" | grep served
}

ln -sfn "$RELEASED" "$WORK/bin/dcos-node"
ln -sfn "$RELEASED" "$WORK/bin/dcos"
test_case 'the release runs commands, a bridged container and a pod' '
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images"
	dcos marathon app add "$WORK/plain.json"
	dcos marathon app add "$WORK/bridged.json"
	dcos marathon pod add "$WORK/pod.json"
	eventually 30 count_is running 5
	eventually 10 served
'
e2e_cluster=1
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=tests/lib:tests/conformance \
	python3 tests/released/framework.py 192.168.65.90:5050 "$WORK" >"$WORK/framework.log" 2>&1 &
framework=$!

test_case 'the new agent takes them over, and the executor of a framework' '
	eventually 30 test -e "$WORK/running"
	eventually 10 count_is programs 6
	programs >"$WORK/programs"
	running >"$WORK/tasks"
	replace_role a1 agent "$E2E_BIN"
	recovered() {
		expect 200 GET /mesos/slaves && json ".slaves[0] | .active and .reregistered_time"
	}
	eventually 30 recovered
	[ "$(readlink "/proc/$(role_pid a1 agent)/exe")" != "$RELEASED" ]
	programs | diff "$WORK/programs" -
	running | diff "$WORK/tasks" -
	served
	dcos task log "$(grep -m1 ^plain "$WORK/tasks")" | grep before
	dcos task exec bridged cat /www/index.html | grep served
'

touch "$WORK/replaced"
wait "$framework" || e2e_report "the executor kills a task and accepts another" "$WORK/framework.log"

test_case 'the new agent sees their ends, and releases what they held' '
	kill -KILL "$(pgrep -fx "sleep 1001" | head -1)"
	replaced() { running | grep ^plain | grep -vxFf "$WORK/tasks"; }
	eventually 30 replaced
	dcos marathon app remove plain --force
	dcos marathon app remove bridged --force
	dcos marathon pod remove pod --force
	eventually 30 count_is programs 0
	unlinked() { ! nsenter --net="$WORK/state/a1/netns" ip -o link | grep "veth[0-9a-f]"; }
	eventually 30 unlinked
'
replace_end
