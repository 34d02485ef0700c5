#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Commands that meet the work which the leader begins by itself for the WAL of a database.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
export GIT_CEILING_DIRECTORIES=$WORK

# After `pause`, the next base backup waits for `go_on`. All fail while /tmp/fail exists.
push_pausing_postgres() {
	copy_postgres
	install /dev/stdin "$WORK/postgres-image/usr/local/bin/pg_basebackup" <<-END
		#!/bin/sh
		if [ "\$1" = --no-password ] && [ -e /tmp/pause ] && [ ! -e /tmp/paused ]; then
			touch /tmp/paused
			while [ -e /tmp/pause ]; do sleep 1; done
		fi
		if [ "\$1" = --no-password ] && [ -e /tmp/fail ]; then
			echo 'told to fail' >&2
			exit 1
		fi
		exec $POSTGRES_PREFIX/bin/pg_basebackup "\$@"
	END
	build_postgres
}
pause() { inside db sh -c 'rm -f /tmp/paused; touch /tmp/pause'; }
is_paused() { inside db sh -c '[ -e /tmp/paused ]'; }
go_on() {
	inside db rm -f /tmp/pause
	eventually 60 copy_is LOG FOLLOWING
}
# A restore begins a new history. Its base backup may be faster than `pause`, so that is tried again.
pause_a_base_backup() {
	in_shop
	for _ in 1 2 3 4 5; do
		eventually 10 inside db rm -f /tmp/pause # which outlasts the restore, and would make it wait unseen
		dcos backup restore --yes /shop/rows
		eventually 10 pause
		eventually 60 eval 'is_paused || copy_is LOG FOLLOWING'
		! is_paused || return 0
	done
	false
}
edit() { date +%N >conf/version; }
point_is_by_wal() { expect 200 GET /dcos/v1/compose/projects/shop && json ".releases[-1].point.logged == $1"; }
log_says() { dcos volume show --json /shop/rows | jq -r '.[].replicas[]? | select(.kind == "LOG").why' | grep "$1"; }
last_error() { expect 200 GET /dcos/v1/backups && jq -r '.status.error // "none"' "$WORK/body" | tee -a /dev/stderr | grep "$1"; }
has_standby() { dcos volume show --json /shop/rows | jq -e 'any(.[].replicas[]?; .kind == "STANDBY")'; }

test_a_long_stop_during_the_first_base_backup_leaves_the_wal_saved() {
	start_cluster --agents 2 --public-agents 0
	push_pausing_postgres
	push_box
	start_shop
	mkdir conf
	edit
	echo "{services: {web: {image: '$BOX', init: true, volumes: ['./conf:/conf:ro']}}}" >compose.override.yaml
	up
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --now
	pause
	dcos safeguards on --yes wal restore-points >"$WORK/switching" 2>&1 &
	eventually 30 is_paused
	sleep 20 # no problem may appear, so there is no event to wait for
	not has_problem log-behind
	dcos safeguards | grep -E '^wal +starting'
	expect 200 POST /dcos/v1/compose/updates '{"name": "shop", "action": "check"}'
	dcos compose stop
	eventually 10 copy_is LOG IDLE
	wait $!
	dcos compose start
	eventually 60 copy_is LOG FOLLOWING
	not has_problem backup-failed
	dcos backup list --json | jq -e 'length == 2 and all(.lacking | length == 0)'
	eventually 20 dcos backup create
}

test_a_release_saves_its_point_meanwhile_and_a_cancel_is_no_failure() {
	pause_a_base_backup
	edit
	up
	said 'Copying /shop/rows to a restore point'
	dcos volume cancel "$(dcos status | grep -A1 'a backup' | grep -oE -m1 '[0-9a-f-]{36}')"
	go_on
	not has_problem backup-failed
}

test_a_restore_from_the_trash_waits() {
	pause_a_base_backup
	dcos volume restore --yes "$(volume /shop/rows TRASH id)" --to /shop/former >"$WORK/said" 2>&1 &
	eventually 10 said 'Waiting for another.*dcos volume cancel'
	go_on
	wait $!
	volume /shop/former READY id
}

test_a_resize_waits() {
	pause_a_base_backup
	dcos volume resize /shop/rows 900 >"$WORK/said" 2>&1 &
	eventually 10 said 'Waiting for another.*dcos volume cancel'
	not said 'now has'
	go_on
	wait $!
	volume /shop/rows READY size_mb | grep -x 900
}

# A new store needs a new base backup. The export keeps its lock until its archive is read.
test_a_base_backup_yields_to_an_export_and_is_made_later() {
	in_shop
	mkfifo archive
	dcos volume export /shop/rows - >archive &
	exec {archive}<archive
	head -c 1 <&"$archive" | wc -c | grep -x 1
	dcos backup schedule --store "a1:$WORK/yielding"
	eventually 30 log_says 'is postponed: .*another operation (EXPORT)'
	copy_is LOG STARTING
	last_error '^none$'
	cat <&"$archive" >/dev/null
	wait $!
	eventually 60 copy_is LOG FOLLOWING
	last_error '^none$'
	eventually 10 eval 'dcos backup list --json | jq -e "length == 1 and all(.lacking | length == 0)"'
}

test_a_good_base_backup_ends_the_alarm_of_a_failed_one() {
	in_shop
	inside db touch /tmp/fail
	dcos backup schedule --store "a1:$WORK/failing"
	eventually 30 last_error 'told to fail'
	eventually 30 has_problem backup-failed
	inside db rm /tmp/fail
	eventually 60 copy_is LOG FOLLOWING
	eventually 10 last_error '^none$'
	eventually 10 not has_problem backup-failed
}

test_a_good_base_backup_leaves_the_alarm_of_a_first_whole_backup() {
	in_shop
	inside db touch /tmp/fail
	refused 'told to fail' dcos backup create
	inside db rm /tmp/fail
	dcos backup restore --yes /shop/rows
	eventually 60 copy_is LOG FOLLOWING
	dcos backup verify # waits until the base backup has left the store
	last_error 'but no base backup'
	dcos backup create
	last_error '^none$'
}

test_unprotect_during_a_base_backup_is_no_failure() {
	pause_a_base_backup
	dcos volume unprotect --yes /shop/rows
	inside db rm /tmp/pause
	dcos backup verify
	last_error '^none$'
	dcos volume protect --yes --no-standby /shop/rows
}

test_a_wal_without_a_base_backup_is_no_restore_point() {
	in_shop
	dcos compose save-data off
	pause_a_base_backup
	dcos compose down
	eventually 10 copy_is LOG IDLE
	edit
	up
	point_is_by_wal null
	eventually 60 copy_is LOG FOLLOWING
	edit
	up
	point_is_by_wal '["/shop/rows"]'
}

test_protect_adds_a_standby_meanwhile_which_the_safeguards_leave() {
	pause_a_base_backup
	dcos volume protect --yes /shop/rows &
	eventually 30 has_standby
	go_on
	wait $!
	expect 202 POST /dcos/v1/volumes/operations '{"type": "PROTECT", "volume": "/shop/rows", "no_standby": true, "by_default": true}'
	operation=$(jq -er .id "$WORK/body")
	has_ended() { expect 200 GET "/dcos/v1/volumes/operations/$operation" && json .done; }
	eventually 10 has_ended
	json '.method == "none"'
	has_standby
}

test_a_planned_takeover_does_not_wait() {
	in_shop
	former=$(node_of /shop/rows)
	pause
	dcos backup schedule --store "a1:$WORK/second"
	eventually 30 is_paused
	dcos volume takeover --yes /shop/rows
	not runs_on "$former"
	eventually 60 copy_is LOG FOLLOWING
}

run_tests
