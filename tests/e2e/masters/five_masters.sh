#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: the simulator runs five members, and quorum_members.sh real ones
# `up --masters 5`: all five vote, `status` shows them, and two may die without anybody noticing; three may not.
. tests/lib/e2e.sh

status() { dcos-node status --json --state-dir "$WORK/state"; }
leader() { status | jq -er '.leader | select(. != "")'; }
whole() { status | jq -e '.voters == 5 and .leader != "" and .warnings == []'; }
kv() { dcos-node kv "$1" --state-dir "$WORK/state/m1" "${@:2}"; }
a_follower() { status | jq -r --arg l "$(leader)" '[.processes[] | select(.role == "master" and .state == "ready" and .ip != $l) | .node][0]'; }

test_case 'five masters start and all vote' '
	start_cluster --masters 5 --agents 0 --public-agents 0
	eventually 60 whole
	dcos-node status --state-dir "$WORK/state"
	[ "$(dcos-node status --state-dir "$WORK/state" | grep -c "^m[1-5] .* master ")" = 5 ]
	kv put before five --timeout 30secs
'
e2e_cluster=1

test_case 'two of them end, the leading one among them: writes and reads go on' '
	l=$(leader)
	node=$(status | jq -r --arg l "$l" ".masters[] | select(.ip == \$l) | .node")
	dcos-node down --state-dir "$WORK/state" --node "$node"
	dcos-node down --state-dir "$WORK/state" --node "$(a_follower)"
	kv put after three --timeout 30secs
	[ "$(kv get before --timeout 30secs) $(kv get after)" = "five three" ]
	warned() { status | jq -e ".warnings[] | select(test(\"2 of 5 voting masters\"))"; }
	eventually 10 warned
'

test_case 'with two left nothing is changed' '
	dcos-node down --state-dir "$WORK/state" --node "$(a_follower)"
	not kv put lost two --timeout 3secs
'
