#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One case for each way to update a project with data: a trial, an undo, an automatic update and a
# new major version of PostgreSQL. CI also runs it under the sanitizers, so a proof and `down` are here too.
# The image's variable STEP is what its program does to the data.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
BOX=master.mesos:5000/wiki/box:1
push_box >/dev/null 2>&1

publish() { dcos-node image build -t "$BOX" -e "STEP=$1" --push --own-registry 192.168.65.90:5000 "$WORK/box"; }
pages_are() { [ "$(inside web cat /data/pages | xargs)" = "$1" ]; }

test_a_trial_keeps_a_failing_migration_from_the_data() {
	project wiki <<'END'
services:
  web:
    image: $BOX
    stop_signal: SIGKILL
    command: sh -ec 'eval "$$STEP"; echo >/data/index.html; exec httpd -f -p 8080 -h /data'
    volumes: [data:/data]
    x-dcos: {domain: "wiki.test:8080"}
volumes: {data: }
END
	up
	inside web sh -c 'echo first >/data/pages'
	BOX=${BOX%1}2
	publish 'echo ruined >/data/pages; exit 1'
	refused 'Trial failed' up --try
	pages_are first
}

test_an_automatic_update_is_tried_and_deployed() {
	cd "$WORK/wiki"
	publish 'echo migrated >>/data/pages'
	dcos compose auto-update on --after 0s
	dcos compose auto-update now
	pages_are 'first migrated'
}

test_an_undo_returns_the_code_with_its_data() {
	cd "$WORK/wiki"
	dcos compose rollback --with-data --yes --wait-timeout 300s
	pages_are first
}

test_a_backup_is_proved_and_the_project_is_taken_down() {
	cd "$WORK/wiki"
	echo made-up >"$WORK/pass"
	dcos backup create --store "$WORK/backups" --passphrase-file "$WORK/pass"
	dcos backup prove /wiki --store "$WORK/backups" | grep 'Proof of /wiki passed'
	dcos compose down -v --purge
	dcos operation list --json | jq -e 'map(.type) == ["TRIAL", "TRIAL", "PROOF", "DOWN"]'
}

test_postgres_keeps_its_rows_in_a_new_major_version() {
	push_postgres
	start_shop
	sql 'INSERT INTO orders VALUES (7)'
	push_upgrade 18
	dcos compose up --wait --wait-timeout 600s --upgrade-postgres
	eventually 10 sql_is "SELECT current_setting('server_version_num')::int / 10000, id FROM orders" '18|7'
}

run_tests
