#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project with as many volumes as one restore point takes, and with one more.
# deep: each step starts a process for each volume
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
e2e_cluster=1
export GIT_CEILING_DIRECTORIES=$WORK

test_a_server_runs() {
	start_cluster --agents 1 --public-agents 0 --upstream 127.0.0.1:5399 --role-flag agent.registry-mirror=http://127.0.0.1:5999 \
		--role-flag master.acme-directory=https://127.0.0.1:14000/dir
	push_box
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
}

with_volumes() {
	jq -n --argjson n "$1" '[range($n) | "v\(.)"] | {volumes: map({(.): {}}) | add,
		services: {web: {image: env.BOX, stop_signal: "SIGKILL", environment: ["VERSION"], volumes: map("\(.):/v/\(.)")}}}' >compose.yaml
}
write_all() { inside web sh -c "for v in /v/*; do echo $1 >\$v/row; done"; }
all_say() { [ "$(dcos compose -p "$1" exec web sh -c 'cat /v/*/row' | uniq -c | xargs)" = "$2" ]; } # PROJECT 'COUNT WORD'

test_a_project_with_64_volumes_has_restore_points_and_clones() {
	project many </dev/null
	with_volumes 64
	VERSION=1 up
	write_all old
	VERSION=2 up --save-data
	write_all new
	dcos compose rollback --with-data --yes 1
	all_say many '64 old'
	dcos compose clone many copy --with-data
	all_say copy '64 old'
	dcos compose -p copy down -v
}

test_with_more_volumes_those_are_refused_but_backups_work() {
	cd "$WORK/many"
	with_volumes 65
	VERSION=1 up
	write_all saved
	VERSION=2 refused '65 volumes would be copied together, but the limit is 64' up --save-data
	dcos backup create
	write_all damaged
	dcos backup restore --yes /many
	eventually 10 all_say many '65 saved'
}

run_tests
