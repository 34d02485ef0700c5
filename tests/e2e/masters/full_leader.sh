#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Only the leader's disk is full.
. tests/lib/e2e.sh
e2e_cluster=1

leader() { dcos-node status --state-dir "$WORK/state" --json | jq -er '.masters[] | select(.role == "leader").node'; }
deploy() { dcos marathon group update / --force <<<'{"apps": [{"id": "web", "cpus": 0.1, "mem": 32, "cmd": "sleep 1000"}]}'; }
runs() { dcos marathon app show web | jq -e '.tasksRunning == 1'; }
is_reported() { grep "$1" <(dcos status 2>&1); }

test_a_leader_that_cannot_write_hands_over() {
	for m in m1 m2 m3; do
		mkdir -p "$WORK/state/$m"
		mount -t tmpfs -o size=100m tmpfs "$WORK/state/$m"
	done
	start_cluster --masters 3 --agents 1 --public-agents 0
	full=$(leader)
	not cat /dev/zero >"$WORK/state/$full/filler"
	eventually 10 deploy
	eventually 10 runs
	eventually 5 is_reported recovery-disk
	rm "$WORK/state/$full/filler"
	now=$(eventually 5 leader)
	[ "$now" != "$full" ]
}

run_tests
stop_cluster >/dev/null
e2e_cluster=
for m in m1 m2 m3; do umount "$WORK/state/$m"; done
