#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Marathon's and Metronome's APIs with one durable master and emulated agents (agents.c): from the request until every instance runs, GET /v2/apps, and
# jobs that are due in the same minute. MARATHON_TASKS (10000) and MARATHON_AGENTS (1000) say how many. Peers are Marathon's own published times:
# its tests/scale for requests, and openstack/performance-docs for simultaneous deployments; the aim is a hundredth, in proportion to the number.
. tests/lib/e2e.sh
. tests/lib/bench.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
# shellcheck disable=SC2034
quorum_flags=(--agent-reregister-rate 1000000)
tasks=${MARATHON_TASKS:-10000} agents=${MARATHON_AGENTS:-1000} patience=${MARATHON_SECONDS:-600}
export M=http://127.0.9.1:8080/v2 J=http://127.0.9.1:9000/v1/jobs

apps() {                                     # GROUP APPS INSTANCES: a definition
	jq -cn --arg id "/$1" --argjson apps "$2" --argjson instances "$3" '{id: $id, apps: [range($apps) | {id: "a\(.)", cmd: "sleep 100000", cpus: 0.001, mem: 1,
		instances: $instances, portDefinitions: [], backoffSeconds: 0}]}'
}
deployed() { curl -fsS "$M/deployments" | jq -e 'length == 0'; }
running() { curl -fsS "$M/info" >/dev/null && curl -fsS "http://127.0.9.1:8080/metrics" | jq -e "[.. | objects | .\"marathon.instances.running.gauge\"? // empty | .value? // .] | first == $1"; }
seconds() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.1f", (b - a) / 1000 }'; }
aim() { awk -v s="$1" 'BEGIN { printf "<= %.1f", s / 100 }'; }
no_apps() { curl -fsS "$M/apps" | jq -e '.apps == []' && deployed; }

# NAME PUBLISHED-SECONDS GROUP...: each group by a request of its own, all at once
deploy() {
	local name=$1 published=$2 begun pids=() group
	shift 2
	begun=$(now_ms)
	for group in "$@"; do
		curl -fsS -o /dev/null -X PUT -H 'Content-Type: application/json' --data-binary "@$WORK/$group.json" "$M/groups/$group?force=true" & pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid" || return 1; done
	eventually "$patience" deployed >/dev/null || return 1
	figure "$name" "$(seconds "$begun" "$(now_ms)")" s 'Marathon, published' "$published" "$(aim "$published")"
}
remove() {
	local group
	for group in "$@"; do expect 200 DELETE "$M/groups/$group?force=true" || return 1; done
	eventually "$patience" no_apps >/dev/null
}

# All are due at one full minute, MARATHON_MINUTES (3) from now on: by then they have to be defined.
jobs_due() {
	local due=$((($(date +%s) / 60 + ${MARATHON_MINUTES:-3}) * 60))
	seq "$tasks" | jq -c --arg cron "$(date -u -d "@$due" '+%-M %-H * * *')" '{id: "j\(.)", run: {cmd: "sleep 100000", cpus: 0.01, mem: 32, disk: 0},
		schedules: [{id: "s1", cron: $cron}]}' >"$WORK/jobs"
	python3 - "$WORK/jobs" <<-'END' || return 1
		import concurrent.futures, http.client, sys
		def define(lines):
		    c = http.client.HTTPConnection("127.0.9.1", 9000)
		    for line in lines:
		        c.request("POST", "/v1/jobs", line, {"Content-Type": "application/json"})
		        r = c.getresponse()
		        r.read()
		        assert r.status == 201, r.status
		jobs = open(sys.argv[1]).readlines()
		with concurrent.futures.ThreadPoolExecutor(16) as pool:
		    list(pool.map(define, (jobs[i::16] for i in range(16))))
	END
	[ "$(date +%s)" -lt "$due" ] || { echo "the jobs were defined too late: MARATHON_MINUTES=5 gives more time" >&2; return 1; }
	all_run() { curl -fsS http://127.0.9.1:5050/metrics/snapshot | jq -e "\"master/tasks_running\" as \$name | .[\$name] >= $tasks"; }
	eventually "$patience" all_run >/dev/null || return 1
	figure "$tasks jobs that are due in the same minute, until all run" "$(awk -v a="$due" -v b="$(now_ms)" 'BEGIN { printf "%.1f", b / 1000 - a }')" s - - '<= 60'
}

master_start m1
eventually 20 test -s "$WORK/m1/identity/cert.pem" && eventually 20 quorum_leader >/dev/null || exit 1
emulated_start "$agents"
eventually "$patience" emulated_back 0 >/dev/null || exit 1

apps many "$tasks" 1 >"$WORK/many.json"
deploy "$tasks apps with one instance, one request" "$(awk -v n="$tasks" 'BEGIN { print 72 * n / 1000 }')" many &&
	for _ in 1 2 3 4 5; do curl -fsS -o /dev/null -w '%{time_total}\n' "$M/apps"; done | median >"$WORK/list" &&
	figure "GET /v2/apps with $tasks apps" "$(awk '{ printf "%.1f", $1 * 1000 }' "$WORK/list")" ms - - '<= 25' &&
	remove many
apps one 1 "$tasks" >"$WORK/one.json"
deploy "one app with $tasks instances" "$(awk -v n="$tasks" 'BEGIN { print 38.5 * n / 500 }')" one && remove one
side=$(awk -v n="$tasks" 'BEGIN { printf "%d", sqrt(n) }')
apps square "$side" "$side" >"$WORK/square.json"
deploy "$side apps with $side instances" "$(awk -v n="$tasks" 'BEGIN { print 72 * n / 1000 }')" square && remove square
groups=()
for i in {1..16}; do apps "g$i" 1 $((tasks / 20)) >"$WORK/g$i.json" && groups+=("g$i"); done
deploy "16 deployments at once with $((tasks / 20)) instances each" "$(awk -v n="$tasks" 'BEGIN { print 297 * n / 10000 }')" "${groups[@]}" && remove "${groups[@]}"
jobs_due
emulated_end
kill -TERM "$(cat "$WORK/m1.pid")" && wait "$(cat "$WORK/m1.pid")"
