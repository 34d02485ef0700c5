#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The leader's CPU time with and without the regular probe of 1,000 sites, in SERVICES (50) containers.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
SERVICES=${SERVICES:-50}

services() {
	local n
	echo services:
	for n in $(seq "$SERVICES"); do
		echo "  web$n: {image: '$BOX', command: httpd -f -h /tmp, stop_signal: SIGKILL, expose: [80],"
		echo "    x-dcos: {edge: {ACME: false}, domain: [$(seq -s, -f "web$n.test/%g" $((1000 / SERVICES)))]}}"
	done
}

cpu_percent() { # over two minutes
	local before
	before=$(cut -d' ' -f1 "/proc/$master/schedstat")
	sleep 120
	awk -v before="$before" '{ printf "%.2f", ($1 - before) / 120e7 }' "/proc/$master/schedstat"
}

start_cluster --agents 1 --public-agents 0
push_box
master=$(pids_of m1 | awk '$1 == "master" { print $2 }')
project many < <(services)
up && dcos compose probe || exit
idle=$(cpu_percent)
dcos compose probe on
probing=$(cpu_percent)
curl -fsS http://192.168.65.90/dcos/v1/compose/verdicts/many |
	jq -e '[.services[].sites[] | select(.status == 404 and .ageSeconds < 70)] | length == 1000' || exit
figure 'the leader with 1,000 probed sites' "$probing" '% of a core' 'without the probe' "$idle" '< 2 %' >&3
