#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Each RPC method serves only the callers that hold the permission of its row. The table is in access_rpc.py.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

test_case 'every method is called without a certificate, by an agent and by a master' '
	python3 tests/e2e/access_rpc.py 192.168.65.90 5060 "$WORK"/state/{a1,m1}/identity
	grep "audit result=deny uid=\"[^\"]*\" action=\"backup\" rid=\"dcos:internal:state\" permission=read authorizer=rpc srcip=[0-9.]* " "$WORK/state/m1/master.log"
	grep "audit result=deny uid=\"anonymous\" action=\"kv-call\"" "$WORK/state/m1/master.log"
	dcos-node status --json --state-dir "$WORK/state" | jq -e "[.. | .restarts? // 0] | add == 0"
'
