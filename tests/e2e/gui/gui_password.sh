#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs a browser
# A database's password changes by the page: tests/gui/password.mjs.
# shellcheck disable=SC2016
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/postgres.sh
exec </dev/null

test_case 'a project has a database' '
	start_cluster --agents 1 --public-agents 0
	push_postgres
	project shop <<END
services:
  db:
    image: $POSTGRES_IMAGE
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "\${DB_PASSWORD:-first}"}
    volumes: ["rows:$POSTGRES_MOUNT"]
    healthcheck: {test: pg_isready -h 127.0.0.1}
volumes: {rows: }
END
	up
	dcos security enable strict --password secret-admin
'
e2e_cluster=1
[ "$e2e_failed" = 0 ] || exit 1
JOURNEYS=gui_password node tests/gui/password.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
