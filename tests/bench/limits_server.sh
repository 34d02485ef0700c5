#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the number of projects on one server costs its leader, in CPU time, and the memory that saving a WAL takes.
# LIMITS_PROJECTS (250) is the larger size. The databases come last, since their keepers would add to each figure.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/agency.sh
set -e
most=${LIMITS_PROJECTS:-250}

master_ms() { awk '{ ns += $1 } END { printf "%d", ns / 1e6 }' "/proc/$master"/task/*/schedstat; }
cpu_ms_of() { # COMMAND...
	local before
	before=$(master_ms)
	"$@" >&2
	echo $(($(master_ms) - before))
}
median_ms_of() { for _ in 1 2 3 4 5; do cpu_ms_of "$@" && sleep 0.3; done | median; } # status keeps its list for 0.2 s
grow_to() { # FIRST LAST
	AGENCY_DATABASES=0 agency_add "$1" "$2" 0 >&2
	dcos backup create >&2
}
keepers_kb() {
	pgrep -f '^dcos-node (master-job|agent-copier)' | sed 's,.*,/proc/&/smaps_rollup,' | xargs awk '/^Pss_Anon/ { kb += $2 } END { print kb }'
}

some=$((most * 10 / 26))
agency_start --role-flag "agent.resources=mem:$((most * 200))" >&2
dcos safeguards off --yes wal >&2
master=$(pid_of master)
grow_to 1 10
up_ms=$(median_ms_of release_anew p1)
grow_to 11 $some
backup_ms=$(cpu_ms_of dcos backup create) safeguards_ms=$(median_ms_of dcos safeguards) status_ms=$(median_ms_of dcos status)
grow_to $((some + 1)) "$most"
figure "a backup of $most projects: the leader's CPU" "$(cpu_ms_of dcos backup create)" ms "$some projects" "$backup_ms" 'ratio <= 3'
figure "safeguards with $most projects: the leader's CPU" "$(median_ms_of dcos safeguards)" ms "$some projects" "$safeguards_ms" 'ratio <= 3'
figure "status with $most projects: the leader's CPU" "$(median_ms_of dcos status)" ms "$some projects" "$status_ms" 'ratio <= 3'
figure "up of one project among $most: the leader's CPU" "$(median_ms_of release_anew p1)" ms 'among 10' "$up_ms" 'ratio <= 2'

agency_add $((most + 1)) $((most + 10)) 0 >&2
dcos safeguards on --yes wal >&2
eventually 300 agency_has_logs 4 >&2
sleep 5
figure 'our memory for each idle PostgreSQL with its WAL' "$(awk "BEGIN { printf \"%.1f\", $(keepers_kb) / 1024 / 4 }")" MB - - '<= 3'
stop_cluster >&2
