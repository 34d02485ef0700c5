#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Many clients and large inputs, one kind after the other, on one cluster: all are answered, and nobody else has to wait for them.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

test_case 'hundreds of listeners connect at once and hear of each other' 'python3 tests/data/listeners.py 192.168.65.90 300'

# Each query gets one try. The name server used to be silent for 3 to 15 seconds at each change.
test_case 'an app with thousands of ports does not silence DNS' '
	jq -n "{id: \"/wide\", cmd: \"exec sleep 1000\", instances: 15, cpus: 0.01, mem: 32, portDefinitions: [range(1000) | {port: 0}]}" |
		dcos marathon app add
	named() {
		dig +short +tries=1 +time=3 @192.168.65.90 leader.mesos | grep -qx 192.168.65.90 || touch "$WORK/silent"
		dcos marathon app show "$1" | jq -e ".tasksRunning == .instances" &&
			dig +short @192.168.65.90 "$1.marathon.mesos" | grep -x 192.168.65.111
	}
	eventually 60 named wide
	jq -n "{id: \"/next\", cmd: \"exec sleep 1000\", cpus: 0.01, mem: 32}" | dcos marathon app add
	eventually 30 named next
	[ ! -e "$WORK/silent" ]
'
