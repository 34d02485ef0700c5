#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# What operators can find out about masters that do not lead, and while none does.
needs_static=1
. tests/lib/e2e.sh

start_cluster --masters 3 --agents 1 --public-agents 0 >"$WORK/up.log" || { cat "$WORK/up.log"; exit 1; }

test_case 'each master is explained with its own warnings, also from another machine' '
	kill -9 $(dcos-node status --state-dir "$WORK/state" | awk "/^m[12] +dns / { print \$4 }")
	export DCOS_UP_STATE_DIR=$WORK/elsewhere
	crashes() { dcos explain "$@" | grep "dns: started again after a crash" | cut -d" " -f3; }
	own_crash() { [ "$(crashes "$@")" = "$1" ]; }
	eventually 20 own_crash 192.168.65.90
	eventually 20 own_crash 192.168.65.91
	own_crash 192.168.65.91 --since 1h
	dcos explain 192.168.65.92 | grep "^node 192.168.65.92: a master"
	[ -z "$(crashes 192.168.65.92)" ]
	dcos node doctor 192.168.65.92 --json | jq -e "map(.node) | unique == [\"192.168.65.92\"]"
	not dcos explain 192.168.65.93
	for ip in 192.168.65.9{0,1}; do
		dcos node log $ip --component dns --lines 1000 | grep "started again after a crash"
	done
	not eval "dcos node log 192.168.65.92 --component dns --lines 1000 | grep \"started again\""
	plotted() { dcos metrics plot $1 | grep "^Memory: "; }
	for ip in 192.168.65.9{0,1,2}; do eventually 30 plotted $ip; done
	expect 404 GET /system/v1/master/192.168.65.91/metrics/v2/component
'
test_case '--until alone selects events' '
	dcos explain marathon --until 0s | grep "framework marathon subscribed"
	[ -z "$(dcos explain marathon --until 1h)" ]
'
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
