#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Copies within one node do not pass through the leader.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

log_catches_up() { eventually 30 log_is_after "${EPOCHREALTIME/./}"; }

test_images_and_a_dump_reach_the_store_directly() {
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	add_app /dumped "{$(mounting /dumped), labels: {DCOS_DUMP: \"head -c 20M /dev/zero\"}}"
	eventually 20 eval 'diff <(ls "$WORK/state/m1/registry/blobs") <(ls "$WORK/state/a1/registry/blobs")'
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	passes_leader_by 5 dcos backup create
	dcos backup verify
	[ "$(cat "$WORK"/backups/*/dumped.*.dump | wc -c)" = $((20 << 20)) ]
	mkdir "$WORK/images"
	dcos-node copies tar "$WORK"/backups/*/images.copy | tar -x -C "$WORK/images"
	diff -r "$WORK/images" "$WORK/state/a1/registry/blobs"
}

test_the_wal_is_saved_and_replayed_beside_its_database() {
	fill() {
		sql 'CREATE TABLE filler AS SELECT n, repeat(md5(n::text), 30) FROM generate_series(1, 40000) n'
		log_catches_up
	}
	dcos compose -p shop protect --yes
	log_catches_up
	passes_leader_by 5 fill
	passes_leader_by 5 dcos backup restore --yes /shop/rows --at latest --to /replayed | tee "$WORK/said"
	said '^Checked'
}

test_a_clone_of_the_database_is_made_in_place_unlike_an_export() {
	in_shop
	passes_leader_by 5 eval 'dcos compose clone shop staging --with-data && log_catches_up'
	eventually 20 eval '[ "$(dcos compose -p staging exec db psql -XqAt -U shop -c "SELECT count(*) FROM filler")" = 40000 ]'
	before=$(to_leader)
	dcos volume export /shop/rows - | wc -c
	[ $(($(to_leader) - before)) -gt 40 ]
}

test_a_segment_that_a_backup_ends_takes_no_room_for_its_zeros() {
	log_mb() { du -smc "$WORK"/backups/log-* | tail -n 1 | cut -f1; }
	before=$(log_mb)
	dcos backup create
	log_catches_up
	[ $(($(log_mb) - before)) -lt 8 ]
	sql 'INSERT INTO orders VALUES (7)'
	log_catches_up
	dcos backup restore --yes /shop/rows --at latest
	eventually 20 sql_is 'TABLE orders' 7
}

run_tests
