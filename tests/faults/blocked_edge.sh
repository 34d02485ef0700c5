#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server's edge blocks at a line of log, because its disk hangs. A frozen file system stands for that.
. tests/lib/e2e.sh
. tests/lib/edge.sh
. tests/lib/quorum.sh
DISK=$WORK/logs SERVER=10.9.0.1
e2e_before_end() {
	end_all
	quorum_end >/dev/null
	umount --quiet --lazy "$DISK"
}

quorum_net

is_ready() { curl -sSf -m 2 http://$SERVER/_dcos/ready; }
is_refused() { is_ready && return 1 || [ $? = 7 ]; }

test_a_blocked_edge_refuses_visitors_until_its_disk_works() {
	mke2fs -q -t ext4 "$WORK/disk" 20M
	mount --mkdir -o loop "$WORK/disk" "$DISK"
	master_start m1 --edge-dir /run/edge --adminrouter-port 61080 --adminrouter-tls-port 61443
	eventually 20 quorum_leader
	ip netns exec m1 python3 tests/data/edge-lb.py 62080 &
	end_later
	eventually 10 ip netns exec m1 curl -sSf -d '{"rows": []}' "$LB/feed"
	ip netns exec m1 dcos-node lb --edge --master-dir /run/edge --unprivileged --workers 2 --access-log - >"$DISK/access" &
	end_later
	eventually 10 is_ready
	exec {idle}<>/dev/tcp/$SERVER/80

	mountpoint "$DISK"
	trap 'fsfreeze --unfreeze "$DISK" || :' EXIT
	fsfreeze --freeze "$DISK"
	eventually 30 eval "curl -s -m 1 http://$SERVER/; is_refused"
	timeout 5 cat <&"$idle" || [ $? != 124 ]
	fsfreeze --unfreeze "$DISK"
	eventually 10 eval '[ "$(ip netns exec m1 ss -Hltn sport = :80 | wc -l)" = 2 ]'
	is_ready
}

run_tests
