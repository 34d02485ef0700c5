#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Drains and bad releases while a visitor asks the service all the time.
. tests/lib/e2e.sh
e2e_cluster=1

app() { jq -n "{id: \"$1\", cpus: 0.1, mem: 64, cmd: \"exec sleep 100000\"} + ${2:-null}"; }
hosts() { dcos marathon app show "$1" | jq -r '.tasks[].host'; }
tasks() { dcos marathon app show "$1" | jq -r '.tasks[].id'; }
has() { dcos marathon app show "$1" | jq -e "$2" >/dev/null; }
ask() { curl -sSf -m 20 -o /dev/null http://10.77.0.1/; }
nobody_noticed() { not grep . "$WORK/failures"; }
say() { "$@" 2>&1 | tee "$WORK/said"; }
said() { grep -- "$1" "$WORK/said"; }

write_web() { # ADDRESS [FIRST-COMMAND]
	mkdir -p "$WORK/site"
	app /web "{cpus: 0.5, cmd: \"${2:-sleep 1}; exec /usr/bin/python3 -m http.server --bind $1 \$PORT0\",
		portDefinitions: [{labels: {VIP_0: \"10.77.0.1:80\"}}], healthChecks: [{path: \"/\"}],
		backoffSeconds: 0.2}" >"$WORK/site/web.JSON"
}

visit() {
	until [ -e "$WORK/enough" ]; do
		ask 2>>"$WORK/failures" || true
		sleep 0.1
	done
}

test_a_wait_ends_by_saying_what_runs() {
	start_cluster --agents 2 --public-agents 0
	write_web 0.0.0.0
	say dcos apply --wait "$WORK/site"
	said '^Done: /web runs 1 instance\.$'
	eventually 5 ask
	visit &
}

test_a_drain_starts_the_replacement_first() {
	from=$(hosts web)
	say dcos node drain --wait "$from"
	said '/web  moves to another node'
	said 'is drained; 1 app now runs on other nodes'
	has web ".tasksHealthy == 1 and .tasks[0].host != \"$from\""
	nobody_noticed
	echo "$from" >"$WORK/drained"
}

test_a_dry_run_fails_without_room() {
	task=$(tasks web)
	refused 'no other node has room for it. Nothing was stopped' dcos node drain --dry-run "$(hosts web)"
	[ "$(tasks web)" = "$task" ]
}

test_a_drain_that_awaits_replacements_is_listed_and_can_be_cancelled() {
	task=$(tasks web)
	agent=$(dcos marathon app show web | jq '.tasks[0].slaveId')
	expect 200 POST /mesos/api/v1 "{\"type\": \"DRAIN_AGENT\", \"drain_agent\": {\"agent_id\": {\"value\": $agent},
		\"dcos_await_replacements\": true}}"
	eventually 5 has web '.waitingForReason == "AgentMaintenance"'
	eventually 5 sh -c "dcos status | grep -F 'the node is draining; 1 task remains: $task'"
	dcos node reactivate "$(hosts web)"
	eventually 5 has web '.waitingFor == null'
	[ "$(tasks web)" = "$task" ]
	nobody_noticed
}

test_jobs_finish_before_what_cannot_move_is_stopped() {
	from=$(hosts web)
	app /db '{container: {type: "MESOS", volumes: [{containerPath: "data", mode: "RW", persistent: {size: 16}}]}}' |
		dcos marathon app add --wait --steady 0
	app /pinned "{constraints: [[\"hostname\", \"IS\", \"$from\"]]}" | dcos marathon app add --wait --steady 0
	echo '{"id": "report", "run": {"cmd": "echo begun; until [ -e go ]; do sleep 0.1; done", "cpus": 0.1, "mem": 32}}' | dcos job add
	dcos job run --wait report &
	job=$!
	eventually 10 sh -c 'dcos task log report | grep begun'
	dcos node reactivate "$(cat "$WORK/drained")"

	say dcos node drain --force --wait "$from" &
	drain=$!
	eventually 10 has web "[.tasks[].host] | index(\"$from\") == null"
	has db '.tasksRunning == 1'
	has pinned '.tasksRunning == 1'
	dcos task exec report touch go || true # the job's end may cut this session off
	wait $job
	wait $drain
	said '/db  .*waits for the node.*DOWNTIME'
	said 'is drained; /db has 0 of 1 instances; /pinned has 0 of 1'
	dcos node reactivate "$from"
	eventually 10 has db '.tasksRunning == 1'
	nobody_noticed
}

test_a_database_outlasts_the_grace_period_of_its_clients() {
	from=$(hosts db)
	dcos marathon app remove --wait pinned
	dcos node deactivate "$(cat "$WORK/drained")"
	app /client "{cmd: \"trap 'echo ending' TERM; echo trapped; until [ -e $WORK/go ]; do sleep 0.1; done\", taskKillGracePeriodSeconds: 600}" |
		dcos marathon app add --wait --steady 1s
	task=$(tasks client)
	eventually 10 sh -c "dcos task log $task | grep trapped"
	dcos node reactivate "$(cat "$WORK/drained")"
	dcos node drain "$from"
	eventually 10 sh -c "dcos task log $task | grep ending"
	sleep 2 # several rounds of the drain
	has db '.tasksRunning == 1'
	touch "$WORK/go"
	eventually 10 has db '.tasks == []'
	dcos marathon app remove --wait client
	eventually 5 dcos node reactivate "$from"
}

test_a_maintenance_window_moves_instances_beforehand() {
	from=$(hosts web)
	expect 200 POST /mesos/maintenance/schedule "{\"windows\": [{\"machine_ids\": [{\"hostname\": \"$from\"}],
		\"unavailability\": {\"start\": {\"nanoseconds\": $(date -d '2 minutes' +%s%N)}}}]}"
	eventually 15 has web "[.tasks[].host] | index(\"$from\") == null"
	expect 200 POST /mesos/maintenance/schedule '{}'
	nobody_noticed
}

test_a_crashing_version_fails_also_when_repeated() {
	write_web 0.0.0.0 'echo no database >&2; exit 3'
	not say dcos apply --wait "$WORK/site"
	said '[|] no database'
	said 'does not come up: .*status 3'
	not say dcos apply --wait "$WORK/site"
	said 'Nothing to change'
	said '[|] no database'
	said 'does not come up: .*status 3'
}

fails_twice() { # DEFINITION COMMAND...
	for _ in first repeated; do
		not say "${@:2}" --force --wait --timeout 2s <<<"$1"
		said 'in time'
	done
}

test_a_repeated_wait_fails_for_groups_and_pods_too() {
	pod() { jq -n "{id: \"/team/pod\", containers: [{name: \"a\", resources: {cpus: $1, mem: 32}, exec: {command: {shell: \"sleep 1000\"}}}]}"; }
	dcos marathon group add --id team
	pod 0.1 | say dcos marathon pod add --wait --steady 0
	said '^Done: /team/pod runs 1 instance'
	fails_twice "$(pod 999)" dcos marathon pod update team/pod
	dcos marathon pod remove --force --wait team/pod
	fails_twice "{\"apps\": [$(app huge '{cpus: 999}')]}" dcos marathon group update team
	dcos marathon group remove --force --wait team
}

test_a_version_on_loopback_is_not_healthy() {
	write_web 127.0.0.1
	dcos apply --force "$WORK/site"
	eventually 10 has web '.waitingFor | test("open only on 127.0.0.1")'
	not say dcos apply --wait --timeout 1s "$WORK/site"
	said 'listen on 0.0.0.0'
	nobody_noticed
}

test_a_rollback_skips_failed_versions() {
	dcos marathon app rollback --wait web
	has web '.cmd | test("^sleep 1.*0.0.0.0")'
	[ "$(dcos marathon app version list --long web | awk 'NR > 1 { print $2 }' | xargs)" = 'good failed failed good' ]
	say dcos marathon app rollback --wait web
	said 'already returned'
	nobody_noticed
}

test_an_update_without_a_health_check_waits_for_a_slow_start() {
	write_web 0.0.0.0 'sleep 5'
	jq 'del(.healthChecks)' "$WORK/site/web.JSON" | dcos apply --wait -f -
	ask
	nobody_noticed
}

test_a_rollback_looks_past_a_restart() {
	app /twice '{env: {V: "1"}}' | dcos marathon app add --wait --steady 0
	dcos marathon app update --wait --steady 0 twice 'env={"V": "2"}'
	dcos marathon app restart --wait --steady 0 twice
	dcos marathon app version list --long twice | grep 'env.V="2"'
	say dcos marathon app rollback --dry-run twice
	said 'env.V: "2" -> "1"'
	has twice '.env.V == "2"'
	dcos marathon app rollback --wait --steady 0 twice
	has twice '.env.V == "1"'
	dcos marathon app remove --wait twice
}

test_old_instances_that_end_during_a_canary_return_as_the_old_version() {
	app /worker '{instances: 2, upgradeStrategy: {kind: "canary", observeSeconds: 3600}}' | dcos marathon app add --wait --steady 0
	old=$(dcos marathon app show worker | jq .version)
	mapfile -t first < <(tasks worker)
	dcos marathon app update worker env.NEW=1
	eventually 10 has worker '.waitingForReason == "Observation"'
	dcos marathon task kill "${first[@]}"
	eventually 10 has worker "[.tasks[] | select(.version == $old and .state == \"TASK_RUNNING\").id] -
		[\"${first[0]}\", \"${first[1]}\"] | length == 2"
	eventually 10 has worker '.waitingForReason == "Observation" and (.tasks | length) == 3'
}

test_an_agent_that_cannot_fetch_is_avoided() {
	python3 - <<-'END' &
		import http.server
		class Picky(http.server.BaseHTTPRequestHandler):
		    def do_GET(self):
		        self.send_response(404 if self.client_address[0].endswith(".112") else 200)
		        self.end_headers()
		http.server.HTTPServer(("192.168.65.1", 8123), Picky).serve_forever()
	END
	server=$!
	trap 'kill $server' EXIT
	eventually 5 curl -sf http://192.168.65.1:8123/
	app /picky '{instances: 2, fetch: [{uri: "http://192.168.65.1:8123/file"}]}' | dcos marathon app add --wait --steady 0
	has picky '[.tasks[].host] == ["192.168.65.111", "192.168.65.111"]'
	eventually 10 sh -c 'dcos status | grep "new tasks avoid this node, because /picky"'
	app /other '{instances: 2}' | dcos marathon app add --wait --steady 0
	has other '[.tasks[].host] == ["192.168.65.111", "192.168.65.111"]'
	dcos node reactivate 192.168.65.112
	eventually 5 sh -c 'dcos status --json | jq -e "all(.code != \"node-avoided\")"'
	dcos marathon app update --wait --steady 0 other instances=3
	hosts other | grep 192.168.65.112
}

run_tests
touch "$WORK/enough"
