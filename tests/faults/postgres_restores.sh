#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A restore asks the database, and a backup that is weaker than promised says so.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/replace.sh
exec </dev/null
e2e_cluster=1

data() { echo "$(files_of /shop/rows)${POSTGRES_DATA#"$POSTGRES_MOUNT"}"; }
now() { date -u +%FT%T.%6NZ; }
log_catches_up() { eventually 30 log_is_after "${EPOCHREALTIME/./}"; }
restore() { dcos backup restore --yes /shop/rows "$@" 2>&1 | tee "$WORK/said"; }
history_dir() { echo "$WORK"/backups/log-*/"$(volume /shop/rows READY history)"; }
bases() { dcos backup list --json | jq -r '.[] | select(any(.volumes[]; .log_us > 0)).id'; }

test_a_dropped_database_returns() {
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --keep 1
	dcos compose protect --yes
	sql 'CREATE DATABASE "-odd näme"'
	sql 'INSERT INTO orders VALUES (1)'
	before=$(now)
	PGDATABASE=template1 sql 'DROP DATABASE shop WITH (FORCE)'
	log_catches_up
	restore --at "$before"
	said '^Checked /shop/rows: PostgreSQL has recovered'
	eventually 10 sql_is 'TABLE orders' 1
	log_catches_up
}

test_a_damaged_database_replaces_nothing_unless_forced() {
	map=$(data)/base/$(sql "SELECT oid FROM pg_database WHERE datname LIKE '-odd%'")/pg_filenode.map
	mv "$map" "$WORK/map"
	dcos backup create
	mv "$WORK/map" "$map"
	started=$(sql 'SELECT pg_postmaster_start_time()')
	refused "the database '-odd näme' does not answer" restore
	sql_is 'SELECT pg_postmaster_start_time()' "$started"
	restore --force --to /shop/damaged
	said 'not checked'
	dcos volume remove --yes /shop/damaged
}

test_a_slow_base_backup_keeps_its_slot_and_occupies_no_database() {
	sql "ALTER SYSTEM SET idle_session_timeout = '5s'"
	sql 'SELECT pg_reload_conf()'
	dcos volume export /shop/rows - | {
		head -c 1
		sql 'CREATE DATABASE other TEMPLATE postgres'
		sleep 6
		sql_is 'SELECT count(*) FROM pg_replication_slots WHERE temporary' 1
		wc -c
	}
}

test_a_failed_base_backup_is_a_problem_and_the_last_base_stays() {
	dcos backup create
	kept=$(bases)
	sed -i '/^local *replication/d' "$(data)/pg_hba.conf"
	sql 'SELECT pg_reload_conf()'
	refused 'but no base backup' dcos backup create
	eventually 10 has_problem backup-failed
	[ "$(bases)" = "$kept" ]
	echo 'local replication all md5' >>"$(data)/pg_hba.conf"
	sql 'SELECT pg_reload_conf()'
}

test_a_missing_segment_is_found_and_its_times_are_not_offered() {
	offers() { dcos backup list --json | jq -e --argjson at "$1" 'any(.[].volumes[]; .log_until_us > $at)'; }
	sql 'INSERT INTO orders VALUES (2)'
	written=${EPOCHREALTIME/./}
	segment=$(history_dir)/$(sql 'SELECT pg_walfile_name(pg_switch_wal())')
	sql 'INSERT INTO orders VALUES (3)'
	log_catches_up
	dcos backup verify
	offers "$written"
	dcos backup list 2>&1 | grep '^/shop/rows can return to any time from'
	rm "$segment"
	refused "${segment##*/} is missing" dcos backup verify
	not offers "$written"
	refused 'no longer has the segment' restore --at latest
	dcos backup create
	dcos backup verify
}

# As `rsync` copies a store: the segments, and then the head, which has moved on meanwhile.
test_a_store_that_was_copied_while_its_log_grew_names_the_time_that_it_reaches() {
	sql 'INSERT INTO orders VALUES (10)'
	log_catches_up
	cp -a "$WORK/backups" "$WORK/copy" || [ -d "$WORK/copy" ] # a head may be replaced meanwhile
	sql 'INSERT INTO orders VALUES (11)'
	log_catches_up
	cp "$(history_dir)/head" "$WORK"/copy/log-*/"$(volume /shop/rows READY history)"
	refused 'cut short' restore --store "a1:$WORK/copy" --at latest
	restore --store "a1:$WORK/copy" --at "$(grep -oP '`--at \K[^`]+' "$WORK/said")"
	eventually 10 sql_is 'SELECT max(id) FROM orders' 10
	log_catches_up
	dcos backup create
}

test_the_last_base_and_its_log_can_be_given_up() {
	old=$(history_dir)
	mapfile -t ids < <(bases)
	for id in "${ids[@]:1}"; do dcos backup remove --yes "$id"; done
	refused 'add --force' dcos backup remove --yes "${ids[0]}"
	dcos backup remove --yes --force "${ids[0]}"
	not compgen -G "$old/0*"
	log_catches_up
	restore --at latest --to /shop/again
	said '^Checked'
}

test_uploads_of_the_log_keep_the_index_of_the_repository() {
	dcos backup schedule --restic "$WORK/repository" --now
	sql 'INSERT INTO orders VALUES (4)'
	eventually 30 compgen -G "$WORK/backups/.restic-cache/*/index/*/*"
	eventually 30 copy_is OFF_SITE FOLLOWING
	dcos backup verify
}

test_the_lock_of_a_killed_restic_does_not_stop_the_uploads() {
	is_off_site() { dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
	mkfifo "$WORK/never"
	nsenter --uts --target "$(role_pid a1 agent)" restic -r "$WORK/repository" -p "$WORK/pass" key passwd --new-password-file "$WORK/never" &
	timeout 120 sh -c "exec 3>'$WORK/never'; kill -KILL $!" # restic has its lock when it opens that file
	not wait $!
	compgen -G "$WORK/repository/locks/*"
	sql 'INSERT INTO orders VALUES (5)'
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
}

test_a_backup_outlasts_a_stall_of_its_process() {
	has_ended() { expect 200 GET "/dcos/v1/volumes/operations/$id" && json .done; }
	has_begun() { expect 200 GET "/dcos/v1/volumes/operations/$id" && json '.lines | length > 0'; }
	expect 202 POST /dcos/v1/volumes/operations '{"type": "BACKUP_CREATE"}'
	id=$(jq -r .id "$WORK/body")
	eventually 20 has_begun
	job=$(pgrep -f "master-job .* $id")
	kill -STOP "$job"
	sleep 25
	kill -CONT "$job"
	eventually 30 has_ended
	json '.error == null'
}

test_a_changed_byte_of_a_backup_replaces_nothing() {
	mapfile -t ids < <(bases)
	started=$(sql 'SELECT pg_postmaster_start_time()')
	rot "$WORK/backups/${ids[0]}"/shop-rows.*.copy
	refused '; use another backup' restore --backup "${ids[0]}" | grep 'is damaged in its file'
	sql_is 'SELECT pg_postmaster_start_time()' "$started"
}

run_tests
