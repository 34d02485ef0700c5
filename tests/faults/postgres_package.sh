#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package postgresql is protected in a cluster with one master, so its standby is asynchronous.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

in_app() { dcos task exec "$(dcos marathon task list --json "$1" | jq -er '.[0].id')" psql -XqAt -v ON_ERROR_STOP=1 -U postgres -c "$2"; }
sql() { in_app /postgresql "$1"; }
follows() { eventually 40 copy_is STANDBY FOLLOWING /postgresql; }

test_a_cancelled_protect_leaves_the_database_as_it_was() {
	start_cluster --agents 3 --public-agents 0
	push_postgres
	dcos package install postgresql --yes --wait --options "{\"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}, \"service\": {\"cpus\": 0.5}}"
	eventually 10 sql 'CREATE TABLE orders (id int)'
	dcos volume protect --dry-run /postgresql | grep 'asynchronous on'
	expect 202 POST /dcos/v1/volumes/operations '{"type": "PROTECT", "volume": "/postgresql"}'
	operation=$(jq -er .id "$WORK/body")
	eventually 20 sql_is 'SHOW ssl' on
	dcos volume cancel "$operation" | grep 'stays unprotected'
	is_plain() { dcos volume list --json | jq -e 'all(.protection == "NONE" and (.name | startswith("/postgresql-") | not) or .state == "TRASH")'; }
	eventually 30 is_plain
	sql_is "SELECT current_setting('ssl'), count(*) FROM pg_replication_slots" 'off|0'
}

test_the_plan_of_a_project_has_the_packages_of_its_group() {
	dcos compose -p board -f - up -d <<<"services: {web: {image: '$POSTGRES_IMAGE', scale: 0}}"
	dcos package install postgresql --yes --wait --app-id /board/stats --options "{\"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}, \"service\": {\"cpus\": 0.1}}"
	eventually 10 in_app /board/stats 'SELECT 1'
	dcos compose -p board protect --dry-run | grep /board/stats
	dcos package uninstall postgresql --yes --app-id /board/stats
}

test_a_move_to_the_standby_is_a_switchover() {
	sql "ALTER SYSTEM SET max_slot_wal_keep_size = '64MB'"
	sql 'SELECT pg_reload_conf()'
	dcos volume protect --yes /postgresql
	old=$(node_of /postgresql) next=$(node_of /postgresql-standby/data)
	sql 'INSERT INTO orders VALUES (1)'
	dcos volume move /postgresql "$next" | grep 'Switching'
	sql_is 'SELECT count(*) FROM orders' 1
	follows
	runs_on "$old" /postgresql-standby/data
	eventually 10 reserved_disks "[$(volume /postgresql READY size_mb)]"
}

test_a_store_that_is_away_costs_a_gap_but_not_the_disk() {
	spare=$(dcos node list --json | jq -r '.[] | select(.type == "agent").hostname' |
		grep -vxF -e "$(node_of /postgresql)" -e "$(node_of /postgresql-standby/data)")
	dcos backup schedule --store "$spare:$WORK/store" --passphrase-file "$WORK/pass"
	eventually 40 copy_is LOG FOLLOWING /postgresql
	cut_off "$spare"
	eventually 20 has_problem log-behind
	in_gap=$(date -u +%FT%TZ)
	slot_is_lost() {
		sql 'INSERT INTO orders VALUES (0); SELECT pg_switch_wal(); CHECKPOINT'
		sql_is "SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'dcos_log'" lost
	}
	eventually 20 slot_is_lost
	reconnect "$spare"
	eventually 40 copy_is LOG FOLLOWING /postgresql
	refused 'has a gap from' dcos backup restore --yes /postgresql --at "$in_gap"
}

test_a_restore_under_a_new_name_runs_by_itself() {
	sql 'DELETE FROM orders WHERE id = 0'
	before=$(date -u +%FT%T.%6NZ)
	sql 'INSERT INTO orders VALUES (2)'
	dcos backup restore --yes /postgresql --at "$before" --to /earlier/rows
	add_app /earlier/db "{cmd: null, mem: 256, env: {PGDATA: \"/rows/pgdata\"}, networks: [{mode: \"container/bridge\"}],
		container: {type: \"DOCKER\", docker: {image: \"$POSTGRES_IMAGE\"},
			volumes: [{containerPath: \"/rows\", mode: \"RW\", external: {provider: \"dcos\", name: \"/earlier/rows\"}}]}}"
	eventually 20 in_app /earlier/db 'INSERT INTO orders VALUES (3)'
	[ "$(in_app /earlier/db 'SELECT array_agg(id ORDER BY id) FROM orders')" = '{1,3}' ]
}

test_an_asynchronous_standby_takes_over_only_by_command() {
	follows
	old=$(node_of /postgresql) next=$(node_of /postgresql-standby/data)
	sql 'INSERT INTO orders VALUES (4)'
	eventually 10 sql_is 'SELECT flush_lsn = pg_current_wal_lsn() FROM pg_stat_replication' t
	cut_off "$old"
	eventually 20 has_problem takeover-needed
	refused 'has a standby' dcos backup restore --yes
	refused 'volume takeover /postgresql' dcos backup restore /postgresql
	eventually 10 explains /postgresql 'dcos volume takeover /postgresql:'
	dcos volume takeover --yes /postgresql | grep 'Commits after .* are lost'
	runs_on "$next" /postgresql
	sql_is 'SELECT max(id) FROM orders' 4
	reconnect "$old"
	follows
}

test_the_log_is_kept_from_the_oldest_scheduled_backup_on() {
	eventually 40 copy_is LOG FOLLOWING /postgresql
	histories=("$WORK"/store/log-*/*)
	[ ${#histories[@]} = 3 ] # the gap and the takeover have each begun one
	first=$(find "${histories[2]}" -name '0*' ! -name '*.history' | sort | head -1)
	sql 'INSERT INTO orders VALUES (5); SELECT pg_switch_wal()'
	dcos backup schedule --cron '* * * * *' --keep 1
	eventually 40 test ! -e "${histories[0]}" -a ! -e "${histories[1]}" -a ! -e "$first"
	dcos backup schedule --cron '0 3 * * *'
	sql 'INSERT INTO orders VALUES (6)'
	eventually 20 dcos backup restore --yes /postgresql --at latest
	eventually 20 sql_is 'SELECT max(id) FROM orders' 6
}

run_tests
