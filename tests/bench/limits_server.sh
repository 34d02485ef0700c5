#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the number of projects on one server costs its leader, in CPU time, and the memory that saving a WAL takes.
# LIMITS_PROJECTS (250) is the larger size.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/agency.sh
set -e
most=${LIMITS_PROJECTS:-250}

master_ms() { awk '{ ns += $1 } END { printf "%d", ns / 1e6 }' "/proc/$master"/task/*/schedstat; }
# The keepers of the logs go on meanwhile, so their share is taken off.
cpu_ms_of() { # COMMAND...
	local before began busy_ms took_ms
	before=$(master_ms) began=$(now_ms)
	"$@" >&2
	busy_ms=$(($(master_ms) - before)) took_ms=$(($(now_ms) - began))
	echo $((busy_ms - idle_ms_in_5s * took_ms / 5000))
}
grow_to() { # FIRST LAST
	local before
	agency_add "$1" "$2" 0 >&2
	eventually "$2" agency_has_logs "$(seq "$2" | grep -c '[2378]$')" >&2
	dcos backup create >&2
	before=$(master_ms)
	sleep 5
	idle_ms_in_5s=$(($(master_ms) - before))
}
release_ms() { for _ in 1 2 3; do cpu_ms_of release_anew p1; done | median; }
keepers_kb() {
	pgrep -f '^dcos-node (master-job|agent-copier)' | sed 's,.*,/proc/&/smaps_rollup,' | xargs awk '/^Pss_Anon/ { kb += $2 } END { print kb }'
}

agency_start --role-flag "agent.resources=mem:$((most * 200))" >&2
master=$(pid_of master)
grow_to 1 10
few_ms=$(release_ms)
grow_to 11 $((most * 10 / 26))
some_ms=$(cpu_ms_of dcos backup create)
grow_to $((most * 10 / 26 + 1)) "$most"
figure "a backup of $most projects: the leader's CPU" "$(cpu_ms_of dcos backup create)" ms "$((most * 10 / 26)) projects" "$some_ms" 'ratio <= 3'
figure "up of one project among $most: the leader's CPU" "$(release_ms)" ms 'among 10' "$few_ms" 'ratio <= 2'
figure "the leader's CPU with $most idle projects" "$(awk "BEGIN { print $idle_ms_in_5s / 50 }")" % - - -
figure 'our memory for each idle PostgreSQL with its WAL' \
	"$(awk "BEGIN { printf \"%.1f\", $(keepers_kb) / 1024 / $(seq "$most" | grep -c '[2378]$') }")" MB - - '<= 3'
stop_cluster >&2
