#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A second copy of MariaDB: its age, and its cost beside the same database unprotected. Then the pause of a backup.
# DURATION is of each measurement, and SIZES_MB are those of the backups.
# ONLY=backups measures only those, without a copy on a second node, in half the room.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/volumes.sh
. tests/lib/databases.sh
. tests/lib/second_copy.sh
: "${DURATION:=60}" "${SIZES_MB:=1024 10240}"
DISK=$WORK/state/a1/slave/volumes
e2e_before_end() {
	stop_cluster >&2
	eventually 10 umount "$DISK"
	rm -rf "$WORK"/{disk,store}
}

sql() { dcos task exec /mariadb mariadb -S /tmp/socket -u root -N test --delimiter=// -e "$1"; }
# Commits changes of random rows for DURATION, and prints their number a second.
load() { # RATE
	sql "BEGIN NOT ATOMIC SET @n = 0, @begun = unix_timestamp(sysdate(6));
		WHILE unix_timestamp(sysdate(6)) < @begun + $DURATION DO
			SET @n = @n + 1, @id = ceil(rand() * 200000);
			UPDATE accounts SET balance = balance + 1 WHERE id = @id;
			DO sleep(greatest(0, @begun + @n / $1 - unix_timestamp(sysdate(6))));
		END WHILE; SELECT round(@n / $DURATION); END"
}
written_mb() {
	sync -f "$(files_of /mariadb)/" "$DISK"
	awk '{ print int($7 / 2048) }' "/sys/dev/block/$(mountpoint -d "$DISK")/stat"
}
writes_of_load() {
	local before
	before=$(written_mb)
	load 40 >&2
	echo $(($(written_mb) - before))
}

# The volume has a disk of its own, whose writes can be counted.
start_database() {
	start_database_cluster
	truncate -s 40G "$WORK/disk"
	mke2fs -q -t ext4 -E lazy_itable_init,lazy_journal_init "$WORK/disk"
	mount --mkdir -o loop,noinit_itable "$WORK/disk" "$DISK"
	dcos volume create /mariadb --node a1
	add_database mariadb /mariadb
	database_writes mariadb
	sql 'CREATE TABLE accounts (id INT PRIMARY KEY) SELECT seq AS id, 0 AS balance, repeat(md5(seq), 6) AS filler FROM seq_1_to_200000'
} >&2

measure_copy() {
	local plain_mb plain_rate ours
	plain_mb=$(writes_of_load) plain_rate=$(load 1000000)
	dcos volume protect --yes /mariadb >&2
	database_writes mariadb >&2
	copy_catches_up /mariadb >&2
	while sleep 0.5; do copy_field /mariadb 'behind_us / 1e6'; done >"$WORK/ages" &
	ours=$(writes_of_load)
	kill $!
	figure 'age of the copy at 40 transactions a second, at most' "$(percentile 100 <"$WORK/ages")" s - - '<= 15'
	figure "written to the volume's disk in $DURATION s of that" "$ours" MB unprotected "$plain_mb" -
	ours=$(load 1000000)
	figure 'transactions of one client' "$ours" 1/s unprotected "$plain_rate" -
}

# The longest time between two commits of a client that commits ten times a second.
measure_backup() { # MB
	local files from
	files=$(files_of /mariadb)
	while [ "$(du -sm "$files/" | cut -f1)" -lt "$1" ]; do
		cat "$WORK/noise" >>"$files/filler"
		sync "$files/filler"
	done
	[ "${ONLY:-}" = backups ] || eventually 200 copy_is_after /mariadb "${EPOCHREALTIME/./}"
	from=$(acknowledged mariadb)
	dcos backup create >&2
	database_writes mariadb >&2
	figure "pause for a backup of a protected volume of $1 MB" \
		"$(tail -n "+$from" "$WORK/logs/mariadb" | awk 'NR > 1 { print ($2 - last) / 1000 } { last = $2 }' | percentile 100)" s - - '<= 1'
}

(
	set -e
	shopt -s inherit_errexit
	start_database
	if [ "${ONLY:-}" = backups ]; then dcos volume protect --yes --no-standby /mariadb >&2; else measure_copy; fi
	head -c 128M /dev/urandom >"$WORK/noise"
	echo 'several words' >"$WORK/pass"
	dcos backup schedule --store "a2:$WORK/store" --passphrase-file "$WORK/pass" >&2
	for size in $SIZES_MB; do measure_backup "$size"; done
)
