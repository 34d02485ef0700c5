#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos explain`: why an app waits, which rule refuses which agents, what would help, and how a task ended.
. tests/lib/e2e.sh

add() { dcos marathon app add <<<"$1"; }
says() { dcos explain "$1" | grep -F -e "$2" || { dcos explain "$1"; return 1; }; }

test_case 'two agents and a public one' 'start_cluster'
e2e_cluster=1

test_case 'an app that asks for too much: by rule, and the smallest change' '
	free=$(curl -sS http://192.168.65.111:5051/state | jq ".resources.cpus + 0")
	add "{\"id\": \"/big\", \"cmd\": \"sleep 1000\", \"cpus\": $((${free%.*} + 1)), \"mem\": 32}"
	eventually 10 says big "waits for: $((${free%.*} + 1)) cpus needed, at most $free free on 2 of 3 agents; with $free cpus instead of"
	says big "smallest change: with $free cpus instead of $((${free%.*} + 1)) it fits on 192.168.65.11"
	says big "app /big: 0 of 1 instance runs"
	dcos explain big | grep -E "^cpus +$((${free%.*} + 1)) +$free +2 +3$"
	dcos explain --json big | jq -e ".timeline | length >= 2"
'
test_case 'an unhealthy task shows its last lines, and a rollback names what came with it' '
	both() {                             # CHECK
		jq -n "{id: \"/pair\", apps: [{id: (\"a\", \"b\"), cmd: \"echo no settings >&2; exec sleep 1000\", cpus: 0.1, mem: 32,
			healthChecks: [{protocol: \"COMMAND\", command: {value: \"$1\"}, maxConsecutiveFailures: 0}]}]}"
	}
	both true | dcos apply -f - --wait
	both false | dcos apply -f -
	eventually 20 eval "dcos explain /pair/a 2>&1 | grep \"no settings\""
	dcos marathon app rollback /pair/a 2>&1 | grep "/pair/b was deployed with it"
	expect 200 DELETE "/marathon/v2/groups/pair?force=true"
'
test_case 'a constraint that nobody can keep is named' '
	add "{\"id\": \"/far\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"constraints\": [[\"rack\", \"IS\", \"r9\"], [\"hostname\", \"UNIQUE\"]]}"
	eventually 10 says far "without the constraint rack:IS:r9"
'
test_case 'a fixed port that agents do not give to tasks is named' '
	add "{\"id\": \"/fixed\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"requirePorts\": true, \"portDefinitions\": [{\"port\": 5051}]}"
	eventually 10 says fixed "port 5051 is not offered to tasks on 2 of 3 agents; with any free port instead of 5051 it fits on"
	add "{\"id\": \"/door\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"requirePorts\": true, \"portDefinitions\": [{\"port\": 80}]}"
	eventually 10 says door "port 80 is not offered to tasks on 2 of 3 agents; with \"acceptedResourceRoles\": [\"slave_public\"] it fits on 192.168.65.60"
'
test_case 'an app whose old instances hold its port hears how these end first' '
	echo "{\"id\": \"/held\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"instances\": 2, \"requirePorts\": true, \"portDefinitions\": [{\"port\": 9099}]}" >"$WORK/held"
	dcos marathon app add --wait "$WORK/held"
	dcos marathon app update held env.A=1
	eventually 20 says held "smallest change: with \"upgradeStrategy\": {\"minimumHealthCapacity\": 0.5, \"maximumOverCapacity\": 0} an old instance ends first"
	dcos marathon app update --force --wait held upgradeStrategy="{\"minimumHealthCapacity\": 0.5, \"maximumOverCapacity\": 0}"
	dcos marathon app remove held
'
test_case 'apps that fail again and again say the cause first, wherever they are listed' '
	add "{\"id\": \"/sick\", \"cmd\": \"cd /bin; exec python3 -m http.server \$PORT0\", \"cpus\": 0.1, \"mem\": 64, \"portDefinitions\": [{\"port\": 0}],
		\"healthChecks\": [{\"path\": \"/healthz\", \"gracePeriodSeconds\": 1, \"intervalSeconds\": 1, \"timeoutSeconds\": 1, \"maxConsecutiveFailures\": 2}]}"
	add "{\"id\": \"/small\", \"cmd\": \"head -c 200000000 /dev/zero | tail\", \"cpus\": 0.1, \"mem\": 16}"
	eventually 20 says sick "fails: health check: GET /healthz answered 404"
	eventually 20 says small "fails: it needs more memory than its 16 MiB"
	# Between two failures an app runs for a moment.
	listed() { dcos marathon app list 2>&1 | grep "^./sick. fails: health check: GET /healthz answered 404"; }
	eventually 20 listed
	both() { expect 200 GET "/service/marathon/v2/apps?embed=waiting" && json ".apps | map(select(.failing).id) | contains([\"/sick\", \"/small\"])"; }
	eventually 20 both
'
test_case 'how a task ended, and when' '
	add "{\"id\": \"/bad\", \"cmd\": \"echo oh; exit 3\", \"cpus\": 0.1, \"mem\": 32}"
	ended() { dcos task --completed /bad --quiet | head -n 1 | grep "^bad\."; }
	id=$(eventually 20 ended)
	says "$id" "TASK_FAILED on 192.168.65.1"
	says "$id" "exited with status 3"
	says bad "ended as TASK_FAILED"
'
test_case 'a framework, by its name, and what keeps agents from it' '
	says marathon "framework "
	rule() { dcos explain --json "$1" | jq -e ".offers | any(.rule == \"$2\" and .agents == $3)" || { dcos explain --json "$1"; return 1; }; }
	id=$(dcos node list --json | jq -r ".[0].id")
	dcos node deactivate "$id"
	eventually 5 rule marathon deactivated 1
	rule far deactivated 1
	says marathon "an operator deactivated it"
	dcos node reactivate "$id"
	eventually 10 rule marathon refused 3
	eventually 10 says marathon "the framework refused its free resources, for another"
'
test_case 'an app whose volume is on a drained agent says where, and how it comes back' '
	add "{\"id\": \"/db\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"container\": {\"type\": \"MESOS\", \"volumes\":
		[{\"containerPath\": \"data\", \"mode\": \"RW\", \"persistent\": {\"size\": 16}}]}}"
	eventually 20 says db "1 of 1 instance runs"
	host=$(dcos marathon app show db | jq -r ".tasks[0].host")
	# A task that is slow to end keeps the agent draining.
	add "{\"id\": \"/slow\", \"cpus\": 0.1, \"mem\": 32, \"taskKillGracePeriodSeconds\": 600,
		\"constraints\": [[\"hostname\", \"IS\", \"$host\"]],
		\"cmd\": \"trap : TERM; echo ready; until [ -e go ]; do sleep 0.1; done\"}"
	eventually 20 eval "dcos task log slow | grep ready"
	dcos node drain --force "$host"
	eventually 30 says db "waiting for its volume on $host, which is still being drained"
	for sandbox in "$WORK"/state/a?/slave/slaves/*/frameworks/*/executors/slow.*/runs/latest; do
		touch "$sandbox/go"
	done
	eventually 30 says db "waiting for its volume on $host, which is drained: \`dcos node reactivate $host\`"
	dcos marathon app remove --force slow
	dcos explain db | grep -E "^volume +an agent that has it .* 2 +3$" || { dcos explain db; false; }
	not says db "smallest change"
	expect 200 GET /service/marathon/v2/queue
	json ".queue[] | select(.app.id == \"/db\") | .waitingForReason == \"NoCorrespondingReservationFound\""
	dcos node reactivate "$host"
	eventually 30 says db "1 of 1 instance runs"
'
test_case 'what happened, to an app, on a node and in the cluster' '
	since() { dcos explain --since 1h $1 | grep -E -e "$2" || { dcos explain --since 1h $1; return 1; }; }
	host=$(dcos marathon app show db | jq -r ".tasks[0].host")
	eventually 20 since db "master +db\.[-a-z0-9]* is launched on $host$"
	eventually 20 since db "$host +db\.[-a-z0-9]* runs$"
	since small "192\.168\.65\.[0-9]+ +small\.[-a-z0-9]* failed: Memory limit exceeded"
	since db "master +deployment [-0-9a-f]* begins and changes /db$"
	since sick "was stopped, unhealthy: .* answered 404"
	since "$host" "node [ap][0-9] at $host registered, with 0 tasks"
	since "" "the master at 192.168.65.90 leads"
	not eval "dcos explain --since 1h db | grep small"
	dcos explain --since 1h --json db | jq -e "all(.[]; .time and .node and .event)"
	not dcos explain
	dcos explain "$host" | grep -E "^node $host: .* cpus and .* MB are taken$"
'
test_case 'decisions of the allocator are made again from a file, and again after a change' '
	curl -sS http://192.168.65.90:5050/allocation >"$WORK/allocation"
	dcos-node replay "$WORK/allocation" | grep " 0 differences$"
	jq "del(.refused, .held, .offers)" "$WORK/allocation" >"$WORK/changed"
	not dcos-node replay "$WORK/changed" >"$WORK/offers"
	grep -E "^\+ +[-0-9a-f]+ +[a-z_*]+ +[-0-9a-f]+-S[0-9] +.*cpus:" "$WORK/offers"
	not dcos-node replay "$WORK/world.before"
	jq ".quotas = [{role: \"a/b\", limits: {cpus: {value: 1}}}]" "$WORK/allocation" >"$WORK/changed"
	dcos-node replay "$WORK/changed" 2>&1 | grep "only top-level roles can have a quota"
	jq ".weights = [{name: \"a\", weight: 2}]" "$WORK/allocation" >"$WORK/changed"
	dcos-node replay "$WORK/changed" 2>&1 | grep "lacks its .role"
	jq ".min_allocatable = \"cpus=1\"" "$WORK/allocation" >"$WORK/changed"
	dcos-node replay "$WORK/changed" 2>&1 | grep "is not a list of amounts"
'
test_case 'an app in a group by its last name; what nobody knows is said so' '
	add "{\"id\": \"/deep/below\", \"cmd\": \"sleep 1000\", \"instances\": 0}"
	says below "app /deep/below: "
	eventually 10 eval "dcos explain below --since 1h | grep \"begins and changes /deep/below\""
	says /deep/ "group /deep: all instances run in 1 of 1 app"
	dcos explain / | grep -E "^/big +0/1 +.* cpus needed"
	dcos explain --since 1h --until 2h 2>&1 | grep -e "--since 1h is later than --until 2h"
	dcos explain --since 2999-01-01 2>&1 | grep "is in the future"
	not dcos explain typo --since 1h 2>"$WORK/typo"
	grep "has no events in that time and is not a known app" "$WORK/typo"
	for known in below /deep/below "$(dcos node list --json | jq -r ".[0].hostname")"; do
		dcos explain "$known" --since 3h --until 2h
	done
	not dcos explain nothing
	dcos explain nothing 2>&1 | grep "is not a known app, task, framework or job"
'
