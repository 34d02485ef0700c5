#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# When and where apps run: one-time steps, restart policies, start order, every node, published ports.
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
e2e_cluster=1

noted() { diff <(xargs <"$WORK/notes/$1") - <<<"$2"; } # FILE WORDS
is_deployed() { expect 200 GET /service/marathon/v2/deployments && json 'length == 0'; }

test_a_cluster_starts() {
	mkdir -m 777 "$WORK/notes"
	image box
	image newer
	start_cluster --agents 2 --public-agents 0 --image-dir "$WORK/images"
}

release() { # VERSION EXIT_CODE
	app /shop/migrate "{runOnce: true, cmd: \"sleep 0.3; echo migrate$1 >>$WORK/notes/shop; exit $2\"}"
	app /shop/web "{startAfter: [{app: \"/shop/migrate\", condition: \"ready\"}],
		cmd: \"echo web$1 >>$WORK/notes/shop; exec sleep 100000\"}"
}
test_a_step_runs_once_before_what_depends_on_it() {
	release 1 0 | apply
	release 1 0 | apply | grep 'Nothing to change'
	eventually 10 noted shop 'migrate1 web1'
	shows /shop/migrate '.tasksWanted == 0 and .ended.exitCode == 0'
}

test_a_failed_step_leaves_the_old_version_running() {
	local before
	before=$(task_of /shop/web)
	release 2 3 | not apply
	eventually 10 is_deployed
	[ "$(task_of /shop/web)" = "$before" ]
	noted shop 'migrate1 web1 migrate2'
	release 3 0 | apply
	eventually 10 noted shop 'migrate1 web1 migrate2 migrate3 web3'
}

slow_release() { # VERSION WORKER_COMMAND
	app /slow/migrate "{runOnce: true, cmd: \"until test -e $WORK/notes/go$1; do sleep 0.1; done; echo $1 >>$WORK/notes/slow\"}"
	app /slow/web "{startAfter: [{app: \"/slow/migrate\", condition: \"ready\"}], env: {V: \"$1\"}}"
	app /slow/worker "{cmd: \"$2\", upgradeStrategy: {rollback: true},
		healthChecks: [{protocol: \"COMMAND\", command: {argv: [\"test\", \"$1\", \"=\", \"1\"], retries: 2}}], portDefinitions: []}"
}
test_a_long_step_outlasts_the_failures_around_it() {
	local web
	touch "$WORK/notes/go1"
	slow_release 1 'exec sleep 100000' | apply
	slow_release 2 "until test -e $WORK/notes/crash; do sleep 0.1; done; exit 1" | jq -s . | dcos apply -f -
	eventually 20 shows /slow/migrate '.tasksRunning == 1'
	touch "$WORK/notes/crash"
	eventually 20 shows /slow/worker .lastTaskFailure
	web=$(task_of /slow/web)
	dcos marathon task kill "$web"
	eventually 20 shows /slow/web ".tasksRunning == 1 and .tasks[0].id != \"$web\""
	prints /slow/web 'echo $V' 1
	touch "$WORK/notes/go2"
	eventually 20 is_deployed
	noted slow '1 2'
	shows /slow/web '.env.V == "1"'
	dcos marathon group remove /slow
}

test_a_drain_spares_steps_and_tasks_whose_replacement_fails() {
	local node task
	app /d/web "{restartPolicy: {condition: \"never\"}, cmd: \"mkdir $WORK/notes/only && exec python3 -m http.server \$PORT0\",
		healthChecks: [{protocol: \"TCP\"}]}" | apply
	node=$(shows /d/web '.tasks[0].host' | jq -r .)
	task=$(task_of /d/web)
	app /d/step "{runOnce: true, constraints: [[\"hostname\", \"IS\", \"$node\"]],
		cmd: \"echo run >>$WORK/notes/step; until test -e $WORK/notes/finish; do sleep 0.1; done\"}" | dcos apply -f -
	eventually 20 noted step run
	dcos node drain "$node"
	eventually 20 shows /d/web .lastTaskFailure
	touch "$WORK/notes/finish"
	eventually 20 shows /d/step '.ended.exitCode == 0'
	shows /d/web "any(.tasks[]; .id == \"$task\") and .tasksWanted == 1"
	dcos node reactivate "$node"
	dcos marathon group remove --force /d
}

test_a_task_may_be_never_replaced() {
	app /once '{restartPolicy: {condition: "never"}, labels: {DCOS_AT_MOST_ONCE: "true"}}' | apply
	dcos marathon task kill "$(task_of /once)"
	eventually 20 shows /once '.ended.count == 1 and .tasks == []'
}

test_a_failed_app_is_not_ready() {
	{
		app /dead/db '{cmd: "exit 1", restartPolicy: {condition: "never"}, healthChecks: [{protocol: "TCP"}]}'
		app /dead/web "{startAfter: [{app: \"/dead/db\", condition: \"ready\"}], cmd: \"touch $WORK/notes/dead\"}"
	} | not apply
	test ! -e "$WORK/notes/dead"
}

exiting() { # NAME EXIT_CODE POLICY
	app "/$1" "{cmd: \"echo run >>$WORK/notes/$1; exit $2\", restartPolicy: {$3}, backoffSeconds: 0}" | dcos marathon app add
	eventually 20 shows "/$1" ".ended.exitCode == $2"
}
test_restart_policies_hold_under_a_new_leader() {
	local shop
	exiting never 4 'condition: "never"'
	exiting well 0 'condition: "on-failure"'
	exiting retried 5 'condition: "on-failure", maxRetries: 2'
	shop=$(xargs <"$WORK/notes/shop") # the drain may have moved its web service
	restart_role m1 master
	eventually 20 is_deployed
	dcos marathon app restart /well
	eventually 20 noted well 'run run'
	noted never run
	noted retried 'run run run'
	noted shop "$shop"
	[ "$(grep -c migrate "$WORK/notes/shop")" = 3 ]
}

test_an_app_starts_after_another_has_started_or_is_ready() {
	{
		app /o/db "{healthChecks: [{protocol: \"COMMAND\", command: {argv: [\"test\", \"-e\", \"$WORK/notes/up\"]},
			delaySeconds: 0, intervalSeconds: 1}], portDefinitions: []}"
		app /o/early '{startAfter: [{app: "/o/db", condition: "started"}]}'
		app /o/late '{startAfter: [{app: "/o/db", condition: "ready"}]}'
	} | jq -s . | dcos apply -f -
	eventually 20 shows /o/early '.tasksRunning == 1'
	shows /o/late '.tasks == []'
	touch "$WORK/notes/up"
	eventually 20 shows /o/late '.tasksRunning == 1'
}

site() { # IMAGE CHECK [READY_SECONDS]
	boxed /site/db "container: {docker: {image: \"$1\"}, volumes: [$(named /site/data /data)]},
		upgradeStrategy: {irreversible: true, minimumHealthCapacity: 0, maximumOverCapacity: 0}"
	boxed /site/web "dependencies: [\"/site/db\"], upgradeStrategy: {rollback: true, readySeconds: ${3:-60}}, portDefinitions: [],
		healthChecks: [{protocol: \"COMMAND\", command: {value: \"$2\"}, delaySeconds: 0}]"
}
test_a_rollback_keeps_an_image_that_has_opened_the_data() {
	site box true | apply
	site newer false 2 | not apply
	eventually 20 is_deployed
	shows /site/web '.healthChecks[0].command.value == "true"'
	shows /site/db '.container.docker.image == "newer"'
}

test_a_forced_correction_does_not_forget_that() {
	site box true | jq -s '.[0] | .upgradeStrategy.rollback = true | .healthChecks = [{protocol: "TCP", port: 1}]' >"$WORK/db.json"
	dcos apply -f "$WORK/db.json"
	eventually 20 shows /site/db '.tasksRunning == 1 and .tasks[0].version == .version'
	jq '.container.docker.image = "127.0.0.1:1/mistyped"' "$WORK/db.json" | dcos apply -f - --force
	eventually 20 shows /site/db '.container.docker.image == "box"'
	site box true | apply --force
}

served() { # ID TEXT
	boxed "$1" "cmd: \"echo $2 >index.html; exec busybox httpd -f\", networks: [{mode: \"container/bridge\"}],
		container: {portMappings: [{containerPort: 80, publish: [\"8000\"]}]},
		healthChecks: [{protocol: \"COMMAND\", command: {image: \"all\"}}]"
}
answers() { [ "$(curl -sS -m 10 "$1:8000")" = "$2" ]; }
ask_until_told() {
	until [ -e "$WORK/enough" ]; do
		curl -fsS -m 10 192.168.65.111:8000 2>&1 || true
	done
}
test_a_published_port_answers_on_every_node_throughout_an_update() {
	local node client
	served /web one | apply
	for node in 90 111 112; do
		eventually 10 answers "192.168.65.$node" one
	done
	ask_until_told >"$WORK/answers" &
	client=$!
	served /web two | apply
	touch "$WORK/enough"
	wait "$client"
	not grep -vxE 'one|two' "$WORK/answers"
	answers 192.168.65.112 two
	expect 422 POST /service/marathon/v2/apps "$(served /rival three)"
	dcos marathon app remove /web
	eventually 10 not answers 192.168.65.112 two
}

on_master() { nsenter -n -t "$(pid_of m1 lb)" "$@"; }
echoes() { [ "$(echo word | on_master socat -T1 - "$1")" = word ]; }
test_a_published_port_may_be_udp_or_private() {
	app /echo '{cmd: "socat UDP-RECVFROM:$PORT0,fork EXEC:cat & exec socat TCP-LISTEN:$PORT1,fork EXEC:cat",
		portDefinitions: [{port: 0, protocol: "udp", publish: ["7"]}, {port: 0, publish: ["127.0.0.1:7", "8080"]}]}' |
		apply 2>&1 | grep 'port 8080 is not published to nodes'
	eventually 10 echoes UDP:192.168.65.111:7
	eventually 10 echoes UDP:192.168.65.112:7
	eventually 10 echoes TCP:127.0.0.1:7
	not echoes TCP:192.168.65.90:7
	eventually 10 echoes TCP:127.0.0.1:8080
	curl -fsS 192.168.65.90:8080/ping
}

test_what_will_not_work_as_written_gets_a_warning() {
	app /nothing '{cpus: 0, mem: 0}' | apply --dry-run 2>&1 | grep 'reserves nothing'
	app /stays "{$persistent}" | apply
	app /stays "{$persistent, constraints: [[\"rack\", \"IS\", \"b\"]]}" | apply --dry-run 2>&1 | grep 'stays with its volume'
	dcos marathon app remove --wait /stays
}

runs_on() { shows /daemon ".deployments == [] and .tasksRunning == $1 and .tasksWanted == $1 and (.tasks | unique_by(.host) | length) == $1"; }
test_an_app_runs_once_on_every_node() {
	local node
	app /daemon '{everyNode: true}' | apply
	runs_on 2
	app /daemon '{everyNode: true, env: {NEW: "1"}}' | apply
	runs_on 2
	node=$(dcos marathon app show /daemon | jq -r --arg db "$(node_of /site/data)" '.tasks[].host | select(. != $db)')
	dcos node drain "$node" --wait
	eventually 20 runs_on 1
	dcos node reactivate "$node"
	eventually 20 runs_on 2
}

run_tests
