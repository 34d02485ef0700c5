#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's habits in `dcos compose`, and what must stay with a service's data.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 2 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
export DB=master.mesos:5000/db

push_db() { # VERSION, always under one tag
	MESOS_DOCKER_STORE_DIR=$WORK/pushed dcos-node image build -t $DB --env "VERSION=$1" --cmd '["sleep", "100000"]' \
		--push --own-registry 192.168.65.90:5000 "$WORK/box"
}
db_is() { [ "$(inside db sh -c 'echo $VERSION $(cat /etc/hostname)')" = "$1 db" ]; }
kv() { dcos-node kv "$1" --state-dir "$WORK/state/m1" "${@:2}"; }
in_data() { cd "$WORK/data" || return; }

test_moved_data_keeps_its_image_and_host_name_until_a_pull() {
	project data <<<'services: {db: {image: $DB, init: true, healthcheck: {test: "true"}, volumes: [./rows:/rows]}}'
	push_db 1
	up
	db_is 1
	push_db 2
	dcos volume move /data/local.rows
	db_is 1
	[ "$(dcos compose run db sh -c 'echo $VERSION')" = 1 ]
	up --pull always
	db_is 2
	push_db 3
	[ "$(dcos compose run --pull always db sh -c 'echo $VERSION')" = 3 ]
	dcos compose down
	up
	db_is 2
}

test_a_new_digest_displaces_the_oldest_one_of_removed_volumes() {
	local keys i
	in_data
	keys=dcos/volumes/images/$(printf '/data/local.rows %s' $DB | sha256sum | cut -c1)
	for i in {0..64}; do kv put "$keys-$i" "image /gone/$i"; done
	up --pull always
	eventually 10 not kv get "$keys-0"
	kv get "$keys-1"
}

test_run_passes_any_bytes_in_and_out() {
	in_data
	head -c 6000000 /dev/urandom >dump
	dcos compose run --rm db cat <dump >copy
	cmp dump copy
	not dcos compose run db no-such-program 2>&1 | grep 'does not start.*no-such-program'
}

test_run_and_exec_have_terminals() {
	local verb
	in_data
	for verb in run exec; do
		python3 "$E2E_TOP/tests/lib/type.py" --wait status-5 "dcos compose $verb db sh; echo status-\$?" 'test -t 0 && exit 5\n'
	done
}

test_an_interrupted_run_leaves_nothing() {
	in_data
	dcos compose run db sh -c 'echo begun; exec sleep 100000' >output &
	eventually 10 grep begun output
	kill $!
	not wait $!
	dcos marathon app list | not grep -e -run-
	not dcos compose --ansi never up --exit-code-from db 2>&1 | grep 'dcos compose run SERVICE'
}

test_a_detached_command_goes_on_and_logs_follow() {
	project talk <<<'services: {db: {image: $BOX, stop_signal: SIGKILL}}'
	up --steady 0
	inside -d db sh -c 'cat; until test -e /tmp/go; do echo unread; sleep 0.1; done; echo later >/proc/1/fd/1'
	inside db sh -c 'echo earlier >/proc/1/fd/1'
	dcos compose logs -f >followed &
	trap 'kill $!' EXIT
	eventually 10 grep earlier followed
	inside db sh -c ': >/tmp/go'
	eventually 10 grep -E '^db-1 +\| later' followed
	inside db sh -c 'echo last >/proc/1/fd/2'
	eventually 10 eval 'dcos compose logs | grep last'
	[ "$(dcos compose logs --tail 2 | grep -c '^db-1')" = 2 ]
}

test_dependants_stop_first_and_a_timeout_replaces_the_grace_period() {
	project order <<'END'
x-box: &box {image: $BOX, volumes: [./log:/log], healthcheck: {test: test -e /dev/shm/up}, stop_grace_period: 1h}
services:
  db:
    <<: *box
    command: sh -c 'trap "echo db >>/log/stops; exit" TERM; >/dev/shm/up; sleep 100000 & wait'
  web:
    <<: *box
    command: sh -c 'trap "sleep 0.3; echo web >>/log/stops; exit" TERM; >/dev/shm/up; sleep 100000 & wait'
    depends_on: [db]
  slow:
    <<: *box
    command: sh -c 'trap "sleep 100000" TERM; >/dev/shm/up; sleep 100000 & wait'
END
	up
	dcos compose stop db web
	dcos compose start
	dcos compose down db web
	[ "$(inside slow cat /log/stops | xargs)" = 'web db web db' ]
	timeout 100 dcos compose restart -t 0
	timeout 100 dcos compose down -t 0
}

test_exec_as_root_is_root_whatever_the_service_is() {
	project user <<<'services: {app: {image: $BOX, init: true, user: "1234", healthcheck: {test: "true"}}}'
	up
	inside app cat /proc/self/status | grep -P '^Uid:\t1234\t'
	inside -u root app cat /proc/self/status | grep -P '^Uid:\t0\t'
	dcos compose down
}

test_up_says_when_the_volume_keeps_its_own_database() {
	project notes <<<'services: {app: {image: $BOX, init: true, healthcheck: {test: "true"}, volumes: [./data:/data]}}'
	mkdir data
	echo 'SQLite format 3 monday' >data/app.db
	up
	not said Warning
	echo 'SQLite format 3 tuesday' >data/app.db
	up
	said "^Warning.*keeps its own version of the database 'files/app.db'"
	inside app cat /data/app.db | grep monday
	dcos compose down
	dcos volume remove /notes/local.data
	up
	inside app cat /data/app.db | grep tuesday
	dcos compose down
}

test_a_global_service_runs_on_every_node() {
	project global <<<'services: {probe: {image: $BOX, init: true, deploy: {mode: global}}}'
	up --steady 0
	dcos compose ps --format json | jq -se 'length == 2 and .[0].Node != .[1].Node'
	dcos compose down
}

test_a_host_path_that_is_only_read_is_not_made_up() {
	project reader <<<'services: {backup: {image: $BOX, volumes: ["$WORK/absent:/source:ro"]}}'
	dcos volume create /reader/project.node.host-path
	not dcos compose run backup env 2>&1 | grep 'has no .*/absent'
	mkdir "$WORK/absent"
	dcos compose run backup env
	echo 'services: {backup: {volumes: [{type: bind, source: $WORK/typo, target: /t, bind: {create_host_path: false}}]}}' >compose.override.yaml
	not dcos compose run backup env 2>&1 | grep 'has no .*/typo'
}

test_a_key_is_refused_in_a_directory_that_is_written_to() {
	project keys <<<'services: {web: {image: $BOX, volumes: ["./certs:/certs:$MODE"]}}'
	mkdir certs
	echo 'no real PRIVATE KEY-----' >certs/key
	MODE=rw not up
	said 'compose.yaml:1: certs/key is a private key'
	MODE=ro up --dry-run
}

test_up_names_every_service_that_fails() {
	project both <<'END'
services:
  db: {image: $BOX, command: cat /no-rows}
  web: {image: $BOX, command: cat /no-page, restart: always, healthcheck: {test: "false"}, depends_on: [db], x-dcos: {app: {backoffSeconds: 0.1}}}
END
	not up
	said no-rows
	said no-page
	dcos compose down 2>&1 | grep -c Done | grep -x 1
}

test_a_shared_directory_has_the_files_of_the_release_that_serves() {
	project shared <<'END'
x-box: &box {image: $BOX, init: true, volumes: [./app:/app], healthcheck: {test: "true"}}
services:
  migrate: {<<: *box, command: sh /app/code}
  web: {<<: *box, depends_on: {migrate: {condition: service_completed_successfully}}}
END
	mkdir app
	echo 'exit 0' | tee app/{code,note}
	up
	echo 'exit 1' >app/code
	not up
	said 'files\[/app\].entries\[code\].text'
	not said '"exit 1"'
	[ "$(inside web cat /app/code)" = 'exit 0' ]

	inside web sh -c 'echo mine >/app/note; : >/app/upload'
	echo true | tee app/{code,note}
	chown 1001 app
	not up --no-deps web
	said 'shares a writable directory with migrate'
	up
	said 'Warning: web has changed /app/note itself.*cp -a ./app/note web:/app/note'
	[ "$(inside web stat -c %u /app)" = 0 ]
	[ "$(inside web cat /app/{code,note} | xargs)" = 'true mine' ]

	dcos compose cp -a ./app/note web:/app/note
	dcos compose restart web
	echo 'exit 0' >app/note
	up
	said 'Warning: web has changed /app/note itself'
}

test_a_service_may_crash_while_its_database_starts() {
	project early <<'END'
x-box: &box {image: $BOX, init: true, restart: always, environment: [RELEASE], volumes: [./v:/v]}
services:
  db: {<<: *box, healthcheck: {test: test -e /v/twice$$RELEASE}}
  web:
    <<: *box
    command: sh -c 'test -e /v/once$$RELEASE || { >/v/once$$RELEASE; echo crash; exit 1; }; >/v/twice$$RELEASE; exec sleep 100000'
    healthcheck: {test: test -e /v/twice$$RELEASE}
    depends_on: [db]
END
	up
	dcos compose logs | grep '^web (ended) | crash'
	RELEASE=2 up
}

test_up_does_not_wait_for_a_version_that_never_ran() {
	project typo <<<'services: {w: {image: $BOX, command: $WORD, volumes: [./d:/d], x-dcos: {app: {backoffSeconds: 0.1}}}}'
	WORD=nosuch not up
	said 'correct the files'
	WORD=neither not up --force
	said 'earlier version does not come up'
}

run_tests
