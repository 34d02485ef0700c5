#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A protected PostgreSQL of MB=2000 is restored until it answers a query, and so is the same database by pgBackRest with its
# defaults. Both read their backup from this disk, and replay a little WAL.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer pgbackrest pgbackrest || exit
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
MB=${MB:-2000} DATA=/run/disk/data
BACKREST=(/run/disk/pgbackrest --stanza=shop "--pg1-path=$DATA" --repo1-path=/run/disk/repository --log-level-file=off --lock-path=/run/disk/locks)
LOGIN=(--pg1-user=shop --pg1-socket-path=/run/disk)

as_postgres() { setpriv --reuid postgres --regid postgres --clear-groups env -C / HOME=/run/disk "$@" 3>&-; }
peer_server() { as_postgres pg_ctl -D $DATA -t 600 -o '-k /run/disk -h "" -c shared_buffers=16MB -c hot_standby=off' "$1"; }
peer_sql() { psql -XqAt -h /run/disk -c "$1"; }
e2e_before_end() {
	[ ! -e $DATA/postmaster.pid ] || peer_server stop
	umount -l /run/disk
}

# Rows of 1 kB, which gzip shrinks to a seventh.
fill() {
	sql "CREATE TABLE filler AS SELECT n, repeat(encode(sha512(int4send(n)) || sha512(int4send(-n)), 'hex'), 4) AS words
		FROM generate_series(1, $MB * 128 * 7) n; CHECKPOINT"
}
LATER='INSERT INTO orders SELECT generate_series(1, 100000)'
has_later_rows() { [ "$("$1" 'SELECT count(*) FROM orders')" = 100000 ]; } # CLIENT

back_up_with_peer() {
	install -d -o postgres "$WORK/peer"
	mount --mkdir --bind "$WORK/peer" /run/disk
	cp "$PEERS/pgbackrest/usr/bin/pgbackrest" /run/disk
	mkdir $DATA
	dcos-node copies tar "$WORK"/backups/*/shop-rows.*.copy | tar -x -C $DATA
	printf "archive_mode = on\narchive_command = '%s archive-push %%p'\n" "${BACKREST[*]}" >$DATA/postgresql.auto.conf
	chown -R postgres: $DATA
	peer_server start
	eventually 20 as_postgres "${BACKREST[@]}" "${LOGIN[@]}" stanza-create
	as_postgres "${BACKREST[@]}" "${LOGIN[@]}" --start-fast --archive-timeout=300 backup
	peer_sql "$LATER"
	peer_server stop
	du -sm $DATA/base /run/disk/repository
}

restore_ours() {
	dcos backup restore --yes /shop/rows --at "$wanted" | tee "$WORK/said"
	said ^Checked
	eventually 20 has_later_rows sql
}
restore_theirs() {
	as_postgres "${BACKREST[@]}" restore
	peer_server start
	eventually 20 has_later_rows peer_sql
}

timed() { # WHOSE
	local start
	sync -f "$WORK"
	find "$WORK/backups" /run/disk/repository -type f -size +1M -exec dd if={} iflag=nocache count=0 status=none ';'
	start=$(now_ms)
	"restore_$1"
	echo $(($(now_ms) - start)) | tee -a "$WORK/$1"
	uptime
}

measure() {
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	fill
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	dcos compose protect --yes
	sql "$LATER"
	wanted=$(date -u +%FT%T.%6NZ)
	back_up_with_peer
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	dcos backup schedule --pause # or a base backup would follow each restore, and slow the peer
	for _ in $(seq "${ROUNDS:-2}"); do
		rm -r $DATA
		timed theirs
		peer_server stop
		timed ours
	done
	figure "restore of $MB MB until the first query" "$(median <"$WORK/ours")" ms \
		"$(/run/disk/pgbackrest version)" "$(median <"$WORK/theirs")" '<= 1.2 x' >&3
}

test_case 'the restores are measured' measure
