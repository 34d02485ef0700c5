#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A machine answers, but its database does no work. The one disk of a1 also holds the state and the log of its agent.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/problems.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
DISK=$WORK/state/a1 A1=192.168.65.111 A2=192.168.65.112
e2e_before_end() {
	stop_buyer
	stop_cluster >/dev/null 2>&1
	umount --quiet --lazy "$DISK"
	stop_cluster >/dev/null 2>&1 # the first one gives up at the dead disk
	findmnt -rno TARGET | grep -F "$WORK/state/" | sort -r | xargs -r umount --quiet --lazy
	rm -rf "$WORK/disk" "$WORK"/state/*/slave/volumes/pools
}

in_sync() { eventually 30 copy_is STANDBY IN_SYNC; }
last_takeover_is() { # REASON [VOLUME]
	dcos volume show "${2:-/shop/rows}" | tail -1 | grep -F " $1 "
}

test_a_database_is_protected() {
	truncate -s 20G "$WORK/disk"
	mke2fs -q -t ext4 -m 0 -E lazy_itable_init,lazy_journal_init "$WORK/disk"
	mount --mkdir -o loop,noinit_itable,errors=remount-ro "$WORK/disk" "$DISK"
	start_cluster --masters 3 --agents 2 --public-agents 0
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	dcos compose protect --yes
	in_sync
	echo $A2 >"$WORK/door"
}

test_an_idle_database_stays_while_only_its_agent_hangs() {
	was_probed() { # TIMES
		[ "$(cat "$DISK"/slave/slaves/*/frameworks/*/executors/*/runs/latest/stderr | grep -c 'SLOT dcos_probe')" -ge "$1" ]
	}
	sql 'ALTER SYSTEM SET log_replication_commands = on'
	sql 'SELECT pg_reload_conf()'
	agent=$(dcos-node status --json --state-dir "$WORK/state" | jq -e '.processes[] | select(.node == "a1" and .role == "agent").pid')
	trap 'kill -CONT $agent || :' EXIT
	kill -STOP "$agent"
	eventually 20 was_probed 5
	fill_slots="SELECT pg_create_physical_replication_slot('spare_' || n) FROM generate_series(1, 9) n
		WHERE 'spare_' || n NOT IN (SELECT slot_name FROM pg_replication_slots)"
	eventually 5 sql "$fill_slots" # so that the further probes are refused
	sleep 35                       # nothing may happen, so there is no event to wait for
	was_probed 7
	[ "$(volume /shop/rows UNREACHABLE node)" = $A1 ]
}

# Each backup switches the segment. With commits beside it, the standby may replay the switch before the primary has ended it.
test_switches_of_the_wal_segment_cause_no_takeover() {
	in_sync
	start_buyer
	for _ in {1..100}; do sql "SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()"; done
	stop_buyer
	runs_on $A1
	dcos volume show --json /shop/rows | jq -e '[.[].takeovers[]?] == []'
}

test_the_standby_replaces_a_hung_database() {
	in_sync
	start_buyer
	buyer_buys
	hang_database
	eventually 20 runs_on $A2
	eventually 20 sql 'SELECT 1'
	eventually 30 dcos status
	copy_is STANDBY IN_SYNC # as soon as status is clean
	no_order_is_lost
	eventually 10 eval 'dcos explain /shop --since 1h | grep "taken over"'
	last_takeover_is database-hung
}

remedy_for_a_hang() { # NUMBER
	in_sync >&2
	hang_database
	eventually 20 listed takeover-needed /shop/rows >&2
	jq -r ".problems[] | select(.code == \"takeover-needed\").remedies[$1].steps[].run" "$WORK/body"
}

test_a_second_hang_ends_with_the_printed_restart() {
	remedy=$(remedy_for_a_hang 0)
	[ "$remedy" = 'dcos marathon app kill /shop/db' ]
	$remedy
	eventually 30 sql 'SELECT 1'
	eventually 30 dcos status
	runs_on $A2
	no_order_is_lost
}

test_a_further_hang_ends_with_the_printed_takeover() {
	remedy=$(remedy_for_a_hang 1)
	[ "$remedy" = "dcos volume takeover --yes /shop/rows $A1" ]
	$remedy
	no_order_is_lost
	last_takeover_is command
}

test_the_standby_takes_over_when_the_whole_disk_hangs() {
	in_sync
	runs_on $A1
	mountpoint "$DISK"
	trap 'fsfreeze --unfreeze "$DISK"' EXIT
	fsfreeze --freeze "$DISK"
	eventually 20 runs_on $A2
	no_order_is_lost
}

test_both_kinds_of_copies_take_over_from_a_read_only_disk() {
	in_sync
	dcos volume takeover --yes /shop/rows $A1
	dcos volume create /notes/files --node a1
	add_app /notes/web "{$(mounting /notes/files), cmd: \"while sleep 1; do date >>data/times; sync data/times; done\"}"
	dcos volume protect --yes --failover /notes/files
	in_sync
	mountpoint "$DISK"
	mount -o remount,abort "$DISK" # what ext4 does after an error
	eventually 20 runs_on $A2
	no_order_is_lost
	eventually 20 is_on /notes/files $A2
	eventually 10 last_takeover_is disk-failed /notes/files
	has_problem 'the node runs, but its disk refuses writes[^"]*'
}

run_tests
