#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a large cluster costs its leader, in CPU time, at two sizes a factor of ten apart. The agents are emulated (agents.c).
# Nomad's figure is from its "Million Container Challenge": 3,750 a second, on 5,000 real hosts with real containers.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/large_cluster.sh
set -e

if_lost() { for _ in 1 2 3 4 5; do curl -fsS -o /dev/null "$DCOS_URL/dcos/v1/if-lost"; done; }

for agents in 100 1000; do
	large_start $agents
	cost_of large_deploy g $agents 50 >/dev/null
	figure "tasks started for each second of the leader's CPU: $agents apps, $agents emulated agents" \
		$((agents * 50 * 1000 / cpu_ms)) /s 'Nomad, real agents' 3750 '>= 7500'
	figure "the longest turn while $((agents * 50)) tasks start (30: or less)" "$turn_ms" ms - - '<= 100'
	large_end
done

for agents in 200 2000; do
	large_start $agents
	large_deploy g 1 $((agents * 10)) >/dev/null
	cost_of if_lost
	[ $agents = 200 ] || figure "--if-lost with $agents emulated agents" $((cpu_ms / 5)) ms 'a tenth of them' "$small_ms" 'ratio <= 12'
	small_ms=$(awk "BEGIN { print $cpu_ms / 5 }")
	large_end
done
