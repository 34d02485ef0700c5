#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A command that waits outlasts a restart of the only master, as during an upgrade.
. tests/lib/e2e.sh

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null

master() { dcos-node "$1" --state-dir "$WORK/state" --node m1; }
started() { dcos task --json "$1" | jq -e 'any(.state == "TASK_RUNNING")'; }

# The app is healthy once $WORK/ID.go exists.
define_app() { # ID
	jq -n --arg id "$1" --arg check "test -e $WORK/$1.go" '{$id, cmd: "exec sleep 100000",
		cpus: 0.1, mem: 32,
		healthChecks: [{protocol: "COMMAND", command: {value: $check}, intervalSeconds: 1}]}' \
		>"$WORK/$1.json"
}

test_a_deployment_and_a_run_are_followed_to_their_end() {
	define_app web
	jq -n --arg cmd "until test -e $WORK/web.go; do sleep 0.1; done" \
		'{id: "batch", run: {$cmd, cpus: 0.1, mem: 32, disk: 0}}' | dcos job add /dev/stdin
	dcos apply --wait "$WORK/web.json" 2> >(tee "$WORK/progress") &
	local apply=$!
	dcos job run --wait batch &
	local run=$!
	eventually 20 grep "to become healthy" "$WORK/progress"
	eventually 20 started batch
	master down
	not dcos marathon app list
	master up
	kill -0 $apply
	kill -0 $run
	touch "$WORK/web.go"
	wait $apply
	wait $run
}

test_a_master_that_stays_down_ends_the_wait() {
	define_app never
	dcos apply --wait "$WORK/never.json" 2>"$WORK/said" &
	local apply=$!
	eventually 20 grep "to become healthy" "$WORK/said"
	master down
	eventually 60 not kill -0 $apply
	not wait $apply
	grep -E "refused|no leading master" "$WORK/said"
}

run_tests
