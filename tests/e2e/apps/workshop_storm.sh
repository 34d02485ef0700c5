#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: workshop.sh and edge_cluster.sh take the same steps with less load
# alone: no request may fail under load
# The workshop's service, exposed, while it is restarted, scaled, and every role dies once: one client opens 500 connections a
# second to its virtual IP, another asks 1,000 times a second at the edge over connections it keeps. Nobody may notice.
# RESTARTS and SCALINGS make it longer; with STORM_ROWS it prints rows of the table of benchmarks.
# shellcheck disable=SC2034
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/main_job.sh

PUBLIC=192.168.65.60 VIP=11.53.9.139 job_between='' job_begun=''
RESTARTS=${RESTARTS:-20} SCALINGS=${SCALINGS:-10}
clients=$PWD/build/musl/e2e

settled() { [ "$(curl -sS -m 5 "http://$(leader)/service/marathon/v2/deployments")" = '[]' ]; }
exposed() { [ "$(curl -sS -m 3 "http://$PUBLIC:10010/endpoint0" | jq -r .result)" = "all is well" ]; }

job_step 'the service runs and is exposed' '
	start_cluster --resolv-conf
	dcos package install --yes marathon-lb
	dcos marathon app add tests/data/example-service-external.json
	eventually 20 running 3
	eventually 20 exposed
	eventually 20 answers
	eventually 20 settled
'

"$clients/drain_client" $VIP 80 500 "$WORK/vip.failed" >"$WORK/vip.count" 9>&- &
vip_client=$!
"$clients/keepalive_client" $PUBLIC 10010 1000 20 /endpoint0 "$WORK/edge.failed" >"$WORK/edge.count" 9>&- &
edge_client=$!

job_step "$RESTARTS rolling restarts" '
	for i in $(seq $RESTARTS); do
		before=$(task_ids)
		dcos marathon app restart sise
		eventually 30 settled
		running 3
		[ -z "$(comm -12 <(echo "$before") <(task_ids))" ]
	done
'

job_step "$SCALINGS scalings" '
	for i in $(seq $SCALINGS); do
		n=$((i % 2 ? 6 : 2))
		dcos marathon app update sise instances=$n
		eventually 30 settled
		eventually 5 running $n
	done
	dcos marathon app update sise instances=3
	eventually 30 settled
'

job_step 'every role dies and is started again' '
	before=$(task_ids)
	cluster_status | jq -r ".processes[] | \"\(.node) \(.role) \(.pid)\"" >"$WORK/roles"
	while read -r node role pid <&3; do
		kill -9 "$pid"
		again() { cluster_status | jq -e ".processes[] | select(.node == \"$node\" and .role == \"$role\") | .state == \"ready\" and .pid != $pid"; }
		eventually 30 again
	done 3<"$WORK/roles"
	eventually 30 running 3
	[ "$(task_ids)" = "$before" ]
'

job_step 'no connection to the virtual IP failed, and no request at the edge' '
	kill -TERM $vip_client $edge_client
	gone() { ! kill -0 $vip_client 2>/dev/null && ! kill -0 $edge_client 2>/dev/null; }
	eventually 10 gone
	cat "$WORK/vip.count" "$WORK/edge.count"
	head -n 20 "$WORK/vip.failed" "$WORK/edge.failed"
	[ ! -s "$WORK/vip.failed" ]
	[ ! -s "$WORK/edge.failed" ]
'

if [ -n "${STORM_ROWS:-}" ]; then
	read -r made failed _ <"$WORK/vip.count"
	figure "failed of $made connections to the virtual IP in the storm" "$failed" - - - 0
	read -r made failed _ <"$WORK/edge.count"
	figure "failed of $made requests at the edge in the storm" "$failed" - - - 0
fi
