#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Marathon starts more instances at once than one replicated command can record, and restarts many apps with volumes.
# The agents are emulated (tests/bench/agents.c).
. tests/lib/e2e.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh

apps=http://127.0.9.1:8080/v2/apps id=$(printf 'x%.0s' {1..190})

led() { [ -n "$(quorum_leader)" ]; }
running() { curl -sS http://127.0.9.1:5050/metrics/snapshot | jq -e ".\"master/tasks_running\" == $1"; }
cpu_ticks() { awk '{ print $14 + $15 }' "/proc/$(cat "$WORK/m1.pid")/stat"; }

start() {
	master_start m1
	eventually 20 led && EMULATED_DISK=1 emulated_start 500 && eventually 20 emulated_back 0
}

launch() {
	expect 201 POST $apps '{"id": "/'"$id"'", "cmd": "true", "cpus": 0.01, "mem": 1, "instances": 10000, "portDefinitions": []}' &&
		eventually 20 running 11000 && not grep 'cannot record' "$WORK/m1.log"
}

put_with_volumes() {                         # INSTANCES of each of 1,000 apps
	jq -n --argjson n "$1" '[range(1000) | {id: "/v\(.)", cmd: "true", cpus: 0.01, mem: 1, instances: $n, portDefinitions: [],
		container: {type: "MESOS", volumes: [{containerPath: "data", mode: "RW", persistent: {size: 1}}]}}]' >"$WORK/apps.json" &&
		expect 200 PUT "$apps?force=true" "@$WORK/apps.json" && eventually 60 running $((1000 * $1))
}

resume() {
	local start first
	start=$(cpu_ticks)
	put_with_volumes 1 && first=$(($(cpu_ticks) - start)) && put_with_volumes 0 || return
	start=$(cpu_ticks)
	put_with_volumes 1 || return
	echo "clock ticks: $first for the first start, $(($(cpu_ticks) - start)) for the second"
	[ $(($(cpu_ticks) - start)) -lt $((3 * first)) ]
}

start >"$WORK/start.log" 2>&1 || e2e_report 'a master and 500 agents start' "$WORK/start.log"
test_case '1,000 apps return to their volumes at about the cost of their first start' resume
test_case '10,000 instances with long ids start at the first attempt' launch
emulated_end
master_signal m1 TERM
wait
