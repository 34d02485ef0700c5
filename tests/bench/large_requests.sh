#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No request may delay other clients by more than 0.3 s. Sends the largest request of each kind
# (large_requests.py) while other clients ask every role, and prints their longest wait. On a busy
# machine, judge by the role's CPU time during a wait. ONLY=REGEX selects kinds.
. tests/lib/e2e.sh
. tests/lib/bench.sh

mkdir -p "$WORK/images"
python3 tests/lib/mkimage.py docker "$WORK/images/small.tar" example/small:1
python3 tests/data/edge-lb.py 62081 &
feeder=$!
DCOS_EDGE_WORKERS=1 dcos-node lb --edge --group external --lb-url http://127.0.0.1:62081 2>"$WORK/edge.log" &
edge=$!
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" \
	--resources 'a1=cpus:100;mem:100000;disk:100000;ports:[20000-60000]' >&2 || exit
e2e_cluster=1
PYTHONPATH=tests/lib python3 -B tests/bench/large_requests.py "$edge" "${ONLY:-}" || e2e_failed=1
kill "$edge" "$feeder"
stop_cluster >&2 && e2e_cluster=
rm -rf "$WORK"/images "$WORK"/state/m1/{raft,state} "$WORK"/state/a1/slave
