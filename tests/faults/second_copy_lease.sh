#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# With --failover a copy takes over by itself, and there are never two writers.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

pid_of() { # NODE ROLE
	dcos-node status --json --state-dir "$WORK/state" | jq -er ".processes[] | select(.node == \"$1\" and .role == \"$2\").pid"
}
moves_with_one_writer() { # NODE
	[ "$(writers | wc -l)" -le 1 ] || touch "$WORK/two-writers"
	shop_is_on "$1"
}

test_the_plan_warns_of_an_outage_of_the_masters() {
	start_cluster --agents 2 --public-agents 0
	add_shop
	dcos volume protect --yes --failover /shop/rows | tee "$WORK/plan"
	grep 'an outage of the masters stops these services' "$WORK/plan"
	no_row_is_lost
}

test_the_writer_outlives_restarts_of_its_agent_and_the_master() {
	writer=$(writers)
	kill -KILL "$(pid_of "$(short_name "$(node_of /shop/rows)")" agent)"
	copy_catches_up /shop/rows
	kill -KILL "$(pid_of m1 master)"
	eventually 30 copy_is_after /shop/rows $((${EPOCHREALTIME/./} + 25000000))
	[ "$(writers)" = "$writer" ]
}

test_the_writer_stops_without_its_agent_before_the_copy_takes_over() {
	next=$(copy_node /shop/rows) agent=$(pid_of "$(short_name "$(node_of /shop/rows)")" agent)
	mark_row
	copy_catches_up /shop/rows
	kill -STOP "$agent"
	trap 'kill -CONT $agent' EXIT
	eventually 30 moves_with_one_writer "$next"
	forget_lost_rows
	[ ! -e "$WORK/two-writers" ]
	ledger_has_the_mark
	kill -CONT "$agent"
	eventually 20 has_problem volume-diverged
	remove_returned_copies
	copy_catches_up /shop/rows
}

status_says() { { dcos status || true; } | tee "$WORK/status" | grep -e "$1"; }

test_status_announces_the_failover_and_then_warns_of_no_volume() {
	copy_catches_up /shop/rows
	next=$(copy_node /shop/rows) lost=$(short_name "$(node_of /shop/rows)")
	cut_off "$lost"
	eventually 30 status_says 'wait for the copy of /shop/.* to take over by itself'
	not grep -E 'volume takeover|decommission --yes' "$WORK/status"
	eventually 5 status_says 'the copy of the volume /shop/.* takes over by itself'
	eventually 30 shop_is_on "$next"
	forget_lost_rows
	eventually 10 status_says "this loses what is left on its disk, but no app's volume"
	reconnect "$lost"
	eventually 60 has_problem volume-diverged
	remove_returned_copies
	copy_catches_up /shop/rows
}

test_an_outage_of_the_masters_stops_the_writer_and_loses_nothing() {
	home=$(node_of /shop/rows) master=$(pid_of m1 master)
	kill -STOP "$master"
	trap 'kill -CONT $master' EXIT
	eventually 10 has_writers 0
	kill -CONT "$master"
	eventually 30 has_writers 1
	eventually 10 shop_is_on "$home"
	no_row_is_lost
}

test_a_keeper_that_dies_within_a_switchover_loses_nothing() {
	for delay in 0 0.1 0.2 0.3 0.5 0.8; do
		copy_catches_up /shop/rows
		keeper=$(pgrep -of '^dcos-node master-job') writer=$(writers) next=$(copy_node /shop/rows)
		dcos volume takeover --yes /shop/rows &
		eventually 20 not kill -0 "$writer"
		sleep $delay # chooses the step
		kill -KILL "$keeper"
		wait $!
		eventually 10 shop_is_on "$next"
		no_row_is_lost
	done
}

test_a_drain_switches_over() {
	copy_catches_up /shop/rows
	old=$(node_of /shop/rows) next=$(copy_node /shop/rows)
	dcos node drain --wait "$old"
	eventually 10 shop_is_on "$next"
	no_row_is_lost
	dcos node reactivate "$old"
}

test_without_the_flag_the_lease_ends() {
	writer=$(writers)
	dcos volume protect --yes /shop/rows
	eventually 30 copy_is_after /shop/rows $((${EPOCHREALTIME/./} + 25000000))
	[ "$(writers)" = "$writer" ]
	not compgen -G "$WORK/state/*/run/leases/*"
}

test_after_the_loss_of_all_nodes_the_copy_does_not_prevent_a_restore() {
	dcos volume protect --yes --failover /shop/rows
	copy_catches_up /shop/rows
	is_on /shop/rows 192.168.65.111 || dcos volume move /shop/rows # so that no new node has the copy's address
	copy_catches_up /shop/rows
	ledger_writes
	dcos node decommission "$(volume /shop/rows READY agent_id)" <<<no | grep '/shop/rows is on this node, and has a copy on'
	mark_row
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --now
	stop_cluster
	rm -r "$WORK"/state/{m1,a1,a2} "$WORK/acknowledged"
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 --passphrase-file "$WORK/pass" "$WORK/store"
	start_cluster --agents 1 --public-agents 0
	eventually 10 copy_state_is /shop/rows TROUBLED
	dcos volume list
	not has_problem '[^"]*volume takeover[^"]*'
	dcos backup restore --yes --store "$WORK/store"
	eventually 30 is_on_btrfs /shop/rows
	eventually 30 shop_is_on 192.168.65.111
	ledger_writes
	ledger_has_the_mark
}

run_tests
