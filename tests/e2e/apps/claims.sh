#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Operations that meet on one project. tests/faults/meetings.sh has all pairs.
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
}

# An import holds its claim until its input ends.
begin_import() {
	dcos volume export /shop/data "$WORK/data.tar"
	rm -f "$WORK/go"
	{ eventually 30 test -e "$WORK/go" && cat "$WORK/data.tar"; } | dcos volume import --yes /shop/data &
	eventually 10 is_running replaces
}

test_a_release_and_a_backup_wait_and_name_the_command_that_cancels() {
	cd "$WORK/shop"
	begin_import
	run_backup >"$WORK/saving" 2>&1 &
	backup=$!
	VERSION=3 up &
	eventually 10 said 'waiting for an import of /shop by admin; `dcos volume cancel'
	eventually 10 grep 'Waiting for an import of /shop' "$WORK/saving"
	dcos status | tee -a /dev/stderr | grep 'waiting  */shop: release 3 .* behind an import'
	as_ann sh -ec "$(grep -m1 -oP '`\Kdcos volume cancel[^`]*' "$WORK/said")"
	touch "$WORK/go"
	wait $!
	wait $backup
	serves '3 first old'
	is_at_rest
}

test_an_export_feeds_an_import_of_the_same_project() {
	dcos volume export /shop/data | dcos volume import --yes /shop/copy --node a2
}

test_an_undo_that_could_not_finish_stops_nothing() {
	cd "$WORK/shop"
	dcos security org groups del-user superusers ann
	trap 'dcos security org groups add-user superusers ann' EXIT
	dcos security org users grant ann dcos:adminrouter:service:marathon full
	dcos security org users grant ann dcos:host full
	for action in read update delete; do
		dcos security org users grant ann dcos:service:marathon:marathon:services:/shop $action
	done
	as_ann refused 'Nothing was stopped' run_undo
	serves '3 first old'
}

test_an_undo_outlasts_its_login_and_its_leader() {
	cd "$WORK/shop"
	echo 'services: {web: {stop_signal: SIGCONT, stop_grace_period: 8s}}' >slow.yaml
	VERSION=4 up -f compose.yaml -f slow.yaml
	write new
	as_ann run_undo &
	eventually 10 work 'any(.stoppedServices)'
	as_ann dcos auth logout
	kill_leader
	eventually 20 is_at_rest
	serves '1 first old'
	dcos node log --leader --lines 2000 | grep 'audit.*ann.*PUT.*/v2/groups'
}

test_a_new_leader_shows_interrupted_work_until_it_is_repeated() {
	begin_import
	kill_leader
	touch "$WORK/go"
	eventually 10 work 'any(.state == "interrupted")'
	eventually 10 dcos status | grep 'interrupted /shop: an import'
	eventually 10 dcos volume import --yes /shop/data "$WORK/data.tar"
	work 'length == 0'
}

# Nothing can rename a mount point, so the command cannot install the volume's new files.
fails_half_way() { # VOLUME COMMAND...
	local busy
	busy=$(files_of "$1")
	mount --bind "$busy" "$busy"
	not "${@:2}"
	umount "$busy"
}
remedy_of() { dcos status --json | jq -er ".[] | select(.code == \"$1\" and .severity == \"critical\").remedies[0].steps[0].run"; }

test_a_project_that_is_left_down_is_a_critical_problem() {
	cd "$WORK/shop"
	fails_half_way /shop/data run_undo
	eventually 10 remedy_of project-left-down | sh -ex
	serves '1 first old'
	not remedy_of project-left-down
}

test_so_is_one_whose_migration_fails_on_the_restored_data() {
	project blog <<'END'
services:
  migrate:
    image: $BOX
    command: sh -c '[ $$VERSION = 2 ] || [ ! -e /data/unfit ]'
    environment: [VERSION]
    volumes: [data:/data]
  web:
    image: $BOX
    command: sleep 100000
    init: true
    restart: unless-stopped
    environment: [VERSION]
    volumes: [data:/data]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: }
END
	VERSION=1 up
	inside web sh -c ': >/data/unfit'
	VERSION=2 up --save-data
	not dcos compose rollback --with-data --yes
	eventually 60 sh -c 'dcos compose explain | grep -A1 "^web from" | grep "instances were missing"'
	eventually 10 remedy_of project-left-down | sh -ex
	inside web sh -c 'echo $VERSION' | grep -x 2
	not remedy_of project-left-down
	dcos compose down --purge --yes
}

test_no_service_starts_on_a_half_restored_project() {
	cd "$WORK/shop"
	run_backup
	write new
	fails_half_way /shop/data dcos backup restore --yes /shop
	eventually 10 remedy_of restore-unfinished
	dcos explain /shop/web | grep 'is being moved or restored'
	remedy_of restore-unfinished | sh -ex
	eventually 10 serves '. first old'
}

# The database ignores its stop signal, so `down` lasts until the test lets it end.
test_a_release_waits_for_a_down_and_keeps_its_new_volume() {
	export P=slow
	project slow <<END
services:
  db:
    image: $BOX
    command: sh -c 'until [ -e /data/may-end ]; do sleep 0.1; done'
    stop_grace_period: 2m
    volumes: [data:/data]
  web: {image: $BOX, init: true, depends_on: [db]}
volumes: {data: }
END
	up
	inside db sh -c 'echo old >/data/rows'
	old=$(files_of /slow/data)
	dcos compose down -v &
	down=$!
	is_going() { not dcos marathon app show /slow/web; }
	eventually 10 is_going
	is_running halts
	up &
	eventually 30 said 'waiting for a removal of services of /slow'
	touch "$old/may-end"
	wait $!
	wait $down
	inside db test ! -e /data/rows
	dcos compose down -v -t 0
}

test_an_automatic_update_gives_way_to_a_stop() {
	cd "$WORK/shop"
	run_update >"$WORK/said" 2>&1 &
	eventually 20 is_running tries
	dcos compose stop
	not wait $!
	said 'gave way to the stop of /shop/web'
	work 'all(.title != "an automatic update")'
	eventually 40 is_at_rest # a copy that the update had ordered is listed until its removal
	dcos marathon app show /shop/web | jq -e '.instances == 0'
}

run_tests
