#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project's chores, by the command and by the page, on a small and a large project: tests/gui/chores.mjs.
# The large one has FILES=20000 uploads, as many files outside of volumes, and ROWS=1000000 rows in each of two databases.
# shellcheck disable=SC2016
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core >&2 || exit 1
. tests/lib/bench.sh
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
unset DCOS_SAFEGUARDS DCOS_STEADY
e2e_cluster=1

start_project() { # NAME FILES ROWS
	local directory database
	dcos package install postgresql --app-id "/$1-catalogue/db" --yes --wait \
		--options "{\"service\": {\"cpus\": 0.1}, \"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}}"
	project "$1-catalogue" <<<'services: {web: {image: $BOX, init: true, x-dcos: {packages: {URL: db}}}}'
	up
	project "$1" <<'END'
services:
  db:
    image: $POSTGRES_IMAGE
    stop_signal: SIGINT
    environment: {POSTGRES_PASSWORD: $SECRET}
    volumes: ["rows:$POSTGRES_MOUNT"]
    healthcheck: {test: pg_isready -h 127.0.0.1}
  web: {image: $BOX, init: true, environment: {PGPASSWORD: $SECRET}, volumes: ["uploads:/uploads"]}
volumes: {rows: , uploads: }
END
	echo SECRET=First-1234 >.env
	up
	mkdir -p "$WORK/photos"
	head -c $(($2 * 4096)) /dev/urandom | split -b 4096 -a 4 - "$WORK/photos/"
	for directory in /uploads /; do
		tar -cC "$WORK" photos | dcos compose exec -T web busybox tar -xC $directory
	done
	for database in "$1" "$1-catalogue"; do
		dcos task exec "$database/db" sh -c 'psql -U "${POSTGRES_USER:-postgres}" -c "$0" -c CHECKPOINT' \
			"CREATE TABLE orders AS SELECT id, repeat(md5(id::text), 3) note FROM generate_series(1, $3) id"
	done
	dcos backup create "$1"
	cd "$E2E_TOP" || return
}

measure() { # NAME FILES ROWS
	local chore command page
	start_project "$@"
	node tests/gui/chores.mjs http://192.168.65.90 "$1" | tee "$WORK/times"
	while IFS=$'\t' read -r chore command page; do
		figure "$chore, $1" "$command" ms - - -
		[ -z "$page" ] || figure "$chore, $1, by the page" "$page" ms 'the command' "$command" '<= 1.5 x, or 0.3 s more'
	done <"$WORK/times" >&3
}

test_case 'the chores are timed' '
	set -o pipefail
	start_cluster --agents 1 --public-agents 0
	push_box
	push_postgres "$POSTGRES_PREFIX/bin/pg_dump"
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass"
	measure small 10 1000
	measure large "${FILES:-20000}" "${ROWS:-1000000}"
'
