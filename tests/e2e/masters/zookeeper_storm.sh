#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# alone: clients and dying masters want the machine
# Clients of kazoo take a lock in turns for STORM_SECONDS (12) while a random master is killed, paused or cut off again and again.
# There are never two holders. STORM_SEED repeats the order of blows.
# deep: the simulator checks the same histories, and exhibitor.sh real failovers
. tests/lib/e2e.sh
. tests/lib/quorum.sh

seconds=${STORM_SECONDS:-12} seed=${STORM_SEED:-$((RANDOM * 32768 + RANDOM))}
echo "# STORM_SECONDS=$seconds STORM_SEED=$seed bash tests/e2e/masters/zookeeper_storm.sh"

quorum_flags=(--zookeeper-read-only)
test_case 'three masters agree' 'quorum_start'
test_case "a lock of kazoo has one holder while masters are killed, paused and cut off (seed $seed)" '
	/usr/bin/python3 tests/zookeeper/storm.py 10.9.0.1,10.9.0.2,10.9.0.3 "$seconds" >"$WORK/clients" 2>&1 9>&- &
	client=$!
	quorum_storm "$seconds" "$seed" >"$WORK/blows"
	wait $client || { cat "$WORK/clients"; exit 1; }
'
[ ! -s "$WORK/clients" ] || sed 's/^/# /' "$WORK/clients"
test_case 'the masters come together again' 'eventually 30 quorum_whole'
test_case 'with two of three masters gone, clients that are content with reading may' '
	master_signal m2 KILL
	master_signal m3 KILL
	reads() { PYTHONPATH=tests/zookeeper timeout 30 /usr/bin/python3 -c "
from raw import Connection
reader = Connection(\"10.9.0.1\")
answer = reader.connect(read_only=True)
assert answer[\"read_only\"], answer
assert reader.call(\"getChildren\", \"/\", False)[\"names\"]
assert reader.call(\"create\", \"/no\", b\"\", [(31, (\"world\", \"anyone\"))], 0) == \"NotReadOnly\"
"; }
	eventually 20 reads                              # until it knows, the master hangs up, as ZooKeeper does
	master_start m2
	master_start m3
	eventually 30 quorum_whole
	quorum_end
'
