#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The disk of a node stops answering while its machine runs. A frozen file system stands for that.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
DISK=$WORK/state/a1/slave/volumes
e2e_before_end() {
	stop_buyer
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK"
	rm -rf "$WORK/disk" "$WORK"/state/*/slave/volumes/pools
}

test_a_database_and_files_are_protected_on_one_disk() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	truncate -s 4G "$WORK/disk"
	mke2fs -q -t ext4 -m 0 "$WORK/disk"
	mount --mkdir -o loop "$WORK/disk" "$DISK"
	dcos volume create /shop/rows --node a1
	dcos volume create /notes/files --node a1
	add_app /notes/web "{$(mounting /notes/files), cmd: \"while sleep 1; do date >>data/times; sync data/times; done\"}"
	push_postgres
	start_shop
	dcos compose protect --yes
	dcos volume protect --yes /notes/files
	use_spare_door
	start_buyer
	buyer_buys
}

test_both_are_taken_over_while_the_disk_hangs() {
	standby=$(standby_node) copy=$(copy_node /notes/files)
	mountpoint "$DISK"
	trap 'fsfreeze --unfreeze "$DISK"' EXIT
	fsfreeze --freeze "$DISK"
	eventually 20 runs_on "$standby"
	no_order_is_lost
	eventually 10 has_problem 'the node runs, but its disk has stopped answering[^"]*'
	timeout 120 dcos volume takeover --yes /notes/files
	is_on /notes/files "$copy"
	[ -s "$(files_of /notes/files)/times" ]
}

test_the_node_returns_with_its_disk() {
	eventually 30 volume /shop/rows TRASH id
	eventually 10 not has_problem node-lost
	eventually 40 copy_is STANDBY IN_SYNC
	copy_catches_up /notes/files
	no_order_is_lost
}

test_a_node_is_kept_if_no_copy_could_take_over() {
	complaints() { grep -c 'the disk of the volumes has stopped answering' "$WORK/state/a1/agent.log"; }
	complains_again() { [ "$(complaints)" -gt "$1" ]; }
	stop_buyer
	dcos volume move /notes/files a1
	eventually 20 is_on_btrfs /notes/files
	copy_catches_up /notes/files
	dcos volume unprotect --yes /shop/rows
	before=$(complaints)
	cut_off "$(copy_node /notes/files)"
	trap 'fsfreeze --unfreeze "$DISK"' EXIT
	fsfreeze --freeze "$DISK"
	eventually 20 complains_again "$before"
	sleep 6 # nothing may happen, so there is no event to wait for
	is_on /notes/files 192.168.65.111
}

run_tests
