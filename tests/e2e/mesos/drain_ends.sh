#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Maintenance scripts wait for DRAINED. Their drains end, also for apps that cannot be replaced.
. tests/lib/e2e.sh
e2e_cluster=1

add() { jq -n "{cpus: 0.1, mem: 32, cmd: \"exec sleep 100000\"} + $1" | dcos marathon app add --wait --steady 0; }
agent() { expect 200 GET /mesos/slaves && jq -er ".slaves[] | select(.hostname == \"$1\") | $2" "$WORK/body"; }
is() { agent "$1" ".drain_info.state == \"$2\""; }
listed() { { dcos status || true; } | tee "$WORK/status" | grep -F "$1"; }
runs() { dcos marathon app show "$1" | jq -e ".tasksRunning == $2"; }

drain_agent() { # HOST [MEMBERS]
	expect 200 POST /mesos/api/v1 "$(jq -n --arg id "$(agent "$1" .id)" \
		"{type: \"DRAIN_AGENT\", drain_agent: {agent_id: {value: \$id}, ${2:-}}}")"
}

HOST=192.168.65.111

test_drain_agent_empties_an_agent_whose_app_runs_on_every_host() {
	start_cluster --agents 2 --public-agents 0
	add '{id: "/each", instances: 2, constraints: [["hostname", "UNIQUE"]]}'
	drain_agent $HOST 'max_grace_period: {seconds: 5}'
	eventually 10 is $HOST DRAINED
	eventually 5 listed 'the node is drained'
	dcos node reactivate $HOST
	eventually 10 runs each 2
}

test_a_script_drains_such_an_agent_with_a_warning() {
	dcos node drain --wait $HOST </dev/null 2>"$WORK/said"
	grep 'Warning: /each will fall below its minimumHealthCapacity' "$WORK/said"
	is $HOST DRAINED
	dcos node reactivate $HOST
	eventually 10 runs each 2
}

test_a_node_with_the_files_of_a_pinned_app_is_not_removed() {
	mkdir /var/lib/rows
	add "{id: \"/rows\", constraints: [[\"hostname\", \"IS\", \"$HOST\"]],
		container: {type: \"MESOS\", volumes: [{hostPath: \"/var/lib/rows\", containerPath: \"rows\", mode: \"RW\"}]}}"
	refused '/rows would be down' dcos node drain --decommission $HOST
	runs rows 1
	dcos marathon app remove --wait rows
}

# The job holds the drain until a new leader has taken over.
test_the_drain_is_listed_as_unfinished_and_ends_under_a_new_leader() {
	jq -n "{id: \"hold\", run: {cmd: \"until [ -e $WORK/go ]; do sleep 0.1; done\", cpus: 0.1, mem: 32,
		placement: {constraints: [{attribute: \"hostname\", operator: \"IS\", value: \"$HOST\"}]}}}" | dcos job add
	dcos job run hold
	eventually 10 dcos task exec hold true
	drain_agent $HOST
	eventually 5 listed 'the node is draining; 2 tasks remain'
	not grep 'is drained' "$WORK/status"

	master() { dcos-node status --json --state-dir "$WORK/state" | jq -e '.processes[] | select(.role == "master" and .pid > 0).pid'; }
	old=$(master)
	kill -9 "$old"
	is_back() { [ "$(master)" != "$old" ] && agent $HOST '.drain_info.state == "DRAINING"'; }
	eventually 10 is_back
	touch "$WORK/go"
	eventually 10 is $HOST DRAINED
}

run_tests
