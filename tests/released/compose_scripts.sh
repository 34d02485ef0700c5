#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Deploy scripts run against the release ($RELEASED), and again after its cluster is upgraded. After each script, the exit status
# and the code that runs must be the same.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
export DCOS_BUILDER=buildah CONTAINERS_STORAGE_CONF=/run/storage.conf
printf '[storage]\ndriver = "vfs"\ngraphroot = "/run/built"\nrunroot = "/run/building"\n' >/run/storage.conf
IMAGE=master.mesos:5000/app:latest
QUICK='stop_signal: SIGKILL, restart: always, healthcheck: {test: "true"}'

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0
}

write_code() { echo "$1" >"$WORK/box/code"; }
pack() { write_code "$1" && dcos-node image build -t $IMAGE --cmd '["sleep", "100000"]' --own-registry 192.168.65.90:5000 "${@:2}" "$WORK/box"; }
on_server() { dcos-node image "$@" --store-dir "$WORK/state/a1/slave/store" --own-registry 192.168.65.90:5000; }
load() { pack "$1" && dcos-node image save $IMAGE | on_server load; }

note() { # SCRIPT
	local status=0
	eval "$1" || status=$?
	eventually 10 inside web cat /code
	echo "$1: exits with $status, runs $(inside web cat /code)" >>"$NOTES"
}

run_scripts() {
	cd "$WORK/shipped"
	note 'load one && dcos compose down && up'
	note 'load two && up'
	note 'up --force-recreate'
	note 'load three && dcos compose down && up'
	note 'pack four --push && on_server pull $IMAGE && WORD=new up'
	note 'pack five --push && up --pull always'
	cd "$WORK/built"
	note 'write_code good && dcos compose build && up'
	note 'write_code needy && dcos compose build && up'
	note 'dcos compose build && WORD=given up'
}

test_the_release_runs_the_scripts() {
	run_with "$RELEASED"
	push_box
	project shipped <<<"services: {web: {image: '$IMAGE', environment: [WORD], $QUICK}}"
	printf '%s\n' 'FROM scratch' 'COPY . /' >"$WORK/box/Dockerfile"
	project built <<-'END'
		services:
		  web:
		    build: ../box
		    environment: [WORD]
		    stop_signal: SIGKILL
		    restart: always
		    command: sh -c 'test "$$(cat /code)$$WORD" != needy && echo >/ready && exec sleep 100000'
		    healthcheck: {test: test -e /ready}
	END
	NOTES=$WORK/released.notes run_scripts
	[ "$(awk '{ print $NF }' "$WORK/released.notes" | sort -u | wc -l)" -ge 6 ]
}

test_this_build_ends_with_the_same_code() {
	run_with "$E2E_BIN"
	eventually 20 dcos compose -p built exec web cat /code
	NOTES=$WORK/today.notes run_scripts
	diff "$WORK/released.notes" "$WORK/today.notes"
}

run_tests
