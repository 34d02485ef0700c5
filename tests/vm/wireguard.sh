#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Automatic takeovers over WireGuard, which installed servers use by default. For tests/vm/run.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

# Each look is costly for an emulated processor.
rarely() { "$@" || { sleep 2 && false; }; }
await() { eventually 100 rarely "$@"; }
last_reason_is() { dcos volume show --json /shop/rows | jq -e --arg reason "$1" '[.[].takeovers[]?][-1].reason == $reason'; }
has_tunnel() { nsenter --net="$WORK/state/$1/netns" ip link show dcos-wg; } # NODE

# The client's node keeps its place in the cluster.
order() { # ID
	await copy_is STANDBY IN_SYNC
	old=$(node_of /shop/rows) next=$(standby_node)
	use_spare_door
	await sql "INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING"
}

test_a_database_is_protected_over_wireguard() {
	start_cluster --masters 3 --agents 3 --public-agents 0 --role-flag master.overlay-encryption=on
	for node in a1 a2 a3; do await has_tunnel $node; done
	push_postgres
	start_shop
	dcos compose protect --yes
}

test_the_standby_takes_over_after_a_power_cut() {
	order 1
	cut_off "$old"
	trap 'reconnect $old' EXIT
	await runs_on "$next"
	await sql_is 'SELECT sum(id) FROM orders' 1
}

test_the_database_leaves_a_server_whose_tunnel_port_is_blocked() {
	order 2
	nft "table bridge cut { chain frames { type filter hook forward priority 0; oifname \"dcos0-$(short_name "$old")\" udp dport 64000 drop; }; }"
	trap 'nft delete table bridge cut' EXIT
	await runs_on "$next"
	last_reason_is cut-off
	await sql_is 'SELECT sum(id) FROM orders' 3
}

run_tests
