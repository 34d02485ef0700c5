#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL has a standby although it also mounts dumps and an init script, which follow it.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

serves_on() { # NODE DUMP
	eventually 30 is_on /shop/dumps "$1"
	no_order_is_lost
	inside db cat /dumps/last | grep -x "$2"
	inside db cat /init.sql | grep -x 'SELECT 1'
}

test_the_plan_has_a_standby_and_names_the_loss() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	echo 'SELECT 1' >init.sql
	echo '{services: {db: {volumes: ["dumps:/dumps", "./init.sql:/init.sql"]}}, volumes: {dumps: }}' >compose.override.yaml
	up
	eventually 10 sql 'SELECT 1'
	dcos compose protect --yes | tee "$WORK/said"
	said 'standby +synchronous'
	said 'follows +/shop/dumps'
	dcos volume list | grep -E '^/shop/dumps +files .* following'
	dcos status | not grep Unprotected
	use_spare_door
	start_buyer
}

test_a_move_loses_no_file() {
	in_shop
	next=$(standby_node)
	echo one >"$(files_of /shop/dumps)/last"
	dcos volume move /shop/dumps | grep 'over to its standby'
	serves_on "$next" one
	eventually 30 copy_is STANDBY IN_SYNC
	eventually 20 dcos status
}

test_a_failover_takes_the_last_copy_and_keeps_the_old_files() {
	in_shop
	old=$(node_of /shop/rows) next=$(standby_node) files=$(files_of /shop/dumps)
	for word in three four two; do # each of the two trees gets a pass
		echo $word >"$files/last"
		copy_catches_up /shop/dumps
	done
	cut_off "$old"
	echo late >"$files/last"
	serves_on "$next" two
	reconnect "$old"
	dcos volume export "$(eventually 30 volume /shop/dumps UNKNOWN id)" - | tar -xO ./last | grep -x late
	copy_catches_up /shop/dumps
}

test_the_project_returns_to_a_time_and_the_dumps_to_a_later_one() {
	in_shop
	stop_buyer
	eventually 30 copy_is STANDBY IN_SYNC
	dcos backup schedule --store "$(door):$WORK/backups" --passphrase-file "$WORK/pass"
	eventually 30 copy_is LOG FOLLOWING
	for number in 1 2; do
		sql "INSERT INTO orders VALUES (-$number)"
		echo $number >"$(files_of /shop/dumps)/last"
		copy_catches_up /shop/dumps
		date -u +%FT%T.%6NZ >"$WORK/time$number"
	done
	dcos backup list | grep '^/shop/dumps can return to its snapshots since'
	dcos backup restore --yes /shop --at "$(<"$WORK/time1")" | tee "$WORK/said"
	said 'Restored /shop/dumps .* from a snapshot'
	said 'The volumes are .* apart'
	inside db cat /dumps/last | grep -x 1
	eventually 10 sql_is 'SELECT min(id) FROM orders' -1
	eventually 30 copy_is STANDBY IN_SYNC
	dcos backup restore --yes /shop/dumps --at "$(<"$WORK/time2")"
	inside db cat /dumps/last | grep -x 2
}

test_unprotect_removes_the_copies() {
	in_shop
	dcos compose unprotect --yes
	eventually 20 has_nothing_in copies
}

run_tests
