#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What points, backups, rollbacks, clones and moves cost, beside rsync, restic, pg_basebackup and cp, on an ext4 of their own.
# The projects: 1 GB of uploads in 20,000 files, SQLite and PostgreSQL with 500 MB, 100,000 mails, and a log of 500 MB.
# PERCENT scales them, and KINDS and PARTS select some. The previous release, $RELEASED, runs first, for its pauses.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
: "${PERCENT:=100}" "${KINDS:=uploads sqlite postgres mail log}" "${PARTS:=backups point rollback clone moves}"
DISK=$WORK/state PEER=$WORK/state/peer HELPER="python3 -B $PWD/tests/bench/copies.py"
export RESTIC_REPOSITORY=$PEER/restic RESTIC_PASSWORD=made-up RESTIC_CACHE_DIR=$PEER/cache
e2e_before_end() {
	kill "$(<"$WORK/sshd.pid")"
	stop_cluster
	e2e_cluster=
	umount --lazy "$DISK"
	rm -f "$WORK/disk"
}

# ---- measuring ----

# Sets `seconds` and `pause`.
timed() {
	local figures
	sync -f "$DISK"
	figures=$($HELPER time "$(node_of "$volume")" "$port" "$@")
	read -r seconds pause <<<"$figures"
	echo "$seconds s, with a pause of $pause s: $*"
}
by_peer() { timed bash -ec "$1; sync -f $DISK"; } # SCRIPT: it ends with the copy on the disk, as ours does
least() { printf '%s\n' "$@" | sort -g | head -n 1; }
minus() { awk "BEGIN { print ($1 > $2 ? $1 - $2 : 0) }"; }
kb_of() { du -sk "$@" | awk '{ sum += $1 } END { print sum }'; }
warm() { tar -c -C "$data" . | wc -c; } # or whoever reads first would fill the cache for the others
row() { [ "$who" = released ] || figure "$kind: $1" "${@:2}" >&3; }
pause_row() { # WHAT
	[ "$who" = released ] && echo "$pause" >"$WORK/pause-$kind-$1" && return
	[ ! -e "$WORK/pause-$kind-$1" ] || row "pause of $1" "$pause" s 0.6.0 "$(<"$WORK/pause-$kind-$1")" '<= 1'
}

# ---- the projects ----

start_project() {
	volume=/shop/rows port=8000
	dcos volume create $volume --node a1
	if [ "$kind" = postgres ]; then
		port=5432
		start_shop
		sql "CREATE TABLE t AS SELECT i id, repeat(md5(i::text) || md5((-i)::text), 16) v FROM generate_series(1, 4300 * $PERCENT) i;
			CREATE UNIQUE INDEX ON t (id)"
		sql 'VACUUM (FREEZE, ANALYZE)' # or autovacuum changes every page between two backups
		sql CHECKPOINT
		echo 'host replication all all md5' >>"$(files_of $volume)${POSTGRES_DATA#"$POSTGRES_MOUNT"}/pg_hba.conf"
		sql 'SELECT pg_reload_conf()'
		dcos volume protect --yes --no-standby $volume
	else
		# The app keeps changing one file, so each pause reads that file again.
		project shop <<'END'
services:
  web:
    image: $BOX
    command: sh -c 'httpd -p 80; while /bin/busybox touch /data/busy; do sleep 0.2; done'
    stop_signal: SIGKILL
    restart: always
    ports: ["0.0.0.0:8000:80"]
    volumes: ["rows:/data"]
volumes: {rows: }
END
		up
		local seed=$DISK/seed/$who-$kind
		mv -f "$seed"/* "$(files_of $volume)"
	fi
	sed -i '/^services:/a\  front: {image: $BOX, stop_signal: SIGKILL, environment: [VERSION]}' compose.yaml
	VERSION=0 up --no-save-data --steady 0
	data=$(files_of $volume)/
}
# Sets `changed_kb`.
change() {
	if [ "$kind" = postgres ]; then
		changed_kb=$(sql "WITH u AS (UPDATE t SET v = md5(random()::text) || substr(v, 33) WHERE id IN
			(SELECT (random() * 4300 * $PERCENT)::int FROM generate_series(1, 6 * $PERCENT)) RETURNING 1) SELECT 8 * count(*) FROM u")
		sql CHECKPOINT
	else
		changed_kb=$($HELPER change "$kind" "$data")
	fi
}
release() { VERSION=$EPOCHREALTIME timed dcos compose up -d --steady 0 "$@"; }

# ---- the parts ----

# Sets `best`, the seconds of the fastest peer after a change.
peers_after_change() {
	local times=()
	by_peer "rsync -a --link-dest=$PEER/0 $data $PEER/1 || [ \$? = 24 ]" && times+=("$seconds")
	by_peer "restic -q backup $data" && times+=("$seconds")
	if [ "$kind" = postgres ]; then # the others give no consistent copy of it
		by_peer "pg_basebackup -c fast --no-manifest -h $(node_of $volume) -Ft -D $PEER/base" && times=("$seconds")
	fi
	best=$(least "${times[@]}")
	rm -rf "$PEER"/{1,base}
}
part_backups() {
	local ours before far
	[ "$kind" = postgres ] || warm
	timed dcos backup create
	if [ "$who" = ours ]; then
		[ "$kind" != postgres ] || timed dcos backup create --store "a1:$PEER/empty" # the other has a base backup
		ours=$seconds
		restic -q init
		by_peer "restic -q backup $data"
		row 'first backup' "$ours" s restic "$seconds" '<= 0.5'
		rsync -a "$data" "$PEER/0" || [ $? = 24 ]
		restic -q init -r "$PEER/far"
		restic -q -r "$PEER/far" backup "$DISK"/store/2*
	fi
	change
	before=$(kb_of "$DISK/store")
	timed dcos backup create
	pause_row 'a backup'
	[ "$who" = ours ] || return 0
	ours=$seconds far=$(kb_of "$PEER/far")
	du -kc "$DISK"/store/2* "$DISK"/store/[!2]* || true # for the log
	row 'growth of the store after 1 %' $(($(kb_of "$DISK/store") - before)) kB 'changed blocks' "$changed_kb" '<= 2'
	restic -q -r "$PEER/far" backup "$DISK/store/$(dcos backup list --json | jq -r '.[0].id')"
	row 'growth of a repository after 1 %' $(($(kb_of "$PEER/far") - far)) kB 'changed blocks' "$changed_kb" '<= 2'
	peers_after_change
	row 'backup after 1 %' "$ours" s 'the best peer' "$best" '<= 0.5'
}
part_point() {
	local without asks=(--save-data) # as 0.6.0 makes no point for a variable
	[ "$who $kind" != 'ours postgres' ] || asks=()
	dcos compose save-data on
	release --no-save-data
	without=$seconds
	change
	release "${asks[@]}"
	pause_row 'a point'
	row 'point after 1 %' "$(minus "$seconds" "$without")" s 'the best peer' "${best:-0}" '<= 0.5'
}
part_rollback() {
	local start
	timed sh -c 'dcos compose stop && dcos compose start'
	start=$pause
	change
	timed dcos compose rollback --with-data --yes --steady 0 "$(dcos compose releases --json | jq 'map(select(.point.of))[-1].point.of')"
	pause_row 'a rollback'
	row 'down in a rollback, beyond a restart' "$(minus "$pause" "$start")" s - - '<= 1'
	data=$(files_of $volume)/
}
part_clone() {
	local ours
	[ "$kind" = postgres ] || warm
	timed dcos compose clone shop staging --with-data --steady 0
	pause_row 'a clone'
	ours=$seconds
	dcos compose -p staging down -v --purge
	[ "$who" = ours ] || return 0
	by_peer "cp -a $data $PEER/cp"
	row clone "$ours" s 'cp -a' "$seconds" '<= 1'
	rm -r "$PEER/cp"
}
part_moves() {
	local ssh="ssh -F none -q -i $WORK/key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null" theirs=0
	[ "$who" = released ] || by_peer "rsync -aHAXS --numeric-ids -e '$ssh' $data 127.0.0.1:$PEER/moved || [ \$? = 24 ]"
	theirs=$seconds
	timed dcos volume move $volume a2
	pause_row 'a move'
	row move "$seconds" s 'rsync over ssh' "$theirs" '<= 0.6'
	[ "$who" = ours ] || return 0
	timed dcos volume move $volume a1
	row "move to its backups' node" "$seconds" s 'rsync over ssh, all of it' "$theirs" '<= 0.6'
}

# ---- the run ----

# Each project has a cluster of its own, so that no backup has the images of another.
measure() {
	stop_cluster || true # there is none at first
	rm -rf --one-file-system "$WORK"/{box,shop,postgres-image} "$PEER" "$DISK"/{a1,a2,m1,store}
	find "$DISK" -maxdepth 1 -type f -delete
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 2 --public-agents 0
	push_box
	[ "$kind" != postgres ] || push_postgres
	mkdir "$PEER"
	dcos backup schedule --store "a1:$DISK/store" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	start_project
	for part in $PARTS; do "part_$part"; done
}

mount_disk() {
	mount --mkdir -o loop,noinit_itable "$WORK/disk" "$DISK"
	losetup --direct-io=on "$(findmnt -no SOURCE "$DISK")"
}
# A copy reads files twice that are only minutes old, and no system call sets a ctime.
age_files() {
	find "$DISK" -type f -printf 'set_inode_field <%i> ctime 20200101\n' >"$WORK/ages"
	umount "$DISK"
	debugfs -w -f "$WORK/ages" "$WORK/disk" >/dev/null
	mount_disk
}
prepare() {
	truncate -s $((1000 + 140 * PERCENT))M "$WORK/disk"
	mke2fs -q -t ext4 -m 0 -i 8192 "$WORK/disk"
	mount_disk
	mkdir -p /run/sshd
	ssh-keygen -q -t ed25519 -N '' -f "$WORK/key"
	/usr/sbin/sshd -f /dev/null -h "$WORK/key" -o ListenAddress=127.0.0.1 -o "PidFile=$WORK/sshd.pid" \
		-o "AuthorizedKeysFile=$WORK/key.pub" -o StrictModes=no -o UsePAM=yes
	for kind in ${KINDS/postgres/}; do
		for who in ${RELEASED:+released} ours; do
			mkdir -p "$DISK/seed/$who-$kind"
			$HELPER fill "$kind" "$DISK/seed/$who-$kind" "$PERCENT"
		done
	done
	age_files
}

test_case 'the data is made' prepare
for kind in $KINDS; do
	[ -z "${RELEASED:-}" ] || who=released test_case "the previous release is measured with $kind" 'measure "$RELEASED"'
	who=ours test_case "this build is measured with $kind" 'measure "$E2E_BIN"'
done
