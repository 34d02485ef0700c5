#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# alone: eight clients and dying masters want the machine
# Storm: 8 clients read, write and compare-and-set for STORM_SECONDS (20) while a random master is killed, paused or cut off again and
# again. What they saw must be linearizable, and afterwards all three masters have the same. STORM_SEED repeats the order of blows
# and of the clients' choices (not their timing).
# deep: the simulator checks the same histories, and kv.sh real failovers
. tests/lib/e2e.sh
. tests/lib/quorum.sh

seconds=${STORM_SECONDS:-20} seed=${STORM_SEED:-$((RANDOM * 32768 + RANDOM))}
echo "# STORM_SECONDS=$seconds STORM_SEED=$seed bash tests/e2e/masters/storm.sh"

test_case 'three masters agree' 'quorum_start'

test_case "clients go on for $seconds s while masters are killed, paused and cut off (seed $seed)" '
	build/musl/e2e/storm_client "$WORK/m1" "$quorum_rpc" "$seconds" "$seed" "$WORK/history" >"$WORK/clients" 2>&1 9>&- &
	client=$!
	quorum_storm "$seconds" "$seed" >"$WORK/blows"
	wait $client || { cat "$WORK/clients"; tail -3 "$WORK"/m?.log; exit 1; }
	cat "$WORK/clients"
	[ "$(sed "s/ .*//" "$WORK/clients")" -gt $((seconds * 20)) ]
'
[ ! -s "$WORK/clients" ] || sed 's/^/# /' "$WORK/clients"

test_case 'what they saw is linearizable' 'build/musl/linear "$WORK/history"'

test_case 'the masters come together again' 'eventually 30 quorum_whole; quorum_end'
