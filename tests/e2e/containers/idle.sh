#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Sleeping tasks hold little memory, and are still measured.
needs_static=1
. tests/lib/e2e.sh

add() { # ID INSTANCES COMMAND
	jq -n --arg id "$1" --argjson n "$2" --arg cmd "$3" \
		'{id: $id, instances: $n, cmd: $cmd, cpus: 0.01, mem: 16, portDefinitions: []}' | dcos marathon app add --wait
}
parent_of() { awk '/^PPid:/ { print $2 }' "/proc/$1/status"; }
holds_at_most() { # PID KB
	awk -v most="$2" '/^Anonymous:/ { kb = $2 } END { print kb " kB"; exit !kb || kb > most }' "/proc/$1/smaps_rollup"
}
statistics() { expect 200 GET http://192.168.65.111:5051/containers && json "map(.statistics) | $1"; }

test_the_init_of_a_task_keeps_only_its_stack() {
	start_cluster --agents 1 --public-agents 0
	add /burst 1 'dd if=/dev/zero bs=1M count=4; exec sleep 7001'
	eventually 20 pgrep -f '^sleep 7001'
	parent_of "$(pgrep -f '^sleep 7001')" >"$WORK/init"
	eventually 10 holds_at_most "$(cat "$WORK/init")" 48
	grep -a executor "/proc/$(cat "$WORK/init")/cmdline"
}

test_a_supervisor_keeps_nothing_of_a_burst_of_output() {
	eventually 20 holds_at_most "$(parent_of "$(cat "$WORK/init")")" 720 # 490 kB are relocated tables; the burst's buffer has 260
}

test_more_sandboxes_than_one_batch_are_measured() {
	add /many 65 'exec sleep 7002'
	eventually 20 statistics 'length == 66 and all(.disk_used_bytes > 0)'
	eventually 20 statistics 'map(select(.disk_used_bytes > 1000000)) | length == 1'
}

e2e_cluster=1
run_tests
