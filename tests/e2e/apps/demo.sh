#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `make run` from its first to its last line, DEMO_ROUNDS (1) times.
needs_static=1
. tests/lib/e2e.sh

for round in $(seq "${DEMO_ROUNDS:-1}"); do
	test_case "make run, round $round" '
		export DCOS_DEMO_DIR=$WORK/state
		bash tests/demo.sh
	'
done
dcos-node down --state-dir "$WORK/state"
