#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What operators and their tools ask the master: POST /api/v1 in JSON and protobuf, its event stream, the endpoints of old.
. tests/lib/e2e.sh

api=
ask() { expect 200 POST "$api/api/v1" "$1"; }                     # JSON of a call; the answer in $WORK/body
events() { sed -n 's/^\({.*}\)[0-9]*$/\1/p' "$WORK/stream"; }
event() { events | jq -e -s "[.[] | select($1)] | last | select(. != null)"; }

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1
api=http://$(curl -sS "$(dcos config show core.dcos_url)/mesos/state" | jq -r '.leader | ltrimstr("master@")')

test_case 'the stream begins with the whole state and a heartbeat' '
	curl -sSN -o "$WORK/stream" "$api/api/v1" -H "Content-Type: application/json" -d "{\"type\": \"SUBSCRIBE\"}" &
	eventually 5 event ".type == \"SUBSCRIBED\" and .subscribed.heartbeat_interval_seconds == 15"
	event ".type == \"SUBSCRIBED\"" | jq -e ".subscribed.get_state | (.get_agents.agents | length == 1) and
		(.get_frameworks.frameworks | map(.framework_info.name) | sort == [\"marathon\", \"metronome\"])"
	eventually 5 event ".type == \"HEARTBEAT\""
'

test_case 'a task is added, updated and counted' '
	expect 201 POST "$(dcos config show core.dcos_url)/service/marathon/v2/apps" "{\"id\": \"/web\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.1, \"mem\": 32}"
	eventually 10 event ".type == \"TASK_ADDED\" and .task_added.task.name == \"web\""
	eventually 20 event ".type == \"TASK_UPDATED\" and .task_updated.state == \"TASK_RUNNING\""
	running() { ask "{\"type\": \"GET_TASKS\"}" && json ".get_tasks.tasks | length == 1 and .[0].state == \"TASK_RUNNING\""; }
	eventually 5 running
	summary() { expect 200 GET "$api/state-summary" && json ".slaves[0].TASK_RUNNING == 1 and .frameworks[0].TASK_RUNNING == 1 and
		.slaves[0].framework_ids == [.frameworks[0].id] and .frameworks[0].slave_ids == [.slaves[0].id]"; }
	eventually 5 summary
	expect 200 GET "$api/state"
	json "[.frameworks[] | .tasks[]] | length == 1"
	expect 200 GET "$api/tasks?limit=1"
	json ".tasks[0].name == \"web\" and .tasks[0].statuses[-1].state == \"TASK_RUNNING\""
'

test_case 'every question has an answer of its shape' '
	ask "{\"type\": \"GET_HEALTH\"}"
	json ". == {type: \"GET_HEALTH\", get_health: {healthy: true}}"
	ask "{\"type\": \"GET_VERSION\"}"
	json ".get_version.version_info.version | length > 0"
	ask "{\"type\": \"GET_FLAGS\"}"
	json ".get_flags.flags | any(.name == \"quorum\" and .value == \"1\")"
	ask "{\"type\": \"GET_METRICS\", \"get_metrics\": {}}"
	json ".get_metrics.metrics | any(.name == \"master/elected\" and .value == 1)"
	ask "{\"type\": \"GET_MASTER\"}"
	json ".get_master.master_info.port == 5050 and .get_master.elected_time > 1e9"
	ask "{\"type\": \"GET_STATE\"}"
	json ".get_state | (.get_tasks.tasks | length == 1) and (.get_agents.agents | length == 1)"
	ask "{\"type\": \"GET_AGENTS\"}"
	json ".get_agents.agents[0] | .active and .agent_info.id.value != null and .deactivated == false"
	ask "{\"type\": \"GET_FRAMEWORKS\"}"
	json ".get_frameworks.frameworks[0] | .active and .connected and .framework_info.name == \"marathon\""
	ask "{\"type\": \"GET_EXECUTORS\"}"
	json ".get_executors != null"
	ask "{\"type\": \"LIST_FILES\", \"list_files\": {\"path\": \"/master/log\"}}"
	json ".list_files.file_infos[0].size > 0"
	ask "{\"type\": \"READ_FILE\", \"read_file\": {\"path\": \"/master/log\", \"offset\": 0, \"length\": 10}}"
	json ".read_file.data | length == 16"
	expect 404 POST "$api/api/v1" "{\"type\": \"READ_FILE\", \"read_file\": {\"path\": \"/etc/passwd\", \"offset\": 0}}"
'

test_case 'what is wrong with a call is said in the order and words of Mesos' '
	expect 405 GET "$api/api/v1"
	expect 400 POST "$api/api/v1" "{\"type\": \"GET_METRICS\"}"
	grep -x "Failed to validate master::Call: Expecting .get_metrics. to be present" "$WORK/body"
	expect 400 POST "$api/api/v1" "{}"
	grep "Expecting .type. to be present" "$WORK/body"
	expect 400 POST "$api/api/v1" "{"
	expect 501 POST "$api/api/v1" "{\"type\": \"UNKNOWN\"}"
	status() { curl -sS -o "$WORK/body" -w "%{http_code}" "$api/api/v1" "$@"; }
	[ "$(status -H "Content-Type: text/plain" -d x)" = 415 ]
	[ "$(status -H "Content-Type:" -d x)" = 400 ]
	[ "$(status -H "Content-Type: application/json" -H "Accept: text/html" -d "{\"type\": \"GET_HEALTH\"}")" = 406 ]
'

test_case 'protobuf goes both ways' '
	python3 - "$api" <<-"END"
		import sys, urllib.request
		def call(body):
		    r = urllib.request.Request(sys.argv[1] + "/api/v1", body, {"Content-Type": "application/x-protobuf", "Accept": "application/x-protobuf"})
		    with urllib.request.urlopen(r) as answer:
		        assert answer.headers["Content-Type"] == "application/x-protobuf", answer.headers
		        return answer.read()
		def fields(b):
		    at, out = 0, []
		    def varint():
		        nonlocal at
		        v = shift = 0
		        while True:
		            c = b[at]; at += 1; v |= (c & 127) << shift; shift += 7
		            if c < 128: return v
		    while at < len(b):
		        key = varint()
		        if key & 7 == 0: out.append((key >> 3, varint()))
		        elif key & 7 == 1: out.append((key >> 3, b[at:at + 8])); at += 8
		        else: n = varint(); out.append((key >> 3, b[at:at + n])); at += n
		    return out
		assert call(b"\x08\x01") == b"\x08\x01\x12\x02\x08\x01"                 # GET_HEALTH
		state = dict(fields(call(b"\x08\x09")))                                # GET_STATE
		assert state[1] == 8, state
		parts = dict(fields(state[9]))
		tasks = [v for k, v in fields(parts[1]) if k == 2]
		agents = [v for k, v in fields(parts[4]) if k == 1]
		assert len(tasks) == 1 and dict(fields(tasks[0]))[1] == b"web" and len(agents) == 1, parts
	END
'

test_case 'an unchanged document is not sent again, and may come compressed' '
	same() {
		etag=$(curl -sSI "$api/slaves" -X GET | sed -n "s/^ETag: \(.*\)\r/\1/p")
		[ "$(curl -sS -o /dev/null -w "%{http_code}" -H "If-None-Match: $etag" "$api/slaves")" = 304 ]
	}
	eventually 10 same
	[ "$(curl -sS --compressed "$api/state" | jq ".slaves | length")" = 1 ]
	curl -sS -H "Accept-Encoding: gzip" "$api/state" | gzip -t
	curl -sS "$api/state?jsonp=f" | grep -q "^f({.*});$"
	expect 400 GET "$api/state?jsonp=f()"
'

test_case 'resources are reserved and given back, by either way' '
	ask "{\"type\": \"GET_AGENTS\"}"
	id=$(jq -r ".get_agents.agents[0].agent_info.id.value" "$WORK/body")
	one="{\"name\": \"cpus\", \"type\": \"SCALAR\", \"scalar\": {\"value\": 0.1}"
	dynamic="$one, \"reservations\": [{\"type\": \"DYNAMIC\", \"role\": \"ops\", \"principal\": \"me\"}]}"
	reserved() { expect 200 GET "$api/slaves?slave_id=$id" && json ".slaves[0].reserved_resources.ops.cpus == $1"; }
	expect 202 POST "$api/api/v1" "{\"type\": \"RESERVE_RESOURCES\", \"reserve_resources\": {\"agent_id\": {\"value\": \"$id\"}, \"resources\": [$dynamic]}}"
	eventually 5 reserved 0.1
	form() { curl -sS -o "$WORK/body" -w "%{http_code}" "$api/$1" --data-urlencode "slaveId=$id" --data-urlencode "resources=$2"; }
	[ "$(form unreserve "[$dynamic]")" = 202 ]
	eventually 5 reserved null
	[ "$(form reserve "{}")" = 400 ]
	[ "$(form reserve "[${dynamic/0.1/100000}]")" = 409 ]
'

test_case 'roles get weights and quotas, by either way' '
	ask "{\"type\": \"UPDATE_WEIGHTS\", \"update_weights\": {\"weight_infos\": [{\"role\": \"ops\", \"weight\": 2.5}]}}"
	ask "{\"type\": \"GET_WEIGHTS\"}"
	json ".get_weights.weight_infos == [{weight: 2.5, role: \"ops\"}]"
	expect 400 PUT "$api/weights" "[{\"role\": \"ops\", \"weight\": 0}]"
	ask "{\"type\": \"UPDATE_QUOTA\", \"update_quota\": {\"quota_configs\": [{\"role\": \"ops\", \"limits\": {\"cpus\": {\"value\": 1}}}]}}"
	ask "{\"type\": \"GET_QUOTA\"}"
	json ".get_quota.status.configs[0] | .role == \"ops\" and .limits.cpus.value == 1"
	expect 200 GET "$api/roles"
	json ".roles[] | select(.name == \"ops\") | .weight == 2.5 and .quota.limit == {cpus: 1}"
	ask "{\"type\": \"GET_ROLES\"}"
	json ".get_roles.roles | any(.name == \"ops\" and .weight == 2.5)"
	expect 200 DELETE "$api/quota/ops"
	expect 400 DELETE "$api/quota/ops"
	expect 200 POST "$api/quota" "{\"role\": \"ops\", \"guarantee\": [{\"name\": \"cpus\", \"type\": \"SCALAR\", \"scalar\": {\"value\": 0.1}}]}"
	expect 200 GET "$api/quota" && json ".infos[0].guarantee[0].scalar.value == 0.1 and .configs[0].limits.cpus.value == 0.1"
'

test_case 'an agent is deactivated and comes back' '
	id=$(curl -sS "$api/slaves" | jq -r ".slaves[0].id")
	call() { expect "$1" POST "$api/api/v1" "{\"type\": \"$2_AGENT\", \"$3_agent\": {\"agent_id\": {\"value\": \"$4\"}}}"; }
	is() { ask "{\"type\": \"GET_AGENTS\"}" && json ".get_agents.agents[0].deactivated == $1"; }
	call 200 DEACTIVATE deactivate "$id"
	eventually 5 is true
	call 200 REACTIVATE reactivate "$id"
	eventually 5 is false
	call 400 DRAIN drain nobody
	ask "{\"type\": \"GET_MAINTENANCE_SCHEDULE\"}"
	json ".get_maintenance_schedule.schedule != null"
	ask "{\"type\": \"GET_OPERATIONS\"}" && json ".get_operations != null"
'

test_case 'numbers come in three forms, the log is louder for a while' '
	curl -sS "$api/metrics" | grep -x "dcos_master_elected 1.0"
	curl -sS -H "Accept: application/openmetrics-text;version=1.0.0" "$api/metrics" >"$WORK/metrics"
	grep -x "dcos_master_slave_registrations_total 1.0" "$WORK/metrics"
	[ "$(tail -1 "$WORK/metrics")" = "# EOF" ]
	grep "^dcos_master_framework_tasks_active{framework=\"marathon\",id=\".*\",state=\"TASK_RUNNING\"} 1.0$" "$WORK/metrics"
	[ "$(grep "^# TYPE" "$WORK/metrics" | sort | uniq -d)" = "" ]
	expect 200 GET "$api/metrics/snapshot"
	json "to_entries | any(.key | test(\"^master/frameworks/marathon/.*/calls/accept$\"))"
	for name in calls/accept events/offers tasks/active/task_running tasks/terminal/task_gone; do
		json "keys | any(test(\"^master/frameworks/marathon/.*/$name$\"))"
	done
	[ "$(grep "^dcos_master_framework_" "$WORK/metrics" | sort | uniq -d)" = "" ]
	[ "$(curl -sS "$api/logging/toggle")" = 0 ]
	expect 400 GET "$api/logging/toggle?level=1"
	expect 200 GET "$api/logging/toggle?level=1&duration=1mins"
	[ "$(curl -sS "$api/logging/toggle")" = 1 ]
	ask "{\"type\": \"GET_LOGGING_LEVEL\"}"
	json ".get_logging_level.level == 1"
	curl -sS "$api/files/read?path=/master/log&offset=0&length=10" | jq -e ".offset == 0 and (.data | length == 10)"
'

test_case 'a framework that is torn down is told of' '
	id=$(event ".type == \"SUBSCRIBED\"" | jq -r ".subscribed.get_state.get_frameworks.frameworks[0].framework_info.id.value")
	expect 400 POST "$api/api/v1" "{\"type\": \"TEARDOWN\", \"teardown\": {\"framework_id\": {\"value\": \"nobody\"}}}"
	expect 200 POST "$api/api/v1" "{\"type\": \"TEARDOWN\", \"teardown\": {\"framework_id\": {\"value\": \"$id\"}}}"
	eventually 5 event ".type == \"FRAMEWORK_REMOVED\" and .framework_removed.framework_info.id.value == \"$id\""
'
test_case 'a call may be compressed' '
	echo "{\"type\": \"GET_HEALTH\"}" | gzip >"$WORK/call.gz"
	CURL_FLAGS="-H Content-Encoding:gzip" expect 200 POST "$api/api/v1" "@$WORK/call.gz"
	json ".get_health.healthy"
	CURL_FLAGS="-H Content-Encoding:gzip" expect 400 POST "$api/api/v1" "{\"type\": \"GET_HEALTH\"}"
'
test_case 'the registry is shown as Mesos shows it' '
	ask "{\"type\": \"UPDATE_QUOTA\", \"update_quota\": {\"quota_configs\": [{\"role\": \"ops\", \"limits\": {\"cpus\": {\"value\": 1}}}], \"force\": true}}"
	expect 200 GET "$api/registrar(1)/registry"
	json ".master.info.port == 5050 and (.slaves.slaves | length == 1) and .slaves.slaves[0].info.id.value != null and
		.unreachable.slaves == [] and any(.quota_configs[]; .role == \"ops\") and any(.weights[].info; .role == \"ops\")"
'
