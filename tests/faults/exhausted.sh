#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The server of a protected database runs out of bytes, inodes or processes.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/problems.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
A1=192.168.65.111 A2=192.168.65.112
e2e_before_end() {
	stop_buyer
	rm -rf "$WORK"/state/a?/{full,files}
	stop_cluster >/dev/null 2>&1
	umount --quiet --lazy "$WORK"/state/a{1,2}
	rm -f "$WORK"/a?.disk
}

in_sync() { eventually 30 copy_is STANDBY IN_SYNC; }
takeovers_are() { [ "$(dcos volume show --json /shop/rows | jq -r '[.[].takeovers[]?.reason] | join(" ")')" = "$*" ]; }
cause_is() { listed "$1" "$2" && json "any(.problems[]; .code == \"$1\" and (.cause | test(\"$3\")))"; } # CODE NODE PATTERN
take_bytes() { fallocate -l 30G "$WORK/state/$1/full" || cat /dev/zero >>"$WORK/state/$1/full" || true; } 2>/dev/null
take_inodes() { mkdir -p "$1" && seq "$RANDOM$RANDOM" 9999999999999 | head -30000 | (cd "$1" && xargs touch) || true; } 2>/dev/null
# Whatever is freed meanwhile is taken too, as by a runaway program.
moves_while() { "${@:2}" && sleep 1 && runs_on "$1"; } # NODE COMMAND...
keeps_its_standby() { not grep 'the present standby' "$WORK/body"; }

test_a_database_is_protected() {
	for node in a1 a2; do
		truncate -s 20G "$WORK/$node.disk"
		mke2fs -q -t ext4 -m 0 -N 20000 -E lazy_itable_init,lazy_journal_init "$WORK/$node.disk"
		mount --mkdir -o loop,noinit_itable "$WORK/$node.disk" "$WORK/state/$node"
	done
	start_cluster --masters 3 --agents 2 --public-agents 0
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	dcos compose protect --yes
	in_sync
	echo $A2 >"$WORK/door"
	start_buyer
}

test_a_standby_without_inodes_promises_no_takeover_and_gets_none() {
	trap 'rm -rf "$WORK"/state/a2/files "$WORK"/state/a1/full' EXIT
	take_inodes "$WORK/state/a2/files"
	eventually 10 cause_is disk-full $A2 'of [0-9]+ inodes free'
	dcos status --if-lost | grep "/shop/rows .*$A2 has run out of inodes"
	take_bytes a1
	eventually 10 listed disk-full $A1
	for _ in {1..10}; do # nothing may happen, so there is no event to wait for
		problems
		keeps_its_standby
	done
	takeovers_are
}

test_a_full_disk_causes_a_switchover() {
	eventually 20 dcos status
	in_sync
	trap 'rm -f "$WORK/state/a1/full"' EXIT
	eventually 30 moves_while $A2 take_bytes a1
	no_order_is_lost
	takeovers_are disk-full
	ended node-lost
}

test_a_disk_that_fills_again_moves_nothing() {
	eventually 30 dcos status
	in_sync
	trap 'rm -f "$WORK/state/a2/full"' EXIT
	for _ in {1..12}; do
		take_bytes a2
		problems
		keeps_its_standby
	done
	takeovers_are disk-full
}

test_the_volume_that_takes_the_last_inodes_is_named() {
	eventually 30 dcos status
	in_sync
	echo $A1 >"$WORK/door"
	dcos volume create /notes/files --node a2
	files=$WORK/state/a2/slave/volumes/cluster/notes+files
	trap 'find "$files" -mindepth 1 -delete' EXIT
	eventually 30 moves_while $A1 take_inodes "$files"
	no_order_is_lost
	takeovers_are disk-full no-inodes
	eventually 20 cause_is disk-full $A2 'inodes free.*the volume /notes/files has taken [0-9]{5}'
}

test_the_service_that_takes_the_last_processes_is_named() {
	eventually 30 dcos status
	in_sync
	echo $A2 >"$WORK/door"
	limit=$(find /sys/fs/cgroup -path '*/a1/pids.max' | head -1)
	echo 300 >"$limit"
	trap 'echo max >"$limit"' EXIT
	leak=$'import os, time\nwhile True:\n try: os.fork() or os._exit(0)\n except OSError: time.sleep(0.01)'
	jq -n --arg leak "$leak" --arg node $A1 '{id: "/leak", args: ["/usr/bin/python3", "-c", $leak], mem: 128, cpus: 0.5,
		constraints: [["hostname", "IS", $node]]}' | dcos marathon app add
	eventually 20 cause_is processes-exhausted $A1 'of 300 are left; /leak has taken 2[0-9]{2}'
	eventually 20 runs_on $A2
	no_order_is_lost
	takeovers_are disk-full no-inodes no-processes
	dcos marathon app remove --force /leak
	eventually 20 ended processes-exhausted
	ended node-avoided || dcos node reactivate $A1
}

test_a_service_below_its_own_limit_is_not_blamed_for_its_servers_memory() {
	limit=$(find /sys/fs/cgroup -path '*/a1/memory.limit_in_bytes' -o -path '*/a1/memory.max' | head -1)
	before=$(<"$limit")
	echo 400M >"$limit"
	trap 'echo "$before" >"$limit"' EXIT
	jq -n --arg node $A1 '{id: "/large", args: ["/usr/bin/python3", "-c", "b\"x\" * 600_000_000"], mem: 900, cpus: 0.5,
		constraints: [["hostname", "IS", $node]]}' | dcos marathon app add
	eventually 30 eval 'dcos explain /large | grep "agent has run out of memory"'
	dcos marathon app remove --force /large
	eventually 30 ended memory-exhausted
}

test_a_database_at_its_own_limit_of_processes_is_named_and_stays() {
	eventually 30 dcos status
	in_sync
	group=$(awk -F: '$2 ~ /^(pids)?$/ { print $2 $3; exit }' "/proc/$(pgrep -f '^postgres -c max_connections')/cgroup")
	before=$(<"/sys/fs/cgroup/$group/pids.max")
	echo 1 >"/sys/fs/cgroup/$group/pids.max"
	trap 'echo "$before" >"/sys/fs/cgroup/$group/pids.max"' EXIT
	eventually 40 cause_is standby-behind /shop/rows 'takes no new connection'
	takeovers_are disk-full no-inodes no-processes
}

test_a_database_that_takes_no_new_connection_is_replaced() {
	eventually 30 dcos status
	in_sync
	echo $A1 >"$WORK/door"
	kill -STOP "$(pgrep -f '^postgres -c max_connections')" # the test has a pid namespace of its own
	eventually 40 runs_on $A1
	no_order_is_lost
	takeovers_are disk-full no-inodes no-processes database-hung
}

run_tests
