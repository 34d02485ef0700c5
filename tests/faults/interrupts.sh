#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Ctrl-C says what goes on, and the command that it prints cancels that.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
e2e_cluster=1

# Background jobs of a script ignore SIGINT.
interrupt_at() { # WORDS ARGUMENT...: as soon as `dcos` has said them
	local status=0
	: >"$WORK/said"
	env --default-signal=INT dcos "${@:2}" >>"$WORK/said" 2>&1 &
	eventually 20 grep "$1" "$WORK/said"
	kill -INT $!
	wait $! || status=$?
	[ $status = 130 ]
}
cancel() { grep -oP "the $1 continues; cancel it with \`\\K[^\`]*" "$WORK/said" | grep . | sh -e; }
let_it_end() { touch "$(files_of /slow-data)/end"; }

test_an_app_that_is_slow_to_stop() {
	start_cluster --agents 2 --public-agents 0
	add_app /slow "{$(mounting /slow-data), taskKillGracePeriodSeconds: 600,
		cmd: \"trap '' TERM; until rm data/end 2>/dev/null; do sleep 0.2; done\"}"
	echo secret >"$WORK/pass"
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --now
	touch "$(files_of /slow-data)/newer"
}

test_a_restore() {
	interrupt_at 'Waiting for task' backup restore --yes /slow-data
	cancel restore | grep cancelled
	let_it_end
	eventually 20 not test -e "$(files_of /slow-data)/end"
	eventually 20 dcos task exec slow ls data/newer
}

test_a_move() {
	before=$(node_of /slow-data)
	interrupt_at 'Waiting for task' volume move /slow-data
	cancel move | grep cancelled
	let_it_end
	eventually 20 not test -e "$(files_of /slow-data)/end"
	eventually 20 dcos task exec slow ls data/newer
	[ "$(node_of /slow-data)" = "$before" ]
}

test_a_drain() {
	interrupt_at 'waiting for tasks to end' node drain --force --wait "$(node_of /slow-data)"
	let_it_end
	eventually 20 has_problem node-drained
	cancel drain
	eventually 20 dcos task exec slow ls data/newer
}

run_tests
