#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup takes room only for what has changed, and with reflinks a freeze reads no large file.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
e2e_cluster=1
disk=$WORK/disk volumes=$WORK/state/a1/slave/volumes
e2e_before_end() { umount -ql "$volumes" "$disk"; rm "$disk.image"; }

used_mb() { sync -f "$disk"; df --output=used -m "$disk" | tail -n 1; }
back_up() { dcos backup create --store "a1:$disk/store" --passphrase-file "$WORK/pass"; }
newest_copy() { find "$disk/store" -name 'data.*.copy' | sort | tail -n 1; }

test_a_volume_of_64_mb_is_backed_up() {
	mkdir "$disk" "$WORK/files"
	truncate -s 1G "$disk.image"
	mkfs.xfs -q -m reflink=1 "$disk.image"
	mount -o loop "$disk.image" "$disk"
	echo secret >"$WORK/pass"
	start_cluster --agents 1 --public-agents 0
	for name in b d f h; do head -c 16000001 /dev/urandom >"$WORK/files/$name"; done
	tar -c -C "$WORK/files" . | dcos volume import /data -
	back_up
}

test_small_changes_that_shift_every_file_take_little_room() {
	files=$(files_of /data)
	for name in a c e; do head -c 700 /dev/urandom >"$files/$name"; done
	echo more >>"$files/b"
	echo change | dd of="$files/f" bs=1 seek=5000000 conv=notrunc status=none
	before=$(used_mb)
	back_up
	[ $(($(used_mb) - before)) -le 4 ]
}

test_the_newer_backup_is_whole_without_the_older_one() {
	dcos backup remove --yes --store "a1:$disk/store" "$(find "$disk/store" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | sed -n 1p)"
	dcos backup verify --store "a1:$disk/store"
	dcos backup restore --yes --store "a1:$disk/store" /data --to /restored
	diff -r "$(files_of /data)" "$(files_of /restored)"
}

test_other_programs_read_the_archive_of_a_copy() {
	dcos-node copies tar "$(newest_copy)" >"$WORK/copy.tar"
	for reader in 'tar -x' 'busybox tar -x' 'python3 -m tarfile -e /dev/stdin'; do
		dir=$(mktemp -d)
		(cd "$dir" && $reader) <"$WORK/copy.tar" 2>&1 | not grep -i -e pax -e error
		diff -r "$(files_of /data)" "$dir"
	done
}

# The stage lasts while the client does not read.
test_a_busy_file_is_shared_during_the_freeze() {
	for name in /data /restored; do dcos volume remove $name; done
	mkdir "$disk/volumes"
	mount --bind "$disk/volumes" "$volumes"
	add_app /db "{$(mounting /rows), cmd: \"while sleep 0.1; do date +%s%N | dd of=data/table conv=notrunc status=none; done\"}"
	table=$(files_of /rows)/table
	eventually 10 test -s "$table"
	head -c 64M /dev/urandom >>"$table"
	is_shared() { filefrag -v "$volumes"/incoming/*/*/table | grep shared; }
	dcos volume export /rows - | { eventually 10 is_shared >&2 && tar -xO ./table; } | cmp -i 20 - "$table"
	back_up
	dcos-node copies tar "$disk"/store/*/rows.*.copy | tar -xO ./table | cmp -i 20 - "$table"
}

run_tests
