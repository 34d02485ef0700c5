#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One server holds an agency: 250 projects, 100 of them with PostgreSQL and its saved WAL, and 1,000 containers. Then all else
# must still work. LIMITS_PERCENT (10) is the part of that size, and of a server with 2 CPUs and 48 GB; `make test-limits` runs all of it.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/agency.sh
exec </dev/null
percent=${LIMITS_PERCENT:-10}
PROJECTS=$((percent * 25 / 10)) DATABASES=$percent
PROOFS=/kv/v1/keys/dcos/proofs

visit() { curl -fsS -m 10 "http://$(dcos node --json | jq -r '.[0].ip'):$((20000 + $1))/"; } # PROJECT'S NUMBER
children_of() { pgrep -c -P "$(pid_of "$1")" -f "^dcos-node $2" || :; } # ROLE NAME
keepers_are_few() { [ "$(children_of master master-job) $(children_of agent agent-copier)" = "$DATABASES $((2 * DATABASES))" ]; }
containers_run() { dcos marathon app list --json | jq -e "map(.tasksRunning) | add == $1"; }
free_mb() { curl -fsS http://192.168.65.90/mesos/slaves | jq '.slaves[0] | .resources.mem - .used_resources.mem | floor'; }

test_the_server_takes_all_projects() {
	agency_start --role-flag "agent.resources=cpus:$(awk "BEGIN { print $percent / 50 }");mem:$((percent * 480))"
	agency_add 1 $PROJECTS
	eventually 20 containers_run $((4 * PROJECTS))
	for n in $(seq 1 7 $PROJECTS) $PROJECTS; do [ "$(visit "$n")" = "p$n" ]; done
}

test_each_database_saves_its_wal_with_one_keeper() {
	eventually $((5 * DATABASES)) agency_has_logs "$DATABASES"
	eventually 20 keepers_are_few
}

# It stays until the status is clean.
visit_all_the_time() { # PROJECT'S NUMBER
	local url
	url=http://$(dcos node --json | jq -r '.[0].ip'):$((20000 + $1))/
	until [ -e "$WORK/visitor.ends" ]; do
		curl -fsS -m 10 "$url" || :
		sleep 0.5
	done >"$WORK/visits" 2>&1
}

test_a_release_gets_its_restore_point() {
	visit_all_the_time 3 &
	release_anew p2 2>&1 | tee "$WORK/said"
	said 'restore point'
	[ "$(visit 2)" = p2 ]
}

test_a_backup_and_a_restore_work() {
	dcos backup create
	cd "$WORK/p1"
	inside web sh -c 'echo damaged >/data/index.html'
	dcos backup restore --yes /p1/data
	[ "$(eventually 20 visit 1)" = p1 ]
}

# The projects are proved in the order of their names, and p9 or p99 is the last.
test_the_weekly_proofs_go_on_where_they_have_stopped() {
	dcos compose ls --json | jq -r '.[].Name' | LC_ALL=C sort | tail -2 >"$WORK/last"
	expect 201 PUT $PROOFS/cursor "/$(head -1 "$WORK/last")"
	eventually 30 expect 200 GET "$PROOFS/projects/$(tail -1 "$WORK/last")"
	json '.verdict == "passed"'
	eventually 10 expect 404 GET $PROOFS/cursor
	expect 404 GET "$PROOFS/projects/$(head -1 "$WORK/last")"
	[ "$percent" -ge 50 ] || return 0 # a whole batch takes minutes
	dcos backup prove --next --partial 2>&1 | tee "$WORK/said"
	[ "$(said '^Proof of /p[0-9]+ passed' | wc -l)" = 10 ]
	expect 200 GET $PROOFS/cursor
}

test_status_is_clean_and_the_visitor_has_seen_no_failure() {
	eventually 20 dcos status
	dcos safeguards --json | jq -e '.safeguards[] | select(.name == "wal") | .state == "on"'
	touch "$WORK/visitor.ends"
	[ "$(sort -u "$WORK/visits")" = p3 ]
}

test_a_backup_waits_for_the_agent_after_the_master_has_restarted() {
	local agent master
	agent=$(pid_of agent) master=$(pid_of master)
	kill -STOP "$agent"
	kill -KILL "$master"
	eventually 20 not kill -0 "$master"
	eventually 20 dcos volume list
	dcos backup create >"$WORK/said" 2>&1 &
	eventually 5 said 'Waiting for the servers to return' || { kill -CONT "$agent" && false; }
	kill -CONT "$agent"
	wait $!
	eventually $((5 * DATABASES)) agency_has_logs "$DATABASES"
}

test_a_proof_leaves_the_room_that_a_site_needs_for_its_update() {
	local tenth=$(($(free_mb) / 10))
	project site <<<"{services: {web: {image: $BOX, stop_signal: SIGKILL, mem_reservation: $((4 * tenth))m, volumes: [./code:/code:ro],
		deploy: {update_config: {order: start-first}}}}}"
	release_anew site
	project notes <<<"{services: {web: {image: $BOX, stop_signal: SIGKILL, mem_reservation: $((3 * tenth / 2))m, volumes: [data:/data]}}, volumes: {data: }}"
	DCOS_STEADY=0 dcos compose up -d
	dcos backup create
	refused 'not judged: the copy does not fit' dcos backup prove /notes --wait-timeout 3m | tee "$WORK/said"
	said 'must leave for the updates of production'
	release_anew site
}

test_a_project_beyond_a_limit_is_refused_by_name_and_disturbs_nothing() {
	jq -n '{services: ([range(201) | {key: "s\(.)", value: {image: env.BOX}}] | from_entries)}' | project beyond
	cd "$WORK/beyond"
	refused 200 dcos compose up -d
	containers_run $((4 * PROJECTS + 2))
}

run_tests
