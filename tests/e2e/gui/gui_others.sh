#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# needs: dcos-ui, the Mesos UI or Marathon UI in $OTHER_PAGES
# The genuine dcos-ui, Mesos UI and Marathon UI in Chromium, against this cluster: tests/gui/others.mjs. Neither npm nor Debian has
# them. OTHER_PAGES names a directory that has them ready to serve, each with its index.html: dcos/, mesos/ and marathon/. A page
# that is not there is skipped. other_pages.sh replays their requests without them.
if [ -z "${OTHER_PAGES:-}" ]; then
	echo "skip gui_others: OTHER_PAGES names no directory with dcos-ui, the Mesos UI or Marathon UI"
	exit 0
fi
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s build/npm/node_modules/playwright-core build/npm/node_modules/axe-core; then      # there is no registry inside
	echo "skip gui_others: npm cannot fetch playwright-core"
	exit 0
fi
. tests/lib/e2e.sh

M=/service/marathon/v2
app() { expect 201 POST $M/apps "{\"id\": \"$1\", \"cpus\": 0.1, \"mem\": 32, $2}"; }
settled() { expect 200 GET $M/deployments && json 'all(.affectedApps - ["/huge", "/crash"] == [])'; }

test_case 'a cluster with apps, a pod and a job' '
	start_cluster --masters 1 --agents 1 --public-agents 1 --role-flag master.instance-task-ids
	app /shop/web "\"cmd\": \"echo hello | tr a-z A-Z; sleep 10000\",
		\"portDefinitions\": [{\"port\": 0, \"name\": \"http\", \"labels\": {\"VIP_0\": \"/web:80\"}}],
		\"healthChecks\": [{\"protocol\": \"COMMAND\", \"command\": {\"value\": \"true\"}, \"delaySeconds\": 0}]"
	app /store "\"cmd\": \"sleep 10000\", \"container\": {\"type\": \"MESOS\",
		\"volumes\": [{\"containerPath\": \"data\", \"mode\": \"RW\", \"persistent\": {\"size\": 10}}]}"
	app /crash "\"cmd\": \"exit 3\", \"backoffSeconds\": 300"
	app /huge "\"cmd\": \"true\", \"disk\": 100000000"
	expect 201 POST $M/pods "{\"id\": \"/pod\", \"containers\": [{\"name\": \"one\",
		\"exec\": {\"command\": {\"shell\": \"sleep 10000\"}}, \"resources\": {\"cpus\": 0.1, \"mem\": 32}}]}"
	expect 201 POST /service/metronome/v1/jobs "{\"id\": \"backup\", \"run\": {\"cmd\": \"true\", \"cpus\": 0.1, \"mem\": 32, \"disk\": 0}}"
	eventually 20 settled
'
e2e_cluster=1
JOURNEYS=gui_others node tests/gui/others.mjs "$(dcos config show core.dcos_url)" || e2e_failed=$((e2e_failed + 1))
