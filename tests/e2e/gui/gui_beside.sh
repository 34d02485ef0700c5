#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs a browser
# One step beside the usual ways through the page: tests/gui/beside.mjs.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

test_case 'a project with two volumes, and a backup' '
	start_cluster --agents 2 --public-agents 0
	push_box
	dcos security enable strict --password secret-admin
	project shop <<END
services:
  web: {image: $BOX, init: true, environment: [WORD], volumes: [rows:/rows, uploads:/uploads]}
volumes: {rows: {}, uploads: {}}
END
	echo WORD=live >.env
	up
	dcos compose strict on
	inside web sh -c "echo old >/rows/one; echo old >/uploads/one"
	echo made-up >"$WORK/pass"
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --restic "$WORK/off-site" --now
'
e2e_cluster=1
[ "$e2e_failed" = 0 ] || exit 1
JOURNEYS=gui_beside node tests/gui/beside.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
