#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One ext4 disk has a project's data, its restore points and its backups, and there is no copy off site.
# The data is 15 % of the disk, and 5 % of its blocks change each day. NIGHTS=60 DISK_MB=20480 is a real server's life.
# shellcheck disable=SC2016
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/compose.sh
. tests/lib/nights.sh
exec </dev/null
e2e_cluster=1

DISK=$WORK/state/a1/slave/volumes
STORE_DIR=$DISK/store
DISK_MB=${DISK_MB:-256}
NIGHTS=${NIGHTS:-9}
DATA_BYTES=$((DISK_MB * 1048576 * 15 / 100))
e2e_before_end() {
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK"
	rm -f "$WORK/disk"
}

change() { # PERCENT
	python3 - "$(files_of /shop/files)/data" "$1" <<'END'
import os, random, sys
fd = os.open(sys.argv[1], os.O_WRONLY)
blocks = os.fstat(fd).st_size // 4096
for block in random.sample(range(blocks), blocks * int(sys.argv[2]) // 100):
    os.pwrite(fd, os.urandom(4096), block * 4096)
END
}
sum() { sha256sum <"$(files_of "$1")/data"; }
back_up() { # [DAY]: nobody asks for the sums of those that --keep deletes
	dcos backup create
	[ "${1:-$NIGHTS}" -le $((NIGHTS - 7)) ] || sum /shop/files >"$WORK/sum-$(newest_backup)"
	[ "$(disk avail)" -gt $(($(disk size) / 10)) ]
}
release() { # DAY: its point leaves the weekly reading of all files to the backup
	local point saved_us read_us
	DAY=$1 up --save-data --steady 0 --wait-timeout 20m
	point=$(dcos volume show --json /shop/files | jq -er 'map(select(.point)) | max_by(.removed_us).id')
	read -r saved_us read_us < <(od -An -td8 -j24 -N16 "$DISK/trash/$point/copy/index")
	[ "$read_us" -lt "$saved_us" ]
}
empty_trash() {
	local id
	for id in $(dcos volume list --json | jq -r '.[] | select(.state == "TRASH").id'); do dcos volume remove --purge --yes "$id"; done
	eventually 20 not compgen -G "$DISK/removed/*"
}
oldest_is_right() {
	local id
	id=$(dcos backup list --json | jq -er '.[-1].id')
	dcos-node copies tar "$STORE_DIR/$id"/shop-files.*.copy | tar -xO ./data | sha256sum | cmp - "$WORK/sum-$id"
}

test_every_night_succeeds_and_costs_what_has_changed() {
	start_nights
	truncate -s "${DISK_MB}M" "$WORK/disk"
	mke2fs -q -t ext4 -b 4096 -m 0 "$WORK/disk"
	mount --mkdir -o loop "$WORK/disk" "$DISK"
	losetup --direct-io=on "$(findmnt -no SOURCE "$DISK")" # or a large disk is cached twice
	push_box
	dcos volume create /shop/files --node a1
	project shop <<'END'
services:
  web: {image: $BOX, stop_signal: SIGKILL, environment: [DAY], volumes: ["files:/files"]}
volumes: {files: {}}
END
	DAY=0 up
	head -c $DATA_BYTES /dev/urandom >"$(files_of /shop/files)/data"
	dcos backup schedule --store "a1:$STORE_DIR" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	dcos backup prove --weekly off
	back_up 0
	for day in $(seq "$NIGHTS"); do
		set_days "$day"
		change 5
		[ $((day % 3)) != 1 ] || release "$day"
		back_up "$day"
		[ $((day % 7)) != 0 ] || dcos backup prove shop
		echo "night $day: $(disk used) bytes are used" >>"${FIGURES:-/dev/null}"
	done
	[ "$(local_backups)" = 7 ]
	[ "$(du -sB1 --exclude=cluster "$DISK" | cut -f1)" -lt $((DATA_BYTES * 3)) ]
	oldest_is_right
	not has_problem backups-cut
	dcos backup list 2>&1 | grep '^The complete backups reach back 6 days'
}

test_a_rollback_has_its_files_ready_before_the_services_stop() {
	cd "$WORK/shop"
	saved=$(sum /shop/files)
	before=$(((NIGHTS + 2) / 3 + 1))
	DAY=last up --save-data --steady 0
	change 5
	task=$(dcos task -q web)
	point=$(dcos volume show --json /shop/files | jq -r 'map(select(.point)) | max_by(.removed_us).id')
	cp "$DISK/trash/$point/copy/index" "$WORK/index"
	truncate -s 0 "$DISK/trash/$point"/copy/index*
	refused 'its index is damaged. No data was replaced' dcos compose rollback --with-data --yes
	[ "$(dcos task -q web)" = "$task" ]
	cp "$WORK/index" "$DISK/trash/$point/copy/index"
	dcos compose rollback --with-data --yes "$before"
	[ "$(sum /shop/files)" = "$saved" ]
	not compgen -G "$DISK/trash/*/ready"
	not compgen -G "$DISK/trash/*/today"
	empty_trash
}

test_old_backups_give_way_to_new_ones_but_not_the_last_proved() {
	dcos backup prove shop
	proved=$(newest_backup)
	for _ in 1 2 3 4 5 6; do
		change 100
		back_up
	done
	[ "$(local_backups)" -lt 7 ]
	[ -e "$STORE_DIR/$proved/backup.json" ]
	oldest_is_right
	eventually 5 has_problem backups-cut
}

test_old_backups_give_way_to_a_restore_but_not_the_one_that_it_reads() {
	dcos backup schedule --keep 20
	dcos backup remove --yes "$(dcos backup list --json | jq -er '.[-1].id')" # the proved one
	change 100
	back_up
	read=$(dcos backup list --json | jq -er '.[-1].id') before=$(local_backups)
	leave_free $DATA_BYTES
	dcos backup restore --yes /shop/files --backup "$read" 2>&1 | grep 'Room is short, so the old backup'
	rm "$DISK/filler"
	sum /shop/files | cmp - "$WORK/sum-$read"
	[ "$(local_backups)" = $((before - 1)) ] # no more than it needs
	[ -e "$STORE_DIR/$read/backup.json" ]
	empty_trash
}

test_an_old_backup_gives_way_to_a_move() {
	dcos volume create /guest --node a2
	head -c $DATA_BYTES /dev/urandom | tee "$(files_of /guest)/data" | sha256sum >"$WORK/guest"
	leave_free $DATA_BYTES
	dcos volume move /guest a1 2>&1 | grep 'Room is short, so the old backup'
	rm "$DISK/filler"
	sum /guest | cmp - "$WORK/guest"
	dcos volume remove --yes /guest
	empty_trash
	for _ in 1 2; do
		change 100
		back_up
	done
}

test_an_old_backup_gives_way_to_a_new_point() {
	cd "$WORK/shop"
	newest=$(newest_backup) before=$(local_backups)
	change 70
	leave_free $((DATA_BYTES / 2))
	DAY=a up --save-data --steady 0
	rm "$DISK/filler"
	[ "$(local_backups)" -lt "$before" ]
	[ -e "$STORE_DIR/$newest/backup.json" ]
	dcos volume remove --purge --yes "$(dcos volume show --json /shop/files | jq -er '.[] | select(.point).id')"
}

test_a_backup_that_has_not_fitted_makes_room_and_goes_on() {
	change 50
	for _ in 1 2; do back_up; done # so the next one is expected to be as small
	change 100
	leave_free $DATA_BYTES
	dcos backup create | grep 'Room is short, so the old backup'
	rm "$DISK/filler"
	dcos backup verify
}

test_an_old_point_gives_way_to_a_backup() {
	cd "$WORK/shop"
	for id in $(dcos backup list --json | jq -r '.[1:][].id'); do dcos backup remove --yes "$id"; done
	for day in d e; do
		change 100
		DAY=$day up --save-data --steady 0
	done
	leave_free $(($(disk size) / 12))
	dcos backup create | grep 'Room is short, so the restore point of /shop/files'
	rm "$DISK/filler"
	dcos volume show --json /shop/files | jq -e 'map(select(.point)) | length == 1'
	dcos compose rollback --with-data --dry-run
	dcos volume remove --purge --yes "$(dcos volume show --json /shop/files | jq -r '.[] | select(.point).id')"
}

test_no_backup_goes_for_one_that_can_never_fit() {
	change 20
	for _ in 1 2; do back_up; done
	before=$(dcos backup list --json | jq -r '.[].id')
	dcos volume create /huge --node a2
	head -c "${DISK_MB}M" /dev/urandom >"$(files_of /huge)/data"
	eventually 60 eval '[ "$(volume /huge READY used_bytes)" -ge $((DISK_MB << 20)) ]'
	refused 'is incomplete: /huge' dcos backup create
	for id in $before; do [ -e "$STORE_DIR/$id/backup.json" ]; done
}

run_tests
