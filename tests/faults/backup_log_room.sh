#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A small disk has the store, a database's WAL and the images of its node. What gives way when it fills, and what goes on.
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
has_local_backups() { [ "$(local_backups)" = "$1" ]; }
has_unused_image() { dcos-node image ls --store-dir "$DISK/images" | grep unused; }
order() { # NUMBER
	sql "INSERT INTO orders VALUES ($1)"
	sql 'SELECT pg_switch_wal()'
	date -u +%FT%T.%6NZ >"$WORK/after$1"
	eventually 20 log_is_after "${EPOCHREALTIME/./}"
}

test_unused_images_go_before_a_local_backup() {
	mount --mkdir -t tmpfs -o size=1g,mode=755 disk "$DISK"
	date_restic
	start_cluster --agents 1 --public-agents 0 --role-flag "agent.store-dir=$DISK/images"
	push_postgres
	start_shop
	dcos backup schedule --store "$STORE_DIR" --passphrase-file "$WORK/pass" --restic "$REPOSITORY"
	dcos backup prove --weekly off
	dcos compose protect --yes --no-standby
	eventually 10 dcos backup create
	dcos backup create
	before=$(local_backups)
	mkdir "$WORK/unused"
	head -c 200M /dev/zero | tr '\0' x >"$WORK/unused/file"
	dcos-node image build -t unused:1 --store-dir "$DISK/images" "$WORK/unused"
	has_unused_image
	leave_free $(($(disk size) / 10 + 20 * 1024 * 1024))
	dcos backup create
	not has_unused_image
	has_local_backups $((before + 1))
}

test_the_leader_makes_room_between_two_backups() {
	leave_free $(($(disk size) / 12))
	eventually 40 has_local_backups 1
	dcos backup list | grep 'off site'
}

test_the_log_gets_off_site_at_the_reserve() {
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
	refused '' dcos backup restore --yes /shop/rows --at "$(<"$WORK/after0")"
	dcos backup restore --yes /shop/rows --at "$(<"$WORK/after3")" | tee "$WORK/said"
	said 'Fetching /shop/rows .* from off site'
	eventually 20 sql_is 'SELECT max(id) FROM orders' 3
}

run_tests
