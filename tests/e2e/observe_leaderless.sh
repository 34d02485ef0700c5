#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# What operators can find out while no master leads.
# long: the commands first wait half a minute for an election
needs_static=1
. tests/lib/e2e.sh

start_cluster --masters 3 --agents 1 --public-agents 0 >"$WORK/up.log" || { cat "$WORK/up.log"; exit 1; }

test_case 'without a leader, the remaining master is still checked and searched' '
	dcos node list
	for node in m2 m3; do dcos-node down --state-dir "$WORK/state" --node $node; done
	alone() { dcos-node master members --state-dir "$WORK/state/m1" 2>&1 | grep -i "no master leads"; }
	eventually 30 alone
	dcos log search ready --component master >"$WORK/found" 2>&1 & search=$!
	dcos explain --since 1h >"$WORK/events" & events=$!
	not dcos node doctor >"$WORK/doctor"
	wait $search
	wait $events
	grep "^cluster  *PROBLEM  agents .*not checked" "$WORK/doctor"
	grep "^192.168.65.90  *PROBLEM  masters  *no master leads" "$WORK/doctor"
	grep "^Skipping the logs of all agents: " "$WORK/found"
	grep "192.168.65.90 master .* ready " "$WORK/found"
	grep "192.168.65.90  master: no leading master yet" "$WORK/events"
'
stop_cluster
