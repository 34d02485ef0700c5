#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# More agents than a new leader calls at once. They are emulated (tests/bench/agents.c).
. tests/lib/e2e.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh

agents=600

metrics() { curl -sS -m 5 "http://127.0.9.${1#m}:5050/metrics/snapshot" | jq -e "$2"; }
handshakes() { metrics "$1" ".\"rpc/handshakes_full\" + .\"rpc/handshakes_resumed\" $2"; }

test_all_agents_return_by_their_digests_and_open_connections() {
	local m died
	eventually 20 emulated_back 0
	for m in m1 m2 m3; do eventually 20 handshakes $m "> $agents"; done
	m=$(quorum_leader)
	died=$(date +%s%3N)
	master_signal "$m" KILL
	eventually 20 emulated_back "$died"
	[ "$(cat "$WORK"/m?.log | grep -c 'agent re-registered.*by=digest')" -ge $agents ]
	handshakes "$(quorum_leader)" "< $agents * 1.25"
}

quorum_start >"$WORK/start.log" 2>&1 || e2e_report 'three masters start' "$WORK/start.log"
emulated_start $agents
run_tests
emulated_end
quorum_end 2>/dev/null
wait
