#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs a browser
# Restore points, trials, the weekly window and a major upgrade in the page: tests/gui/points.mjs.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

test_case 'a project with a restore point' '
	start_cluster --agents 1 --public-agents 0
	BOX=master.mesos:5000/wiki:1
	push_box
	for tag in tried weekly; do
		dcos-node image build -t "${BOX%1}$tag" -e EDITION=$tag --cmd "[\"sleep\", \"100000\"]" --push --own-registry 192.168.65.90:5000 "$WORK/box"
	done
	push_postgres
	(start_shop && sql "INSERT INTO orders VALUES (7)")
	push_upgrade 17
	dcos security enable strict --password secret-admin
	project wiki <<<"{services: {web: {image: $BOX, init: true, environment: [V], volumes: [data:/data]}}, volumes: {data: {}}}"
	V=1 up
	inside web sh -c "echo old >/data/page"
	V=2 up --save-data
	inside web sh -c "echo new >/data/page"
	project album <<<"{services: {web: {image: $BOX, init: true, volumes: [data:/data, $WORK/photos:/photos]}}, volumes: {data: {}}}"
	up
'
e2e_cluster=1
[ "$e2e_failed" = 0 ] || exit 1
JOURNEYS=gui_points node tests/gui/points.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
