#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# "No problems" means that the promises hold. Each of these states harms nobody yet, but is a warning with an alert.
. tests/lib/e2e.sh
. tests/lib/problems.sh

here=192.168.65.1 got=$WORK/got
mkdir -p "$got"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers -keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
e2e_cluster=1
start_cluster --masters 3 --agents 3 --public-agents 0 >/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py $here "$got" 2>"$WORK/receivers.log" &
echo $! >"$WORK/receivers.pid"
e2e_before_end() { cat "$WORK"/*.pid | xargs kill; }

alert() { jq -es --arg code "$1" '[.[].alerts[] | select(.code == $code and .status == "firing" and .severity == "warning")][0]' "$got/pager"; }

start_registry() {
	jq -n '{version: 0.1, storage: {filesystem: {rootdirectory: "\(env.WORK)/registry"}}, http: {addr: "127.0.0.1:5000"}}' >"$WORK/registry.yaml"
	docker-registry serve "$WORK/registry.yaml" >>"$WORK/registry.log" 2>&1 &
	echo $! >"$WORK/registry.pid"
	eventually 10 curl -sSf http://127.0.0.1:5000/v2/
}

test_a_receiver() {
	eventually 10 curl -sSf $here:8900/up
	dcos alert add "http://$here:8900/pager"
}

test_an_image_that_only_one_node_can_get() {
	start_registry
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1
	for name in kept withdrawn pinned; do
		skopeo --insecure-policy copy --dest-tls-verify=false "oci:$WORK/small:example/small:1" "docker://127.0.0.1:5000/$name:1"
		jq -n --arg name $name '{id: $name, cpus: 0.1, mem: 32, container: {docker: {image: "127.0.0.1:5000/\($name):1"}},
			constraints: (if $name == "pinned" then [["hostname", "IS", "192.168.65.111"]] else [] end)}' | dcos marathon app add --wait
	done
	mv "$WORK"/registry/docker/registry/v2/repositories/{withdrawn,pinned} "$WORK"
	eventually 30 alert image-on-one-node | jq -e '.object == "/withdrawn" and (.cause | test("withdrawn:1. cannot be pulled"))'
	problems
	json '[.problems[] | select(.code == "image-on-one-node").object] == ["/withdrawn"]'
	mv "$WORK/withdrawn" "$WORK/registry/docker/registry/v2/repositories"
	eventually 20 ended image-on-one-node
	[ "$(grep -c '"GET /v2/kept/manifests/' "$WORK/registry.log")" = 1 ] # the other node has only looked
}

test_a_site_whose_instances_share_a_node() {
	for node in a2 a3; do dcos node deactivate $node; done
	app '{id: "/site", instances: 2, ports: [0], cmd: "exec python3 -m http.server $PORT0", labels: {HAPROXY_GROUP: "external"}}'
	eventually 10 eval 'dcos marathon app show /site | jq -e ".tasksRunning == 2 and .deployments == []"'
	for node in a2 a3; do dcos node reactivate $node; done
	remedy=$(eventually 20 alert site-on-one-node | jq -er '.remedies[0].steps[0].run')
	sh -c "$remedy"
	eventually 10 ended site-on-one-node
	eventually 10 eval 'dcos marathon task list --json /site | jq -e "length == 2 and .[0].host != .[1].host"'
}

test_paused_backups() {
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/passphrase"
	dcos backup schedule --pause
	refused backup-paused dcos status
	remedy=$(eventually 15 alert backup-paused | jq -er '.remedies[0].steps[0].run')
	sh -c "$remedy"
	eventually 5 ended backup-paused
}

writing() { # COMMAND...
	dcos marathon app update /counter "cmd=echo $RANDOM" --force && "$@"
}

# Each write of its log takes five seconds: too short for a stalled disk, and too long to keep up.
test_a_master_that_lags() {
	app '{id: "/counter", instances: 0}'
	slow=$(dcos-node status --state-dir "$WORK/state" --json | jq -er 'first(.masters[] | select(.role != "leader")).node')
	pid=$(dcos-node status --state-dir "$WORK/state" --json | jq ".processes[] | select(.node == \"$slow\" and .role == \"master\").pid")
	strace -f -p "$pid" -e trace=fdatasync -e inject=fdatasync:delay_exit=5s 2>"$WORK/strace" &
	trap 'kill $!' EXIT
	eventually 20 writing alert master-lagging
	alert master-lagging | jq -e '.remedies[0].steps == [{run: "dcos-node services restart dcos-mesos-master", on: .object}]'
	trap - EXIT
	kill $!
	eventually 10 writing ended master-lagging
}

run_tests
