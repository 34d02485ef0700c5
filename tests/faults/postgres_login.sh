#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Commits go on while a synchronous primary refuses the login of the cluster.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

order() { timeout 10 psql -XqAt -h "$(door)" -c "INSERT INTO orders VALUES (${EPOCHREALTIME/./})"; }

test_commits_go_on_after_a_change_of_postgres_user() {
	start_cluster --masters 3 --agents 2 --public-agents 0
	push_postgres "$POSTGRES_PREFIX/lib/pgoutput.so"
	start_shop
	dcos compose protect --yes
	sql 'CREATE UNLOGGED TABLE carts ()'
	sql 'ALTER SYSTEM SET wal_level = logical'
	sql "CREATE ROLE app LOGIN PASSWORD 'secret'"
	sed -i 's/POSTGRES_USER: shop/POSTGRES_USER: app/' compose.yaml
	up
	eventually 20 order
	eventually 20 sql_is 'SHOW synchronous_standby_names' ''
	dcos volume show --json /shop/rows | grep DCOS_POSTGRES_USER
}

test_the_named_variables_bring_the_standby_back() {
	in_shop
	sed -i 's/POSTGRES_USER: app/&, DCOS_POSTGRES_USER: shop, DCOS_POSTGRES_PASSWORD: secret/' compose.yaml
	up
	eventually 30 copy_is STANDBY IN_SYNC
	order
}

test_status_names_an_unlogged_table_that_is_newer_than_the_plan() {
	eventually 30 has_problem takeover-loses
}

test_the_plan_names_a_logical_slot() {
	in_shop
	sql "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')"
	dcos volume protect --yes /shop/rows | grep 'the logical slots feed'
}

run_tests
