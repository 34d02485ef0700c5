#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL with a shared second volume is copied as files, and its log is saved as well.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

buy() { eventually 20 sql "INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING"; }
has_orders() { eventually 20 sql_is 'SELECT array_agg(id ORDER BY id) FROM orders' "{$1}"; }
log_catches_up() { eventually 30 log_is_after "${EPOCHREALTIME/./}"; }

test_the_group_gets_a_copy_and_the_database_a_log() {
	start_cluster --agents 3 --public-agents 0
	push_postgres
	start_shop
	cat >compose.override.yaml <<'END'
services:
  db: {volumes: ["dumps:/dumps"]}
  reader: {image: $POSTGRES_IMAGE, command: sleep 9999, stop_signal: SIGKILL, volumes: ["dumps:/dumps"]}
volumes: {dumps: }
END
	up
	buy 1
	echo old >"$(files_of /shop/dumps)/dump"
	dcos backup schedule --store "$(door):$WORK/backups" --passphrase-file "$WORK/pass" --now
	door >"$WORK/store-node"
	started=$(sql 'SELECT pg_postmaster_start_time()')
	inside db busybox mv "$POSTGRES_PREFIX/bin/pg_basebackup" /tmp
	refused 'has no pg_basebackup' dcos compose protect --yes
	sql_is 'SELECT pg_postmaster_start_time()' "$started"
	inside db busybox mv /tmp/pg_basebackup "$POSTGRES_PREFIX/bin"
	dcos compose protect --yes | tee "$WORK/said"
	said 'log +of /shop/rows: each second'
	said 'Ready: the log in the store'
	dcos volume list | tee "$WORK/said"
	said '^/shop/rows +log .* following'
	said '^/shop/dumps +files .* following'
	not said '^/shop/dumps +log'
}

test_a_clone_has_the_group_as_of_one_instant() {
	dcos compose clone shop staging --with-data
	eventually 10 dcos compose -p staging exec db psql -XqAt -U shop -c 'TABLE orders' | grep -x 1
	grep old "$(files_of /staging/dumps)/dump"
	[ -z "$(find "$(files_of /staging/rows)/" -name 'backup_label*')" ] # a base backup would be of another instant
	dcos compose -p staging down -v --purge
}

test_it_returns_to_a_second_after_a_switchover() {
	dcos volume takeover --yes /shop/rows
	buy 2
	before=$(date -u +%FT%T.%6NZ)
	sql 'DROP TABLE orders'
	log_catches_up
	dcos backup restore --yes /shop/rows --at "$before"
	eventually 30 is_on_btrfs /shop/rows
	has_orders 1,2
	copy_catches_up /shop/rows
	log_catches_up
}

test_both_volumes_of_the_group_are_restored_at_once() {
	before=$(date -u +%FT%T.%6NZ)
	buy 9
	echo new >"$(files_of /shop/dumps)/dump"
	dcos backup restore --yes /shop/rows /shop/dumps --at "$before"
	eventually 30 is_on_btrfs /shop/rows
	has_orders 1,2
	grep old "$(files_of /shop/dumps)/dump"
	copy_catches_up /shop/rows
	log_catches_up
}

test_a_lost_group_returns_with_the_log_whichever_volume_is_named() {
	lost=$(node_of /shop/rows)
	[ "$lost" != "$(<"$WORK/store-node")" ]
	dcos volume protect --yes --no-standby /shop/rows
	buy 3
	log_catches_up
	node_down "$lost"
	eventually 20 volume /shop/rows UNREACHABLE id
	whole=$(dirname "$WORK"/backups/*/shop-dumps.*.copy)
	mv "$whole" "$WORK/aside"
	refused 'lacks /shop/dumps' dcos backup restore --yes /shop/dumps
	mv "$WORK/aside" "$whole"
	dcos backup restore --yes /shop/dumps
	eventually 30 is_on_btrfs /shop/rows
	has_orders 1,2,3
	grep old "$(files_of /shop/dumps)/dump"
	log_catches_up
}

test_a_saved_log_does_not_count_as_a_copy_in_the_quota() {
	dcos security org quotas set /shop --disk 700
	dcos volume resize /shop/rows 500MB
	dcos security org quotas delete /shop
}

test_unprotect_takes_the_slot_and_its_limit_back() {
	dcos volume unprotect --yes /shop/dumps
	eventually 20 sql_is "SELECT count(*), current_setting('max_slot_wal_keep_size') FROM pg_replication_slots" '0|-1'
}

run_tests
