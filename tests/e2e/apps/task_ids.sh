#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tasks named as Marathon names them since 1.8 are found by everything that knows an app by its name.
. tests/lib/e2e.sh

running() { [ "$(dcos marathon app show shop/web | jq .tasksRunning)" = "$1" ]; }

test_case 'an app runs under the newer ids, by names, logs and kills' '
	start_cluster --agents 1 --public-agents 0 --role-flag master.instance-task-ids
	echo "{\"id\": \"/shop/web\", \"cmd\": \"echo up; exec sleep 1000\", \"cpus\": 0.1, \"mem\": 32}" | dcos marathon app add --wait
	running 1
	id=$(dcos marathon task list --json | jq -r ".[0].id")
	[[ "$id" =~ ^shop_web\.instance-[0-9a-f-]{36}\._app\.1$ ]]
	says() { dcos task log web | grep -x up; }
	eventually 10 says
	dcos task exec web.shop echo "as \`dcos task\` names it" | grep "as .dcos task. names it"
	[ "$(dig +short @192.168.65.1 web-shop.marathon.mesos)" = 192.168.65.111 ]
	dcos marathon task kill "$id"
	another() { running 1 && [ "$(dcos marathon task list --json | jq -r ".[0].id")" != "$id" ]; }
	eventually 20 another
	dcos marathon app remove --wait shop/web
'
e2e_cluster=1
