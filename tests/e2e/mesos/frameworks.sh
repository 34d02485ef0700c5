#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Schedulers of others run unchanged: mesos-framework for Node.js (JSON) and one in C (protobuf), through the death of a scheduler and of
# the master.
if [ -z "${E2E_INSIDE:-}" ] && ! make -s build/npm/node_modules/mesos-framework; then      # there is no registry inside
	echo "skip frameworks: npm cannot fetch mesos-framework"
	exit 0
fi
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1
master=$(curl -sS "$(dcos config show core.dcos_url)/mesos/state" | jq -r '.leader | ltrimstr("master@") | sub(":.*"; "")')

mkfifo "$WORK/orders"
node_framework() {                           # LOG [ID...]: in the background; its orders come by the fifo
	NODE_PATH=build/npm/node_modules node --no-deprecation tests/lib/mesos-framework.js "$master" 5050 "${@:2}" <>"$WORK/orders" >"$WORK/$1" 2>&1 &
}
says() { grep -E "$2" "$WORK/$1"; }
said() { says "$@" | tail -1 | cut -d' ' -f"$3"; }
tasks() { curl -sS "http://$master:5050/tasks" | jq -e "$1"; }

test_case 'mesos-framework runs a task' '
	node_framework first
	echo $! >"$WORK/node.pid"
	eventually 10 says first "^update .* TASK_RUNNING"
	tasks "[.tasks[] | select(.state == \"TASK_RUNNING\")] | length == 1"
'

test_case 'it subscribes again after the death of the master, and its task is known' '
	kill -9 "$(dcos-node status --json --state-dir "$WORK/state" | jq ".processes[] | select(.role == \"master\") | .pid")"
	again() { [ "$(grep -c "^subscribed" "$WORK/first")" = 2 ]; }
	eventually 20 again
	[ "$(grep "^subscribed" "$WORK/first" | sort -u | wc -l)" = 1 ]
	eventually 10 says first "^update .* TASK_RUNNING .* REASON_RECONCILIATION"
'

test_case 'its successor takes the task over and ends it' '
	kill -9 "$(cat "$WORK/node.pid")"
	node_framework second "$(said first "^subscribed" 2)" "$(said first "TASK_RUNNING" 2)" "$(said first "TASK_RUNNING" 4)"
	eventually 10 says second "^update .* TASK_KILLED"
	echo teardown 1<>"$WORK/orders"
	wait $!
'

test_case 'a framework in C with protobuf runs a task' '
	build/musl/e2e/framework "$master" 5050
'
