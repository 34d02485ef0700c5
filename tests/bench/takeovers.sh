#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# How soon writes resume after a fault, and whether load alone causes a takeover. LOAD_SECONDS=0 leaves out the load and the idle time.
# A fault strikes our primary and Patroni's at once: they share the disk of a1. Patroni has no watchdog device.
# Patroni uses neither the overlay nor the containers' processes, so it has no figure for faults of these.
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
DISK=$WORK/state/a1 A1=192.168.65.111 A2=192.168.65.112 A3=192.168.65.113
LOAD_SECONDS=${LOAD_SECONDS:-900} PATIENCE_SECONDS=75 IDLE_SECONDS=120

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
	mke2fs -q -t ext4 -m 0 -N 30000 -E lazy_itable_init,lazy_journal_init "$WORK/disk"
	mount --mkdir -o loop,noinit_itable,errors=remount-ro "$WORK/disk" "$DISK"
	start_cluster --masters 3 --agents 3 --public-agents 0
	dcos node deactivate $A3 # so that the copies stay on a1 and a2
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

make_whole() { # SCOPE, or '' to leave Patroni out
	stop_patronis
	eventually 40 copy_is STANDBY IN_SYNC
	runs_on $A1 || eventually 20 dcos volume takeover --yes /shop/rows $A1 # a1 may not be back yet
	[ -z "$1" ] || start_patronis "$1"
	eventually 40 copy_is STANDBY IN_SYNC
}

# Prints nothing if no write succeeds in time. The write needs a new file and a new block.
seconds_until_write() { # SINCE-MS HOST:PORT...
	local server end=$((SECONDS + PATIENCE_SECONDS))
	while [ $SECONDS -lt $end ]; do
		for server in "${@:2}"; do
			timeout 1 "$POSTGRES_PREFIX/bin/psql" -Xq "postgresql://$server/postgres" -c "CREATE TABLE t$SRANDOM AS SELECT 1" 2>/dev/null || continue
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
	eventually 10 not runs_on $A1
	figure "writes resume after a ${1//_/ }" "$ours" s "$peer" "${theirs:--}" "$2" >&3
}

measure_alone() { # FUNCTION
	local start ours
	make_whole ''
	"$1"
	start=$(now_ms)
	ours=$(seconds_until_write "$start" $A2:5432)
	[ -n "$ours" ]
	eventually 10 not runs_on $A1
	figure "writes resume after a ${1//_/ }" "$ours" s - - '<= 40 s' >&3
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

# As a runaway program does, these take what is freed meanwhile too.
keep_taking() { while :; do "$@" || true; sleep 0.2; done 2>/dev/null 3>&- & taker=$!; }
take_bytes() { fallocate -l 30G "$DISK/full" || cat /dev/zero >>"$DISK/full"; }
take_inodes() { mkdir -p "$DISK/full" && seq -f "$DISK/full/$SRANDOM-%g" "$(df --output=iavail "$DISK" | tail -1)" | xargs -r touch; }
full_disk() { take_bytes || keep_taking take_bytes; }
lack_of_inodes() { take_inodes || true; keep_taking take_inodes; }
give_back() {
	kill "$taker"
	eventually 10 rm -r "$DISK/full"
}

lack_of_processes() {
	limit=$(find /sys/fs/cgroup -path '*/a1/pids.max' -print -quit)
	echo 1 >"$limit"
}

drop_frames() { nft "table bridge cut { chain frames { type filter hook forward priority 0; $(printf '%s drop; ' "$@") }; }"; }
blocked_tunnel() { drop_frames 'oifname "dcos0-a1" udp dport 64000'; }
loss_of_large_packets() { drop_frames {i,o}'ifname "dcos0-a1" ip length gt 1400'; }

# This follows the load, because autovacuum writes for some minutes in a new database.
measure_idle_log() {
	local before bytes
	make_whole ''
	sql CHECKPOINT
	sleep 20 # the server notes the checkpoint's end
	before=$(sql 'SELECT pg_current_wal_insert_lsn()')
	sleep $IDLE_SECONDS
	bytes=$(sql "SELECT pg_current_wal_insert_lsn() - '$before'")
	figure 'WAL of an idle database in a day' "$(awk "BEGIN { printf \"%.2f\", $bytes * 86400 / $IDLE_SECONDS / 1e6 }")" MB - - '< 20' >&3
}

site_host() { dcos marathon task list --json /lone | jq -er '.[] | select(.state == "TASK_RUNNING").host'; }
site_has_left() { site_host | grep -vx "$1"; }

measure_lone_site() {
	local lost start
	dcos safeguards on --yes rebalancing
	add_app /lone '{labels: {HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "site.example"}}'
	lost=$(eventually 10 site_host)
	cut_off "$lost"
	start=$(now_ms)
	eventually 20 site_has_left "$lost"
	figure "a site returns after the loss of its only instance's server" $((($(now_ms) - start + 500) / 1000)) s - - '<= 15 s' >&3
	reconnect "$lost"
	dcos marathon app remove --force /lone
}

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
	if [ "$LOAD_SECONDS" != 0 ]; then
		measure_load
		measure_idle_log
	fi
	measure_fault power_cut '<= 0.2 x'
	reconnect $A1
	for fault in full_disk lack_of_inodes; do
		measure_fault $fault '<= 40 s'
		give_back
	done
	measure_alone lack_of_processes
	echo max >"$limit"
	make_whole ''
	dcos node reactivate $A3 # a third node shows which end of the tunnel is blocked
	measure_alone blocked_tunnel
	nft delete table bridge cut
	dcos node deactivate $A3
	measure_alone loss_of_large_packets
	nft delete table bridge cut
	measure_lone_site
	measure_fault hung_database '<= 40 s'
	measure_fault hung_disk '<= 40 s'
	fsfreeze --unfreeze "$DISK"
	measure_fault read-only_disk '<= 15 s'
}

test_case 'the takeovers are measured' measure
