#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL is found wherever its PGDATA lies, whatever else its volume holds, and with any number of tables.
# deep: base backups, a restore and a proof
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

test_the_wal_is_saved_beside_a_base_backup_and_a_reader() {
	start_cluster --agents 1 --public-agents 0
	push_box
	push_postgres
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass"
	project shop <<'END'
services:
  db:
    image: $POSTGRES_IMAGE
    command: postgres -c max_connections=10 -c max_locks_per_transaction=10 -c shared_buffers=16MB -c fsync=on
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret, PGDATA: /var/lib/postgresql/pg/18/docker}
    ports: ["0.0.0.0:5432:5432"]
    volumes: ["rows:/var/lib/postgresql"]
  reader: {image: $BOX, stop_signal: SIGKILL, volumes: ["rows:/rows:ro"]}
volumes: {rows: }
END
	up
	eventually 30 sql 'CREATE TABLE orders (id bigint)'
	inside db pg_basebackup -U shop -c fast -D /var/lib/postgresql/copy
	touch -d tomorrow "$(files_of /shop/rows)/copy/global/pg_control"
	dcos volume protect /shop/rows --no-standby --yes
	eventually 60 copy_is LOG FOLLOWING
}

test_a_restore_replays_the_wal_on_the_right_directory() {
	in_shop
	dcos backup create
	sql 'INSERT INTO orders VALUES (1)'
	eventually 60 log_is_after "${EPOCHREALTIME/./}"
	dcos backup restore --yes /shop/rows --at latest | grep 'and its log'
	eventually 30 sql_is 'TABLE orders' 1
	[ -e "$(files_of /shop/rows)/copy/backup_label" ]
}

test_a_proof_counts_more_tables_than_one_statement_could_lock() {
	in_shop
	psql -Xq -h "$(door)" <<<"SET synchronous_commit = off; SELECT format('CREATE TABLE t%s AS SELECT 1', n) FROM generate_series(1, 1500) n \gexec"
	refused 'out of shared memory' sql "SELECT $(printf '(TABLE t%s) + ' {1..1500}) 0"
	eventually 30 dcos backup create
	dcos backup prove /shop 2>&1 | tee "$WORK/said"
	said 'the database db/shop was counted \(tables with rows: 1501\)'
}

test_the_running_server_leads_to_a_directory_that_no_search_reaches() {
	in_shop
	dcos compose down -v --purge
	sed -i 's,/pg/18/,/.hidden/,' compose.yaml
	up
	eventually 30 sql 'CREATE TABLE orders (id bigint)'
	dcos volume protect /shop/rows --no-standby --dry-run | grep -i postgres
}

run_tests
