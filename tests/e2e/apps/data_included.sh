#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A package's database, and a path of the server that an administrator includes, are in every copy.
# deep: each proof and trial starts a copy
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" >/dev/null 2>&1

run() { "$@" 2>&1 | tee "$WORK/said"; }
paste_remedy() { # PATTERN [FLAG...]
	local command
	command=$(said "$1" | grep -oP "\`\Kdcos [^\`]*$1[^\`]*")
	eval "run $command ${*:2}"
}
is_covered() { # PROJECT PLACE
	curl -fsS "http://192.168.65.90/dcos/v1/compose/data/$1" |
		jq -e --arg place "$2" '.data | map(.place) == [$place] and all(.backup and .trial and .restorePoint)'
}

# ---- a package ----

query() { inside web sh -c 'psql -XAtq "$URL" -c "$0"' "$1"; }
rows_are() { [ "$(query 'SELECT count(*) FROM orders')" = "$1" ]; }

test_a_package_is_tried_on_a_copy() {
	push_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall}
	dcos package install postgresql --app-id /shop/db --yes --wait \
		--options "{\"service\": {\"cpus\": 0.1}, \"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}}"
	project shop <<'END'
x-client: &client
  image: $POSTGRES_IMAGE
  stop_signal: SIGKILL
  x-dcos: {packages: {URL: db}}
x-dcos: {trial: {test: check}}
services:
  migrate: {<<: *client, command: [sh, -c, 'psql "$$URL" -c "$$0"', "${STEP:-SELECT 1}"]}
  web: {<<: *client, command: sleep 100000, depends_on: {migrate: {condition: service_completed_successfully}}}
  check: {<<: *client, command: [sh, -c, 'psql "$$URL" -c "TABLE orders"'], profiles: [test]}
END
	STEP='CREATE TABLE IF NOT EXISTS orders AS SELECT generate_series(1, 10) id' up
	is_covered shop package
	STEP='DELETE FROM orders' refused 'Trial failed' up --try
	said 'db/postgres has lost most of its rows'
	rows_are 10
	STEP='INSERT INTO orders VALUES (11)' up --try
	said '^Trial passed$'
	rows_are 11
	dcos volume list --json | jq -e 'all(.name == "/shop/db:data")'
}

test_an_undo_returns_a_package_only_on_request() {
	in_shop
	refused 'does not return /shop/db:data' run dcos compose rollback --with-data --yes
	rows_are 11
	jq -n --arg box "$BOX" '{id: "/reports/web", instances: 0, container: {type: "MESOS", docker: {image: $box}},
		env: {PGHOST: "shopdb.marathon.l4lb.thisdcos.directory"}}' | dcos marathon app add
	paste_remedy --all-data --yes
	said 'other projects use /shop/db, and lose what they have stored there since: /reports/web'
	rows_are 10
}

test_a_package_is_proved() {
	in_shop
	dcos backup create
	run dcos backup prove /shop
	said 'db/postgres was counted \(tables with rows: 1\)'
	query 'DELETE FROM orders'
	dcos backup create
	refused 'failed: the database db/postgres has lost most of its rows' dcos backup prove /shop
	dcos compose down
	dcos package uninstall postgresql --app-id /shop/db --yes --wait
}

# ---- a path of the server ----

start_album() { # NAME PATH
	mkdir -p "$2"
	echo first >"$2/photo"
	project "$1" <<END
services:
  web: {image: '$BOX', stop_signal: SIGKILL, environment: [V], volumes: ['$2:/photos']}
END
	up
	paste_remedy --path
	up
	not said 'neither moved'
}
photo_is() { # PATH TEXT
	grep -x "$2" "$1/photo" && inside web cat /photos/photo | grep -x "$2"
}
volume_at() { dcos volume list --json | jq -er ".[] | select(.state == \"READY\").name | select(startswith(\"/$1/host.\"))"; }

test_an_included_path_is_saved_proved_and_restored_in_place() {
	start_album album "$WORK/photos"
	is_covered album volume
	dcos backup create
	run dcos backup prove /album
	dcos compose clone album staging --with-data
	dcos compose -p staging exec -T web sh -c 'grep first /photos/photo && echo clone >/photos/photo'
	photo_is "$WORK/photos" first

	echo second >"$WORK/photos/photo"
	dcos backup restore --yes /album
	eventually 10 photo_is "$WORK/photos" first
	dcos volume restore --yes "$(volume_at album)"
	eventually 10 photo_is "$WORK/photos" second
}

test_a_path_on_another_disk_is_undone_and_outlives_its_volume() {
	mkdir "$WORK/disk"
	mount -t tmpfs -o size=2g none "$WORK/disk"
	start_album gallery "$WORK/disk/photos"
	V=2 up --save-data
	echo second >"$WORK/disk/photos/photo"
	dcos compose rollback --with-data --yes
	photo_is "$WORK/disk/photos" first

	dcos compose down -v
	run dcos volume remove "$(volume_at gallery)"
	said 'files stay at their path'
	grep -x first "$WORK/disk/photos/photo"
	umount --lazy "$WORK/disk"
}

test_paths_that_a_restore_would_harm_are_refused() {
	mkdir -p "$WORK"/photos/inner "$WORK"/outer/bound
	mount -t tmpfs none "$WORK/outer/bound"
	refused 'a file system is mounted' dcos volume create /other/a --path "$WORK/outer"
	refused 'a file system is mounted' dcos volume create /other/a --path "$WORK/outer/bound"
	umount "$WORK/outer/bound"
	refused 'which is the volume /album/host' dcos volume create /other/a --path "$WORK/photos/inner"
	refused "the cluster's own files" dcos volume create /other/a --path "$WORK/state"
	refused 'has no directory' dcos volume create /other/a --path "$WORK/absent"
	dcos volume list --json | jq -e 'all(.name != "/other/a")'
}

run_tests
