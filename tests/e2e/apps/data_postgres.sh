#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An unprotected PostgreSQL, whose tags do not tell its version, is checked in restores and before updates.
# deep: it starts a dozen databases
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --keep 1 >/dev/null 2>&1

prove() { dcos backup prove "$@" 2>&1 | tee "$WORK/said"; }
never_stopped() { sql_is 'SELECT pg_postmaster_start_time()' "$(<"$WORK/started")"; }
use_tag() { POSTGRES_IMAGE=master.mesos:5000/vectors:$1; }

# As those of PostGIS and pg_cron do, the extension's script needs the default search path and a preloaded library.
publish() { # TAG
	local dir
	rm -rf "$WORK/postgres-image"
	copy_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall}
	ln -s busybox "$WORK/postgres-image/bin/cp"
	dir=$(find "$WORK/postgres-image" -name plpgsql.control -printf %h)
	echo "default_version = '1'" >"$dir/picky.control"
	echo "SELECT 1 / (count(*) = 2)::int FROM pg_settings WHERE name = 'search_path' AND reset_val ~ 'public'
		OR name = 'shared_preload_libraries' AND setting = 'amcheck';" >"$dir/picky--1.sql"
	use_tag "$1"
	build_postgres
}

test_a_database_runs() {
	publish old
	start_shop
	sed -i 's/16MB/& -c shared_preload_libraries=amcheck/' compose.yaml
	up
	eventually 10 sql 'CREATE EXTENSION picky; INSERT INTO orders VALUES (1); SELECT pg_postmaster_start_time()' >"$WORK/started"
}

test_another_version_and_a_schema_that_does_not_convert_stop_nothing() {
	in_shop
	use_postgres 17
	publish new
	refused 'PostgreSQL 17 cannot read the files' up
	sql 'CREATE VIEW gone AS SELECT checkpoints_timed FROM pg_stat_bgwriter'
	refused checkpoints_timed up --upgrade-postgres
	sql 'DROP VIEW gone'
	never_stopped
}

test_a_conversion_has_the_settings_of_the_service_and_the_old_image_is_refused() {
	in_shop
	use_tag new
	up --upgrade-postgres
	eventually 10 sql_is "SELECT current_setting('server_version_num')::int / 10000, id FROM orders" '17|1'
	use_tag old
	refused 'cannot read the files that version 17 has written' up
	sql_is 'TABLE orders' 1
}

test_proofs_count_rows_and_a_restore_refuses_a_database_that_does_not_answer() {
	dcos backup create
	prove /shop
	said 'db/shop was counted \(tables with rows: 1\)'
	catalogue=$(files_of /shop/rows)/$(sql "CHECKPOINT; SELECT pg_relation_filepath('pg_class')")
	mv "$catalogue" "$WORK/catalogue"
	dcos backup create
	mv "$WORK/catalogue" "$catalogue"
	refused 'fails its check, so nothing was replaced' dcos backup restore --yes /shop
}

test_an_image_that_converts_the_files_itself_is_deployed() {
	in_shop
	use_postgres 17
	sed -i '$i echo 17 >"$PGDATA/PG_VERSION"' "$WORK/postgres-image/usr/local/bin/docker-entrypoint.sh"
	use_tag converting
	build_postgres
	echo 16 >"$(files_of /shop/rows)/PG_VERSION"
	up
	eventually 10 sql_is 'TABLE orders' 1
}

# Gives the image of a tag the official image's VOLUME.
declare_volume() { # TAG
	local layout=$WORK/layout-$1 remote=docker://192.168.65.90:5000/vectors
	skopeo --insecure-policy copy -q --src-tls-verify=false "$remote:$1" "dir:$layout"
	jq -c '.config.Volumes = {"/var/lib/postgresql/data": {}}' "$layout/$(jq -r '.config.digest[7:]' "$layout/manifest.json")" >"$WORK/config"
	sum=$(sha256sum <"$WORK/config" | cut -c1-64)
	cp "$WORK/config" "$layout/$sum"
	jq -c ".config.digest = \"sha256:$sum\" | .config.size = $(stat -c %s "$WORK/config")" "$layout/manifest.json" >"$WORK/manifest"
	mv "$WORK/manifest" "$layout/manifest.json"
	skopeo --insecure-policy copy -q --dest-tls-verify=false "dir:$layout" "$remote:$1-volume"
}

is_refused_and_converted() { # PROJECT TAG-SUFFIX KEYS [COMMAND...]: the command follows the refusal's advice
	project "$1" <<<"{services: {db: {image: '\$POSTGRES_IMAGE', environment: {POSTGRES_PASSWORD: secret}, $3}}, volumes: {rows: }}"
	use_tag "old$2"
	up
	eventually 10 inside db psql -h 127.0.0.1 -U postgres -c 'CREATE TABLE kept AS SELECT 7'
	use_tag "new$2"
	refused 'PostgreSQL 17 cannot read the files' up
	use_tag "old$2"
	"${@:4}"
	up
	use_tag "new$2"
	up --upgrade-postgres
	[ "$(eventually 10 inside db psql -h 127.0.0.1 -U postgres -Atc 'TABLE kept')" = 7 ]
	dcos compose down -v
}

test_a_database_in_the_images_volume_or_at_another_path_is_checked_too() {
	for tag in old new; do declare_volume $tag; done
	is_refused_and_converted anonymous -volume '' true
	is_refused_and_converted elsewhere '' 'volumes: [rows:/var/lib/other], entrypoint: [busybox, env, PGDATA=/var/lib/other, docker-entrypoint.sh], command: postgres' \
		sed -i 's|secret}|secret, PGDATA: /var/lib/other}|' compose.yaml
}

run_tests
