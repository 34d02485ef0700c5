#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the list of problems costs the leader with 10,000 apps, and how soon an outage is reported.
. tests/lib/e2e.sh
. tests/lib/bench.sh

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >&2
master=$(pids_of m1 | awk '$1 == "master" { print $2 }')
python3 -m http.server --bind 192.168.65.1 8900 >"$WORK/pager" 2>&1 &
pager=$!

dcos alert add http://192.168.65.1:8900/ >&2
jq -n "{id: \"/web\", cpus: 0.1, mem: 32, cmd: \"until [ -e $WORK/broken ]; do sleep 0.2; done; exit 1\"}" |
	dcos marathon app add --wait >&2
began=$SECONDS
touch "$WORK/broken"
eventually 20 grep -q POST "$WORK/pager" >&2
figure 'from an outage to its alert' $((SECONDS - began)) s - - '<= 30'
dcos marathon app remove --force /web >&2
dcos alert remove json >&2
kill $pager
wait $pager

cpu_ns() { cut -d' ' -f1 "/proc/$master/schedstat"; }
lists_all() { expect 200 GET /dcos/v1/problems && json '.problems | length >= 10000' || { sleep 1 && false; }; }
measure() { # INSTANCES WHAT
	local before
	jq -n "[range(10000) | {id: \"/g\(. % 100)/a\(.)\", cmd: \"true\", cpus: 999, instances: $1}]" >"$WORK/apps"
	expect 200 PUT '/service/marathon/v2/apps?partialUpdate=false&force=true' "@$WORK/apps" >&2
	sleep 15
	[ "$1" = 0 ] || eventually 300 lists_all >&2
	before=$(cpu_ns)
	sleep 20
	figure "the whole leader with 10,000 apps, $2" "$(awk "BEGIN { printf \"%.2f\", ($(cpu_ns) - $before) / 2e8 }")" '% of a core' - - '<= 1'
}
measure 0 'none with a problem'
measure 1 'each with a problem'
