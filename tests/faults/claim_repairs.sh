#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No claim keeps a project down, or holds up its repair.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/claims.sh
exec </dev/null
e2e_cluster=1
export P=shop

test_a_project_runs() {
	start_claims_cluster --agents 2
	start_project shop
	VERSION=3 up
	dcos volume export /shop/data "$WORK/data.tar"
}

test_a_stop_cancels_a_waiting_release_and_no_backup_keeps_the_project_down() {
	cd "$WORK/shop"
	tc qdisc add dev dcos0-a2 root tbf rate 160kbit burst 64kb latency 200ms
	trap 'tc qdisc del dev dcos0-a2 root; wait; eventually 10 dcos backup list' EXIT
	run_backup &
	eventually 10 is_running reads
	VERSION=9 up &
	eventually 10 work 'any(.state == "waiting")'
	dcos compose stop
	not wait $!
	said 'gave way to the stop of /shop/web'
	VERSION=3 up
	not said 'waiting for a backup'
	serves '3 first old'
}

test_a_move_waits_for_the_dump_but_a_rollback_does_not() {
	cd "$WORK/shop"
	echo 'services: {web: {labels: {DCOS_DUMP: ": >/tmp/dumps; until test -e /tmp/go; do sleep 1; done; echo rows"}}}' >dump.yaml
	VERSION=3 up -f compose.yaml -f dump.yaml
	run_backup >"$WORK/saving" &
	eventually 10 is_running reads
	dcos volume move /shop/data a2 &
	eventually 10 work 'any(.kind == "moves" and .state == "waiting")'
	eventually 10 inside web test -e /tmp/dumps
	dcos volume cancel /shop/data
	not wait $!
	VERSION=9 up &
	eventually 10 work 'any(.kind == "deploys" and .state == "waiting")'
	dcos compose rollback --yes --wait-timeout 120s 3
	wait
	grep '/shop was changed meanwhile' "$WORK/saving"
	serves '3 first old'
}

test_an_import_mends_the_release_that_hangs_for_its_data() {
	cd "$WORK/shop"
	echo 'services: {web: {healthcheck: {test: "test -e /data/rows", interval: 1s, start_period: 10m}}}' >checked.yaml
	inside web busybox rm /data/rows
	VERSION=3 up -f compose.yaml -f checked.yaml &
	eventually 10 is_running deploys
	timeout 100 dcos volume import --yes /shop/data "$WORK/data.tar"
	wait $!
	serves '3 first old'
}

test_the_restore_of_a_project_that_is_down_claims_it() {
	start_project gone
	run_backup
	dcos compose down -v
	pause_copiers
	dcos backup restore --yes /gone --node a1 &
	eventually 20 is_running replaces
	resume_copiers
	wait $!
	VERSION=2 up
	serves '2 first old'
}

run_tests
