#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A firewall blocks the tunnel's port at the server of a protected database, and passes TCP.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
A1=192.168.65.111

block() { nft "table bridge cut { chain frames { type filter hook forward priority 0; $* udp dport 64000 drop; }; }"; } # [MATCH]
blocked_nodes_are() { [ "$({ dcos status || true; } | grep -c tunnel-blocked)" = "$1" ]; }

test_the_database_stays_if_all_tunnels_are_blocked_and_its_server_says_so_first() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	for name in rows files; do dcos volume create /shop/$name --node a1; done
	push_postgres
	push_box
	start_shop
	dcos compose protect --yes db
	eventually 30 copy_is STANDBY IN_SYNC
	trap 'nft delete table bridge cut' EXIT
	block oifname dcos0-a1
	sleep 6 # each node tries its links every five seconds
	block
	eventually 20 blocked_nodes_are 3
	sleep 20 # nothing may happen, so there is no event to wait for
	runs_on $A1
}

test_the_database_stays_beside_its_only_client() {
	in_shop
	eventually 20 blocked_nodes_are 0
	echo "{services: {web: {image: '$BOX', init: true, volumes: ['files:/files']}}, volumes: {files: }}" >compose.override.yaml
	up
	eventually 30 copy_is STANDBY IN_SYNC
	standby_node >"$WORK/standby"
	block oifname dcos0-a1
	inside db psql -U shop -c 'INSERT INTO orders SELECT generate_series(1, 300000)'
	eventually 20 eval '{ dcos status || true; } | grep tunnel-blocked'
	sleep 15 # nothing may happen, so there is no event to wait for
	runs_on $A1
}

# Of the private agents, only those with a volume in use tell the leader whom they miss.
test_new_instances_avoid_the_blocked_server() {
	use_spare_door
	dcos volume create /notes/files --node "$(short_name "$(door)")"
	add_app /notes/web "{$(mounting /notes/files)}"
	sleep 10 # for that agent's report
	add_app /site '{instances: 3}'
	dcos marathon task list --json /site | jq -e --arg blocked $A1 'length == 3 and all(.host != $blocked)'
}

test_without_that_client_it_switches_over_with_the_commits_that_its_standby_lacked() {
	in_shop
	trap 'nft delete table bridge cut' EXIT
	dcos compose stop web
	cp "$WORK/standby" "$WORK/door"
	eventually 10 runs_on "$(<"$WORK/standby")"
	eventually 10 sql_is 'SELECT count(*) FROM orders' 300000
	sql 'INSERT INTO orders VALUES (0)'
	dcos volume show /shop/rows | grep ' cut-off '
}

test_the_old_primary_follows_after_the_repair() {
	eventually 30 copy_is STANDBY IN_SYNC
	pg_amcheck --heapallindexed -h "$(door)" shop
}

run_tests
