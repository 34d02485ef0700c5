#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup serves first the projects that others wait for, and a nightly one waits for a slow agent.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/claims.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { umount -l "$WORK/backups"; }

# Its dump is the output of /tmp/dump in its container.
start_dumper() { # NAME
	dcos volume create "/$1/data" --node a1
	project "$1" <<<"{services: {web: {image: $BOX, stop_signal: SIGKILL, environment: [VERSION], volumes: [data:/data],
		labels: {DCOS_DUMP: 'test ! -e /data/dump || sh /data/dump'}}}, volumes: {data: }}"
	VERSION=1 up
}
in_project() { (cd "$WORK/$1" && P=$1 "${@:2}"); } # NAME COMMAND...
dumps_by() { echo "$2" >"$(files_of "/$1/data")/dump"; } # NAME SCRIPT
dumps_slowly() { dumps_by "$1" ': >/data/dumping; until test -e /data/go; do sleep 1; done; echo rows'; }
is_dumping() { test -e "$(files_of "/$1/data")/dumping"; }
let_go() { touch "$(files_of "/$1/data")/go"; }
a_release_waits() { eventually 10 in_project "$1" work 'any(.kind == "deploys" and .state == "waiting")'; }
newest_backup() { echo "$WORK/backups/$(dcos backup list --json | jq -er '.[0].id')"; }

test_three_projects_have_dump_commands() {
	mount --mkdir -t tmpfs -o size=1g,mode=755 store "$WORK/backups"
	start_claims_cluster --agents 2
	for name in a b c; do start_dumper $name; done
}

test_a_release_waits_only_for_the_dump_in_progress_and_its_own() {
	dumps_slowly a
	dumps_slowly b
	dumps_by c 'echo $VERSION'
	run_backup &
	backup=$!
	eventually 10 is_dumping a
	VERSION=2 in_project c up &
	a_release_waits c
	let_go a
	wait $!
	VERSION=2 in_project a up
	not said 'waiting for a backup'
	eventually 10 is_dumping b
	let_go b
	wait $backup
	[ "$(cat "$(newest_backup)"/c-data.*.dump)" = 1 ]
	[ "$(cat "$(newest_backup)"/[ab]-data.*.dump | xargs)" = 'rows rows' ]
}

# The store has room for c's new files or for b's dump, but not for both.
test_a_dump_ahead_of_its_turn_gives_its_room_to_a_later_copy() {
	dumps_by b 'busybox head -c 60m /dev/zero'
	head -c 80M /dev/urandom >"$(files_of /c/data)/large"
	fallocate -l $(($(df -m --output=avail "$WORK/backups" | tail -1) - 52 - 110))M "$WORK/backups/filler"
	pause_copiers
	run_backup >"$WORK/saving" 2>&1 &
	backup=$!
	eventually 10 in_project b is_running reads
	VERSION=2 in_project b up &
	a_release_waits b
	resume_copiers
	wait $!
	not wait $backup
	cat "$WORK/saving"
	grep -oE 'Saved (a dump of /b|/c)/data' "$WORK/saving" | xargs | grep -x 'Saved a dump of /b/data Saved /c/data'
	grep 'files of /b/data, but no dump: copies needed its room' "$WORK/saving"
	not grep lacking "$(newest_backup)/backup.json"
	dcos backup list --json | jq -e 'length == 2'
	dcos backup verify
	rm "$WORK/backups/filler"
}

test_a_backup_that_is_due_waits_for_an_agent_that_is_slow_to_return() {
	backups() { dcos backup list --json | jq -e "map(select(.scheduled)) | $1"; }
	agent=$(pid_of a1 agent)
	dcos backup schedule --cron '* * * * *'
	kill -STOP "$agent"
	trap 'kill -CONT "$agent"' EXIT
	kill_leader
	sleep 75 # the backup is due, and other jobs wait no longer
	kill -CONT "$agent"
	eventually 20 backups 'length > 0'
	backups 'all(.volumes | length == 3)'
	not has_problem backup-failed
}

run_tests
