#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An instance that stops before its successor starts serves until the new image is pulled.
# deep: the simulator runs failing pulls through the same decisions, and the year real ones
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
e2e_cluster=1

echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '127.0.0.1:5000'}}" >"$WORK/registry.yml"
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
registry=$!
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$WORK/asked" 5001:token+unlucky &
front=$!
e2e_before_end() { kill -9 $registry $front; }

login() { jq -cn "{auths: {\"127.0.0.1:5001\": {auth: (\"user:$1\" | @base64)}}}"; }
db() { # TAG [MEMBERS]
	boxed /shop/db "secrets: {login: {source: \"shop/login\"}}, container: {volumes: [$(named /shop/data /data)],
		docker: {image: \"127.0.0.1:5001/db:$1\", pullConfig: {secret: \"login\"}}}, ${2:-}"
}
runs() { shows /shop/db "[.tasks[] | .id, .state] == [\"$1\", \"TASK_RUNNING\"]"; }
serves_during_the_pull_of() { # COMMAND...
	local task
	task=$(task_of /shop/db)
	: >"$WORK/asked"
	kill -STOP $registry
	"$@" &
	eventually 20 grep manifests "$WORK/asked"
	runs "$task"
	kill -CONT $registry
	wait $!
	not runs "$task"
}

test_an_app_runs_a_private_image() {
	local tag
	# A frozen agent is suspect after 15 to 20 seconds, and must stay so for a while.
	start_cluster --agents 2 --public-agents 0 --role-flag master.agent-ping-timeout=1secs --role-flag master.max-agent-ping-timeouts=40
	eventually 20 curl -fs 127.0.0.1:5000/v2/
	for tag in 1 2 3 unlucky; do
		tests/lib/mkimage.py oci "$WORK/oci$tag" db:1 "${tag/unlucky/4}"
		skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/oci$tag:db:1" docker://127.0.0.1:5000/db:$tag
	done
	dcos security secrets create --value "$(login secret)" shop/login
	db 1 | jq '.container.docker.forcePullImage = true' | apply # the nodes of `up` may share their images
}

test_a_failed_pull_ends_a_move_before_the_stop() {
	local task
	task=$(task_of /shop/db)
	dcos security secrets update --value "$(login wrong)" shop/login
	not dcos volume move /shop/data 2>&1 | grep 'nothing was stopped.*credentials'
	runs "$task"
}

test_a_move_pulls_first() {
	dcos security secrets update --value "$(login secret)" shop/login
	serves_during_the_pull_of dcos volume move /shop/data
}

update() { db "$@" | apply; }
test_an_update_pulls_first() {
	serves_during_the_pull_of update 2
}

test_a_mistyped_tag_stops_nothing() {
	local task
	task=$(task_of /shop/db)
	not update typo 'upgradeStrategy: {rollback: true, minimumHealthCapacity: 0, maximumOverCapacity: 0}' 2>&1 | grep 'was not stopped'
	eventually 20 shows /shop/db '.deployments == [] and (.container.docker.image | endswith(":2"))'
	not update typo 2>&1 | grep 'keeps serving.*404'
	runs "$task"
}

test_a_new_leader_stops_nothing_either() {
	local task
	task=$(task_of /shop/db)
	restart_role m1 master
	explains() { dcos explain /shop/db | grep 'keeps serving.*404'; }
	eventually 20 explains
	runs "$task"
}

test_a_fetched_file_does_not_excuse_a_failed_pull() {
	local task
	task=$(task_of /shop/db)
	db slip 'fetch: [{uri: "file:///etc/passwd"}]' | not apply --force 2>&1 | grep 'keeps serving.*slip.*404'
	runs "$task"
}

web() { # TAG [STRATEGY]
	boxed /shop/web "instances: 2, upgradeStrategy: {minimumHealthCapacity: 0.5, maximumOverCapacity: 0, ${2:-}},
		secrets: {login: {source: \"shop/login\"}}, container: {docker: {image: \"127.0.0.1:5001/db:$1\", pullConfig: {secret: \"login\"}}}" | apply
}
test_an_update_that_may_stop_half_pulls_first() {
	local tasks
	web 1
	tasks=$(dcos marathon app show /shop/web | jq -c '[.tasks[].id] | sort')
	: >"$WORK/asked"
	kill -STOP $registry
	web 3 &
	eventually 20 grep manifests "$WORK/asked"
	shows /shop/web "[.tasks[] | select(.state == \"TASK_RUNNING\") | .id] | sort == $tasks"
	kill -CONT $registry
	wait $!
}

test_a_mistyped_tag_that_rolls_back_stops_neither_half() {
	local tasks
	tasks=$(dcos marathon app show /shop/web | jq -c '[.tasks[].id] | sort')
	not web typo 'rollback: true' 2>&1 | grep 'was not stopped'
	eventually 20 shows /shop/web ".deployments == [] and ([.tasks[].id] | sort == $tasks)"
}

test_a_pull_that_fails_on_one_agent_rolls_nothing_back() {
	shows /shop/web '[.tasks[].host] | unique | length == 2'
	web unlucky 'rollback: true, minimumHealthCapacity: 0'
	shows /shop/web '.tasksRunning == 2 and (.container.docker.image | endswith(":unlucky"))'
}

checked() { # TAG
	db "$1" 'healthChecks: [{protocol: "COMMAND", command: {value: "test ! -e /data/ill"}, intervalSeconds: 2, timeoutSeconds: 1, maxConsecutiveFailures: 0}]'
}
test_a_failed_check_does_not_end_the_wait_for_a_pull() {
	local task
	checked 2 | apply --force
	task=$(task_of /shop/db)
	checked typo | not apply 2>&1 | grep 'keeps serving.*404'
	inside /shop/db 'touch /data/ill'
	eventually 20 shows /shop/db '.tasksUnhealthy == 1'
	inside /shop/db 'rm /data/ill'
	eventually 20 shows /shop/db '.tasksHealthy == 1'
	runs "$task"
}

test_nor_does_a_forced_change_of_another_app_in_the_deployment() {
	local task
	task=$(task_of /shop/db)
	{ checked slip && boxed /shop/other 'instances: 0'; } | not apply --force 2>&1 | grep 'keeps serving.*404'
	dcos marathon app update --force --wait /shop/other mem=48
	shows /shop/db '.deployments == []'
	dcos explain /shop/db | grep 'keeps serving.*404'
	runs "$task"
}

test_a_rollback_does_not_keep_what_never_served() {
	local task
	db 2 | jq '.container.docker.forcePullImage = true' | apply --force
	inside /shop/db 'touch /data/ill'
	checked 3 | dcos marathon app update /shop/db
	eventually 20 shows /shop/db '.tasksRunning == 1 and .tasks[0].version == .version'
	task=$(task_of /shop/db)
	kill -STOP $registry
	dcos marathon deployment rollback "$(dcos marathon deployment list --json | jq -r '.[0].id')"
	eventually 20 not runs "$task"
	kill -CONT $registry
	eventually 20 shows /shop/db '.deployments == []'
}

test_the_wait_for_a_pull_names_a_lost_machine() {
	local agent
	agent=$(pid_of "a$(dcos marathon app show /shop/db | jq -r '.tasks[0].host[-1:]')" agent)
	kill -STOP "$agent"
	db 3 | dcos marathon app update /shop/db
	explains() { dcos explain /shop/db | grep 'is pulled.*does not answer.*decommission'; }
	eventually 30 explains
	kill -CONT "$agent"
	eventually 30 shows /shop/db '.deployments == []'
}

restarts_by_digest() {
	dcos marathon app restart --wait --steady=0 /shop/db && dcos task --json | grep 'db:2@sha256:'
}
test_the_digest_of_the_data_needs_no_registry_on_its_node() {
	db 2 'upgradeStrategy: {irreversible: true, minimumHealthCapacity: 0, maximumOverCapacity: 0}' | apply --force
	: >"$WORK/asked"
	eventually 10 restarts_by_digest
	not grep manifests/sha256 "$WORK/asked"
}

push() { skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/oci1:db:1" "docker://127.0.0.1:5000/db:$1"; }
test_a_repeated_update_pulls_again() {
	db late | not apply --force 2>&1 | grep 'keeps serving.*404'
	push late
	update late 2>&1 | tee "$WORK/said"
	not grep 'cannot be pulled' "$WORK/said"
}

site() { # ID TAG [MEMBERS]
	boxed "$1" "container: {docker: {image: \"127.0.0.1:5000/db:$2\"}}, ${3:-}"
}
test_a_repeated_first_deployment_launches_again() {
	site /first later 'backoffSeconds: 200' | not apply 2>&1 | grep 'does not come up.*404'
	site /first later 'backoffSeconds: 200' | not apply 2>&1 | grep 'does not come up.*404'
	push later
	site /first later 'backoffSeconds: 200' | apply --timeout 60s 2>&1 | tee "$WORK/said"
	not grep 'cannot be pulled' "$WORK/said"
}

test_a_repeated_compose_up_launches_again() {
	echo 'services: {web: {image: "127.0.0.1:5000/db:last", command: sleep 600, restart: always}}' >"$WORK/compose.yaml"
	not dcos compose -f "$WORK/compose.yaml" -p again up -d 2>&1 | grep 'does not come up.*404'
	push last
	dcos compose -f "$WORK/compose.yaml" -p again up -d 2>&1 | tee "$WORK/said"
	not grep 'cannot be pulled' "$WORK/said"
}

shop() { # DB-TAG SITE-TAG [SITE-MEMBERS]
	{ db "$1" && site /shop/site "$2" "upgradeStrategy: {rollback: true}, ${3:-}"; } | apply --force --timeout 60s
}
test_a_mistyped_tag_of_another_app_stops_nothing() {
	local task order
	shop 2 1
	task=$(task_of /shop/db)
	for order in '' 'startAfter: [{app: "/shop/db", condition: "started"}]'; do
		not shop 3 typo "$order" 2>&1 | grep 'rolled back.*typo.*404'
		runs "$task"
	done
}

test_the_image_of_a_later_step_is_pulled_out_of_turn() {
	shop 3 2 'startAfter: [{app: "/shop/db", condition: "started"}]'
}

test_with_dependencies_an_earlier_step_may_provide_the_image() {
	local task
	task=$(task_of /shop/db)
	not shop 1 unbuilt 'dependencies: ["/shop/db"]' 2>&1 | grep 'rolled back.*unbuilt.*404'
	not runs "$task"
	shop 3 2
}

pair() { # DB-TAG WEB-TAG
	cat >"$WORK/compose.yaml" <<-END
		services:
		  db: {image: "127.0.0.1:5000/db:$1", command: sleep 600, restart: always, volumes: ["rows:/rows"]}
		  web: {image: "127.0.0.1:5000/db:$2", command: sleep 600, restart: always, depends_on: [db]}
		volumes: {rows: {}}
	END
	dcos compose -f "$WORK/compose.yaml" -p pair up -d
}
test_a_mistyped_tag_of_another_service_stops_nothing() {
	local task
	pair 1 1
	task=$(task_of /pair/db)
	not pair 2 typo 2>&1 | grep 'typo.*404'
	[ "$(task_of /pair/db)" = "$task" ]
	dcos compose -f "$WORK/compose.yaml" -p pair down
}

test_an_app_without_room_holds_up_no_other() {
	{ db 2 && site /shop/site 3 'upgradeStrategy: {rollback: true}, cpus: 1000'; } | jq -s . | dcos apply -f -
	eventually 20 shows /shop/db '.tasksRunning == 1 and .tasks[0].version == .version'
	shop 2 2
}

test_a_rollback_is_advised_only_with_a_good_version() {
	site /new typo 'backoffSeconds: 200' | not apply 2>&1 | grep 'then deploy a fix'
	site /new 1 'cpus: 1000' | not apply --force --timeout 1s 2>&1 | grep 'in time' | grep -v rollback
	site /new 1 | apply --force
	site /new typo 'backoffSeconds: 200' | not apply 2>&1 | grep 'then .dcos marathon app rollback'
	site /new 1 'cpus: 1000' | not apply --force --timeout 1s 2>&1 | grep 'in time.*app rollback'
	dcos marathon app rollback --wait --steady=0 /new
}

names_node() { dcos explain "$1" | grep "$2.*node $3 does not answer"; } # APP WAIT HOST
test_waits_name_a_frozen_agent_before_it_is_lost() {
	local host agent pinned
	db 2 | apply --force
	host=$(dcos marathon app show /shop/db | jq -r '.tasks[0].host')
	agent=$(pid_of "a${host: -1}" agent)
	pinned="constraints: [[\"hostname\", \"IS\", \"$host\"]]"
	site /ending 1 "$pinned" | apply
	push frozen
	kill -STOP $registry
	site /starting frozen "$pinned" | dcos marathon app add
	eventually 20 shows /starting '.tasksStaged == 1'
	kill -STOP "$agent"
	kill -CONT $registry
	db 3 | dcos marathon app update /shop/db
	dcos marathon app stop /ending
	eventually 10 names_node /starting 'has to' "$host"
	names_node /ending 'to end' "$host"
	names_node /shop/db 'is pulled' "$host"
	kill -CONT "$agent"
	eventually 30 shows /shop/db '.deployments == []'
}

run_tests
