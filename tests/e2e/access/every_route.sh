#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No request ends a process: every route is asked for things that do not exist, with bodies that are wrong (every_route.py). SEED=N repeats a run.
. tests/lib/e2e.sh

test_case 'a cluster with an app, a job and an edge' '
	start_cluster --agents 1 --public-agents 1
	dcos marathon app add --wait <<<"{\"id\":\"/web\",\"cmd\":\"exec sleep 1000\",\"cpus\":0.01,\"mem\":16,\"healthChecks\":[]}"
	dcos job add <<<"{\"id\":\"job\",\"run\":{\"cmd\":\"true\",\"cpus\":0.01,\"mem\":32}}"
	dcos package install --yes --wait marathon-lb
'
e2e_cluster=1
export SEED=${SEED:-$RANDOM}
test_case 'no wrong request ends a process' '
	python3 tests/e2e/access/every_route.py "$SEED" "${DURATION:-40}"
	dcos-node status --json --state-dir "$WORK/state" >"$WORK/status"
	jq -e "[.. | .restarts? // 0] | add == 0" "$WORK/status"
'
