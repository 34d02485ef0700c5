#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it checks each view in three looks; compose.sh has the short way through a project's page
# A project's everyday tasks in the page: tests/gui/project.mjs. E2E_KEEP=1 keeps the pictures.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/postgres.sh
exec </dev/null

test_case 'a cluster that needs a login' '
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_box
	push_postgres "$POSTGRES_PREFIX"/bin/pg_dump{,all}
	dcos security enable strict --password secret-admin
'
e2e_cluster=1
JOURNEYS=gui_project node tests/gui/project.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
