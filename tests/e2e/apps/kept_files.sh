#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service's container keeps its files until a release replaces it, and no release discards them silently.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 2 --public-agents 0 >/dev/null
mkdir -p "$WORK/box/app/storage"
echo code >"$WORK/box/app/main"
echo seed >"$WORK/box/app/storage/.keep"
push_box >/dev/null 2>&1

box() { echo "image: '$BOX', stop_signal: SIGKILL, restart: always, environment: [V]"; }
tasks() { dcos marathon task list --json "/${PWD##*/}/web"; }
runs_another() { tasks | jq -e --arg old "$1" 'length == 1 and .[0].id != $old and .[0].state == "TASK_RUNNING"'; }
in_trash() { dcos volume list --json | jq -e --arg name "$1" 'any(.name == $name and .state == "TRASH")'; }
from_trash() { # SERVICE FILE
	local name=/${PWD##*/}/$1.discarded
	eventually 20 in_trash "$name" >/dev/null
	dcos volume restore --yes "$name" >/dev/null
	dcos volume export "$name" | tar -xO ".$2"
}
paste_command() { eval "$(grep -m1 -oP "\`\\Kdcos compose [^\`]*written $1[^\`]*" "$WORK/said")"; }

test_files_outlast_a_restart_a_stop_a_crash_and_a_kill() {
	local id host
	project notes <<<"services: {web: {$(box), command: \"sh -c 'until busybox rm /crash; do sleep 0.2; done 2>&-; exit 1'\"}}"
	V=1 up
	host=$(tasks | jq -r '.[0].host')
	inside web sh -c 'mkdir /uploads; echo picture >/uploads/one; busybox rm /app/main'
	dcos compose restart
	dcos compose stop
	dcos compose start
	id=$(tasks | jq -r '.[0].id')
	inside web sh -c ': >/crash' || : # the session may end with its container
	eventually 30 runs_another "$id"
	id=$(tasks | jq -r '.[0].id')
	dcos marathon task kill "$id"
	eventually 30 runs_another "$id"
	inside web cat /uploads/one | grep -x picture
	not inside web test -e /app/main
	[ "$(tasks | jq -r '.[0].host')" = "$host" ]
	not in_trash /notes/web.discarded
}

test_a_failed_release_leaves_them_a_good_one_names_them_and_a_rollback_returns_them() {
	cd "$WORK/notes"
	echo 'services: {web: {command: sh -c "exit 1", volumes: ["rows:/rows"]}}
volumes: {rows: }' >compose.override.yaml
	V=2 not up
	eventually 30 inside web cat /uploads/one
	rm compose.override.yaml
	V=2 up
	said '^web: what its container has written goes to the trash as /notes/web.discarded: /uploads \(1 file, 1 KB'
	not inside web test -e /uploads
	eventually 20 in_trash /notes/web.discarded
	inside web sh -c 'echo newer >/app/later'
	dcos compose rollback >"$WORK/said" 2>&1
	said 'web: the trash has files of its earlier containers'
	dcos compose restart
	inside web cat /uploads/one | grep -x picture
	not inside web test -e /app/later
	not inside web test -e /app/main
	from_trash web /app/later | grep -x newer
}

test_recreate_starts_anew_and_scratch_files_leave_nothing() {
	project scratch <<<"services: {web: {$(box)}}"
	V=1 up
	inside web sh -c 'echo 1 >/tmp/a; echo 1 >/app/web.pid; mkdir /app/__pycache__; echo 1 >/app/__pycache__/a'
	V=1 up --force-recreate
	not said trash
	not inside web test -e /tmp/a
	inside web sh -c 'echo 2 >/app/last'
	inside web sh -c 'busybox printf "SQLite format 3\0rows" >/app/db.sqlite3'
	dcos compose strict on
	not dcos compose down 2>"$WORK/said"
	said 'a database would be lost, so nothing was removed'
	said 'written keep web sqlite:/app/db.sqlite3`'
	paste_command ignore
	dcos compose down --dry-run 2>&1 | not grep Warning
	dcos compose written reset web /app/db.sqlite3
	answering() { echo "$1" | env -u CI script -qec 'exec dcos compose down' /dev/null | tee "$WORK/said"; }
	refused 'nothing was removed' answering no
	inside web test -e /app/db.sqlite3
	answering yes
	said 'the database /app/db.sqlite3 of web is in no volume'
	from_trash web /app/last | grep -x 2
	eval "$(said 'for 7 days' | cut -d'`' -f4)"
	tar -tf files.tar ./app/db.sqlite3
	not in_trash /scratch/web.discarded
}

test_replicas_keep_their_own_files_and_a_drain_leaves_them_behind() {
	local n node
	project pair <<<"services: {web: {$(box), deploy: {replicas: 2}}}"
	V=1 up
	for n in 1 2; do inside --index $n web sh -c "echo $n >/app/mine"; done
	dcos compose restart
	[ "$(for n in 1 2; do inside --index $n web cat /app/mine; done | sort | xargs)" = '1 2' ]
	dcos compose -p notes down -v
	node=$(tasks | jq -r '.[0].slaveId')
	dcos node drain --wait "$node"
	from_trash web /app/mine | grep -x '[12]'
	dcos node reactivate "$node"
	dcos compose down
}

test_files_outlast_a_reboot() {
	local node id
	project bound <<<"{services: {web: {$(box), volumes: ['rows:/rows']}}, volumes: {rows: }}"
	V=1 up
	inside web sh -c 'echo picture >/app/upload'
	node=$(node_of /bound/rows) id=$(tasks | jq -r '.[0].id')
	node_down "$node"
	node_up "$node"
	eventually 60 runs_another "$id"
	eventually 10 inside web cat /app/upload
	dcos compose down -v
}

has_tasks() { dcos marathon task list --json | jq -e --argjson n "$1" 'length == $n and all(.state == "TASK_RUNNING")'; }

test_files_outlast_a_reboot_of_all_servers() {
	local i
	project everywhere <<<"{services: {web: {$(box), scale: 2}}}"
	V=1 up
	for i in 1 2; do inside --index $i web sh -c 'echo picture >/app/upload'; done
	for _ in 1 2 3; do # the first agent to register must not get both
		dcos-node status --json --state-dir "$WORK/state" | jq '.processes[] | select(.role == "agent").pid' | xargs kill -USR2
		eventually 60 has_tasks 0
		stop_cluster
		start_cluster --agents 2 --public-agents 0 >/dev/null
		eventually 60 has_tasks 2
		for i in 1 2; do eventually 10 inside --index $i web cat /app/upload; done
	done
	dcos compose down
}

test_a_database_is_a_loss_and_either_printed_command_ends_that() {
	project diary <<<"services: {web: {$(box)}, beat: {$(box)}}"
	V=1 up
	dcos compose strict on
	inside web sh -c 'echo SQLite format 3 >/app/db.sqlite3; echo order >/app/db.sqlite3-wal; busybox chown 7 /app/db.sqlite3
		mkdir /app/storage/a; echo SQLite format 3 >/app/storage/a/queue.db; echo photo >/app/storage/photo'
	inside beat sh -c 'echo SQLite format 3 >/app/index.db; echo SQLite format 3 >/app/celerybeat-schedule'
	V=2 refused 'would discard the database /app/index.db of beat' up beat
	paste_command ignore
	V=2 refused 'would discard the database' up
	said 'database .*/app/db.sqlite3.* of web'
	not said 'database .* of beat'
	paste_command keep
	V=2 up
	V=3 up
	[ "$(inside web cat /app/db.sqlite3 /app/storage/photo /app/main | xargs)" = 'SQLite format 3 photo code' ]
	inside web sh -c 'cat $(busybox readlink /app/db.sqlite3)-wal' | grep -x order
	[ "$(inside web stat -L -c %u /app/db.sqlite3)" = 7 ]
	dcos compose rollback 1
	inside web cat /app/db.sqlite3 /app/storage/photo
	V=3 up
	dcos compose run --rm web cat /app/storage/photo | grep photo
	dcos compose written list | tee "$WORK/said"
	said '^web +sqlite:/app/db.sqlite3 .*kept in a volume'
	dcos compose clone diary diary-copy --with-data
	dcos compose -p diary-copy exec -T web cat /app/db.sqlite3 | grep SQLite
	dcos compose -p diary-copy down -v
	refused "'uploads' cannot be kept" dcos compose written keep web uploads
	refused "has no service 'wbe'" dcos compose written ignore wbe /app
	dcos compose written reset beat /app/index.db
	inside beat sh -c 'echo SQLite format 3 >/app/index.db'
	V=4 refused 'would discard the database /app/index.db of beat' up
	dcos compose down -v
	dcos volume list --json | jq -e 'map(select(.name | startswith("/diary/")).state) | unique == ["TRASH"]'
}

test_a_shared_new_volume_takes_over_the_last_write() {
	project album <<END
services:
  web:
    image: $BOX
    depends_on: [worker]
    command: sh -c 'trap "echo last >/app/storage/last; exit" TERM; sleep 100000 & wait'
  worker: {$(box)}
END
	V=1 up
	inside web sh -c 'echo picture >/app/storage/one'
	echo '{services: {web: {volumes: ["files:/app/storage"]}, worker: {volumes: ["files:/app/storage"]}}, volumes: {files: }}' >compose.override.yaml
	V=1 up
	said '^web: the new volume /album/files takes over what is in /app/storage'
	[ "$(inside worker cat /app/storage/one /app/storage/last /app/storage/.keep | xargs)" = 'picture last seed' ]
	inside web sh -c 'echo newer >/app/storage/one'
	dcos compose rollback
	inside web cat /app/storage/one | grep -x newer
	dcos compose down -v
}

test_a_rollback_keeps_a_takeover_beside_code_within_a_volume_and_after_down() {
	has_newer_files() { [ "$(inside web cat /app/rows.db /data/inner/one | xargs)" = 'newer newer' ]; }
	project mixed <<<"{services: {web: {$(box), volumes: ['data:/data']}}, volumes: {data: }}"
	V=1 up
	inside web sh -c 'echo SQLite format 3 >/app/rows.db; mkdir /data/inner; echo old >/data/inner/one'
	echo '{services: {web: {volumes: ["app:/app", "inner:/data/inner"]}}, volumes: {app: , inner: }}' >compose.override.yaml
	V=2 up
	inside web sh -c 'echo newer >/app/rows.db; echo newer >/data/inner/one'
	dcos compose rollback 1 2>&1 | grep 'web keeps its volume at /app, which has the newest files'
	has_newer_files
	dcos compose down
	dcos compose rollback 1
	has_newer_files
	dcos compose down -v
}

test_an_undo_of_data_leaves_other_services_their_files() {
	project undo <<<"{services: {web: {$(box), volumes: ['data:/data']}, other: {image: '$BOX', stop_signal: SIGKILL, ports: ['80'],
		command: httpd -f, environment: [KEY=secret]}}, volumes: {data: }}"
	V=1 up
	inside web sh -c 'echo old >/app/mine'
	V=2 up --save-data
	inside other sh -c 'echo SQLite format 3 >/app/users.db'
	dcos compose rollback --with-data --yes
	inside other cat /app/users.db
	inside web cat /app/mine | grep -x old
	dcos compose strict on
	sed -i "s/, volumes: \['data:.data'\]//" compose.yaml
	V=1 refused 'no service would mount the volume /undo/data' up
	sed -i 's/, volumes: {data: }//' compose.yaml
	V=1 up
	dcos compose down -v
}

test_a_doubtful_takeover_is_a_loss() {
	project ledger <<<"services: {web: {$(box)}, worker: {$(box)}}"
	V=1 up
	dcos compose strict on
	inside web sh -c 'echo SQLite format 3 >/app/storage/rows'
	echo '{services: {web: {volumes: ["files:/app/storage"]}, worker: {volumes: ["files:/app/storage"]}}, volumes: {files: }}' >compose.override.yaml
	V=1 refused 'worker could fill the new volume /ledger/files first' up
	inside web sh -c 'busybox mv /app/storage/rows /tmp; echo old >/app/storage/photo'
	echo '{services: {web: {command: sh -c "exit 1", volumes: ["files:/app/storage"]}}, volumes: {files: }}' >compose.override.yaml
	V=1 not up
	eventually 30 inside web sh -c 'echo new >/app/storage/photo'
	sed -i 's/command: sh -c "exit 1", //' compose.override.yaml
	V=1 refused 'web would start without its files in /app/storage' up
	dcos volume remove --yes /ledger/files
	V=1 up
	inside web cat /app/storage/photo | grep -x new
	dcos compose down -v
}

# The other agent has room, but the volume would start empty there.
test_a_takeover_waits_for_room_beside_the_files() {
	local host memory
	project tight <<<"services: {web: {$(box)}}"
	V=1 up
	inside web sh -c 'echo picture >/app/storage/one'
	host=$(tasks | jq -r '.[0].host')
	memory=$(curl -fsS http://192.168.65.90/mesos/slaves |
		jq ".slaves[] | select(.hostname == \"$host\") | .resources.mem - .used_resources.mem - 200 | floor")
	dcos marathon app add --wait <<<"{\"id\": \"/hog\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.01, \"mem\": $memory,
		\"constraints\": [[\"hostname\", \"IS\", \"$host\"]]}"
	echo '{services: {web: {mem_reservation: 600m, volumes: ["files:/app/storage"]}}, volumes: {files: }}' >compose.override.yaml
	V=1 up &
	eventually 20 waits_for_memory
	dcos marathon app remove --wait /hog
	wait $!
	inside web cat /app/storage/one | grep -x picture
	dcos compose down -v
}
waits_for_memory() { dcos marathon app show /tight/web | jq -r '.waitingFor' | grep -i mem; }

has_notice() { dcos status --json | jq -e --arg code "$1" --arg app "$2" 'any(.code == $code and .object == $app)'; }

test_notices_name_piles_and_development_servers_until_they_are_ended() {
	project shop <<<"services: {web: {$(box), command: sh -c 'sleep 100000; :' python manage.py runserver}}"
	V=1 up
	inside web sh -c 'mkdir -p /app/media/2027 /app/log; for n in 1 2 3; do echo $n | busybox tee /app/media/2027/$n /app/log/$n; done'
	eventually 60 has_notice files-in-container /shop/web
	eventually 60 has_notice development-server /shop/web
	dcos compose ps >"$WORK/said" 2>&1
	said 'Notice: web: files pile up in /app/media \(3, '
	not said /app/log
	said "Notice: web: it runs a development server: Django"
	paste_command 'ignore web development-server'
	cp "$WORK/said" "$WORK/notices"
	dcos compose stop
	refused 'first run `dcos compose -p shop written keep web /app/media`' dcos compose leave "$WORK/left"
	dcos compose start
	cp "$WORK/notices" "$WORK/said"
	paste_command keep
	inside web sh -c 'mkdir /export; echo 1 >/export/report'
	dcos compose leave "$WORK/left" >"$WORK/said" 2>&1
	said 'what web has written outside of volumes stays behind: /export \(1 KB\)'
	tar -tf "$WORK"/left/data/*media*.tar | grep 2027/3
	V=2 up
	inside web cat /app/media/2027/3 | grep -x 3
	eventually 30 not has_notice files-in-container /shop/web
	dcos compose written list # which takes a new look
	not has_notice development-server /shop/web
}

run_tests
