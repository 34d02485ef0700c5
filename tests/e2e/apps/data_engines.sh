#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Copies of SQLite, MariaDB and Redis hold their data, or do not pass.
# deep: each proof and trial starts a copy
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --keep 1 >/dev/null 2>&1

prove() { dcos backup prove "$@" 2>&1 | tee "$WORK/said"; }

test_an_emptied_or_damaged_sqlite_database_fails_its_proof() {
	project notes <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['data:/data']}}, volumes: {data: }}"
	up
	file=$(files_of /notes/data)/notes.db
	sqlite3 "$file" 'PRAGMA journal_mode = wal; CREATE TABLE "odd ""notes" AS SELECT value FROM generate_series(1, 5000)'
	dcos backup create
	prove /notes
	said 'the volume data was counted \(SQLite tables with rows: 1\)'
	good=$(dcos backup list --json | jq -r '.[0].id')
	sqlite3 "$file" 'DELETE FROM "odd ""notes"'
	dcos backup create
	dcos backup create
	refused "failed: the volume data has lost most of its rows (counted: 0, in the backup $good 1000)" prove /notes
	dcos backup restore --yes /notes --backup "$good" | grep 'SQLite database notes.db is intact'
	prove /notes --accept-loss
	dd if=/dev/zero of="$file" bs=4096 seek=1 count=5 conv=notrunc
	dcos backup create | grep "Deleted the old backup $good"
	refused 'failed: the volume data is damaged' prove /notes
	dcos compose down -v
}

test_a_small_database_hides_no_loss_of_its_neighbour() {
	project two <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['data:/data']}}, volumes: {data: }}"
	up
	dir=$(files_of /two/data)
	for name in main cache; do sqlite3 "$dir/$name.db" 'CREATE TABLE a(x); CREATE TABLE b(x)'; done
	dcos backup create
	for name in main cache; do sqlite3 "$dir/$name.db" 'INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)'; done
	refused 'not judged: the volume data has rows, but had none at this backup' prove /two
	dcos backup create
	prove /two
	sqlite3 "$dir/main.db" 'DELETE FROM a; DELETE FROM b'
	dcos backup create
	refused 'failed: the SQLite database main.db in the volume data had rows' prove /two --backup "$(dcos backup list --json | jq -r '.[0].id')"
	dd if=/dev/zero of="$dir/main.db" bs=4096 count=3 conv=notrunc
	dcos backup create
	refused 'main.db: the file is no database any more' prove /two
	dcos compose down -v
}

test_a_project_without_a_volume_gets_a_verdict_too() {
	project album <<<"services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['$WORK/photos:/photos']}}"
	up
	refused "Proof of /album not judged: no backup has $WORK/photos" prove /album
	dcos compose down -v
}

test_a_tried_update_saves_a_point_with_what_redis_had_in_memory() {
	redis() { inside store redis-cli -a secret --no-auth-warning "$@"; }
	push_real redis
	project jobs <<END
services:
  store: {image: "master.mesos:5000/redis:1", command: redis-server --requirepass secret, volumes: ["$WORK/spool:/spool"]}
END
	up
	eventually 10 redis rpush jobs first
	echo "services: {web: {image: '$BOX', stop_signal: SIGKILL}}" >compose.override.yaml
	up --try
	said "Trial passed, but was tried without $WORK/spool"
	redis rpush jobs second
	dcos compose rollback --with-data --yes
	eventually 10 redis ping
	[ "$(redis lrange jobs 0 -1)" = first ]
	dcos compose down -v
}

test_an_update_that_empties_mariadb_fails_its_trial() {
	push_real mariadb
	project wiki <<'END'
services:
  db:
    image: master.mesos:5000/mariadb:1
    environment: {MYSQL_DATABASE: wiki, MYSQL_USER: wiki, MYSQL_PASSWORD: secret, MYSQL_ROOT_PASSWORD: other}
END
	up
	eventually 30 inside db mariadb -hdb -uwiki -psecret wiki -e 'CREATE TABLE pages AS SELECT 1 id'
	cat >compose.override.yaml <<'END'
services:
  migrate: {image: "master.mesos:5000/mariadb:1", entrypoint: mariadb -hdb -uwiki -psecret wiki -e "DROP TABLE pages"}
END
	refused 'the database db/wiki has lost most of its rows (counted: 0, before the update 1)' up --try
}

run_tests
