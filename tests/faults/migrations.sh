#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Migrations of a real PostgreSQL and MariaDB that fail, or that wait for the old version's locks.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
export APP=master.mesos:5000/app COMPOSE_FILE=compose.yaml:app.yaml

has_problem() { { dcos status --json || true; } | jq -e '.[] | select(.code == "schema-changed")'; }
has_lock() { sql_is "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'" 1; }
use_collation() { # VERSION: as glibc reports it
	sed "s/ $(getconf GNU_LIBC_VERSION | cut -d' ' -f2)\x00/ $1\x00/g" /lib/x86_64-linux-gnu/libc.so.6 \
		>"$WORK/postgres-image/lib/x86_64-linux-gnu/libc.so.6"
}

test_a_failure_that_leaves_the_schema_alone_is_no_problem() {
	start_cluster --agents 1 --public-agents 0
	mkdir -p "$WORK/postgres-image/usr/lib/locale"
	cp -r /usr/lib/locale/C.utf8 "$WORK/postgres-image/usr/lib/locale/en_US.utf8"
	push_postgres
	POSTGRES_IMAGE=$APP:1 build_postgres
	POSTGRES_IMAGE=$APP:2 build_postgres -e NEWER=yes
	COMPOSE_FILE=compose.yaml start_shop
	cat >app.yaml <<'END'
services:
  step:
    image: $APP:1
    command: sh -c 'until psql postgres://shop:secret@db -c "${STEP:-}"; do sleep 1; done; ${THEN:-true}'
  web:
    image: $APP:${TAG:-1}
    stop_signal: SIGKILL
    entrypoint: sh -c 'until pg_isready -qh db; do sleep 1; done; exec "$$@"' sh
    command: psql postgres://shop:secret@db -c "${LOCK:-}" -c '\! sleep 10000'
    depends_on: {step: {condition: service_completed_successfully}}
END
	up
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --now
	STEP='INSERT INTO orders VALUES (1)' THEN=false not up
	not said schema
}

test_a_service_that_is_stopped_in_its_start_is_reported() {
	in_shop
	echo 'services: {web: {healthcheck: {test: "false", interval: 2s, retries: 2}}}' >slow.yaml
	COMPOSE_FILE+=:slow.yaml TAG=2 refused 'stopped web before that had come up, so the database db may be half migrated' up
	eventually 10 has_problem
	up --force-recreate
	eventually 10 not has_problem
}

test_without_a_point_the_way_back_is_a_backup() {
	in_shop
	STEP='ALTER TABLE orders ADD lost int' THEN=false not up
	said 'changed the schema of the database db.*deploy again, or return to a backup'
	eventually 10 has_problem
	has_problem | jq -r .remedy | grep -oP '`\Kdcos[^`]*' | sed 's/restore/& --yes/' | sh -ex
	eventually 10 refused 'does not exist' sql 'SELECT lost FROM orders'
	eventually 10 not has_problem
}

test_a_cancelled_migration_is_noticed_and_undone() {
	in_shop
	STEP='ALTER TABLE orders ADD half int' THEN='exec sleep 1000' up --save-data &
	eventually 60 sql 'SELECT half FROM orders'
	dcos compose cancel
	not wait $!
	eventually 20 has_problem
	sh -c "$(has_problem | jq -r '.remedies[0].steps[0].run')"
	eventually 10 refused 'does not exist' sql 'SELECT half FROM orders'
}

test_a_step_gets_past_the_lock_of_the_old_version() {
	in_shop
	export LOCK='BEGIN; TABLE orders'
	up
	eventually 10 has_lock
	STEP='ALTER TABLE orders ADD note text' up --save-data
	sql 'SELECT note FROM orders'
}

test_a_new_image_stops_its_predecessor_and_the_next_up_changes_nothing() {
	in_shop
	TAG=2 up --save-data
	said 'web stops before its new image starts'
	TAG=2 up
	said 'Nothing to change'
	dcos compose rollback --dry-run 2>&1 | grep 'rollback --with-data .* returns the data too'
	refused 'web has got another image' dcos backup restore /shop
}

test_another_collation_version_fails_the_trial() {
	in_shop
	sql "CREATE DATABASE words TEMPLATE template0 LOCALE 'en_US.utf8'"
	use_collation 9.99
	export POSTGRES_IMAGE=$POSTGRES_IMAGE-next TAG=2
	build_postgres
	refused 'collation version of the database db/words' up --try
	said 'Trial failed'
	grep -oP '`\K(REINDEX|ALTER)[^`]*' "$WORK/said" >remedy
	up
	said 'the database db/words has another collation version'
	while read -r line; do PGDATABASE=words eventually 10 sql "$line"; done <remedy
	sql_is "SELECT datcollversion FROM pg_database WHERE datname = 'words'" 9.99
}

test_a_changed_schema_of_mariadb_is_noticed_and_undone() {
	maria() { inside db mariadb -NB -uwiki -psecret wiki -e "$1"; }
	skopeo --insecure-policy copy -q --dest-tls-verify=false oci:build/deps/servers/mariadb:1 docker://192.168.65.90:5000/mariadb:1
	COMPOSE_FILE=compose.yaml
	project wiki <<'END'
services:
  db:
    image: master.mesos:5000/mariadb:1
    environment: {MYSQL_ROOT_PASSWORD: first, MYSQL_USER: wiki, MYSQL_PASSWORD: secret, MYSQL_DATABASE: wiki}
    volumes: [data:/var/lib/mysql]
    healthcheck: {test: mariadb-admin ping, start_period: 5m}
  step:
    image: master.mesos:5000/mariadb:1
    command: mariadb -hdb -uwiki -psecret wiki -e "$STEP"
    depends_on: {db: {condition: service_healthy}}
  web: {image: "$APP:1", command: sleep 10000, init: true, depends_on: {step: {condition: service_completed_successfully}}}
volumes: {data: }
END
	STEP='CREATE TABLE IF NOT EXISTS pages (id int PRIMARY KEY AUTO_INCREMENT, size int)' up
	STEP='INSERT INTO pages VALUES (1, 7); wrong' not up
	not said schema
	for change in 'ADD half int' 'ADD INDEX half (id, size)'; do
		STEP="ALTER TABLE pages $change; wrong" not up --save-data
		said 'changed the schema of the database db'
		eventually 10 has_problem
		sh -c "$(has_problem | jq -r '.remedies[0].steps[0].run')"
		maria 'SHOW CREATE TABLE pages' | not grep half
		[ "$(maria 'SELECT size FROM pages')" = 7 ]
		eventually 10 not has_problem
		# The second round has only the application's login.
		[[ $change = *INDEX* ]] || inside db mariadb -pfirst -e "SET PASSWORD = PASSWORD('unknown')"
	done
}

run_tests
