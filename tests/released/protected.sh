#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The release ($RELEASED) protects a database and files, and backs them up. This build takes over their copies, and restores
# what the release has saved.
# deep: it restores a database three times
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 2 --public-agents 0
}

write() { # NUMBER
	eventually 20 sql "INSERT INTO orders VALUES ($1)"
	echo "$1" >"$(files_of /shop/files)/note"
	date -u +%FT%T.%6NZ >"$WORK/time$1"
}
orders_are() { eventually 20 sql_is 'SELECT array_agg(id ORDER BY id) FROM orders' "{$1}"; }
note_is() { grep -x "$1" "$(files_of /shop/files)/note"; }
copies_catch_up() {
	eventually 40 log_is_after "${EPOCHREALTIME/./}"
	copy_catches_up /shop/rows
	copy_catches_up /shop/files
}
restore() {
	copies_catch_up
	dcos backup restore --yes "$@" | tee "$WORK/said"
	said '^Checked /shop/rows'
}

test_the_release_protects_and_saves() {
	run_with "$RELEASED"
	push_postgres
	start_shop
	add_app /shop/web "{$(sharing '"files"')}"
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --restic "$WORK/off-site" --cron '0 0 1 1 * 2150'
	dcos volume protect --yes /shop/rows
	dcos volume protect --yes /shop/files
	write 1
	dcos backup create
	dcos backup list --json | jq -er '.[0].id' >"$WORK/backup"
	write 2
	write 3
	copies_catch_up
}

test_this_build_switches_over_to_the_copies() {
	run_with "$E2E_BIN"
	copies_catch_up
	dcos backup verify
	for each in /shop/rows /shop/files; do
		next=$(copy_node $each)
		dcos volume takeover --yes $each
		is_on $each "$next"
	done
	orders_are 1,2,3
	note_is 3
}

test_the_log_of_both_builds_is_replayed_on_the_backup_of_the_release() {
	write 4
	write 5
	restore /shop/rows --at "$(<"$WORK/time4")"
	said "from the backup $(<"$WORK/backup")"
	orders_are 1,2,3,4
}

test_the_database_returns_to_a_time_before_the_upgrade() {
	restore /shop/rows --at "$(<"$WORK/time2")"
	orders_are 1,2
}

test_the_project_returns_from_off_site_and_stays_protected() {
	restore /shop --backup "$(<"$WORK/backup")" --store off-site
	orders_are 1
	note_is 1
	copies_catch_up
}

test_only_a_whole_backup_ends_the_way_back_and_says_so_once() {
	not compgen -G "$WORK/backups/*/*.copy"
	eventually 20 dcos backup create | grep 'upgrade --revert` refuses from now on'
	dcos backup create 2>&1 | tee "$WORK/said"
	not said revert
	restore /shop --store off-site
	note_is 1
}

run_tests
