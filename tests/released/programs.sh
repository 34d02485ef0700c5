#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The same small programs run against the previous release ($RELEASED) and against this build. Each notes exit statuses,
# members of JSON answers and end states, one a line. This build must give every line that the release gives; it may add members.
needs_static=1
. tests/lib/e2e.sh

# They run in this order, on one cluster for each executable.
PROGRAMS='apps pods state stores jobs doctor drain'

note() { echo "$*" >>"$NOTES"; }

exits() { # COMMAND...
	local status=0
	"$@" </dev/null >"$WORK/out" || status=$?
	note "$* exits with $status"
}

note_members() { # WHAT FILE
	jq -r --arg what "$1" 'paths as $p | "\($what) has \($p | map(if type == "number" then "[]" else . end) | join("."))" +
		" as \(getpath($p) | type)"' "$2" | sort -u | grep . >>"$NOTES"
}

prints_json() { # COMMAND...
	exits "$@"
	note_members "$*" "$WORK/out"
}

answers() { # METHOD PATH [BODY]
	local status
	status=$(curl -sS -m 30 -o "$WORK/body" -w '%{http_code}' -X "$1" -H 'Content-Type: application/json' -H 'Accept: application/json' \
		${3+--data-binary "$3"} "$(dcos config show core.dcos_url)$2")
	note "$* answers $status"
	! jq -e '[paths] != []' "$WORK/body" >/dev/null 2>&1 || note_members "$*" "$WORK/body"
}

ends_as() { # WHAT FILTER: the value of FILTER in the last answer
	note "$1 ends as $(jq -c "$2" "$WORK/body")"
}

settled() { # APP INSTANCES
	expect 200 GET "/marathon/v2/apps/$1" &&
		json ".app | .deployments == [] and (.tasks | length) == $2 and .tasksRunning == $2 and ((.healthChecks | length) == 0 or .tasksHealthy == $2)"
}

program_apps() {
	cat >web.json <<-'END'
		{"id": "/shop/web", "cmd": "echo begun; exec sleep 1001", "cpus": 0.1, "mem": 32, "env": {"A": "1"}, "labels": {"team": "shop"},
		 "portDefinitions": [{"port": 0, "name": "http"}],
		 "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"}, "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1}]}
	END
	exits dcos marathon app add web.json
	exits dcos marathon app add web.json
	eventually 30 settled shop/web 1
	exits dcos task exec shop_web sh -c 'exit 3'
	exits dcos task log shop_web
	exits dcos marathon app update /shop/web instances=2
	eventually 30 settled shop/web 2
	ends_as web '.app | [.instances, .cpus, .mem, .env, .labels, .upgradeStrategy.minimumHealthCapacity, [.tasks[].state]]'
	prints_json dcos marathon app show /shop/web
	prints_json dcos marathon app list --json
	prints_json dcos marathon task list --json
	prints_json dcos marathon group show /shop
	exits dcos marathon app show /missing
	exits dcos marathon app remove /missing
	exits dcos marathon app unknown-verb
	answers GET /marathon/v2/apps/missing
	answers POST /marathon/v2/apps '{"id": "/Bad Name", "cmd": "true"}'
	answers POST /marathon/v2/apps '{"id": "/idle", "cmd": "true", "instances": 0}'
	eventually 30 settled idle 0
	answers DELETE /marathon/v2/apps/idle
}

program_pods() {
	jq -n '{id: "/pod", containers: [{name: "c", resources: {cpus: 0.1, mem: 32}, exec: {command: {shell: "exec sleep 1002"}}}]}' >pod.json
	exits dcos marathon pod add pod.json
	is_stable() { expect 200 GET /marathon/v2/pods/pod::status && json '.status == "STABLE"'; }
	eventually 30 is_stable
	ends_as pod '[.instances[].containers[].status]'
	answers GET /marathon/v2/pods/pod
	exits dcos marathon pod list
	exits dcos marathon pod remove /pod
	eventually 30 not pgrep -fx 'sleep 1002'
	eventually 30 expect 404 GET /marathon/v2/pods/pod
}

program_state() {
	answers GET /mesos/state-summary
	ends_as agents '[.slaves[] | [.hostname, .active]] | sort'
	answers POST /mesos/api/v1 '{"type": "GET_AGENTS"}'
	answers POST /mesos/api/v1 '{"type": "GET_HEALTH"}'
	answers POST /mesos/api/v1 '{"type": "NO_SUCH_CALL"}'
	answers GET /marathon/v2/info
	answers GET /marathon/v2/leader
	answers GET /metadata
	answers GET /dcos-metadata/dcos-version.json
	prints_json dcos node list --json
	prints_json dcos task list --json
	prints_json dcos service list --json
}

program_stores() {
	exits dcos security secrets create shop/key --value one
	exits dcos security secrets create shop/key --value two
	exits dcos security secrets update shop/key --value three
	exits dcos security secrets get shop/key
	note "the secret ends as $(grep -o 'one\|two\|three' "$WORK/out")"
	exits dcos security secrets delete shop/key
	exits dcos security secrets get shop/key
	answers PUT /kv/v1/keys/a '"kept"'
	answers GET /kv/v1/keys/a
	ends_as key .
	answers DELETE /kv/v1/keys/a
	answers GET /kv/v1/keys/a
}

program_jobs() {
	local status
	for status in 0 4; do
		jq -n --arg status $status '{id: "exit\($status)", run: {cmd: "exit \($status)", cpus: 0.1, mem: 32, disk: 0}}' >job.json
		exits dcos job add job.json
		exits dcos job run exit$status --wait
		has_ended() { expect 200 GET "/service/metronome/v1/jobs/exit$1?embed=history" && json '.history | .successCount + .failureCount == 1'; }
		eventually 30 has_ended $status
		ends_as "job exit$status" '.history | [.successCount, .failureCount]'
	done
	prints_json dcos job list --json
	exits dcos job run missing
	exits dcos job remove exit0
}

is_known_as_down() { # APP
	expect 200 GET /dcos/v1/problems && json "any(.problems[]; .object == \"$1\" and .severity == \"critical\")"
}

program_doctor() {
	local before=0 after=0
	dcos node doctor || before=$? # the disk of this machine may be full
	dcos marathon app add <<<'{"id": "/crashing", "cmd": "exit 3", "cpus": 0.1, "mem": 32}'
	has_failed() { expect 200 GET /marathon/v2/apps/crashing && json .app.lastTaskFailure; }
	eventually 30 has_failed
	eventually 30 is_known_as_down /crashing
	dcos node doctor --json >doctor.json || after=$?
	note "a crashing app changes the exit status of the doctor by $((after - before))"
	note "the doctor finds $(jq 'map(select(.verdict == "problem" and .node == "/crashing")) | length' doctor.json) problems with the app"
	note_members 'dcos node doctor --json' doctor.json
	dcos marathon app remove --force /crashing
}

is_drained() { expect 200 GET /mesos/slaves && json "any(.slaves[]; .id == \"$1\" and .drain_info.state == \"DRAINED\")"; } # AGENT
call_for() { expect 200 POST /mesos/api/v1 "{\"type\": \"${2^^}\", \"$2\": {\"agent_id\": {\"value\": \"$1\"}${3:+, $3}}}"; } # AGENT CALL [MEMBERS]

# Each agent has an app that cannot leave it. Mesos' call drains the first agent, and the command the second.
program_drain() {
	local n agents=() status=0
	for n in 1 2; do
		jq -n --arg n $n '{id: "/pinned\($n)", cmd: "exec sleep 2000", cpus: 0.1, mem: 32,
			constraints: [["hostname", "CLUSTER", "192.168.65.11\($n)"]]}' | dcos marathon app add
		eventually 30 settled pinned$n 1
		agents+=("$(jq -r '.app.tasks[0].slaveId' "$WORK/body")")
	done
	call_for "${agents[0]}" drain_agent '"max_grace_period": {"seconds": 5}'
	timeout 300 dcos node drain --wait --max-grace-period 5s "${agents[1]}" </dev/null || status=$?
	note "dcos node drain --wait exits with $status"
	for n in 0 1; do eventually 30 is_drained "${agents[n]}"; done
	ends_as 'the drained agents' '[.slaves[] | [.drain_info.state, .used_resources.cpus]]'
	note "$(pgrep -cfx 'sleep 2000') pinned programs are left"
	for n in 1 2; do
		call_for "${agents[n - 1]}" reactivate_agent
		eventually 30 settled pinned$n 1
		ends_as "pinned$n" '[.app.tasks[].host]'
	done
}

run_programs() { # NAME EXECUTABLE
	local program
	ln -sfn "$2" "$WORK/bin/dcos-node"
	ln -sfn "$2" "$WORK/bin/dcos"
	mkdir "$WORK/$1"
	cd "$WORK/$1" || return
	trap 'stop_cluster; rm -rf "$WORK/state" "$HOME/.dcos"' EXIT
	start_cluster --agents 2 --public-agents 0
	for program in $PROGRAMS; do
		NOTES=$WORK/$1.$program "program_$program"
	done
}

gives_the_same() { # RELEASE PROGRAM
	[ -s "$WORK/$1.$2" ]
	echo "Only $1 gives these lines; this build's are in $WORK/today.$2:"
	not grep -vxFf "$WORK/today.$2" "$WORK/$1.$2"
}

STRICT='set -o pipefail -E; trap e2e_where ERR'
test_case 'the programs run against this build' "$STRICT; run_programs today $E2E_BIN"
test_case 'the programs run against the release' "$STRICT; run_programs release $RELEASED"
for each in $PROGRAMS; do
	test_case "$each: this build answers as the release does" "gives_the_same release $each"
done
