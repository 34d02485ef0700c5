#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Executors that frameworks bring, line by line of tests/conformance/scope, on an agent that is quick to lose patience.
. tests/lib/e2e.sh

test_case 'a cluster of one agent' 'start_cluster --agents 1 --public-agents 0 \
	--role-flag agent.executor-registration-timeout=10secs --role-flag agent.executor-reregistration-timeout=4secs \
	--role-flag agent.oversubscribed-resources=cpus:1'
e2e_cluster=1
MASTER=$(curl -sS "$(dcos config show core.dcos_url)/mesos/state" | jq -r '.leader | ltrimstr("master@")')
python3 tests/conformance/run.py "$MASTER" executors agents ${CONFORMANCE:+-- $CONFORMANCE} >"$WORK/conformance" 2>&1 || e2e_failed=1
cat "$WORK/conformance"

# An executor that is fetched without its x bit.
cat >"$WORK/own" <<END
#!/bin/sh
echo "\$MARATHON_APP_ID \$*" >started
exec python3 $PWD/tests/lib/executor.py
END
test_case 'an app runs under its own executor, which reports its health' '
	jq -n "{id: \"/own\", cpus: 0.1, mem: 64, executor: \"./own\", cmd: \"one two\", fetch: [{uri: \"file://$WORK/own\"}],
		env: {APP: \"1\"}, healthChecks: [{protocol: \"MESOS_TCP\"}]}" | dcos marathon app add --wait --steady 0 --timeout 60
	dcos marathon app show own | jq -e ".tasksHealthy == 1"
	dcos task log own started | grep -x "/own one two"
	dcos marathon app remove --wait own
'

test_case 'an executor that stays after its task ends with its app' '
	jq -n "{id: \"/stays\", cpus: 0.1, mem: 64, executor: \"/usr/bin/python3\", cmd: \"-B $PWD/tests/lib/driver_executor.py\"}" |
		dcos marathon app add --wait --steady 0 --timeout 60
	dcos marathon app remove --wait stays
	eventually 20 not pgrep -f lib/driver_executor.py
	dcos task --completed | grep "^stays .* K "
'

test_case 'whatever an executor says of its task, it does not outlive its app' '
	for state in FINISHED UNKNOWN UNREACHABLE GONE_BY_OPERATOR; do
		app=says-$(tr A-Z_ a-z- <<<$state)
		jq -n "{id: \"/$app\", cpus: 0.1, mem: 64, executor: \"/usr/bin/python3\", cmd: \"$PWD/tests/lib/executor.py\",
			env: {SAYS: \"TASK_$state\"}, backoffSeconds: 300}" | dcos marathon app add
	done
	ended() {
		expect 200 GET /mesos/tasks?limit=1000
		json "[.tasks[] | select(.name | startswith(\"says-\")) | .state] | sort == [range(3) | \"TASK_FAILED\"] + [\"TASK_FINISHED\"]"
	}
	eventually 10 ended
	for app in finished unknown unreachable gone-by-operator; do dcos marathon app remove --force says-$app; done
	eventually 5 not pgrep -f lib/executor.py
'

# The fetch waits for an answer that never comes.
test_case 'nobody can subscribe as an executor that has not started' '
	python3 -c "import socket, time; s = socket.create_server((\"192.168.65.1\", 8099)); time.sleep(600)" >/dev/null 2>&1 &
	trap "kill $!" EXIT
	eventually 5 bash -c ": </dev/tcp/192.168.65.1/8099"
	jq -n "{id: \"/early\", cpus: 0.1, mem: 64, executor: \"./own\", cmd: \"x\", fetch: [{uri: \"http://192.168.65.1:8099/own\"}]}" |
		dcos marathon app add
	subscription() {
		curl -sS http://192.168.65.111:5051/state | jq -e ".frameworks[] | {framework_id: {value: .id}, type: \"SUBSCRIBE\", subscribe: {},
			executor_id: {value: .executors[].id | select(startswith(\"early.\"))}}"
	}
	eventually 10 subscription >"$WORK/call"
	CURL_FLAGS="-m 10" expect 400 POST http://192.168.65.111:5051/api/v1/executor "@$WORK/call"
	grep "Executor cannot be found" "$WORK/body"
	dcos marathon app remove --force --wait early
'

test_case 'no executor outlives its framework' '
	gone() { not pgrep -f lib/executor.py && not pgrep -f "dcos-node executor"; }
	eventually 30 gone
'
