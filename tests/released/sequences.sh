#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Generated sequences of a team's commands end as with the release ($RELEASED): tests/released/sequences.py.
# SEEDS=7-7 plays one.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null
e2e_cluster=1

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0
}
play() { python3 tests/released/sequences.py "$1" "${SEEDS:-1-4}" | tee "$WORK/$1.txt"; }
all_serve() { dcos marathon app list --json | jq -e 'map(select(.id | endswith("/web"))) | all(.tasksHealthy == 1)'; }

test_the_release_plays_the_sequences() {
	run_with "$RELEASED"
	push_box
	play before
}

test_this_build_gives_the_same_outcomes() {
	run_with "$E2E_BIN"
	eventually 30 all_serve
	play after
}

run_tests
