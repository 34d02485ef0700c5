#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Data that changes wholly each night fills a fifth of the ext4 disk that also has the store.
# The first case lasts half a minute for each of NIGHTS, which is 8 unless set.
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
e2e_before_end() {
	[ ! -e "$WORK/watcher" ] || kill "$(<"$WORK/watcher")"
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK"
	rm -f "$WORK/disk"
}

change_all() { head -c "$(<"$WORK/fifth")" /dev/urandom >"$(files_of /shop/files)/data"; }
watch_the_disk() { while sleep 0.1; do stat -f -c '%a %S' "$DISK"; done >>"$WORK/free"; }
never_reached_the_reserve() { # WHEN
	local least
	least=$(awk '{ print $1 * $2 }' "$WORK/free" | sort -n | sed -n 1p)
	awk -v when="$1" -v data="$(<"$WORK/fifth")" -v least="$least" \
		'BEGIN { printf "%s: the peak was %.1f times the data\n", when, 5 - least / data }' | tee -a "${FIGURES:-/dev/null}"
	[ "$least" -gt "$(reserve)" ]
	: >"$WORK/free"
}

test_nights_with_proofs_and_a_restore_never_reach_the_reserve() {
	start_nights
	truncate -s 256M "$WORK/disk"
	mke2fs -q -t ext4 -b 4096 -m 0 "$WORK/disk"
	mount --mkdir -o loop "$WORK/disk" "$DISK"
	echo $(($(disk avail) / 5)) >"$WORK/fifth"
	push_box
	dcos volume create /shop/files --node a1
	project shop <<'END'
services:
  web: {image: $BOX, init: true, volumes: ["files:/files"]}
volumes: {files: {}}
END
	up
	change_all
	dcos backup schedule --store "a1:$STORE_DIR" --passphrase-file "$WORK/pass" --restic "$REPOSITORY" \
		--history daily=7,weekly=4,monthly=12
	dcos backup prove --weekly off # so that each proof has ended before the next night
	watch_the_disk >/dev/null 2>&1 &
	echo $! >"$WORK/watcher"
	for day in $(seq "${NIGHTS:-8}"); do
		change_all
		night "$day"
		[ $((day % 7)) != 0 ] || dcos backup prove shop
		[ "$day" != 4 ] || dcos backup restore --yes /shop
	done
	never_reached_the_reserve "${NIGHTS:-8} nights"
	[ "$(local_backups)" = 1 ]
}

test_nor_does_a_restore_point() {
	cd "$WORK/shop"
	for id in $(dcos volume list --json | jq -r '.[] | select(.state == "TRASH").id'); do dcos volume remove --purge --yes "$id"; done
	sed -i 's/init: true/&, environment: [NEW=1]/' compose.yaml
	up --save-data
	dcos backup list shop | grep 'restore point .* rollback --with-data --before 2'
	change_all
	night $((${NIGHTS:-8} + 1))
	never_reached_the_reserve 'with a restore point'
}

# The data, its restore point and the last backup leave no room for the next one.
test_an_only_copy_stays_and_is_named() {
	only=$(newest_backup)
	dcos backup schedule --restic ''
	change_all
	leave_free $(($(<"$WORK/fifth") * 9 / 10))
	refused "\`dcos backup remove $only\` deletes it" dcos backup create | tee "$WORK/said"
	said 'a restore point has the only copy of an earlier /shop/files'
	[ -e "$STORE_DIR/$only/backup.json" ]
	rm "$DISK/filler"
}

test_a_small_restore_works_at_the_reserve() {
	echo small >"$(files_of /shop/files)/data"
	dcos backup create
	echo changed >"$(files_of /shop/files)/data"
	leave_free $(($(reserve) * 9 / 10))
	dcos backup restore --yes /shop
	grep -x small "$(files_of /shop/files)/data"
}

run_tests
