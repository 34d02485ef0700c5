#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Clients that speak as a custom executor before the real one does.
needs_static=1
export DCOS_NODE=${DCOS_NODE:-$PWD/build/musl/steps}    # dies where /run/die-at says: tests/lib/steps_main.c
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1

agent=192.168.65.111:5051
agent_pid() { dcos-node status --json --state-dir "$WORK/state" | jq -e '.processes[] | select(.role == "agent") | .pid'; }
logged() { grep -r "$1" "$WORK" --include agent.log; }
runs() { dcos marathon app show "$1" | jq -e ".tasksRunning == 1"; }
add() {                                      # APP MEMBERS ARGUMENTS: of python3, its executor
	jq -n --arg cmd "-B $3" "{id: \"/$1\", cpus: 0.1, mem: 64, executor: \"/usr/bin/python3\", cmd: \$cmd, backoffSeconds: 300} + $2" |
		dcos marathon app add
}

test_case 'a cluster of one agent' 'start_cluster --agents 1 --public-agents 0 --role-flag agent.executor-reregistration-timeout=15secs'
e2e_cluster=1

test_case 'a client subscribes to a restarted agent for a container that never started: the task begins again' '
	old=$(agent_pid)
	monitor=$(ps -o ppid= -p "$old")
	supervisor=
	trap "kill -CONT $monitor \$supervisor 2>/dev/null || true" EXIT
	kill -STOP $monitor                          # the agent stays down until the supervisor is stopped
	echo "agent supervisor_launch 0" >/run/die-at
	add never {} "$PWD/tests/lib/executor.py"
	eventually 20 not test -e /run/die-at
	supervisor=$(pgrep -f "^[^ ]*(steps|dcos-node) executor")
	kill -STOP $supervisor
	kill -CONT $monitor
	subscription() {
		curl -sS "http://$agent/state" | jq -e ".frameworks[] | {framework_id: {value: .id}, type: \"SUBSCRIBE\", subscribe: {},
			executor_id: {value: .executors[0].id}}"
	}
	eventually 20 subscription >"$WORK/call"
	new=$(agent_pid)
	curl -sSN -m 30 -H "Content-Type: application/json" -d "@$WORK/call" "http://$agent/api/v1/executor" >"$WORK/stream" &
	eventually 10 grep SUBSCRIBED "$WORK/stream"
	kill -CONT $supervisor
	wait $!
	not grep LAUNCH "$WORK/stream"
	eventually 20 runs never
	[ "$(agent_pid)" = "$new" ]
	dcos marathon app remove --force never
'

# An executor that also listens on all addresses, and whose driver waits for the file `go`.
cat >"$WORK/late.py" <<END
import os, socket, sys, time
other = socket.create_server(("0.0.0.0", 8098))
with open("$WORK/ids.new", "w") as out:
    print(os.environ["MESOS_FRAMEWORK_ID"], os.environ["MESOS_EXECUTOR_ID"], file=out)
os.rename("$WORK/ids.new", "$WORK/ids")
while not os.path.exists("$WORK/go"):
    time.sleep(0.05)
other.close()
sys.path.insert(0, "$PWD/tests/lib")
import driver_executor
END
cat >"$WORK/register.py" <<'END'
import http.client, sys
from driver import name_of, pb
agent, pid, framework, executor = sys.argv[1:]
conn = http.client.HTTPConnection(agent)
conn.request("POST", "/slave(1)/mesos.internal.RegisterExecutorMessage", pb((1, name_of(framework)), (2, name_of(executor))),
             {"Libprocess-From": pid})
assert conn.getresponse().status == 202
END
refused() {                                  # PID REASON
	local framework executor
	read -r framework executor <"$WORK/ids"
	PYTHONPATH=tests/lib python3 -B "$WORK/register.py" "$agent" "$1" "$framework" "$executor"
	eventually 10 logged "executor is not known.*$1.*$executor.*$2"
}

test_case 'the cluster becomes strict' '
	dcos security enable permissive >/dev/null
	dcos security enable strict
	closed() { [ "$(curl -sS -o /dev/null -w "%{http_code}" "http://$agent/state")" = 401 ]; }
	eventually 20 closed
'

for mode in host container/bridge; do
	test_case "network $mode: only a driver that listens in the container of the executor gets its task" '
		rm -f "$WORK/go" "$WORK/ids"
		nsenter --net="$WORK/state/a1/netns" python3 -c "import socket, time; s = socket.create_server((\"\", 8097)); print(1, flush=True); time.sleep(60)" \
			>"$WORK/listens.${mode#*/}" &
		trap "kill $!" EXIT
		eventually 10 test -s "$WORK/listens.${mode#*/}"
		add "${mode#*/}" "{networks: [{mode: \"$mode\"}], container: {type: \"MESOS\"}}" "$WORK/late.py"
		eventually 20 test -e "$WORK/ids"
		refused neighbour@192.168.65.111:8097 "\(no process\|not one\) of the container"
		refused neighbour@127.0.1.1:8097 "\(no process\|not one\) of the container"
		refused remote@192.168.65.1:8098 "not one of the container"
		[ $mode = host ] || refused loopback@127.0.0.1:8098 "not one of the container"
		touch "$WORK/go"
		eventually 20 runs "${mode#*/}"
	'
done

# mesos-go's driver takes its address from the host name, which Debian and Ubuntu map to 127.0.1.1.
cat >"$WORK/by_name.py" <<END
import os, sys
os.environ["LIBPROCESS_IP"] = "127.0.1.1"
sys.path.insert(0, "$PWD/tests/lib")
import driver_executor
END
test_case 'in the network of the agent, a driver may listen on any loopback address' '
	add named {} "$WORK/by_name.py"
	eventually 20 runs named
	dcos marathon app remove --wait named
'

test_case 'both drivers come back to a restarted agent' '
	kill -9 "$(agent_pid)"
	twice() { [ "$(logged "executor subscribed.*executor=$1\." | wc -l)" = 2 ]; }
	for app in host bridge; do
		eventually 20 twice $app
		runs $app
		dcos marathon app remove --wait $app
	done
'
