#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A database of 5 GB (SCALE=340) is protected under pgbench, and then loses its node.
# alone: it writes over 20 GB
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { stop_buyer; }

test_a_large_database_is_protected_under_pgbench() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	pgbench -iq -I dtGp -s "${SCALE:-340}" -h "$(door)"
	dcos backup schedule --store "$(node_of /shop/rows):$WORK/store" --passphrase-file "$WORK/pass"
	pgbench -n -R 40 -T 86400 -h "$(door)" & # its only client ends at the first error
	dcos compose protect --yes
	kill $!
}

test_the_large_database_fails_over() {
	use_spare_door
	start_buyer
	buyer_buys
	eventually 40 copy_is STANDBY IN_SYNC
	next=$(standby_node)
	cut_off "$(node_of /shop/rows)"
	eventually 30 runs_on "$next"
	no_order_is_lost
	sql_is 'SELECT (SELECT sum(abalance) FROM pgbench_accounts) = sum(delta) FROM pgbench_history' t
}

run_tests
