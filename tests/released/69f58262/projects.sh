#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project of the release ($RELEASED) keeps its rules after the upgrade.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null
e2e_cluster=1
builder_image "$WORK/images"

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images"
}
export DCOS_BUILDER=cluster

test_the_release_runs_a_site_and_a_worker_of_one_image() {
	run_with "$RELEASED"
	push_box
	project shop <<-'END'
		x-app: &app {image: app, stop_signal: SIGKILL, restart: always, environment: [WORD], volumes: ["uploads:/uploads"]}
		services:
		  web: {<<: *app, build: ., command: sh /code, healthcheck: {test: test -e /tmp/up}}
		  worker: {<<: *app, healthcheck: {test: "true"}}
		volumes: {uploads: }
	END
	printf '%s\n' "FROM $BOX" 'COPY code /' >Dockerfile
	echo ': >/tmp/up; sleep 10000' >code
	echo WORD=usual >.env
	WORD=urgent up
	run_with "$E2E_BIN"
	eventually 20 inside web test -e /tmp/up
}

test_a_command_on_a_remote_terminal_gets_no_question() {
	cd "$WORK/shop"
	echo no | env -u CI script -qec 'exec dcos compose up -d' /dev/null
	inside web env | grep -x WORD=usual
}

test_both_return_after_a_failed_update() {
	cd "$WORK/shop"
	echo 'echo >/uploads/new; exit 1' >code
	refused 'was rolled back' up --build
	eventually 20 inside web test -e /tmp/up
	inside worker cat /code | grep sleep
}

run_tests
