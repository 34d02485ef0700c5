#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A protected PostgreSQL under planned work, lost copies and disks that go back in time.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { stop_buyer; }

lose_both() { # at the same moment, so that the standby stays recorded as in sync
	cut_off "$1"
	cut_off "$2"
	node_down "$1"
	node_down "$2"
}
in_sync() { eventually 40 copy_is STANDBY IN_SYNC; }

test_a_database_is_protected_while_it_is_written_to() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	start_buyer
	dcos backup schedule --store "$(node_of /shop/rows):$WORK/store" --passphrase-file "$WORK/pass" --restic "$WORK/repository"
	dcos compose protect --yes
	use_spare_door
	no_order_is_lost
}

test_replication_needs_its_password_and_tls() {
	replicate() { psql -Xw "host=$(door) user=dcos_standby replication=true sslmode=$1" -c IDENTIFY_SYSTEM; }
	refused 'password authentication failed' replicate require
	refused pg_hba.conf replicate disable
}

keepers() { pgrep -f master-job; } # the test has a pid namespace of its own
waiting_is_over() { [ "$(wc -l <"$WORK/crowd")" -gt 0 ]; }

test_commits_go_on_although_clients_have_taken_all_connections() {
	local lost n
	lost=$(standby_node)
	stop_buyer
	: >"$WORK/crowd"
	trap 'echo >>"$WORK/crowd"' EXIT # or a failure would leave the clients spinning
	# shellcheck disable=SC2046
	kill -STOP $(keepers)
	cut_off "$lost"
	for n in $(seq 40); do
		until sql "INSERT INTO orders VALUES (100 + $n)" && echo >>"$WORK/crowd"; do waiting_is_over && break || sleep 0.2; done 2>/dev/null &
	done
	eventually 10 refused 'too many clients' sql 'SELECT 1'
	sql_sessions() { pgrep -f '^postgres: shop postgres .local'; }
	{ sql_sessions || :; } | xargs -r kill # they end anyway once the leader gives its keepers up
	eventually 10 not sql_sessions
	eventually 10 refused 'too many clients' sql 'SELECT 1'
	# shellcheck disable=SC2046
	kill -KILL $(keepers)
	eventually 20 waiting_is_over
	reconnect "$lost"
	in_sync
	start_buyer
	no_order_is_lost
}

test_a_drain_switches_over_and_the_old_primary_follows() {
	old=$(node_of /shop/rows) next=$(standby_node)
	sql "ALTER SYSTEM SET work_mem = '7MB'"
	sql 'SELECT pg_reload_conf()'
	dcos node drain --dry-run "$old" | grep 'switches over to its standby'
	dcos node drain --wait --yes "$old"
	runs_on "$next"
	no_order_is_lost
	sql_is 'SHOW work_mem' 7MB
	dcos node reactivate "$old"
	in_sync
	[ "$(standby_node)" = "$old" ]
	not volume /shop/rows TRASH id
}

test_an_update_keeps_the_protection() {
	in_shop
	CONNECTIONS=40 up
	no_order_is_lost
	standby_has() { dcos marathon app show /shop/db-standby | grep "$1"; }
	eventually 20 standby_has max_connections=40
	in_sync
}

test_the_standby_follows_a_limit_that_was_lowered_while_it_was_away() {
	in_shop
	node=$(standby_node)
	node_down "$node"
	CONNECTIONS=25 up
	eventually 20 sql_is 'SHOW max_connections' 25
	node_up "$node"
	in_sync
	dcos marathon app show /shop/db-standby | grep max_connections=40
	no_order_is_lost
}

test_writes_go_on_without_the_standby() {
	node=$(standby_node)
	cut_off "$node"
	eventually 20 sql_is 'SHOW synchronous_standby_names' ''
	no_order_is_lost
	reconnect "$node"
	in_sync
}

test_a_primary_whose_disk_went_back_does_not_start() {
	use_spare_door
	old=$(node_of /shop/rows) next=$(standby_node) files=$(files_of /shop/rows)
	dcos volume export /shop/rows "$WORK/earlier.tar"
	buyer_buys
	lose_both "$old" "$next"
	rm -r "$files"
	mkdir "$files"
	tar -xpf "$WORK/earlier.tar" -C "$files"
	node_up "$old"
	eventually 30 has_problem takeover-needed
	explains /shop/db 'must be compared with its standby'
	node_up "$next"
	eventually 30 runs_on "$next"
	no_order_is_lost
	in_sync
}

test_copies_that_cannot_be_compared_wait_for_a_command() {
	use_spare_door
	old=$(node_of /shop/rows) next=$(standby_node)
	lose_both "$old" "$next"
	node_up "$next"
	eventually 30 has_problem takeover-needed
	dcos status | tee "$WORK/status" || :
	remedy=$(grep -o "dcos volume takeover --yes /shop/rows $next" "$WORK/status" | head -1)
	eventually 20 $remedy
	no_order_is_lost
	node_up "$old"
	in_sync
}

test_the_log_returns_from_off_site_when_the_store_is_gone() {
	stop_buyer
	eventually 20 copy_is LOG FOLLOWING
	sql 'INSERT INTO orders VALUES (1)'
	before=$(date -u +%FT%T.%6NZ)
	sql 'DROP TABLE orders'
	dropped_us=${EPOCHREALTIME/./}
	is_off_site() { dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $dropped_us)"; }
	eventually 30 is_off_site
	dcos backup schedule --pause
	rm -r "$WORK/store"
	dcos backup restore --yes /shop/rows --at "$before" | grep 'from off site'
	eventually 20 sql 'INSERT INTO orders VALUES (2)'
	sql_is 'SELECT count(*) FROM orders WHERE id < 10' 2
	eventually 10 has_problem log-behind
	dcos backup schedule --resume
	start_buyer
	no_order_is_lost
	stop_buyer
	eventually 30 copy_is LOG FOLLOWING
}

test_unprotect_takes_everything_back() {
	in_shop
	in_sync
	dcos compose unprotect --yes
	sql_is "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_roles WHERE rolname LIKE 'dcos%')
		+ (SELECT count(*) FROM pg_file_settings WHERE name ~ '^(ssl|max_slot|synchronous|primary)')" 0
	sql 'INSERT INTO orders VALUES (3)'
	refused 'does not exist' dcos marathon app show /shop/db-standby
}

test_protect_fails_if_no_base_backup_can_be_made() {
	in_shop
	inside db sh -c "echo 'exit 1' >$POSTGRES_PREFIX/bin/pg_basebackup" # the plan would find a missing one
	refused 'stays unprotected' timeout 400 dcos compose protect --yes --no-standby | grep 'base backup has failed.*pg_basebackup'
	eventually 20 sql_is 'SELECT count(*) FROM pg_replication_slots' 0
}

run_tests
