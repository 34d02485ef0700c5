#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands of dcos-node that take a verb.
. tests/lib/e2e.sh

suggests() { # COMMAND TYPO VERB
	local status=0
	dcos-node "$1" "$2" 2>"$WORK/said" || status=$?
	diff - "$WORK/said" <<<"dcos-node $1: unknown verb '$2', did you mean $3?"
	[ $status = 2 ]
}

test_all_answer_a_typo_alike() {
	suggests kv gte get
	suggests image pul pull
	suggests container lgos logs
	suggests master membrs members
	suggests services strat start
	suggests pkgpanda lsit list
}

run_tests
