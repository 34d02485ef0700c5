#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# Logs, forwarding, metric files and history on a full disk, across clock jumps and after a node
# failure: limits hold, and each loss is reported.
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}     # its clock is off by /run/clock-offset
. tests/lib/e2e.sh

DISK=$WORK/state/a1 SMALL=$WORK/small NODE=http://192.168.65.111:1050 got=$WORK/got
mkdir -p "$DISK" "$SMALL"
mount -t tmpfs -o size=400m tmpfs "$DISK"
mount -t tmpfs -o size=2m tmpfs "$SMALL"
fill() { not dd if=/dev/zero of="$1/filler" bs=4k; }
logged() { grep -ah "$1" "$DISK"/log.log*; }
stdout_of() { find "$DISK" -path "*/executors/$1.*" -name stdout -printf '%T@ %p\n' | sort -n | tail -1 | cut -d' ' -f2; }
log_pid() { pgrep -f "^dcos-node log .* --node=a1 "; }
# Each app waits for the file "go" in its sandbox before it runs the command.
add_app() {                                  # NAME COMMAND
	dcos marathon app add <<<"{\"id\": \"/$1\", \"cpus\": 0.1, \"mem\": 32, \"backoffSeconds\": 3000,
		\"cmd\": \"echo $1 waits; until [ -e go ]; do sleep 0.1; done; $2\"}"
	waits() { grep -q "$1 waits" "$(stdout_of "$1")"; }
	eventually 30 waits "$1"
}
go() { touch "$(dirname "$(stdout_of "$1")")/go"; }
# Whether the node has a sample from SECONDS after this call.
sampled() {
	local since=$(($(date +%s) + $1))
	has_sample() { expect 200 GET "$NODE/v0/history/node" && json "any(.samples[]; .[0] > $since)"; }
	eventually 30 has_sample
}

test_case 'on a full disk a log is rotated within its limits, and lost lines are counted' '
	for file in dns.log dns.log.1 dns.log.2; do yes "$file" | head -c 80000 >"$SMALL/$file"; done
	mv "$SMALL/dns.log" "$SMALL/held"
	DCOS_LOG_FILE=$SMALL/own dcos-node log --state-dir "$SMALL" --ip 127.0.0.1 --node n \
		--rotate-bytes=64KB --rotate-files=2 --rotate-every=1secs >"$WORK/small.out" 2>&1 & role=$!
	trap "kill $role; wait $role" EXIT
	eventually 20 expect 200 GET http://127.0.0.1:1050/v2/component
	fill "$SMALL"
	mv "$SMALL/held" "$SMALL/dns.log"
	eventually 20 test ! -s "$SMALL/dns.log"
	[ "$(head -qn1 "$SMALL"/dns.log.* | paste -sd" ")" = "dns.log dns.log.1" ]
	eventually 20 grep "log rotated" "$WORK/small.out"
	rm "$SMALL/filler"
	yes | head -c 200000 >"$SMALL/held"
	truncate -s 8192 "$SMALL/own"            # the next line needs a new block
	fill "$SMALL"
	mv "$SMALL/held" "$SMALL/lb.log"
	refused_twice() { [ "$(grep -c "cannot rotate a log.*No space left" "$WORK/small.out")" -ge 2 ]; }
	eventually 20 refused_twice
	[ "$(stat -c %s "$SMALL/lb.log")" = 200000 ]
	rm "$SMALL/filler"
	eventually 20 grep -a "WARN  log: log lines could not be written lines=[1-9]" "$SMALL/own"
'

test_case 'lines that a role lost before it was killed are counted at its next start' '
	start_log() {
		DCOS_LOG_FILE=$SMALL/own dcos-node log --state-dir "$WORK/big" --ip 127.0.0.1 --node n & role=$!
		eventually 20 expect 200 GET http://127.0.0.1:1050/v2/component
	}
	: >"$SMALL/own"
	fill "$SMALL"
	start_log
	kill -9 $role
	wait $role || :
	rm "$SMALL/filler"
	start_log
	kill $role
	wait $role
	[ "$(grep -c "WARN  log: log lines could not be written lines=[1-9]" "$SMALL/own")" = 1 ]
'
umount "$SMALL"

start_cluster --agents 1 --public-agents 0 --role-flag log.forward=http://127.0.0.1:4318/v1/logs \
	--role-flag agent.task-log-size=64KB --role-flag agent.task-log-files=2 >"$WORK/up.log" || { cat "$WORK/up.log"; exit 1; }
nsenter --net --target "$(log_pid)" python3 tests/lib/collector.py 4318 5514 "$got" >"$WORK/collector.log" 2>&1 &
export collector=$!

test_case 'on a full disk a task that ends says how much output it lost, and metrics resume' '
	add_app ends "seq 5000"
	file=$DISK/kept
	ln "$(stdout_of ends)" "$file"           # on a full disk the agent deletes the sandbox at once
	trap "rm -f $DISK/filler" EXIT
	eventually 30 grep "ends waits" "$got"
	sampled 0
	fill "$DISK"
	mv "$DISK/metrics/machine" "$DISK/machine"       # so that the next sample needs a new block
	eventually 30 test -e "$DISK/metrics/machine"
	expect 200 GET "$NODE/v0/history/node"
	expect 200 GET /dcos-history-service/history/minute
	go ends
	eventually 30 grep "bytes of output were lost here: No space left" "$file"
	lost=$(sed -n "s/^(\([0-9]*\) bytes.*/\1/p" "$file")
	[ $(($(sed "\$d" "$file" | wc -c) - 1 + lost)) = "$({ echo ends waits; seq 5000; } | wc -c)" ]
	rm "$DISK/filler"
	dcos marathon app remove --force /ends
	sampled 0
	eventually 30 logged "metrics are kept again lost_samples=[1-9]"
'

test_case 'output that is rotated away before it is forwarded is reported' '
	add_app floods "seq 200000; touch done; exec sleep 1000"
	eventually 30 grep "floods waits" "$got"
	sandbox=$(dirname "$(stdout_of floods)")
	kill -STOP "$(log_pid)"
	go floods
	eventually 30 grep -x 200000 "$sandbox/stdout"
	kill -CONT "$(log_pid)"
	[ "$(cd "$sandbox" && echo stdout*)" = "stdout stdout.1 stdout.2" ]
	[ "$(cat "$sandbox"/stdout* | wc -c)" -le $((3 * 65536)) ]
	eventually 30 logged "task logs were rotated away before they could be forwarded files=1"
	eventually 30 grep " 200000$" "$got"
	kill -STOP "$(log_pid)"                  # it never sees the first file of this one
	add_app unseen "seq 300000; exec sleep 1000"
	go unseen
	eventually 30 grep -x 300000 "$(stdout_of unseen)"
	kill -CONT "$(log_pid)"
	eventually 30 grep " 300000$" "$got"
	[ "$(logged "task logs were rotated away before they could be forwarded files=1" | wc -l)" = 2 ]
'

test_case 'clock jumps are reported; forwarding, metrics and history continue' '
	for jump in "2592000 ahead" "0 back"; do
		echo "${jump% *}" >/run/clock-offset
		eventually 30 logged "the clock jumped ${jump#* }.* seconds=2592000"
		sampled "${jump% *}"
		echo "after the jump ${jump#* }" >>"$DISK/dns.log"
		eventually 30 grep "^dns after the jump ${jump#* }" "$got"
		eventually 30 expect 200 GET /dcos-history-service/history/minute
		json "length > 0 and length <= 30"
		[ -z "$(find "$DISK/metrics" -size +3M)" ]
	done
'

test_case 'after a node fails during writes, no line is missing and the gap in metrics is reported' '
	add_app counts "for n in \$(seq 600); do echo counted \$n; sleep 0.01; done; exec sleep 1000"
	go counts
	eventually 30 grep "counted 1$" "$got"
	role=$(log_pid)
	kill -STOP "$role"
	touch -d "10 minutes ago" "$DISK/metrics/machine"
	: >"$DISK/metrics/containers/torn"       # a power failure leaves new files empty
	kill -9 "$role" "$(pgrep -f "^dcos-node agent .*a1")"
	all() { [ "$(grep -oE "counted [0-9]+$" "$got" | sort -u | wc -l)" = 600 ]; }
	eventually 60 all
	logged "metrics were not recorded before this start since="
	sampled 0
	expect 200 GET "$NODE/v0/history/containers/$(dcos task floods --json | jq -r ".[0].id")"
	json ".samples | length > 0"
	grep "the history service starts without earlier samples" "$WORK/state/m1/master.log"
'

test_case 'the units of a node that does not answer are unhealthy' '
	kill $collector
	dcos-node down --state-dir "$WORK/state" --node a1
	expect 200 GET "/system/health/v1/units?cache=0"
	json ".units | INDEX(.id) | .[\"dcos-mesos-slave.service\"].health == 1 and .[\"dcos-marathon.service\"].health == 0"
	expect 200 GET /system/health/v1/nodes/192.168.65.111/units/dcos-net.service
	json ".health == 1 and .output == \"the node does not answer\""
'
stop_cluster
umount "$DISK"
