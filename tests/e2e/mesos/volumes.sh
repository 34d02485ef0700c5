#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Reservations and persistent volumes by a framework of Mesos' scheduler API: tests/conformance/volumes.py on an agent of its own.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1
python3 tests/conformance/run.py "$(curl -sS "$(dcos config show core.dcos_url)/mesos/state" | jq -r '.leader | ltrimstr("master@")')" volumes \
	${CONFORMANCE:+-- $CONFORMANCE} >"$WORK/conformance" 2>&1 || e2e_failed=1
cat "$WORK/conformance"
