#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: backup.sh does the same with less data
# A backup of 100 MB: the master answers while it is taken, and the restored master answers while
# two new ones fetch that state from it.
. tests/lib/e2e.sh
export quorum_loopback=1
. tests/lib/quorum.sh

export VALUES=100
key() { echo "http://$quorum_prefix.$1:5050/kv/v1/keys/$2"; }             # MASTER-NUMBER NAME
put() { curl -sSf -m 60 -o /dev/null -X PUT --data-binary "$2" "$(key 1 "$1")"; }
value() { echo "$1"; cat "$WORK/random"; }                                # NUMBER

# Run a command, and meanwhile read from m1 without a pause. No read may take three seconds.
while_reading() {                            # COMMAND...
	local pid
	"$@" & pid=$!
	: >"$WORK/times"
	while kill -0 $pid 2>/dev/null; do
		curl -sSf -m 30 -o /dev/null -w '%{time_total}\n' "$(key 1 'small?consistency=local')" >>"$WORK/times"
	done
	wait $pid
	sort -n "$WORK/times" | awk 'END { print NR, "reads, the slowest took", $1, "s"; exit !(NR > 0 && $1 < 3) }'
}

ask_token() { dcos-node master token --state-dir "$WORK/m1" >"$WORK/$1.token"; }
join_two() {
	for m in m2 m3; do
		eventually 20 ask_token $m                   # a master answers before it has stored its address
		master_start $m --join "$WORK/$m.token" "$quorum_prefix.1"
	done
	eventually 60 quorum_whole
}

test_case 'the master answers while 100 MB are backed up' '
	head -c 1000000 /dev/urandom >"$WORK/random"
	master_start m1
	eventually 20 put small yes
	for n in $(seq $VALUES); do value "$n" | put "large/$n" @-; done
	echo "correct horse" >"$WORK/passphrase"
	while_reading dcos-node backup --state-dir "$WORK/m1" --masters $quorum_prefix.1 \
		--passphrase-file "$WORK/passphrase" "$WORK/backup"
	[ "$(stat -c %s "$WORK/backup")" -gt 100000000 ]
'

test_case 'restoring it fits into a heap of half its size' '
	master_signal m1 KILL
	eventually 10 not master_signal m1 0
	rm -r "$WORK/m1"
	(! is_static || ulimit -d 50000      # the sanitizers reserve terabytes
	dcos-node restore --state-dir "$WORK/m1" --ip $quorum_prefix.1 --node m1 \
		--passphrase-file "$WORK/passphrase" "$WORK/backup")
'

test_case 'the restored master answers while two new ones catch up, and they have every value' '
	master_start m1
	eventually 60 put small again
	while_reading join_two
	for n in $(seq $VALUES); do
		curl -sSf -m 60 "$(key $((n % 3 + 1)) "large/$n?consistency=local")" | cmp - <(value "$n")
	done
'
quorum_end
rm -rf "$WORK"/m[123] "$WORK/backup"
