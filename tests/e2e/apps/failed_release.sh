#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A Compose update is judged against what ran before, and a failed one ends with the last good version.
. tests/lib/e2e.sh
. tests/lib/compose.sh
e2e_cluster=1
exec </dev/null

BROKEN=master.mesos:5000/box:2
runs_image() { dcos marathon app show "$1" | jq -e --arg image "$2" '.container.docker.image == $image and .tasksHealthy == 1'; }

with_uploads() { # NAME BROKEN-SCRIPT [YAML]
	project "$1" <<END
services:
  web:
    image: \${IMAGE}
    init: true
    restart: unless-stopped
    command: sh -c "if test -e /broken; then $2; exit 3; fi; echo a >>/uploads/a; exec sleep 100000"
    healthcheck: {test: test ! -e /broken, interval: 1s, retries: 100}
    volumes: [uploads:/uploads]
    ${3:-}
volumes: {uploads: }
END
	IMAGE=$BOX up
}

test_a_version_that_left_its_volume_unchanged_is_rolled_back() {
	start_cluster --agents 1 --public-agents 0
	push_box
	touch "$WORK/box/broken"
	dcos-node image build -t $BROKEN --push --own-registry 192.168.65.90:5000 "$WORK/box"
	with_uploads reads 'cat /uploads/a'
	IMAGE=$BROKEN refused 'the deployment was rolled back' up
	not said 'not rolled back'
	runs_image /reads/web $BOX
	dcos marathon group remove --force /reads
}

test_a_version_stays_if_its_migration_has_changed_the_volume() {
	project migrates <<'END'
services:
  migrate: {image: $IMAGE, command: sh -c "echo a >>/data/a", volumes: [data:/data]}
  web:
    image: $IMAGE
    init: true
    command: sh -c "test ! -e /broken && exec sleep 100000"
    healthcheck: {test: test ! -e /broken, interval: 1s, retries: 100}
    restart: unless-stopped
    depends_on: {migrate: {condition: service_completed_successfully}}
    volumes: [data:/data]
volumes: {data: }
END
	IMAGE=$BOX up
	IMAGE=$BROKEN refused '/migrates/web was not rolled back' up
	said 'not rolled back'
	dcos marathon app show /migrates/web | jq -e --arg image $BROKEN '.container.docker.image == $image'
	dcos marathon group remove --force /migrates
}

test_a_version_that_has_written_stays_and_the_named_command_goes_back() {
	with_uploads writes 'echo b >>/uploads/a'
	IMAGE=$BROKEN refused '/writes/web was not rolled back' up
	remedy=$(grep -o 'dcos compose -p writes rollback[^`]*' "$WORK/said")
	$remedy 2>&1 | grep '/writes/uploads keeps its contents'
	dcos marathon app show /writes/web | jq -e '(.container.docker.image | startswith(env.BOX + "@")) and .tasksHealthy == 1'
	dcos marathon group remove --force /writes
}

test_a_file_may_ask_for_the_rollback_all_the_same() {
	with_uploads asks 'echo b >>/uploads/a' 'deploy: {update_config: {failure_action: rollback}}'
	IMAGE=$BROKEN refused 'the deployment was rolled back' up
	runs_image /asks/web $BOX
	dcos marathon group remove --force /asks
}

test_a_closed_port_fails_an_update_only_if_it_was_open_before() {
	project ports <<'END'
services:
  app: &service
    image: ${BOX}
    init: true
    command: sh -c "sleep ${APP}; exec httpd -f -p 8000 -h /etc"
    expose: [8000]
    deploy: {update_config: {order: stop-first, monitor: 1s}}
    x-dcos: {app: {upgradeStrategy: {readySeconds: 8}}}
  worker:
    <<: *service
    command: sleep ${WORKER}
    x-dcos: {}
END
	is_known() { expect 200 GET /mesos/tasks && json 'any(.tasks[].statuses[].labels[]?; . == {key: "open-port", value: "8000"})'; }
	APP=4 WORKER=100000 up # the port opens only after the first start has counted as ready
	eventually 10 is_known
	APP=4 WORKER=100001 up
	APP=100000 WORKER=100001 refused 'not ready within 8 s' up
	eventually 10 inside worker wget -qO- http://app:8000/hosts
	dcos marathon group remove --force /ports
}

test_a_check_blocks_an_update_only_if_it_could_pass_before() {
	project stale <<<'services: {app: {image: $BOX, init: true, environment: [V], healthcheck: {test: $CHECK, interval: 1s, retries: 1}}}'
	echo 'services: {sibling: {image: $BOX, init: true, healthcheck: {test: "true"}}}' >compose.override.yaml
	CHECK=false V=1 refused 'does not come up' up
	CHECK=false V=1 up --force-recreate sibling
	CHECK=false V=2 refused 'status 1' up
	dcos compose -p stale down
	CHECK=curl V=1 refused 'curl: not found' up
	dcos compose -p stale restart sibling # the stuck deployment has locked it too
	CHECK=curl V=1 refused 'does not come up' up
	CHECK=curl V=2 up
	said 'Done.*1 unhealthy'
	dcos compose -p stale stop app
	kill -9 "$(pgrep -f '^dcos-node master --')" # the next leader has not seen the check fail
	eventually 10 dcos compose -p stale ps
	CHECK=curl V=2b up
	said 'Done.*1 unhealthy'
	CHECK=true V=3 up
	CHECK=curl V=4 refused 'rolled back' up
	CHECK='sleep 4' V=5 up
	not said unhealthy
	dcos marathon group remove --force /stale
}

test_an_update_runs_only_the_new_version_of_a_finished_service() {
	project once <<'END'
services:
  init:
    image: ${BOX}
    command: sh -c "echo ${N}; sleep ${N}"
END
	has_ended() { dcos marathon app show /once/init | jq -e '.tasks == [] and .deployments == []'; }
	for n in 1 0; do
		N=$n up
		eventually 10 has_ended
	done
	expect 200 GET /mesos/tasks
	json '[.tasks[] | select(.id | startswith("once_init"))] | length == 2'
}

run_tests
