#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Each RPC method serves only the callers that hold the permission of its row. The table is in access_rpc.py.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

test_case 'an agent that is marked gone leaves its key to a master or another agent that has it too' '
	for node in m1 a1; do
		mkdir "$WORK/$node"
		cp -r "$WORK/state/$node/identity" "$WORK/$node"
		dcos-node agent --state-dir "$WORK/$node" --ip 127.0.0.9 --masters 192.168.65.90 --no-isolate >"$WORK/$node.log" 2>&1 9>&- &
		agent=$!
		eventually 20 grep "registered agent=" "$WORK/$node.log"
		kill -9 $agent
		wait $agent || true
		dcos node decommission --yes "$(grep -om1 "registered agent=[^ ]*" "$WORK/$node.log" | cut -d= -f2)"
	done
	dcos marathon app add --wait <<<"{\"id\": \"/web\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	not grep "was removed from the cluster" "$WORK/state/m1/master.log"
'

test_case 'after the join token is replaced as the manual says, the old one admits nobody' '
	token=$WORK/state/m1/identity/token
	cp "$token" "$WORK/old"
	sed -i "s/[^.]*\$/$(openssl rand -hex 24)/" "$token"
	joins() {
		dcos-node agent --state-dir "$WORK/new" --ip 127.0.0.9 --masters 192.168.65.90 --no-isolate --join-token-file "$1" >"$WORK/new.log" 2>&1 9>&- &
		eventually 20 grep "$2" "$WORK/new.log"
		kill -9 $!
		wait $! || true
	}
	joins "$WORK/old" "the join token is not this cluster"
	joins "$token" "registered agent="
'

test_case 'the name in a certificate gets no secrets: only the connection on which the agent registered does' '
	dcos security secrets create --value unseen key
	dcos marathon app add --wait <<-END
		{"id": "/holder", "cmd": "exec sleep 4713", "cpus": 0.1, "mem": 32, "secrets": {"k": {"source": "key"}},
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "key", "secret": "k"}]}}
	END
	read -r framework task < <(dcos task --json | jq -r ".[0] | .framework_id + \" \" + .id")
	python3 tests/e2e/access/access_rpc.py 192.168.65.90 5060 "$WORK"/state/{a1,m1}/identity "$framework" "$task" >"$WORK/answer"
	not grep unseen "$WORK/answer"
	grep "only registered agents" "$WORK/answer"
'

test_case 'in a closed cluster, a node gets no secret for a task that it invents, nor the id of an absent agent' '
	dcos security enable permissive >/dev/null
	read -r framework task < <(dcos task --json | jq -r ".[0] | .framework_id + \" \" + .id")
	absent=$(grep -om1 "registered agent=[^ ]*" "$WORK/new.log" | cut -d= -f2)
	as() { python3 tests/e2e/access/access_rpc.py 192.168.65.90 5060 "$1/identity" "$WORK/state/m1/identity" "$framework" "$2" "$absent" | tee "$WORK/answer"; }
	as "$WORK/state/a1" "$task"
	grep "AGENT_REGISTER refused.*has registered with another key" "$WORK/answer"
	as "$WORK/new" "${task%%.*}.invented"
	grep "SECRETS_ASK answered" "$WORK/answer"
	not grep unseen "$WORK/answer"
'

test_case 'every method is called without a certificate, by an agent and by a master' '
	python3 tests/e2e/access/access_rpc.py 192.168.65.90 5060 "$WORK"/state/{a1,m1}/identity
	grep "audit result=deny uid=\"[^\"]*\" action=\"backup\" rid=\"dcos:internal:state\" permission=read authorizer=rpc srcip=[0-9.]* " "$WORK/state/m1/master.log"
	grep "audit result=deny uid=\"anonymous\" action=\"kv-call\"" "$WORK/state/m1/master.log"
	dcos-node status --json --state-dir "$WORK/state" | jq -e "[.. | .restarts? // 0] | add == 0"
'
