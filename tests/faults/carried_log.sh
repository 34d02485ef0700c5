#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tunnel of a busy database's server is blocked, and the standby's disk has little room for the missing log.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_before_end() {
	stop_cluster >/dev/null 2>&1
	umount --quiet --lazy "$WORK"/state/a{2,3}
	rm -f "$WORK"/a?.disk
}

disk() { echo "$WORK/state/$(short_name "$(door)")"; }
disk_figure() { df -B1 --output="$1" "$(disk)" | tail -1; }
leave_free() { fallocate -l $(($(disk_figure avail) - $1)) "$(disk)/full"; } # BYTES

# Without help, the sender of the log would delay the shutdown for the whole grace period.
test_a_switchover_that_runs_out_of_room_leaves_no_short_segment() {
	for node in a2 a3; do
		truncate -s 20G "$WORK/$node.disk"
		mke2fs -q -t ext4 -m 0 -N 20000 -E lazy_itable_init,lazy_journal_init "$WORK/$node.disk"
		mount --mkdir -o loop,noinit_itable "$WORK/$node.disk" "$WORK/state/$node"
	done
	start_cluster --masters 3 --agents 3 --public-agents 0
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	echo '{services: {db: {stop_grace_period: 10m}}}' >compose.override.yaml
	up
	dcos compose protect --yes
	eventually 30 copy_is STANDBY IN_SYNC
	standby_node >"$WORK/door"
	leave_free $(($(disk_figure size) / 80 + 8 * 2 ** 20)) # the copy may use three quarters of the reserve
	nft 'table bridge cut { chain frames { type filter hook forward priority 0; oifname "dcos0-a1" udp dport 64000 drop; }; }'
	inside db psql -U shop -c 'INSERT INTO orders SELECT generate_series(1, 500000)'
	eventually 20 grep -r --include='*.log' 'The switchover has failed.*free some space' "$WORK"/state/m?
	[ "$(find "$(disk)" -path '*/pg_wal/0*' -name '????????????????????????' -printf '%s\n' | sort -u)" = $((2 ** 24)) ]
}

test_the_log_may_use_the_reserve_of_the_disk() {
	trap 'nft delete table bridge cut' EXIT
	truncate -s -400M "$(disk)/full"
	eventually 20 runs_on "$(door)"
	eventually 10 sql_is 'SELECT count(*) FROM orders' 500000
	pg_amcheck --heapallindexed -h "$(door)" shop
}

run_tests
