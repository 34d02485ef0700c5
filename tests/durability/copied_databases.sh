#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# MariaDB and Valkey are protected, moved and taken over while they write.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/databases.sh
. tests/lib/second_copy.sh
e2e_cluster=1
DATABASES=(mariadb valkey)

sql() { dcos task exec /mariadb mariadb -S /tmp/socket -u root -N test -e "$1"; }
mariadb_is_sound() {
	dcos task exec /mariadb mariadb-check -S /tmp/socket -u root --all-databases --extended >"$WORK/check"
	grep '^test.ledger  *OK$' "$WORK/check"
	not grep -iE '^error|corrupt' "$WORK/check"
	[ "$(sql 'SELECT count(*) = max(n) FROM ledger')" = 1 ]
}
valkey_is_sound() {
	local dir
	dir=$(mktemp -d)
	dcos volume export /valkey - | tar -xC "$dir"
	build/deps/programs/valkey/bin/valkey-check-aof "$dir/appendonlydir/appendonly.aof.manifest" | grep 'All AOF files and manifest are valid'
}

test_protect_and_a_move_lose_no_row() {
	start_database_cluster
	for program in "${DATABASES[@]}"; do
		dcos volume create "/$program" --node a1
		add_database "$program" "/$program"
		database_writes "$program"
		dcos volume protect --yes --failover "/$program"
		database_writes "$program"
		dcos volume move "/$program"
		database_writes "$program"
		"${program}_is_sound"
	done
}

test_the_copy_has_every_row_from_before_its_stated_time() {
	local -A least
	for program in "${DATABASES[@]}"; do
		copy_catches_up "/$program"
		as_of_ms=$(($(copy_field "/$program" as_of_us) / 1000))
		least[$program]=$(awk -v ms="$as_of_ms" '$2 < ms { row = $1 } END { print row }' "$WORK/logs/$program")
	done
	node_down 192.168.65.112
	truncate -s 0 "$WORK"/logs/*
	for program in "${DATABASES[@]}"; do
		eventually 30 is_on "/$program" 192.168.65.111
		database_writes "$program"
		[ "$(awk 'NR == 1 { print $1 }' "$WORK/logs/$program")" -gt "${least[$program]}" ]
		"${program}_is_sound"
	done
}

run_tests
