#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The life of a service of the DC/OS SDK in a closed cluster: tests/lib/sdk_scheduler.py makes the calls that a real one makes.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode
e2e_before_end() { kill "$(cat "$WORK/www.pid")" 2>/dev/null; }

org() { dcos security org "$@"; }
task_says() { dcos task log --lines=1000 node-0-server | grep -Fx -- "$1"; }
service() { curl -sSf -H "Authorization: token=$(dcos config show core.dcos_acs_token)" "http://192.168.65.90/service/hello/v1/$1"; }
complete() { service plans/deploy | jq -e ".status == \"COMPLETE\""; }

test_case 'a strict cluster with a service account that has the documented grants, and a package of the SDK' '
	start_cluster --masters 3 --agents 1 --public-agents 0
	dcos security enable strict
	org service-accounts keypair "$WORK/private.pem" "$WORK/public.pem"
	org service-accounts create -p "$WORK/public.pem" -d "scheduler of hello" hello
	dcos security secrets create-sa-secret "$WORK/private.pem" hello hello-account
	for rid in "dcos:secrets:default:/hello/*" dcos:adminrouter:ops:ca:rw; do org users grant hello "$rid" full; done
	for rid in task:user:nobody {framework,reservation,volume}:role:hello-role; do org users grant hello "dcos:mesos:master:$rid" create; done
	for rid in {reservation,volume}:principal:hello; do org users grant hello "dcos:mesos:master:$rid" delete; done
	mkdir "$WORK/www"
	cat >"$WORK/app.mustache" <<-END
		{"id": "{{service.name}}", "cpus": 0.1, "mem": 64, "cmd": "exec /usr/bin/python3 $PWD/tests/lib/sdk_scheduler.py", "instances": 1,
		"labels": {"DCOS_COMMONS_API_VERSION": "v1", "DCOS_COMMONS_UNINSTALL": "true", "DCOS_PACKAGE_FRAMEWORK_NAME": "{{service.name}}", "MARATHON_SINGLE_INSTANCE_APP": "true",
			"DCOS_SERVICE_NAME": "{{service.name}}", "DCOS_SERVICE_PORT_INDEX": "0", "DCOS_SERVICE_SCHEME": "http"},
		"container": {"type": "MESOS", "volumes": [{"containerPath": "secrets/service-account.json", "secret": "serviceCredential"}]},
		"secrets": {"serviceCredential": {"source": "{{service.service_account_secret}}"}},
		"env": {"FRAMEWORK_NAME": "{{service.name}}", "DCOS_SERVICE_ACCOUNT_CREDENTIAL": "secrets/service-account.json"},
		"upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0},
		"healthChecks": [{"protocol": "MESOS_HTTP", "path": "/v1/health", "portIndex": 0, "gracePeriodSeconds": 900, "intervalSeconds": 1}],
		"portDefinitions": [{"port": 0, "protocol": "tcp", "name": "api", "labels": {"VIP_0": "/api.{{service.name}}:80"}}]}
	END
	cat >"$WORK/www/hello-command" <<-END
		#!/bin/sh
		# hello plan status NAME
		exec curl -sSf -H "Authorization: token=\$DCOS_ACS_TOKEN" "\$DCOS_URL/service/\$1/v1/plans/\$4"
	END
	jq -n --arg template "$(base64 -w0 "$WORK/app.mustache")" "{packages: [{name: \"hello\", version: \"1\", releaseVersion: 0, description: \"Says hello\", maintainer: \"me\", tags: [],
		packagingVersion: \"4.0\", framework: true,
		resource: {cli: {binaries: {linux: {\"x86-64\": {kind: \"executable\", url: \"http://192.168.65.1:8098/hello-command\", contentHash: []}}}}}, marathon: {v2AppMustacheTemplate: \$template}, config: {properties: {service: {properties: {
		name: {type: \"string\", default: \"hello\"}, service_account_secret: {type: \"string\", default: \"hello-account\"}}}}}}]}" >"$WORK/www/repo.json"
	python3 tests/lib/repository.py 192.168.65.1 8098 "$WORK/www" >"$WORK/www.log" 2>&1 &
	echo $! >"$WORK/www.pid"
	eventually 20 curl -sfo "$WORK/body" http://192.168.65.1:8098/repo.json
	dcos package repo add hello http://192.168.65.1:8098/repo
'
e2e_cluster=1

test_case 'it reserves, creates a volume and runs its task with a certificate' '
	dcos package install --yes hello
	eventually 40 complete
	eventually 20 task_says "node.crt: OK"
	eventually 20 task_says 1
	dcos hello plan status deploy | jq -e ".status == \"COMPLETE\""
	expect_reserved() { dcos node --json | jq -e ".[0].reserved_resources.\"hello-role\" | .disk == 16 and .cpus == 0.2"; }
	eventually 20 expect_reserved
'

# What ZooKeeper serves to a process in a task, without a login.
reach() { dcos task exec "$1" /usr/bin/python3 "$PWD/tests/lib/zookeeper_reach.py" "${3:-master.mesos}" "$2"; }
add_app() {
	dcos marathon app add "{\"id\": \"$1\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.1, \"mem\": 128, $2}"
	eventually 40 dcos task exec "$1" true
}
# shellcheck disable=SC2034           # the cases below use it
scheduler='"labels": {"DCOS_COMMONS_API_VERSION": "v1"}'

test_case 'only its own tasks use its nodes in ZooKeeper' '
	own="masters read write multi"
	add_app /plain "\"labels\": {\"target_configuration\": \"1\"}"
	add_app /team/other "$scheduler, \"container\": {\"type\": \"MESOS\"}, \"networks\": [{\"mode\": \"container/bridge\"}]"
	[ "$(reach node-0-server /dcos-service-hello)" = "$own" ]
	[ "$(reach node-0-server /dcos-service-team__other)" = masters ]
	for root in hello plain marathon; do [ "$(reach /plain /dcos-service-$root)" = masters ]; done
	[ "$(reach /team/other /dcos-service-hello)" = masters ]
	[ "$(tests/lib/zookeeper_reach.py 192.168.65.90 /dcos-service-hello)" = masters ]
	for master in 192.168.65.{90,91,92}; do
		[ "$(reach /team/other /dcos-service-team__other "$master")" = "$own" ]
	done
	dcos marathon app remove --force /plain
	dcos marathon app remove --force /team/other
'

test_case 'its task is started again on the same volume' '
	dcos task exec node-0-server sh -c "touch \$MESOS_SANDBOX/data/end" || true        # the session may end with the task
	eventually 40 task_says 2
	eventually 20 complete
'

test_case 'a scheduler that was killed goes on with its framework' '
	service state/frameworkId >"$WORK/before"
	old=$(dcos marathon app show hello | jq -r ".tasks[0].id")
	dcos marathon task kill "$old"
	another() { dcos marathon app show hello | jq -e --arg old "$old" ".tasks | length == 1 and .[0].id != \$old"; }
	eventually 40 another
	eventually 40 complete
	same() { service state/frameworkId | cmp - "$WORK/before"; }
	eventually 20 same
	eventually 20 task_says 2
'

test_case 'uninstalled, it gives back all that it had' '
	dcos package uninstall --yes hello | grep "^The scheduler of /hello is releasing its resources"
	gone() { dcos marathon app list --json | jq -e "map(.id) | index(\"/hello\") == null"; }
	eventually 60 gone
	free() { dcos node --json | jq -e ".[0].reserved_resources == {}"; }
	eventually 20 free
	ended() { dcos service --json | jq -e "map(.name) | index(\"hello\") == null"; }
	eventually 20 ended
	[ "$(dcos security secrets list hello --json | jq -c .)" = "[]" ]
	not dcos hello plan status deploy
'
