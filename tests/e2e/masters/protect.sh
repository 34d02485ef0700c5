#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A protected PostgreSQL survives its node, and returns to any second. tests/faults/postgres.sh has the rarer faults.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { stop_buyer; }

test_protect_shows_its_plan_and_restarts_nothing() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	started=$(sql 'SELECT pg_postmaster_start_time()')
	dcos compose protect --dry-run | tee "$WORK/plan"
	grep 'standby  synchronous on' "$WORK/plan"
	sql_is 'SELECT count(*) FROM pg_replication_slots' 0

	dcos backup schedule --store "$(node_of /shop/rows):$WORK/store" --passphrase-file "$WORK/pass"
	dcos compose protect --yes
	sql_is 'SELECT pg_postmaster_start_time()' "$started"
	sql_is "SELECT sync_state, ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE application_name <> 'dcos'" 'sync|t'
	dcos volume list
	dcos status | tee "$WORK/status"
	grep '/shop/rows .*standby .*in sync' "$WORK/status"
	refused 'is the standby of /shop/rows' dcos volume import --yes /shop/db-standby
}

test_a_clone_gets_the_rows_and_waits_for_no_standby() {
	in_clone() { timeout 60 dcos compose -p staging exec db psql -XqAt -U shop -c "$1"; }
	sql 'CREATE TABLE cloned AS SELECT 1 AS n'
	dcos compose clone shop staging --with-data
	eventually 10 in_clone 'INSERT INTO cloned VALUES (2)'
	[ "$(in_clone 'SELECT sum(n) FROM cloned')" = 3 ]
	sql_is 'SELECT sum(n) FROM cloned' 1
	dcos compose -p staging down -v --purge
}

test_the_standby_takes_over_and_the_old_primary_goes_to_the_trash() {
	old=$(node_of /shop/rows) next=$(standby_node)
	use_spare_door
	start_buyer
	buyer_buys
	cut_off "$old"
	eventually 20 runs_on "$next"
	no_order_is_lost
	dcos volume show /shop/rows | grep -E "node-lost +$old +$next +0/[0-9A-F]+"
	reconnect "$old"
	eventually 20 volume /shop/rows TRASH id
	eventually 30 copy_is STANDBY IN_SYNC
	no_order_is_lost
	stop_buyer
}

test_a_dropped_table_returns_from_the_log_of_both_timelines() {
	eventually 20 copy_is LOG FOLLOWING
	sql 'INSERT INTO orders VALUES (1)'
	before=$(date -u +%FT%T.%6NZ)
	sql 'INSERT INTO orders VALUES (2); DROP TABLE orders'
	refused 'has no time zone' dcos backup restore --yes /shop/rows --at "${before%Z}"
	refused 'begins at' dcos backup restore --yes /shop/rows --at '1h ago'
	dcos backup restore --yes /shop/rows --at "$before" | tee "$WORK/said"
	said '^Checked /shop/rows: PostgreSQL has recovered'
	eventually 20 sql 'INSERT INTO orders VALUES (3)'
	sql_is 'SELECT array_agg(id ORDER BY id) FROM orders WHERE id < 10' '{1,3}'
	start_buyer
	no_order_is_lost
	stop_buyer
}

run_tests
