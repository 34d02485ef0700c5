#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster of this build goes back to the released executable ($RELEASED) with `downgrade`.
# It keeps everything that the release supports.
needs_static=1
. tests/lib/e2e.sh

M=/marathon/v2
cat >"$WORK/shop.json" <<'END'
{"id": "/shop", "dependencies": ["/base"], "apps": [
 {"id": "store", "cmd": "echo started >>data/starts; exec sleep 100000", "cpus": 0.1, "mem": 32,
  "container": {"type": "MESOS", "volumes": [
   {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}]}
END
cat >"$WORK/pod.json" <<'END'
{"id": "/duo", "containers": [{"name": "one", "resources": {"cpus": 0.1, "mem": 32},
 "exec": {"command": {"shell": "exec sleep 100000"}}}]}
END
starts() { [ "$(cat "$WORK"/state/a1/slave/volumes/roles/*/*/starts | wc -l)" = "$1" ]; }
pod_runs() { expect 200 GET "$M/pods/duo::status" && json '.status == "STABLE"'; }

test_case 'this build runs an app with a volume, and a pod' '
	start_cluster --agents 1 --public-agents 0
	dcos marathon group add "$WORK/shop.json"
	dcos marathon pod add "$WORK/pod.json"
	expect 200 PUT /mesos/weights "[{\"role\": \"ops\", \"weight\": 2}]"
	eventually 30 starts 1
	eventually 30 pod_runs
'
e2e_cluster=1

test_case 'the release finds the data, the group and the weights' '
	stop_cluster
	dcos-node downgrade --state-dir "$WORK/state/m1"
	ln -sfn "$RELEASED" "$WORK/bin/dcos-node"
	start_cluster --agents 1 --public-agents 0
	eventually 30 starts 2
	eventually 30 pod_runs
	expect 200 GET $M/groups/shop
	json ".dependencies == [\"/base\"]"
	expect 200 GET /mesos/weights
	json "length == 1"
'
