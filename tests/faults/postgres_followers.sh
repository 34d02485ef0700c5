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

got=$WORK/got RECEIVERS=$PWD/tests/lib/alert_receivers.py
mkdir -p "$got"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null

serves_on() { # NODE DUMP
	eventually 30 is_on /shop/dumps "$1"
	no_order_is_lost
	inside db cat /dumps/last | grep -x "$2"
	inside db cat /init.sql | grep -x 'SELECT 1'
}

status_has() { { dcos status || true; } | grep -- "$1"; }
snapshots_on() { echo "$WORK/state/$(short_name "$1")/slave/volumes/incoming/earlier"; } # NODE
has_snapshot_of() { grep -qx "$2" "$1"/*/backup-at-*/*/last; }                           # DIRECTORY DUMP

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
	said 'up to 1.0 GB for snapshots'
	dcos volume list | grep -E '^/shop/dumps +files .* following'
	dcos status | not grep Unprotected
	use_spare_door
	start_buyer
}

test_a_move_loses_no_file_and_is_a_problem_until_they_are_copied_anew() {
	in_shop
	next=$(standby_node)
	echo one >"$(files_of /shop/dumps)/last"
	# The new copy takes as long as nobody opens this pipe, which stands for a slow disk.
	now=${EPOCHREALTIME/./}
	entries=("$(snapshots_on "$next")"/*)
	slow=$(snapshots_on "$(node_of /shop/rows)")/${entries[0]##*/}/backup-at-$now-$now
	mkdir -p "$slow"
	mkfifo "$slow/about"
	dcos volume move /shop/dumps | grep 'over to its standby'
	serves_on "$next" one
	eventually 30 copy_is STANDBY IN_SYNC
	eventually 10 status_has 'may start this volume empty'
	rm "$slow/about" 3<>"$slow/about"
	eventually 20 dcos status
}

test_a_failover_takes_the_last_copy_and_keeps_the_old_files() {
	in_shop
	old=$(node_of /shop/rows) next=$(standby_node) files=$(files_of /shop/dumps)
	for word in three four two; do # each of the two trees gets a pass
		echo $word >"$files/last"
		copy_catches_up /shop/dumps
	done
	/usr/bin/python3 "$RECEIVERS" 192.168.65.1 "$got" 2>/dev/null &
	receivers=$!
	trap 'kill $receivers' EXIT
	eventually 5 dcos alert add --calm --name calm http://192.168.65.1:8900/calm
	cut_off "$old"
	echo late >"$files/last"
	serves_on "$next" two
	eventually 40 grep 'lost: no acknowledged commit, but perhaps the last writes to .*/shop/dumps' "$got/calm"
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
	dcos backup list 2>&1 | grep '^/shop/dumps can return to its snapshots since'
	dcos backup restore --yes /shop --at "$(<"$WORK/time1")" | tee "$WORK/said"
	said 'Restored /shop/dumps .* from a snapshot .*not at one instant'
	said 'The volumes are .* apart'
	inside db cat /dumps/last | grep -x 1
	eventually 10 sql_is 'SELECT min(id) FROM orders' -1
	eventually 30 copy_is STANDBY IN_SYNC
	dcos backup restore --yes /shop/dumps --at "$(<"$WORK/time2")"
	inside db cat /dumps/last | grep -x 2
}

test_snapshots_keep_their_bound() {
	in_shop
	copy_catches_up /shop/dumps
	disk=$(snapshots_on "$(standby_node)") files=$(files_of /shop/dumps)
	mount -t tmpfs -o size=10m snapshots "$disk"
	for number in 3 4 5; do
		printf '%1200000s\n%s\n' '' $number >"$WORK/large"
		mv "$WORK/large" "$files/last"
		eventually 30 has_snapshot_of "$disk" $number
	done
	eventually 10 not has_snapshot_of "$disk" 3
	has_snapshot_of "$disk" 4
	umount --lazy "$disk"
}

test_unprotect_removes_the_copies() {
	in_shop
	dcos compose unprotect --yes
	eventually 20 has_nothing_in copies
}

run_tests
