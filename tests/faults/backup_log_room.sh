#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A small disk has the store of a database's WAL. The WAL goes on at the reserve, and takes room only for its own window.
# shellcheck disable=SC2016
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/nights.sh
exec </dev/null
e2e_cluster=1
DISK=$WORK/disk
STORE_DIR=$DISK/store
e2e_before_end() {
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK"
}

is_off_site() { dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
order() { # NUMBER
	sql "INSERT INTO orders VALUES ($1)"
	sql 'SELECT pg_switch_wal()'
	date -u +%FT%T.%6NZ >"$WORK/after$1"
	eventually 20 log_is_after "${EPOCHREALTIME/./}"
}

test_the_log_gets_off_site_at_the_reserve() {
	mount --mkdir -t tmpfs -o size=1g,mode=755 disk "$DISK"
	date_restic
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	dcos backup schedule --store "$STORE_DIR" --passphrase-file "$WORK/pass" --restic "$REPOSITORY"
	dcos backup prove --weekly off
	dcos compose protect --yes --no-standby
	eventually 10 dcos backup create
	leave_free $(($(reserve) * 9 / 10))
	order 0
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
	rm "$DISK/filler"
}

test_the_log_has_its_own_window_and_keeps_its_base() {
	refused 'is not a history' dcos backup schedule --history daily=1,wal=0
	dcos backup schedule --keep 1 --history daily=1,wal=2 | grep '2 days of WAL'
	for day in 1 2 3 4 5; do
		night $day
		order $day
	done
	[ "$(snapshots --tag scheduled | wc -l)" -le 2 ]
	refused 'no longer has the segment' dcos backup restore --yes /shop/rows --at "$(<"$WORK/after0")"
	dcos backup restore --yes /shop/rows --at "$(<"$WORK/after3")"
	eventually 20 sql_is 'SELECT max(id) FROM orders' 3
}

run_tests
