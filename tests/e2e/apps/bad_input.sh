#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What people get wrong: one clear sentence, a non-zero exit, nothing lost.
. tests/lib/e2e.sh

says() {                                     # EXIT-CODE PATTERN COMMAND...: fails so, with exactly one line (but the log's) that matches
	local code=$1 pattern=$2 out status=0
	shift 2
	out=$("$@" 2>&1 >/dev/null | grep -v "^20[0-9-]*T[0-9:.]*Z "; exit "${PIPESTATUS[0]}") || status=$?
	printf '%s: %s\n' "$status" "$out"
	[ "$status" = "$code" ] && [ "$(printf '%s\n' "$out" | wc -l)" = 1 ] && printf '%s' "$out" | grep -Eq "$pattern"
}

test_case 'unknown flags and roles are named' '
	says 2 "unknown flag --agnets, did you mean --agents" dcos-node up --agnets 3
	says 2 "no role .nosuch" dcos-node nosuch
	says 2 "expects a port number, not .http" dcos-node master --port http
	says 2 "expects a value from 0 to 100" dcos-node up --agents 1000
'

test_case 'on an installed machine nobody is told to start a second cluster' '
	mkdir -p /etc/mesosphere/roles
	says 1 "installed as a node of a cluster; .dcos-node services. shows" dcos-node status
	says 1 "no cluster is attached. Please run .dcos cluster setup http://MASTER. with" dcos node
	rmdir /etc/mesosphere/roles
'

test_case 'a cluster for the rest' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

export DCOS_UP_STATE_DIR=$WORK/state
test_case 'a mistyped command, verb or node gets the closest one' '
	says 1 "unknown command lst, did you mean .dcos marathon app list." dcos marathon app lst
	says 1 "unknown command app, did you mean .dcos marathon app list." dcos app list
	says 1 "unknown command list, did you mean .dcos marathon app list." dcos marathon list
	says 1 "unknown command list; .dcos help. lists them" dcos list
	says 1 "unknown command remove, did you mean .dcos package uninstall." dcos package remove redis
	says 1 "unknown command xyz; .dcos help node. lists them" dcos node xyz
	says 2 "unknown verb .gt., did you mean get" dcos-node kv gt key
	says 2 "no role .mastr., did you mean master" dcos-node mastr
	says 1 "unknown node .a9.; .dcos node. lists the nodes" dcos node drain a9
	says 1 ".m1. is a master" dcos node drain m1
'

test_case 'a node of a local cluster is known by its name' '
	dcos node drain --wait a1
	dcos node list | grep "192.168.65.111 .* DRAINED"
	dcos node 2>&1 >/dev/null | grep "^192.168.65.111 gets no new tasks until .dcos node reactivate 192.168.65.111.$"
	dcos node reactivate a1
	[ -z "$(dcos node 2>&1 >/dev/null)" ]
	[ "$(dcos node ssh a1 pwd)" = "$WORK/state/a1" ]
	dcos node ssh --leader "ip -o addr show dev eth0" | grep 192.168.65.90
	dcos node log a1 | grep agent:
	dcos node log --leader --component dcos-marathon.service | grep master:
	dcos marathon --config-schema | jq -e .properties
	dcos package describe --config marathon-lb | jq -e .properties
'

test_case 'a second up on the same directory' '
	says 1 "already running from .* \(pid [0-9]+\)" dcos-node up --state-dir "$WORK/state"
	dcos-node status --json --state-dir "$WORK/state" | jq -e ".ready == .total"
'

test_case 'malformed JSON' '
	expect 400 POST /service/marathon/v2/apps "{\"id\": "
	echo "{\"id\": " >"$WORK/bad.json"
	says 1 . dcos marathon app add "$WORK/bad.json"
'

test_case 'masters survive many requests that are refused deep inside' '
	url=$(dcos config show core.dcos_url)
	refused() { [ "$(curl -sS -o /dev/null -w "%{http_code}\n" "$@" | sort -u)" = "$status" ]; }
	status=404 refused "$url/service/metronome/v1/jobs/none/schedules/[1-300]"
	status=400 refused -H "Content-Type: application/vnd.dcos.package.install-request+json;charset=utf-8;version=v1" \
		--data "{\"packageName\": \"none\"}" "$url/package/install?n=[1-300]"
	status=422 refused -X PUT --data "{\"enforceRole\": \"yes\", \"apps\": []}" "$url/service/marathon/v2/groups/q[1-300]"
	dcos-node status --json | jq -e "[.processes[] | select(.role == \"master\").restarts] == [0]"
'

test_case 'bad fields get 422 with details' '
	expect 422 POST /service/marathon/v2/apps "{\"id\": \"/bad\", \"cmd\": \"true\", \"cpus\": -1}"
	json ".message == \"Object is not valid\" and (.details | length > 0)"
'

test_case 'an app that no agent can hold says which resource is short' '
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/huge\", \"cmd\": \"sleep 1000\", \"cpus\": 10000}"
	short() { expect 200 GET /service/marathon/v2/queue && json "[.. | strings] | any(test(\"cpus\"))"; }
	eventually 5 short
	expect 200 DELETE /service/marathon/v2/apps/huge?force=true
'

test_case 'an image that is not there' '
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/noimage\", \"cpus\": 0.1, \"mem\": 32, \"container\": {\"type\": \"DOCKER\", \"docker\": {\"image\": \"no/such:1\", \"network\": \"HOST\"}}}"
	told() { expect 200 GET /service/marathon/v2/apps/noimage?embed=app.lastTaskFailure && json "[.. | strings] | any(test(\"no/such:1\"))"; }
	eventually 10 told
	expect 200 DELETE /service/marathon/v2/apps/noimage?force=true
'

test_case '--wait gives up when each instance ends right away, and says where to look' '
	echo "{\"id\": \"/crash\", \"cmd\": \"exit 3\", \"cpus\": 0.1, \"mem\": 32, \"backoffSeconds\": 0.3, \"healthChecks\": [{\"protocol\": \"TCP\"}]}" >"$WORK/crash.json"
	echo "{\"id\": \"/crash-pod\", \"containers\": [{\"name\": \"a\", \"exec\": {\"command\": {\"shell\": \"true\"}}, \"resources\": {\"cpus\": 0.1, \"mem\": 32},
		\"artifacts\": [{\"uri\": \"file:///no/such/file\"}]}], \"scheduling\": {\"backoff\": {\"backoff\": 0.3}}}" >"$WORK/crash-pod.json"
	timeout 300 dcos marathon pod add --wait "$WORK/crash-pod.json" 2>"$WORK/said-of-pod" & pod=$!
	not timeout 300 dcos marathon app add --wait "$WORK/crash.json" 2>"$WORK/said"
	grep "does not come up: .*status 3.*dcos explain /crash" "$WORK/said"
	not wait $pod
	grep "does not come up: .*dcos explain /crash-pod" "$WORK/said-of-pod"
	dcos marathon deployment rollback crash-pod
	expect 200 DELETE /service/marathon/v2/apps/crash?force=true
'

test_case '--wait sees a program that ends soon after its start, and leaves after --timeout' '
	define() { echo "{\"id\": \"/soon\", \"cmd\": \"sleep $1; echo no settings >&2; exit 3\", \"cpus\": $2, \"mem\": 32, \"backoffSeconds\": 60}"; }
	not dcos marathon app add --wait --steady=60s <<<"$(define 1 0.1)" 2>"$WORK/said"
	grep "ended right away: Command exited with status 3. .dcos task log --completed soon stderr. shows" "$WORK/said"
	dcos marathon app remove --wait --force soon
	not dcos marathon app add --wait --timeout=1s <<<"$(define 1 1000)" 2>"$WORK/said"
	grep "did not finish in time" "$WORK/said"
	dcos marathon app remove --wait --force soon
'

test_case 'a port in use' '
	dir=$WORK/second
	says 1 "in use" nsenter --net="$WORK/state/m1/netns" dcos-node master --state-dir "$dir" --ip 192.168.65.90
'

test_case 'what GET answers is taken back as a definition, and a wrong value is named' '
	echo "{\"id\": \"/again\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"instances\": 0}" | dcos marathon app add --wait
	expect 200 GET /service/marathon/v2/apps/again
	cp "$WORK/body" "$WORK/again.json"
	dcos marathon app remove again
	taken() { dcos marathon app add "$WORK/again.json"; }
	eventually 20 taken
	not dcos marathon app add "{\"id\": \"/numbers\", \"cmd\": \"true\", \"env\": {\"A\": 1}}" 2>"$WORK/said"
	grep "env.A: must be text, in quotes" "$WORK/said"
'

test_case 'a state directory of a newer version' '
	stop_cluster
	cp -a "$WORK/state" "$WORK/newer"
	format=$(find "$WORK/newer/m1/master" -name format)
	[ -n "$format" ]
	echo "dcos-node state 99" >"$format"
	says 1 "newer" dcos-node master --state-dir "$WORK/newer/m1" --ip 127.0.0.1
'

test_case 'a corrupt state directory' '
	cp -a "$WORK/state" "$WORK/corrupt"
	segment=$(find "$WORK/corrupt/m1/master" -name "*log*" -type f | head -1)
	[ -n "$segment" ]
	printf "\377\377\377\377" | dd of="$segment" bs=1 seek=24 conv=notrunc status=none
	says 1 "damaged|corrupt|checksum" dcos-node master --state-dir "$WORK/corrupt/m1" --ip 127.0.0.1
'

test_case 'a full disk refuses writes and loses nothing' '
	mkdir -p "$WORK/full"
	mount -t tmpfs -o size=64m tmpfs "$WORK/full"
	start_cluster_full() { dcos-node up --detach --state-dir "$WORK/full/state" --agents 1 --public-agents 0; }
	start_cluster_full
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/kept\", \"cmd\": \"sleep 1000\", \"cpus\": 0.01, \"mem\": 32}"
	dd if=/dev/zero of="$WORK/full/ballast" bs=64k status=none || true
	printf "{\"cmd\": \"sleep 1\", \"instances\": 0, \"labels\": {\"x\": \"%s\"}}" "$(head -c 500000 /dev/zero | tr "\0" x)" >"$WORK/large.json"
	refused() { expect 507 PUT "/service/marathon/v2/apps/refused$RANDOM" "@$WORK/large.json"; }
	eventually 20 refused
	expect 200 GET /service/marathon/v2/apps/kept
	rm "$WORK/full/ballast"
	dcos-node down --state-dir "$WORK/full/state"
	umount "$WORK/full"
'
