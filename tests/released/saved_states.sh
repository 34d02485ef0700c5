#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# This build starts on the saved state directories of `up` in $STATES. Each state-NAME.tar.xz there was packed from /run/state.
# check.sh in that directory, and check-NAME.sh if it exists, look for what was stored. The tasks must have the users, ports and
# reach that the previous release ($RELEASED) gives them on the same state.
needs_static=1
. tests/lib/e2e.sh

open_state() { # NAME EXECUTABLE
	mkdir -p /run/state /run/bin
	ln -sfn "$2" /run/bin/dcos-node
	tar -xf "$STATES/state-$1.tar.xz" -C /run/state
	/run/bin/dcos-node up --state-dir /run/state --detach
}

close_state() {
	/run/bin/dcos-node down --state-dir /run/state
	rm -rf /run/state "$HOME/.dcos"
}

connects() { nsenter --net --target "$1" timeout 2 bash -c "exec 3<>/dev/tcp/$2" 2>/dev/null && echo yes || echo no; } # PID HOST/PORT

# As the task sees it: a container with ids of its own gets another range at each start.
user_of() { awk 'NR == FNR { if ($1 == "Uid:") id = $2; next } id >= $2 && id < $2 + $3 { print id - $2 + $1 }' "/proc/$1"/{status,uid_map}; }

# Apps that fail, end or wait on purpose have no task to look at.
describe_tasks() {
	local id pid
	dcos marathon app list --json >"$WORK/apps.json"
	jq -r '.[] | select(.tasksRunning > 0 and .id != "/failing").id' "$WORK/apps.json" | sort | while read -r id; do
		pid=$({ grep -lazx "MARATHON_APP_ID=$id" /proc/[0-9]*/environ || true; } 2>/dev/null | cut -d/ -f3 | sort -n | tail -n 1)
		echo "$id user $(user_of "$pid")" \
			"master $(connects "$pid" 192.168.65.90/5050) agent $(connects "$pid" 192.168.65.111/5051)" \
			"$(jq -cS --arg id "$id" '.[] | select(.id == $id) | [.portDefinitions, .container.portMappings, .networks]' "$WORK/apps.json")"
	done
}

is_at_rest() { describe_tasks >"$1.before" && sleep 3 && describe_tasks >"$1" && cmp "$1.before" "$1" && [ "$(wc -l <"$1")" -ge 3 ]; }
tasks_are_as() { describe_tasks | comm -13 - "$1" | not grep .; }

opens_whole() { # NAME
	set -o pipefail
	trap close_state EXIT
	open_state "$1" "$RELEASED"
	eventually 30 is_at_rest "$WORK/$1.tasks"
	close_state
	open_state "$1" "$E2E_BIN"
	eventually 20 tasks_are_as "$WORK/$1.tasks"
	WORK=/run bash "$STATES/check.sh"
	[ ! -e "$STATES/check-$1.sh" ] || WORK=/run bash "$STATES/check-$1.sh"
}

for archive in "$STATES"/state-*.tar.xz; do
	state=$(basename "${archive#"$STATES"/state-}" .tar.xz)
	test_case "the state of $state opens whole" "opens_whole $state"
done
