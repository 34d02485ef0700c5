#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# How soon writes resume after a fault, and whether load alone causes a takeover. LOAD_SECONDS=0 leaves the load out.
# Each fault strikes our primary and Patroni's at once: they share the disk of a1. Patroni has no watchdog device.
. tests/lib/bench.sh
. tests/lib/patroni.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_patroni || exit
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
export PGSSLMODE=disable
DISK=$WORK/state/a1 A1=192.168.65.111 A2=192.168.65.112
LOAD_SECONDS=${LOAD_SECONDS:-900} PATIENCE_SECONDS=75

e2e_before_end() {
	! mountpoint -q "$DISK" || fsfreeze --unfreeze "$DISK"
	stop_buyer
	stop_patronis
	stop_cluster
	umount --lazy /run/disk/{1,2} /run/peer "$DISK"
	stop_cluster # the first one gives up at the dead disk
	findmnt -rno TARGET | grep -F "$WORK/state/" | sort -r | xargs -r umount --lazy
} >/dev/null 2>&1

set_up() {
	truncate -s 20G "$WORK/disk"
	mke2fs -q -t ext4 -m 0 -E lazy_itable_init,lazy_journal_init "$WORK/disk"
	mount --mkdir -o loop,noinit_itable,errors=remount-ro "$WORK/disk" "$DISK"
	start_cluster --masters 3 --agents 2 --public-agents 0
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	dcos compose protect --yes
	echo $A2 >"$WORK/door"
	install -d -o postgres {"$DISK","$WORK"}/patroni
	mount --mkdir --bind "$DISK/patroni" /run/disk/1
	mount --mkdir --bind "$WORK/patroni" /run/disk/2
	mount --mkdir --bind "$PEERS/patroni" /run/peer
}

make_whole() { # NAME
	stop_patronis
	eventually 40 copy_is STANDBY IN_SYNC
	runs_on $A1 || dcos volume takeover --yes /shop/rows $A1
	start_patronis "$1"
	eventually 40 copy_is STANDBY IN_SYNC
}

# Prints nothing if no write succeeds in time.
seconds_until_write() { # SINCE-MS HOST:PORT...
	local server end=$((SECONDS + PATIENCE_SECONDS))
	while [ $SECONDS -lt $end ]; do
		for server in "${@:2}"; do
			timeout 1 "$POSTGRES_PREFIX/bin/psql" -Xq "postgresql://$server/postgres" -c "CREATE TABLE t$SRANDOM ()" 2>/dev/null || continue
			awk -v ms=$(($(now_ms) - $1)) 'BEGIN { printf "%.1f\n", ms / 1000 }'
			return
		done
		sleep 0.1
	done
}

measure_fault() { # FUNCTION AIM
	local start writer ours theirs peer=Patroni
	make_whole "$1"
	"$1"
	start=$(now_ms)
	seconds_until_write "$start" 127.0.0.{1,2}:6432 >"$WORK/theirs" &
	writer=$!
	ours=$(seconds_until_write "$start" $A2:5432)
	wait $writer
	theirs=$(<"$WORK/theirs")
	[ -n "$ours" ]
	[ -n "$theirs" ] || peer="Patroni: none in $PATIENCE_SECONDS s"
	eventually 10 runs_on $A2
	figure "writes resume after a ${1//_/ }" "$ours" s "$peer" "${theirs:--}" "$2" >&3
}

power_cut() {
	cut_off $A1
	kill -KILL "$(<"$WORK/p1.pid")"
}

hung_database() {
	hang_database
	hang_database 'postgres -D /run/disk/1'
}

hung_disk() { mountpoint "$DISK" && fsfreeze --freeze "$DISK"; }
read-only_disk() { mountpoint "$DISK" && mount -o remount,abort "$DISK"; } # what ext4 does after an error

measure_load() {
	local directory ours theirs loads=()
	make_whole load
	start_buyer
	for _ in $(seq $((2 * $(nproc)))); do
		timeout "$LOAD_SECONDS" sha256sum /dev/zero &
		loads+=($!)
	done
	for directory in "$DISK" "$WORK"; do
		timeout "$LOAD_SECONDS" env -C "$directory" sh -c 'while dd if=/dev/zero of=load bs=1M count=512 conv=fsync,notrunc status=none; do :; done' &
		loads+=($!)
	done
	wait "${loads[@]}" || [ $? = 124 ]
	no_order_is_lost
	stop_buyer
	ours=$(dcos volume show --json /shop/rows | jq -e '[.[].takeovers[]?] | length')
	theirs=$(curl -fsS http://127.0.0.2:8008/history | jq -e length)
	figure "takeovers in $LOAD_SECONDS s of full CPU and disk load" "$ours" - Patroni "$theirs" 0 >&3
}

measure() {
	set_up
	[ "$LOAD_SECONDS" = 0 ] || measure_load
	measure_fault power_cut '<= 0.2 x'
	reconnect $A1
	measure_fault hung_database '<= 40 s'
	measure_fault hung_disk '<= 40 s'
	fsfreeze --unfreeze "$DISK"
	measure_fault read-only_disk '<= 15 s'
}

test_case 'the takeovers are measured' measure
