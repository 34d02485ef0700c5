#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Copies of MongoDB hold their documents, or do not pass. Version 4 has the shell `mongo`, and version 8 `mongosh`.
# deep: it starts a dozen databases
# shellcheck disable=SC2016
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/deps/servers/mongo{,4}/index.json || exit 1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" >/dev/null 2>&1

tell() { dcos "$@" 2>&1 | tee "$WORK/said"; }
ask() { inside db sh -c 'HOME=/tmp $(command -v mongosh || echo mongo) --quiet -u root -p secret --authenticationDatabase admin forms --eval "$0"' "$1"; }

loss_and_damage_are_found() { # IMAGE
	local good file
	push_real "$1"
	project "$1" <<-END
		services:
		  db:
		    image: master.mesos:5000/$1:1
		    environment: {MONGO_INITDB_ROOT_USERNAME: root, MONGO_INITDB_ROOT_PASSWORD: secret}
		    volumes: ["data:/data/db", "notes:/notes"]
		volumes: {data: , notes: }
	END
	up
	eventually 90 ask 'db.answers.insertMany(Array.from({length: 500}, (_, n) => ({n, text: "answer " + n})), {writeConcern: {j: true}}).acknowledged'
	sqlite3 "$(files_of "/$1/notes")/larger.db" "$(printf 'CREATE TABLE %s AS SELECT value FROM generate_series(1, 1000);' a b c)"
	file=$(files_of "/$1/data")/$(ask 'print(db.answers.stats().wiredTiger.uri)' | grep -o 'collection-.*').wt
	dcos backup create
	good=$(dcos backup list --json | jq -r '.[0].id')
	tell backup prove "/$1"
	said 'the database db/forms was counted \(tables with rows: 1\)'
	dcos compose stop
	cp "$file" "$WORK/intact"
	dd if=/dev/zero of="$file" bs=1 seek=4200 count=200 conv=notrunc
	dcos backup create
	refused "the MongoDB database WiredTiger.turtle in this backup of /$1/data is damaged" tell backup restore --yes "/$1/data"
	cat "$WORK/intact" >"$file"
	dcos compose start
	eventually 60 ask 'db.dropDatabase()'
	dcos backup create
	refused 'failed: the database db/forms has lost most of its rows' dcos backup prove "/$1"
	tell backup restore --yes "/$1/data" --backup "$good"
	said 'the MongoDB database WiredTiger.turtle is intact \(tables with rows: 1\)'
	eventually 60 ask 'print(db.answers.countDocuments({}))' | grep -x 500
	dcos compose down -v
}

test_version_4() {
	loss_and_damage_are_found mongo4
}

test_version_8() {
	loss_and_damage_are_found mongo
}

# MongoDB lists no database that has no documents.
test_a_first_proof_notices_an_empty_server_but_no_younger_database() {
	add_to() { inside db mongo --quiet "$1" --eval 'db.messages.insertOne({text: "hello"}, {writeConcern: {j: true}})'; }
	push_real mongo4
	project chat <<<"{services: {db: {image: 'master.mesos:5000/mongo4:1', volumes: ['data:/data/db']}}, volumes: {data: }}"
	up
	eventually 60 inside db mongo --quiet --eval 'db.version()'
	dcos backup create
	add_to first
	dcos compose env set LATER=yes
	refused 'not judged: the database db/first has rows, but had none at this backup' dcos backup prove /chat
	dcos backup create
	dcos backup prove /chat
	add_to second
	dcos backup create
	add_to third
	dcos backup prove /chat
	dcos compose down -v
}

run_tests
