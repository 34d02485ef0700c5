#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A new leader does not start cold: it has read the tasks, and the agents are connected to it.
# shellcheck disable=SC2034
. tests/lib/e2e.sh
. tests/lib/main_job.sh

node_of() { cluster_status | jq -r ".masters[] | select(.ip == \"$1\") | .node"; }
whole() { cluster_status | jq -e '.voters == 3 and .leader != "" and .warnings == []'; }
on_agent() { nsenter -t "$(pid_of a1 agent)" -n "$@"; }
metrics() { curl -sS -m 5 "http://$1:5050/metrics/snapshot" | jq -e "$2"; }

# After the key exchange, the agent sends its polls and then heartbeats.
agent_polls() {
	on_agent ss -HtnpiO state established dst "$1:5060" |
		grep "pid=$(pid_of a1 agent)," | grep -E 'data_segs_out:([5-9]|[0-9]{2})'
}

is_warm() {
	local ip
	for ip in $(masters); do
		agent_polls "$ip" || return
		metrics "$ip" ".\"master/elected\" == 1 or .\"registrar/tasks_read_ahead\" == $1" || return
	done
}

has_agent_after() {
	local ip
	for ip in $(masters | grep -vx "$1"); do
		metrics "$ip" '."master/elected" == 1 and ."master/slaves_active" == 1' && return
	done
	return 1
}

filter() {
	on_agent nft "add table ip test; add chain ip test out { type filter hook output priority 0; }"
	on_agent nft "flush chain ip test out"
	[ $# = 0 ] || on_agent nft "add rule ip test out tcp dport 5060 $1"
}

test_followers_keep_up_with_the_tasks() {
	echo '{"id": "/idle", "cmd": "sleep 1000", "cpus": 0.01, "mem": 16, "instances": 3}' |
		dcos marathon app add
	eventually 20 is_warm 3
	dcos marathon app update --force idle instances=2
	eventually 20 is_warm 2
}

test_an_agent_returns_to_each_new_leader_without_a_new_connection() {
	local old pid
	for _ in 1 2; do
		eventually 30 whole
		eventually 20 is_warm 2
		old=$(leader)
		pid=$(pid_of "$(node_of "$old")" master)
		filter 'tcp flags syn drop'
		kill -STOP "$pid"
		eventually 10 has_agent_after "$old"
		kill -CONT "$pid"
		filter
		eventually 10 metrics "$old" '."master/elected" == 0'
	done
	eventually 10 metrics "$(leader)" '."master/tasks_running" == 2'
}

test_an_agent_returns_to_a_leader_that_lives() {
	local ip
	eventually 30 whole
	eventually 20 is_warm 2
	ip=$(leader)
	filter "ip daddr $ip reject with tcp reset"
	eventually 10 not agent_polls "$ip"
	filter
	dcos marathon app update --force idle instances=3
	eventually 20 is_warm 3
	eventually 20 has_agent_after none
}

test_case 'three masters and an agent start' 'start_cluster --masters 3 --agents 1 --public-agents 0'
e2e_cluster=1
run_tests
