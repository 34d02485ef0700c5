#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Second copies with small or full disks, disks that go back in time, restores, and nodes without btrfs.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
DISK=$WORK/state/a1/slave/volumes
e2e_before_end() {
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK" /dev/loop-control
	rm -rf "$WORK"/{disk,earlier} "$WORK"/state/*/slave/volumes/pools
}

is_unprotected() { [ "$(volume "$1" READY protection)" = NONE ]; }
fill_disk() {
	fallocate -l "$(($(df --output=avail -m "$DISK" | tail -1) - 8))M" "$DISK/filler"
	not dd if=/dev/zero of="$DISK/filler" bs=4k oflag=append conv=notrunc
}
pool_is_beyond() { [ "$(df --output=size -m "$(files_of /shop/files)/" | tail -1)" -gt "$1" ]; }

test_obstacles_are_found_before_anything_stops() {
	start_cluster --agents 3 --public-agents 0
	truncate -s 5G "$WORK/disk"
	mke2fs -q -t ext4 -m 0 "$WORK/disk"
	mount --mkdir -o loop "$WORK/disk" "$DISK"
	dcos volume create /shop/rows 500 --node a1
	add_shop
	writer=$(writers)
	fallocate -l 4G "$DISK/filler"
	refused 'free some space there' dcos volume protect --yes /shop/rows
	rm "$DISK/filler"
	mount --bind /dev/null /usr/bin/btrfs
	refused 'install the package btrfs-progs' dcos volume protect --yes /shop/rows
	umount /usr/bin/btrfs
	dcos security org quotas set /shop --disk 700
	refused 'quota of group /shop' dcos volume protect --yes /shop/rows
	dcos security org quotas delete /shop
	[ "$(writers)" = "$writer" ]
}

test_an_interrupted_protect_leaves_the_volume_as_it_was() {
	path=$(files_of /shop/rows)
	for sign in "$DISK/pools/*" "$path/../../live-*"; do
		expect 202 POST /dcos/v1/volumes/operations '{"type": "PROTECT", "volume": "/shop/rows"}'
		job=$(eventually 5 pgrep -f "master-job .* $(jq -r .id "$WORK/body")")
		eventually 10 compgen -G "$DISK/pools/*"
		kill -STOP "$job"
		eventually 10 compgen -G "$sign"
		kill -KILL "$job"
		eventually 20 is_unprotected /shop/rows
		not is_on_btrfs /shop/rows
		eventually 10 has_nothing_in pools
		no_row_is_lost
	done
}

test_the_pool_grows_and_a_full_disk_beneath_it_loses_nothing() {
	dcos volume protect --yes /shop/rows
	files=$(files_of /shop/files) writer=$(writers) home=$(node_of /shop/rows)
	fallocate -l 200M "$files/large"
	eventually 10 pool_is_beyond 1150
	rm "$files/large"
	fill_disk
	head -c 50M /dev/urandom | tee "$files/large" | sha256sum >"$WORK/sum"
	sync "$files/large"
	copy_catches_up /shop/rows
	[ "$(writers)" = "$writer" ]
	node_down "$home"
	btrfs check --check-data-csum --force "$DISK"/pools/*/disk
	node_up "$home"
	eventually 20 shop_is_on "$home"
	no_row_is_lost
	sha256sum <"$files/large" | cmp - "$WORK/sum"

	refused 'No space left' dd if=/dev/zero of="$files/large" bs=1M conv=fsync
	rm "$files/large"
	eventually 20 dd if=/dev/zero of="$files/large" bs=1M count=50 conv=fsync
	no_row_is_lost
	copy_catches_up /shop/rows
	rm "$DISK/filler" "$files/large"
}

test_an_import_without_room_for_its_protection_stops_nothing() {
	writer=$(writers)
	fallocate -l "$(($(df --output=avail -m "$DISK" | tail -1) - 800))M" "$DISK/filler"
	trap 'rm "$DISK/filler"' EXIT
	dcos volume export /shop/files "$WORK/files.tar"
	refused 'nothing was stopped: server 192.168.65.111: its disk has' dcos volume import --yes /shop/files "$WORK/files.tar"
	[ "$(writers)" = "$writer" ]
	is_on_btrfs /shop/files
}

test_a_subvolume_in_a_volume_is_backed_up_and_reported() {
	files=$(files_of /shop/files)
	mkdir "$files/deep"
	btrfs subvolume create "$files/deep/own"
	echo hidden >"$files/deep/own/file"
	dcos volume export /shop/files - | tar -xO ./deep/own/file | grep hidden
	eventually 20 has_problem "[^\"]*lacks the btrfs subvolume 'deep/own'[^\"]*"
	refused 'lacks the btrfs subvolume' dcos volume takeover --yes /shop/files
	dcos volume unprotect --yes /shop/files
	dcos volume protect --yes /shop/files
	grep hidden "$(files_of /shop/files)/deep/own/file"
}

test_a_pool_that_could_not_be_mounted_returns_by_itself() {
	home=$(node_of /shop/rows) pool=$(readlink "$(files_of /shop/rows)" | sed 's|/top/.*||')
	node_down "$home"
	mv "$pool"/{disk,aside}
	node_up "$home"
	eventually 20 volume /shop/rows MISSING id
	mv "$pool"/{aside,disk}
	eventually 20 shop_is_on "$home"
	no_row_is_lost
}

test_a_copy_that_is_ahead_is_not_overwritten() {
	home=$(node_of /shop/rows) next=$(copy_node /shop/rows)
	node_down "$home"
	cp -a --sparse=always "$DISK" "$WORK/earlier"
	node_up "$home"
	eventually 20 shop_is_on "$home"
	ledger_writes
	mark_row
	for node in "$next" "$home"; do
		copy_catches_up /shop/rows
		dcos volume move /shop/rows "$node"
	done
	copy_catches_up /shop/rows
	node_down "$home"
	rm -r "${DISK:?}"/*
	cp -a "$WORK/earlier/." "$DISK"
	node_up "$home"
	eventually 20 has_problem '[^"]*has gone back in time; the copy on[^"]*'
	has_writers 0
	refused 'is newer than the volume' dcos volume protect --yes --no-standby /shop/rows
	{ dcos status --json || true; } | jq -er '[.. | .run? | strings | select(test("takeover"))][0]' | sh
	shop_is_on "$next"
	ledger_has_the_mark
	forget_lost_rows
}

test_the_protection_lasts_through_a_restore_and_a_move_to_a_third_node() {
	echo 'several words' >"$WORK/pass"
	dcos backup schedule --store "a3:$WORK/store" --passphrase-file "$WORK/pass"
	dcos backup create
	rm "$(files_of /shop/files)/upload"
	dcos backup restore --yes /shop/files
	eventually 20 is_on_btrfs /shop/files
	copy_catches_up /shop/files
	third=$(dcos node list --json | jq -r '.[] | select(.type == "agent").hostname' | grep -vxF -e "$(node_of /shop/rows)" -e "$(copy_node /shop/rows)")
	dcos volume move /shop/rows "$third"
	eventually 20 is_on_btrfs /shop/files
	copy_catches_up /shop/files
	eventually 10 shop_is_on "$third"
	ledger_has_the_mark
}

test_a_new_service_joins_its_volumes_into_one_copy() {
	dcos volume create /shop/other --node "$(node_of /shop/rows)"
	dcos volume protect --yes /shop/other
	add_app /shop/mail "({$(sharing '"files", "other"')} | .container.volumes += [{containerPath: \"spool\", mode: \"RW\", persistent: {size: 8}}])"
	echo letter >"$(files_of /shop/mail:spool)/inbox"
	copy_catches_up /shop/mail:spool
	next=$(copy_node /shop/rows)
	dcos volume takeover --yes /shop/mail
	is_on /shop/mail:spool "$next"
	is_on /shop/other "$next"
	grep letter "$(files_of /shop/mail:spool)/inbox"
}

test_removed_volumes_return_from_the_trash() {
	dcos marathon group remove --force --wait /shop
	dcos volume remove --yes /shop/rows
	dcos volume remove --yes /shop/files
	dcos volume remove --yes /shop/other
	eventually 10 has_nothing_in copies
	dcos volume restore --yes /shop/rows
	empty_the_trash
	is_unprotected /shop/rows
	ledger_has_the_mark
	dcos volume remove --yes /shop/rows
	empty_the_trash
	eventually 10 has_nothing_in pools
}

test_without_btrfs_the_copier_keeps_the_copy() {
	mount --bind /dev/null /dev/loop-control
	: >"$WORK/acknowledged"
	add_shop
	writer=$(writers)
	dcos volume protect --yes /shop/rows | tee "$WORK/plan"
	grep 'changed files, each minute at best .*no loop devices' "$WORK/plan"
	[ "$(writers)" = "$writer" ]
	dcos volume move /shop/rows
	no_row_is_lost
	mark_row
	copy_catches_up /shop/rows
	next=$(copy_node /shop/rows)
	node_down "$(node_of /shop/rows)"
	eventually 20 copy_state_is /shop/rows UNDECIDED
	dcos volume takeover --yes /shop/rows
	shop_is_on "$next"
	ledger_has_the_mark
}

test_a_single_node_has_snapshots_for_its_backups() {
	stop_cluster
	umount /dev/loop-control
	eventually 10 umount "$DISK"
	rm -r "$WORK"/{state,acknowledged}
	start_cluster --agents 1 --public-agents 0
	add_ledger
	refused 'needs a copy on a second server' dcos volume protect --yes --failover /shop/db
	dcos volume protect --yes /shop/db
	is_on_btrfs /shop/db:data
	no_row_is_lost
	dcos volume unprotect --yes /shop/db
	no_row_is_lost
}

run_tests
