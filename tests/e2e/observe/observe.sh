#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# What operators ask a cluster: health of components, metrics of machines and containers.
needs_static=1
. tests/lib/e2e.sh

start_cluster --agents 1 >"$WORK/up.log" || { cat "$WORK/up.log"; exit 1; }
export H=/system/health/v1

test_case 'every node reports its components under their historical names' '
	eventually 10 eval "expect 200 GET $H/nodes?cache=0 && json \".nodes | length == 3 and all(.health == 0)\""
	json "[.nodes[].role] | sort == [\"agent\", \"agent_public\", \"master\"]"
	expect 200 GET $H/units
	json "[.units[].id] | contains([\"dcos-mesos-master.service\", \"dcos-marathon.service\", \"dcos-mesos-slave.service\", \"dcos-net.service\"])"
	for unit in dcos-mesos-slave dcos-mesos-slave-public; do expect 200 GET $H/units/$unit.service/nodes; json ".nodes | length == 1"; done
	agent=$(jq -r ".nodes[0].host_ip" <"$WORK/body")
	expect 200 GET $H
	json ".node_role == \"master\" and .mesos_id != \"\""
	expect 200 GET "$H/nodes/$agent/units"
	json "[.units[] | keys == [\"description\", \"health\", \"id\", \"name\"]] | all"
	expect 200 GET "$H/nodes/$agent/units/dcos-net.service"
	json "keys == [\"description\", \"health\", \"help\", \"id\", \"name\", \"output\"]"
	expect 200 GET "$H/units/dcos-net.service/nodes/$agent"
	json "keys == [\"health\", \"help\", \"host_ip\", \"output\", \"role\"]"
	expect 200 GET $H/report
	json "(.Nodes[\"$agent\"] | .MesosID != \"\" and .Output[\"dcos-net.service\"] == \"\" and (.Units | length) > 5) and
		([.Units[].Nodes[].Output | type == \"object\"] | all) and ([.Nodes[] | select(.Leader)] | length) == 1"
	expect 404 GET $H/units/nothing.service
	expect 404 GET $H/nodes/10.9.8.7
'

test_case 'a component that died is unhealthy, on its node and in the cluster' '
	serving=$WORK/state/a1/serving
	mv "$serving/registry" "$WORK/held"
	touch "$serving/registry"           # as a process leaves it that was killed
	expect 200 GET "$H/units/dcos-registry.service?cache=0"
	json ".health == 1"
	agent=$(expect 200 GET $H/units/dcos-registry.service/nodes && jq -r ".nodes[] | select(.health == 1) | .host_ip" <"$WORK/body")
	expect 200 GET "$H/units/dcos-registry.service/nodes/$agent"
	json ".output | contains(\"ended, and was not started again\")"
	mv "$WORK/held" "$serving/registry"
	expect 200 GET "$H/nodes/$agent?cache=0" && json ".health == 0"
'

test_case 'machines and containers are measured, for people and for Prometheus' '
	expect 200 GET /system/v1/metrics/v0/node
	json "([.datapoints[].name] | contains([\"cpu.total\", \"load.1min\", \"memory.total\", \"filesystem.capacity.used\", \"network.in\"])) and .dimensions.mesos_id != \"\""
	echo "{\"id\":\"/busy\",\"cmd\":\"sleep 1000\",\"cpus\":0.1,\"mem\":32,\"constraints\":[[\"hostname\",\"LIKE\",\".*\"]],
		\"networks\":[{\"mode\":\"container/bridge\"}]}" | dcos marathon app add
	eventually 15 eval "dcos task --json | jq -e \".[0].state == \\\"TASK_RUNNING\\\"\""
	slave=$(dcos task --json | jq -r ".[0].slave_id")
	expect 200 GET "/system/v1/agent/$slave/metrics/v0/containers"
	json "length == 1"
	id=$(jq -r ".[0]" <"$WORK/body")
	whole() { expect 200 GET "/system/v1/agent/$slave/metrics/v0/containers/$id" && json "[.datapoints[].name] | contains([\"cpus.limit\",
		\"mem.total_bytes\", \"mem.file_bytes\", \"cpus.nr_throttled\", \"disk.used_bytes\", \"net.rx.bytes\", \"net.tx.dropped\"])"; }
	eventually 20 whole
	json ".dimensions.task_id | startswith(\"busy\")"
	json ".dimensions | .task_name == \"busy\" and .framework_name == \"marathon\" and .mesos_id == \"$slave\""
	json ".dimensions.cluster_id == $(curl -sS http://192.168.65.90/metadata | jq .CLUSTER_ID)"
	json "all(.datapoints[]; .tags.container_id == \"$id\")"
	[ ! -r /sys/fs/cgroup/unified/e2e/cpu.pressure ] || json "[.datapoints[].name] | contains([\"cpus.pressure_time_secs\"])"
	expect 204 GET "/system/v1/agent/$slave/metrics/v0/containers/none"
	ip=$(dcos node --json | jq -r ".[] | select(.id == \"$slave\") | .hostname")
	scraped() { curl -sS "http://$ip:61091/metrics" >"$WORK/scrape" && grep -E "^mem_total_bytes\{container_id=\"$id\",task_id=\"busy\..*,task_name=\"busy\",service_name=\"marathon\"\} [0-9]+" "$WORK/scrape"; }
	eventually 40 scraped                  # measured every 10 seconds
	grep -E "^cpu_usage_idle\{host=\"$ip\",cpu=\"cpu-total\"\} [0-9]" "$WORK/scrape"
	grep -E "^mem_used\{host=\"$ip\"\} [1-9]" "$WORK/scrape"
	grep -c "^# TYPE cpu_total gauge" "$WORK/scrape" | grep -x 1
	grep -E "^mesos_slave_uptime_secs\{dcos_component_name=\"Mesos Agent\",host=\"$ip\"\} [0-9]" "$WORK/scrape"
	grep -E "^mem_soft_limit_bytes\{container_id=\"$id\".*\} [1-9]" "$WORK/scrape"
	curl -sS http://192.168.65.90:61091/metrics | grep -E "^mesos_master_elected\{dcos_component_name=\"Mesos Master\",host=\"192.168.65.90\",state=\"leader\"\} 1"
	curl -sS -H "Accept: application/openmetrics-text; version=1.0.0" "http://$ip:61091/metrics" | tail -1 | grep -x "# EOF"
	expect 200 GET /system/v1/metrics/v0/targets
	json "map(select(.labels.dcos_role)) | length == 3 and all(.targets[0] | endswith(\":61091\"))"
'
cat >"$WORK/counting.json" <<'END'
{"id": "/counting", "cpus": 0.1, "mem": 32, "labels": {"team": "blue", "DCOS_PACKAGE_OPTIONS": "e30="}, "constraints": [["hostname", "LIKE", ".*"]],
 "cmd": "exec bash -c 'while :; do echo \"jobs:1|c|#kind:small\" >/dev/udp/$STATSD_UDP_HOST/$STATSD_UDP_PORT; sleep 0.2; done'"}
END
cat >"$WORK/burst.py" <<'END'
import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
for i in range(5000):
    s.sendto(b"table.%d.reads:1|g" % i, (sys.argv[1], int(sys.argv[2])))
END
test_case 'metrics that tasks send as statsd show with their labels, also thousands at once' '
	dcos marathon app add "$WORK/counting.json"
	eventually 20 eval "dcos task counting --json | jq -e \".[0].state == \\\"TASK_RUNNING\\\"\""
	slave=$(dcos task counting --json | jq -r ".[0].slave_id")
	ip=$(dcos node --json | jq -r ".[] | select(.id == \"$slave\") | .hostname")
	scrape() { curl -sS "http://$ip:61091/metrics" | grep -E "$1"; }
	eventually 20 scrape "^jobs\{.*task_id=\"counting\..*,label_team=\"blue\",kind=\"small\"\} [1-9]"
	scrape "^# TYPE jobs counter"
	not scrape DCOS_PACKAGE_OPTIONS
	id=$(scrape "^jobs" | sed "s/.*container_id=\"\([^\"]*\).*/\1/")
	expect 200 GET "/system/v1/agent/$slave/metrics/v0/containers/$id/app/jobs"
	json ".datapoints[0].value > 0 and .datapoints[0].tags.kind == \"small\" and .dimensions.labels.team == \"blue\""
	expect 204 GET "/system/v1/agent/$slave/metrics/v0/containers/$id/app/none"
	dcos task metrics details counting | grep -E "^jobs +[0-9.]+ +kind: small$"
	dcos task metrics details counting --json | jq -e ".cpus_limit > 0 and any(.datapoints[]; .name == \"jobs\")"
	python3 "$WORK/burst.py" "$ip" "$(cat "$WORK"/state/*/statsd/"$id")"
	all() { [ "$(scrape "^table_[0-9]+_reads" | wc -l)" = 5000 ]; }
	eventually 20 all
	expect 200 GET "/system/v1/agent/$slave/metrics/v0/containers/$id/app"
	json ".datapoints | length == 5001"
	eventually 10 dcos marathon app remove /counting
'
test_case 'a statsd listener is closed with its container' '
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/brief\", \"cmd\": \"exit 1\", \"cpus\": 0.1, \"mem\": 32, \"backoffSeconds\": 0}"
	ended() { [ "$(find "$WORK"/state/*/slave -name "brief.*" -prune | wc -l)" -ge 40 ]; }
	eventually 20 ended
	listeners=$(find "$WORK"/state/*/statsd -type f | wc -l)
	dcos marathon app remove --force /brief
	[ "$listeners" -lt 20 ]
'
test_case 'the use of the cluster is kept for graphs' '
	eventually 10 eval "expect 200 GET /dcos-history-service/history/minute && json \"length >= 2\""
	json "last | (.slaves | length == 2) and .cluster == \"dcos\" and (.frameworks | length > 0)"
	expect 200 GET /dcos-history-service/history/last
	json ".slaves[0].resources.cpus > 0"
	expect 200 GET /dcos-history-service/history/hour
	json "length >= 1 and length <= $((1 + (SECONDS + 1) / 60))"
	expect 200 GET /dcos-history-service/
'

test_case 'the telemetry report is shown, and sent where somebody says' '
	dcos signal show >"$WORK/report"
	jq -e ".diagnostics.properties[\"health-unit-dcos-mesos-slave-service-total\"] == 1" <"$WORK/report"
	jq -e ".mesos.properties | .agents_active == 2 and .cpu_total > 0 and (.frameworks | map(.name) | contains([\"marathon\"]))" <"$WORK/report"
	jq -e ".cosmos.properties.package_list == [] and (.cosmos.anonymousId | length > 0)" <"$WORK/report"
	cat >"$WORK/receiver.py" <<-END
		import http.server, sys
		class Receiver(http.server.BaseHTTPRequestHandler):
		    def do_POST(self):
		        open(sys.argv[1], "wb").write(self.rfile.read(int(self.headers["Content-Length"])))
		        self.send_response(int(self.path[1:]))
		        self.end_headers()
		http.server.HTTPServer(("127.0.0.1", 8099), Receiver).serve_forever()
	END
	python3 "$WORK/receiver.py" "$WORK/sent" & receiver=$!
	eventually 20 dcos signal send http://127.0.0.1:8099/204
	for status in 301 401 500; do
		not dcos signal send http://127.0.0.1:8099/$status 2>"$WORK/refusal"
		grep "8099/$status did not accept the report: HTTP $status" "$WORK/refusal"
	done
	kill $receiver
	jq -e ".mesos.event == \"mesos_track\"" <"$WORK/sent"
	not dcos signal send nowhere
'
test_case 'doctor says what is wrong with a node, and what to do' '
	dcos-node doctor --state-dir "$WORK/state/a1" --json >"$WORK/body"
	json "map(select(.check == \"roles\"))[0] | .verdict == \"ok\" and .detail == \"5 roles serve\""
	dcos-node doctor --state-dir "$WORK/state/m1" >"$WORK/body" || true
	grep "ok  *name server  *this node.s name server answers" "$WORK/body"
	grep "ok  *masters  *1, with a leader" "$WORK/body"
	mkdir -p "$WORK/ill/serving"
	touch "$WORK/ill/serving/agent"
	echo "2026-01-01T00:00:00.000Z ERROR agent: disk full file=/x" >"$WORK/ill/agent.log"
	echo "2026-01-01T00:00:01.000Z WARN  agent: slow" >>"$WORK/ill/agent.log"
	not dcos-node doctor --state-dir "$WORK/ill" >"$WORK/body"
	grep -A1 "PROBLEM  roles .*but not: agent" "$WORK/body" | grep -e "-> see their logs for the cause"
	grep "warning  logs .*disk full" "$WORK/body"
	# Under systemd, stderr goes to the journal and DCOS_LOG_FILE names the log.
	for flag in --forward=nowhere --rotate-files=0; do
		rm -f "$WORK/ill/log.log"
		not env DCOS_LOG_FILE="$WORK/ill/log.log" dcos-node log --state-dir "$WORK/ill" --ip 127.0.0.1 $flag
		not dcos-node doctor --confined --state-dir "$WORK/ill" >"$WORK/body"
		grep "PROBLEM  logs .*does not start: .*${flag%=*}" "$WORK/body"
	done
'
test_case 'doctor checks all nodes at once' '
	dcos node doctor --json >"$WORK/body" || true            # the disk of this machine may be full
	json "map(select(.check == \"roles\" and .verdict == \"ok\").node) | unique | length == 3"
	touch "$WORK/state/a1/serving/edge"                      # a role that was killed leaves this
	not dcos-node doctor --all >"$WORK/body"
	rm "$WORK/state/a1/serving/edge"
	grep -A1 "^192.168.65.111  *PROBLEM  roles .*but not: edge" "$WORK/body" | grep -e "-> see their logs for the cause"
	{ dcos node doctor 192.168.65.111 || true; } | grep "^Nodes checked: 1\."
'
test_case 'a role that was killed and is back shows in the timeline and to the doctor' '
	crashes() { { dcos node doctor || true; } | grep "crashes"; }
	not crashes
	kill -9 "$(dcos-node status --json --state-dir "$WORK/state" |
		jq -r ".processes[] | select(.node == \"a1\" and .role == \"dns\").pid")"
	eventually 20 crashes
	crashes | grep -x "192.168.65.111  *warning  crashes .*: dns"
	dcos explain 192.168.65.111 | grep "dns: started again after a crash"
'

mkdir "$WORK/checks"
printf '#!/bin/sh\necho "$GREETING$OURS"\n' >"$WORK/checks/greet"
chmod +x "$WORK/checks/greet"
sed "s|CHECKS|$WORK/checks|" >"$WORK/checks.json" <<'END'
{"node_checks": {"checks": {
  "fine": {"description": "says so", "cmd": ["greet"], "timeout": "30s"},
  "signals": {"description": "none is blocked", "cmd": ["grep", "^SigBlk:.0*$", "/proc/self/status"], "timeout": "30s"},
  "full": {"description": "make room", "cmd": ["sh", "-c", "echo the disk is full; seq 50000; exit 2"], "timeout": "30s"},
  "crash": {"description": "ends by a signal", "cmd": ["sh", "-c", "kill -9 $$"], "timeout": "30s"},
  "slow": {"description": "takes long", "cmd": ["sleep", "1000"], "timeout": "100ms", "roles": ["master"]}}},
 "check_env": {"PATH": "CHECKS:/usr/bin:/bin", "GREETING": "hel"}}
END
test_case 'operators add checks of their own' '
	expect 200 GET /system/checks/v1/node/
	json "keys == [\"components\"]"
	expect 200 POST /system/checks/v1/node/
	json ".status == 0 and .checks.components.status == 0"
	GREETING=no OURS=lo DCOS_CHECK_CONFIG=$WORK/checks.json dcos-node log --state-dir "$WORK/state/m1" --ip 127.0.0.1 --http-port 1051 --metrics-port 61092 >"$WORK/log.out" 2>&1 & role=$!
	C=http://127.0.0.1:1051/system/checks/v1
	eventually 20 expect 200 GET $C/node
	json ".full.description == \"make room\" and .fine.timeout == \"30s\" and (.slow.cmd | length == 2)"
	expect 200 POST $C/node
	json ".status == 3 and .checks.fine == {output: \"hello\\n\", status: 0} and .checks.full.status == 2 and .checks.slow.status == 3"
	json ".checks.crash == {output: \"command sh was ended by signal 9\", status: 3}"
	expect 200 POST $C/node "{\"check\": [\"fine\"]}"
	json ".status == 0 and (.checks | keys == [\"fine\"])"
	expect 404 POST $C/node "{\"check\": [\"fine\", \"none\"]}"
	grep -Fx "missing checks: [none]" "$WORK/body"
	expect 200 POST $C/node "check=signals&check=fine"
	json ".status == 0 and (.checks | length == 2)"
	[ "$(curl -sSZ --parallel-immediate $C/doctor $C/doctor | jq -r type | paste -sd" ")" = "array array" ]
	expect 404 GET $C/other
	expect 200 POST $C/cluster
	json ". == {status: 0, checks: {}}"
	kill $role
	wait $role
	not dcos-node doctor --state-dir "$WORK/state/a1" --checks "$WORK/checks.json" >"$WORK/body"
	grep -A1 "PROBLEM  full .*the disk is full" "$WORK/body" | grep -e "-> make room"
	own() { { dcos-node doctor --confined --state-dir "$WORK/none" --checks "$1" || true; } | grep "warning  file .*$2"; }
	own "$WORK/none" "does not exist"
	jq .node_checks "$WORK/checks.json" >"$WORK/inner.json"
	own "$WORK/inner.json" "lacks .*node_checks"
'

# shellcheck disable=SC2317
found() { dcos log search "$@" --json >"$WORK/found" && jq -r ".[].message" <"$WORK/found"; }
cat >"$WORK/job.json" <<'END'
{"id": "talk", "run": {"cpus": 0.1, "mem": 32, "disk": 0, "restart": {"policy": "NEVER"},
 "cmd": "echo 2026-01-31T12:00:00Z WARN first needle; echo '  at its second line: needle'; echo '{\"level\":\"error\",\"status\":500}'; echo no time"}}
END
test_case 'logs of all nodes and tasks are searched, also of tasks that ended' '
	dcos job add "$WORK/job.json"
	dcos job run talk --wait
	[ "$(found needle --task talk | paste -sd,)" = "2026-01-31T12:00:00Z WARN first needle,  at its second line: needle" ]
	json_of() { jq -e "$1" <"$WORK/found"; }
	json_of "map(.time) == [\"2026-01-31T12:00:00.000Z\", \"2026-01-31T12:00:00.000Z\"] and (.[0].task | startswith(\"talk\"))"
	[ "$(found NEEDLE --task talk)" = "" ]
	[ "$(found --level error --task talk)" = "{\"level\":\"error\",\"status\":500}" ]
	[ "$(found --field status=500 --task talk)" = "{\"level\":\"error\",\"status\":500}" ]
	[ "$(found needle --task talk --since 2026-02-01)" = "" ]
	[ "$(found needle --task talk --lines 1)" = "  at its second line: needle" ]
	found "agent registered" --component master --since 1h | grep "agent registered"
	found --component agent --since 1h | grep INFO
	json_of "map(.node) | unique | length == 2"
	dcos log search --component agent --lines 1 | grep -E "^2[^ ]*Z  [0-9.]+ agent  [A-Z]+ "
	dcos log search needle --task talk | grep "^2026-01-31T12:00:00.000Z  talk.*  2026-01-31T12:00:00Z WARN first needle"
	not dcos log search needle --since yesterday
	not dcos log search needle --level loud
'

cat >"$WORK/abroad.json" <<'END'
{"id": "/shop/abroad", "cpus": 0.1, "mem": 32, "constraints": [["hostname", "LIKE", ".*"]],
 "cmd": "echo 2026-01-31T12:00:00Z starts >&2; echo later a=1 b=2 >&2; echo later a=2 b=2 >&2; printf '%020000d far\\0 end\\n' 0; echo $(TZ=EST5 date '+%F %T') from the west; exec sleep 1000"}
END
test_case 'a search finds lines by the names that people know, and by their real time' '
	dcos marathon app add "$WORK/abroad.json"
	has() { found "${@:2}" | grep -e "$1"; }
	eventually 20 has "from the west" west --task /shop/abroad --since 10m
	has "from the west" west --task /shop
	has "from the west" west --task /shop/
	jq ".id = \"nightly.backup\" | .run.cmd = \"echo saved\"" "$WORK/job.json" >"$WORK/dotted.json"
	dcos job add "$WORK/dotted.json"
	dcos job run nightly.backup --wait
	[ "$(found saved --task nightly.backup)" = saved ]
	has "0 far  end$" far --task abroad
	[ "$(found later --task abroad --since 10m --field a=1 --field b=2)" = "later a=1 b=2" ]
	[ "$(found later --task abroad --until "$(jq -r ".[0].time" <"$WORK/found")" --field a=1)" = "later a=1 b=2" ]
	has "deployment started" --component marathon
	dcos log search --component marathn 2>&1 | grep "^No component .marathn. wrote a log"
	dcos log search --task /sho 2>&1 | grep "^No task that matches ./sho. wrote a log"
	dcos marathon app remove --force /shop/abroad
'

test_case 'a line without a time stays before the lines that follow it' '
	jq ".id = \"early\" | .run.cmd = \"echo row one; date -u +%FT%TZ,row,two; sleep 2; echo end\"" "$WORK/job.json" >"$WORK/early.json"
	dcos job add "$WORK/early.json"
	dcos job run early --wait
	[ "$(found row --task early | grep -o "...$" | paste -sd,)" = one,two ]
'

test_case 'the output of tasks by the API of dcos-log' '
	task=/system/v1/logs/v2/task/talk
	get() { curl -sSL --fail-with-body -m 20 "http://192.168.65.90$task$1"; }
	[ "$(get "?cursor=END&skip=-1")" = "no time" ]
	[ "$(get "/file/stdout?skip=1&limit=1")" = "  at its second line: needle" ]
	[ "$(get "?cursor=BEG" | wc -l)" = 4 ]
	[ "$(get "/file/stdout/download" | wc -l)" = 4 ]
	get /browse | jq -e "map(.path) | any(endswith(\"/stdout\"))"
	expect 303 GET "$task?skip=-1"
	expect 500 GET /system/v1/logs/v2/task/nobody
	not get "/file/..%2f..%2flatest%2fstdout"
	not get "?skip=two"
'

cat >"$WORK/five.json" <<'END'
{"id": "five", "run": {"cpus": 0.1, "mem": 32, "disk": 0, "restart": {"policy": "NEVER"},
 "cmd": "printf 'one\\ntwo\\nthree\\nfour\\nfive\\n\\n' >test; seq -f %0100.0f 180000 >large; echo out; echo err >&2"}}
END
test_case 'places in files as clients of dcos-log count them' '
	dcos job add "$WORK/five.json"
	dcos job run five --wait
	lines() { curl -sSL --fail-with-body -m 20 "${@:2}" "http://192.168.65.90/system/v1/logs/v2/task/five/file/test?$1" | paste -sd,; }
	[ "$(lines skip=2)" = three,four,five ]
	[ "$(lines "cursor=END&skip=-2")" = four,five ]
	[ "$(lines "skip=3&limit=1")" = four ]
	[ "$(lines "cursor=7&skip=1")" = four,five ]
	[ "$(lines "cursor=7&skip=-1&limit=1")" = two ]
	[ "$(lines "cursor=END&skip=-5")" = one,two,three,four,five ]
	[ "$(lines "cursor=END&skip=-1" -H "Last-Event-ID: 7")" = three,four,five ]
	(exec curl -sSLN -m 60 -H "Accept: text/event-stream" "http://192.168.65.90/system/v1/logs/v2/task/five/file/test?cursor=END&skip=-1") >"$WORK/events" & follower=$!
	eventually 20 eval "sed -n \"s/^data: //p\" $WORK/events | head -1 | jq -e \".fields.MESSAGE == \\\"five\\\" and .fields.FILE == \\\"test\\\"\""
	grep -x "id: 24" "$WORK/events"
	kill $follower
'
test_case 'a large file is served completely, or the request is refused' '
	large=/system/v1/logs/v2/task/five/file/large
	last() { curl -sSL --fail-with-body -m 60 "http://192.168.65.90$large?$1" | awk "END { print NR, \$1 + 0 }"; }
	[ "$(last skip=1)" = "179999 180000" ]
	[ "$(last "cursor=$((170000 * 101))&skip=-1&limit=3")" = "3 170002" ]
	CURL_FLAGS=-L expect 400 GET "$large?skip=179000"
'
test_case 'entries by version 1 of dcos-log, of components and containers' '
	at=$(dcos task five --completed --json | jq -r ".[0] | \"/system/v1/agent/\\(.slave_id)/logs/v1\"")
	container=$(dcos task five --completed --json | jq -r ".[0] | \"framework/\\(.framework_id)/executor/\\(if .executor_id == \"\" then .id else .executor_id end)/container/\\(.statuses[0].container_status.container_id.value)\"")
	expect 200 GET "$at/range/$container?filter=STREAM:STDERR"
	grep -E "^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8}: err$" "$WORK/body"
	expect 200 GET "$at/range/$container"
	[ "$(wc -l <"$WORK/body")" = 2 ]
	expect 404 GET "$at/range/framework/..%2f..%2f/executor/x/container/y"
	expect 200 GET "$at/fields/STREAM"
	json "sort == [\"STDERR\", \"STDOUT\"]"
	expect 200 GET "$at/range/?skip_prev=10&limit=10"
	[ "$(grep -cE "^[0-9-]{10} [0-9:]{8}: " "$WORK/body")" = 10 ]
	expect 200 GET "/system/v1/leader/mesos/logs/v2/component/dcos-marathon.service?skip=-2"
	[ "$(wc -l <"$WORK/body")" = 2 ]
	dcos node log --leader --component=dcos-net --lines=1 | grep " lb: "
	dcos node log --leader --component=dcos-marathon --filter=PRIORITY:6 --lines=1 -o json | jq -e ".fields.PRIORITY == \"6\" and .realtime_timestamp > 0"
'

test_case 'what machines and containers used is kept, and drawn' '
	history=/system/v1/agent/$(dcos task busy --json | jq -r ".[0].slave_id")/metrics/v0/history
	eventually 40 eval "expect 200 GET $history/node && json \".samples | length > 0\""
	json ".step == 10 and .memory > 0 and (.columns | length) == (.samples[0] | length) and .samples[0][3] > 0"
	eventually 40 eval "expect 200 GET $history/containers/$(dcos task busy --json | jq -r ".[0].id") && json \".samples | length > 0\""
	json ".memory == 67108864 and .samples[0][2] > 0"
	expect 200 GET "$history/node?since=1week&points=7"
	json ".step == 86400 and (.samples | length <= 2)"
	expect 400 GET "$history/node?since=whenever"
	expect 404 GET "$history/containers/..%2fmachine"
	dcos metrics plot /busy --since 1y | grep "^Memory: "
	dcos metrics plot busy | grep -E "^Memory: .* of 64.0M"
	dcos metrics plot "$(dcos node --json | jq -r ".[0].hostname")" --since 10m | grep "^Received per second: "
	not dcos metrics plot nothing
'

cat >"$WORK/pod.json" <<'END'
{"id": "/pair", "containers": [{"name": "inner", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell":
 "echo started; exec bash -c 'while :; do echo \"depth:3|g\" >/dev/udp/$STATSD_UDP_HOST/$STATSD_UDP_PORT; sleep 0.2; done'"}}}]}
END
test_case 'a task of a pod has its own metrics and the statistics of the pod' '
	dcos marathon pod add "$WORK/pod.json"
	shown() { dcos task metrics details inner >"$WORK/body" && grep -E "^depth +3.00" "$WORK/body"; }
	eventually 20 shown
	grep "^mem.limit_bytes" "$WORK/body"
	at=$(curl -sS -o /dev/null -w "%{redirect_url}" http://192.168.65.90/system/v1/logs/v2/task/inner)
	curl -sSf "${at%/containers/*}/tasks/$(dcos task inner --json | jq -r ".[0].id")/stdout"
	v1=${at%/v2/*}/v1
	field() { curl -sSf "$v1/fields/$1" | jq -r ".[]" | grep -E "$2"; }
	ids="$(field FRAMEWORK_ID 0000$)/executor/$(field EXECUTOR_ID ^pair)"
	started() { curl -sSf "$v1/range/framework/$ids/container/$(field CONTAINER_ID "\.")" | grep started; }
	eventually 20 started
	dcos marathon pod remove --force /pair
'

test_case 'a node that hangs is named within seconds, and the others are heard' '
	pid=$(dcos-node status --json --state-dir "$WORK/state" |
		jq -r ".processes[] | select(.node == \"a1\" and .role == \"log\").pid")
	kill -STOP "$pid"
	trap "kill -CONT $pid" EXIT
	timeout 60 dcos log search registered >"$WORK/found" 2>&1 &
	search=$!
	timeout 60 dcos node doctor >"$WORK/body" || [ $? = 1 ]
	wait $search
	grep "^192.168.65.111  *PROBLEM  node .* did not answer within" "$WORK/body"
	grep "^Skipping the logs of 192.168.65.111: the node did not answer within" "$WORK/found"
	[ "$(grep -c "^Skipping" "$WORK/found")" = 1 ]
	grep " master .*registered" "$WORK/found"
'
test_case 'a lost node is named, and nobody waits for it' '
	jq -n "{id: \"/spread\", cmd: \"sleep 999\", instances: 2, cpus: 0.01, mem: 32, role: \"slave_public\",
		acceptedResourceRoles: [\"*\", \"slave_public\"], constraints: [[\"hostname\", \"UNIQUE\"]]}" |
		dcos marathon app add --wait --steady 0s --timeout 60s
	dcos-node down --state-dir "$WORK/state" --node a1
	lost() { expect 200 GET /mesos/slaves && json "any(.slaves[]; .lost)"; }
	eventually 60 lost
	dcos log search registered 2>&1 | grep -x "Skipping the logs of 192.168.65.111: the node does not answer"
	not dcos node doctor >"$WORK/body"
	grep "^192.168.65.111  *PROBLEM  node  *the node does not answer" "$WORK/body"
	skipped() { { dcos metrics plot /spread 2>&1 || true; } | grep "^Skipping spread.*: its node does not answer"; }
	eventually 20 skipped
	not dcos metrics plot /busy 2>"$WORK/body"
	grep "^The node of busy.* does not answer" "$WORK/body"
'
cat >"$WORK/journalctl" <<'END'
#!/bin/sh
case $* in *=docker.service*) echo '{"__CURSOR":"1","MESSAGE":"engine starts"}' ;; esac
END
test_case 'a unit of systemd is found without its ending' '
	install "$WORK/journalctl" "$WORK/bin"
	dcos node log --leader --component docker | grep ": engine starts"
	not dcos node log --leader --component nosuch
'
test_case 'an agent on the machine of a master does not double its lines' '
	nsenter --net="$WORK/state/m1/netns" dcos-node agent --state-dir "$WORK/both" --node both \
		--ip 192.168.65.90 --masters 192.168.65.90 --no-isolate --work-dir "$WORK/both/work" \
		--join-token-file "$WORK/state/m1/identity/token" >"$WORK/both.log" 2>&1 &
	trap "kill $!" EXIT
	listed() { expect 200 GET /mesos/slaves && json "any(.slaves[]; .hostname == \"192.168.65.90\")"; }
	eventually 20 listed
	[ "$(dcos log search "master: leading" --component master | wc -l)" = 1 ]
	[ "$(dcos explain --since 1h | grep -c "framework marathon subscribed")" = 1 ]
	[ "$(dcos explain 192.168.65.90 | grep -c "framework marathon subscribed")" = 1 ]
'
stop_cluster
