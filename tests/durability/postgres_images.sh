#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Other images of PostgreSQL are protected, fail over and return to a time. Both have conda-forge's PostgreSQL 17.
needs_static=1
POSTGRES_PREFIX=$(realpath build/deps/programs/postgis)
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { stop_buyer; }

# The user, paths and tools of postgres:17-alpine, without its bash. The C library is glibc, with no locale.
push_alpine() {
	local tree=$WORK/postgres-image
	rm -rf "$tree"
	copy_postgres
	cd "$tree"
	cp -al ".$POSTGRES_PREFIX/." usr/local
	rm -r ".$POSTGRES_PREFIX"/{bin,lib} usr/sbin var/run
	ln -s /usr/local/lib ".$POSTGRES_PREFIX/lib" # the server remembers where its modules were installed
	mkdir -p run/postgresql
	ln -s ../run var/run
	cp "$E2E_TOP/build/deps/peers/gosu/usr/sbin/gosu" usr/local/bin
	sed -i '/^service/d; s/999/70/g' etc/{passwd,group}
	sed -i 's|/usr/sbin/chroot --userspec=999:999 /|gosu postgres|; s/999/70/g; s/initdb --/initdb --no-locale --/' usr/local/bin/docker-entrypoint.sh
	echo "unix_socket_directories = '/var/run/postgresql'" >>usr/local/share/postgresql.conf.sample
	build_postgres -e LANG=en_US.utf8
}

protect_shop() {
	dcos compose protect --yes
	use_spare_door
	start_buyer
	buyer_buys
}
fail_over() {
	local old next
	old=$(node_of /shop/rows) next=$(standby_node)
	cut_off "$old"
	eventually 20 runs_on "$next"
	no_order_is_lost
	stop_buyer
	reconnect "$old"
	eventually 30 copy_is STANDBY IN_SYNC
}
undo() { # STATEMENT
	local before
	before=$(date -u +%FT%T.%6NZ)
	sql "$1"
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	dcos backup restore --yes /shop/rows --at "$before"
	start_buyer
	no_order_is_lost
	stop_buyer
}

add_places() { sql "INSERT INTO places SELECT n, ARRAY[n, 1, 2], ST_Point(n, n) FROM generate_series($1, $2) n"; }
index_finds() { # INDEX CLAUSE ID
	sql "SET enable_seqscan = off; EXPLAIN SELECT id FROM places $2" | grep "$1"
	sql_is "SET enable_seqscan = off; SELECT id FROM places $2" "$3"
}
indexes_find() { # ID
	index_finds by_meaning "ORDER BY meaning <-> '[$1.1, 1, 2]' LIMIT 1" "$1"
	index_finds by_spot "WHERE ST_DWithin(spot, ST_Point($1.1, $1), 0.5)" "$1"
}

test_a_cluster_with_three_voters_and_a_store() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass"
}

test_pgvector_and_postgis_fail_over() {
	push_postgres "$POSTGRES_PREFIX"/lib/{vector,postgis-3}.so
	start_shop
	sql 'CREATE EXTENSION vector; CREATE EXTENSION postgis; CREATE TABLE places (id int, meaning vector(3), spot geometry)'
	add_places 1 300
	protect_shop
	sql 'CREATE INDEX by_meaning ON places USING hnsw (meaning vector_l2_ops); CREATE INDEX by_spot ON places USING gist (spot)'
	add_places 301 600
	fail_over
	indexes_find 150
	indexes_find 450
}

test_pgvector_and_postgis_return_to_a_time() {
	add_places 601 900
	undo 'DROP EXTENSION vector, postgis CASCADE'
	for id in 150 450 750; do indexes_find $id; done
}

test_the_database_goes_to_the_trash_and_its_standby_ends() {
	all_is_trash() { dcos volume list --json | jq -e 'any(.name == "/shop/rows") and all(.state == "TRASH")'; }
	eventually 30 copy_is STANDBY IN_SYNC
	dcos compose -p shop down -v
	eventually 20 all_is_trash
	eventually 10 refused 'does not exist' dcos marathon app show /shop/db-standby
	dcos volume remove --purge --yes /shop/rows
}

test_alpine_fails_over() {
	rm -rf "$WORK"/{shop,door,acknowledged}
	POSTGRES_IMAGE+=-alpine
	push_alpine
	start_shop
	[ "$(inside db sh -c 'command -v pg_basebackup')" = /usr/local/bin/pg_basebackup ]
	protect_shop
	[ "$(stat -c %u:%g "$(files_of /shop/db-standby)/PG_VERSION")" = 70:70 ]
	fail_over
}

test_alpine_returns_to_a_time() {
	undo 'DROP TABLE orders'
}

test_the_standby_of_alpine_is_rebuilt_elsewhere_when_its_node_is_gone() {
	eventually 30 copy_is STANDBY IN_SYNC
	use_spare_door
	agent=$(volume /shop/db-standby READY agent_id)
	start_buyer
	node_down "$(standby_node)"
	dcos node decommission "$agent" <<<yes
	eventually 30 runs_on "$(door)" /shop/db-standby
	eventually 30 copy_is STANDBY IN_SYNC
	no_order_is_lost
	stop_buyer
}

run_tests
