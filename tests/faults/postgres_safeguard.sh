#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The WAL that the safeguards save, when its volume is unprotected, removed or lost.
# deep: it waits for the leader's looks for databases
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
export GIT_CEILING_DIRECTORIES=$WORK

test_an_unprotect_lasts_until_the_volume_is_removed() {
	start_cluster --agents 2 --public-agents 0
	push_postgres
	start_shop
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass"
	dcos safeguards on --yes wal | tee "$WORK/said"
	said '^wal +on '
	copy_is LOG FOLLOWING
	dcos volume unprotect --yes /shop/rows
	dcos safeguards on --yes wal 2>&1 | grep '/shop/rows was unprotected'
	dcos compose down -v
	up
	eventually 10 sql 'CREATE TABLE orders (id bigint)'
	eventually 60 copy_is LOG FOLLOWING
}

test_a_restore_warns_of_the_base_backup_of_a_new_volume() {
	eventually 20 dcos backup verify
	dcos backup restore --yes /shop/rows --to /shop/trial 2>&1 | grep 'was made by itself.*--backup 2'
	dcos volume remove --yes /shop/trial
}

test_a_second_writer_on_the_volume_is_named_as_the_obstacle() {
	advises() { dcos status | grep 'leave the volume to one instance' || [ "${PIPESTATUS[1]}" = 0 ]; }
	in_shop
	dcos compose -f compose.yaml -f - up -d <<<"{services: {archive: {image: '$POSTGRES_IMAGE', entrypoint: [sleep, '1000'], stop_signal: SIGKILL, volumes: ['rows:/r']}}}"
	eventually 60 advises
	dcos compose -f compose.yaml up -d --remove-orphans
	eventually 60 copy_is LOG FOLLOWING
}

test_a_lost_database_gets_the_log_that_goes_beyond_its_newest_backup() {
	in_shop
	push_box
	echo "{services: {web: {image: '$BOX', init: true, volumes: ['files:/files']}}, volumes: {files: }}" >compose.override.yaml
	up
	lost=$(node_of /shop/rows)
	[ "$(short_name "$lost")" = a1 ] && spare=a2 || spare=a1
	dcos backup schedule --store "$spare:$WORK/spare"
	eventually 60 compgen -G "$WORK/spare/*/backup.json"
	inside web sh -c 'echo newest >/files/upload'
	dcos compose stop
	eventually 20 dcos backup create
	dcos compose start
	eventually 20 sql 'INSERT INTO orders VALUES (1)'
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	node_down "$lost"
	eventually 20 volume /shop/rows UNREACHABLE id
	mv "$WORK"/spare/log-* "$WORK/away"
	refused 'add --without-log' dcos backup restore --yes /shop/rows
	mv "$WORK/away" "$WORK/spare/log-$(jq -r .cluster_id "$WORK"/spare/*/backup.json | sort -u)"
	dcos backup restore --yes | grep 'and its log'
	eventually 20 sql_is 'TABLE orders' 1
	eventually 20 inside web sh -c '[ "$(cat /files/upload)" = newest ]'
}

test_a_project_s_user_returns_to_a_point_that_is_a_time() {
	in_shop
	eventually 60 copy_is LOG FOLLOWING
	eventually 60 dcos backup create
	base=$(dcos backup list --json | jq -er ".[0].id")
	echo 'a long password' >"$WORK/password"
	dcos security enable strict
	dcos security org users create --password-file "$WORK/password" bob
	dcos security org users grant bob /shop full
	for right in dcos:host:port:5432 dcos:registry; do dcos security org users grant bob $right full; done
	dcos compose save-data on
	echo first >page
	sed -i "s,'files:/files',&\, './page:/page:ro'," compose.override.yaml
	up
	dcos volume list --json | jq -e 'map(select(.point).name) == ["/shop/files"]'
	sql 'INSERT INTO orders VALUES (2)'
	dcos backup schedule --keep 1
	dcos backup create
	dcos backup list | grep "$base"
	cp -r "$HOME/.dcos" "$WORK/bob"
	as_bob() { DCOS_DIR=$WORK/bob dcos "$@"; }
	as_bob auth login --username bob --password-file "$WORK/password"
	tasks=$(dcos compose ps -q)
	refused dcos:host:resources as_bob compose rollback --with-data --yes # he may not add such services
	[ "$(dcos compose ps -q)" = "$tasks" ]
	sql_is 'SELECT count(*) FROM orders' 2
	dcos security org users grant bob dcos:host:resources full
	as_bob compose rollback --with-data --yes
	eventually 20 sql_is 'TABLE orders' 1
}

run_tests
