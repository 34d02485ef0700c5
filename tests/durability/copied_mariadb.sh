#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# MariaDB is protected, moved and taken over while it writes.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/databases.sh
. tests/lib/second_copy.sh
e2e_cluster=1

sql() { dcos task exec /mariadb mariadb -S /tmp/socket -u root -N test -e "$1"; }
is_sound() {
	dcos task exec /mariadb mariadb-check -S /tmp/socket -u root --all-databases --extended >"$WORK/check"
	grep '^test.ledger  *OK$' "$WORK/check"
	not grep -iE '^error|corrupt' "$WORK/check"
	[ "$(sql 'SELECT count(*) = max(n) FROM ledger')" = 1 ]
}

test_protect_and_a_move_lose_no_row() {
	start_database_cluster
	add_database mariadb /mariadb
	database_writes mariadb
	dcos volume protect --yes --failover /mariadb
	database_writes mariadb
	dcos volume move /mariadb
	database_writes mariadb
	is_sound
}

test_the_copy_has_every_row_from_before_its_stated_time() {
	copy_catches_up /mariadb
	next=$(copy_node /mariadb) as_of_ms=$(($(copy_field /mariadb as_of_us) / 1000))
	node_down "$(node_of /mariadb)"
	least=$(awk -v ms="$as_of_ms" '$2 < ms { row = $1 } END { print row }' "$WORK/logs/mariadb")
	: >"$WORK/logs/mariadb"
	eventually 30 is_on /mariadb "$next"
	database_writes mariadb
	[ "$(awk 'NR == 1 { print $1 }' "$WORK/logs/mariadb")" -gt "$least" ]
	is_sound
}

run_tests
