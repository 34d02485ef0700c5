#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The restored master of a closed cluster believes an agent about tasks that are newer than its backup.
. tests/lib/e2e.sh
export DCOS_URL=http://127.0.0.1:8000

spawn() { # ROLE FLAG...
	rm -f "$WORK/$1.log"
	dcos-node "$@" --ip 127.0.0.1 >"$WORK/$1.log" 2>&1 9>&- &
	echo $! >"$WORK/$1.pid"
	eventually 20 grep "ready role=$1" "$WORK/$1.log"
}
end() {
	kill "$(<"$WORK/$1.pid")"
	eventually 10 not kill -0 "$(<"$WORK/$1.pid")"
}
master() { spawn master --state-dir "$WORK/$1" --node m1 --adminrouter-port 8000; }
agent() { spawn agent --state-dir "$WORK/a1" --masters 127.0.0.1 --join-token-file "$WORK/m1/identity/token" --no-isolate; }
tasks() { expect 200 GET http://127.0.0.1:5050/tasks && json "[.tasks[] | select($1).name] | sort == [\"app\", \"part\"]"; }

test_tasks_of_an_app_and_a_pod_are_accepted_after_a_restore() {
	master m1
	agent
	dcos security secrets create --value unseen word
	dcos security enable permissive --password secret-admin
	echo 'correct horse' >"$WORK/passphrase"
	dcos-node backup --state-dir "$WORK/m1" --passphrase-file "$WORK/passphrase" "$WORK/backup"
	expect 201 POST http://127.0.0.1:8080/v2/apps '{"id": "/app", "cmd": "exec sleep 4714", "cpus": 0.1, "mem": 32,
		"labels": {"a": "b"}, "portDefinitions": [{"port": 0, "labels": {"VIP_0": "/app:80"}}],
		"secrets": {"w": {"source": "word"}}, "env": {"W": {"secret": "w"}}}'
	expect 201 POST http://127.0.0.1:8080/v2/pods '{"id": "/pod", "containers": [{"name": "part",
		"exec": {"command": {"shell": "exec sleep 4714"}}, "resources": {"cpus": 0.1, "mem": 32}}]}'
	eventually 20 tasks '.state == "TASK_RUNNING"'
	end agent
	end master
	dcos-node restore --state-dir "$WORK/m2" --ip 127.0.0.1 --node m1 --passphrase-file "$WORK/passphrase" "$WORK/backup"
	master m2
	agent
	eventually 20 tasks true
	not grep 'no master has launched' "$WORK/agent.log"
	eventually 20 not pgrep -f '^sleep 4714' # Marathon does not know them
	eventually 20 not pgrep -f 'dcos-node executor' # they stay until the agent has their last update
	end agent
	end master
}

run_tests
