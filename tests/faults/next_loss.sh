#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos status --if-lost` predicts a loss, and status warns if that is worse than `protect` has promised.
. tests/lib/e2e.sh
. tests/lib/problems.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1
A1=192.168.65.111 A2=192.168.65.112

predicts() { # NODE OBJECT EFFECT
	dcos status --if-lost --json | jq -e "any(.node == \"$1\" and .object == \"$2\" and .effect == \"$3\")"
}

test_each_step_of_protection_changes_the_prediction() {
	start_cluster --masters 3 --agents 2 --public-agents 0
	dcos volume create /notes/files --node a1
	add_app /notes/web "{$(mounting /notes/files), mem: 128, cmd: \"touch data/note; exec sleep 9999\"}"
	predicts $A1 /notes/files data-lost
	dcos status --if-lost
	dcos backup schedule --store "a2:$WORK/store" --passphrase-file "$WORK/pass" --now
	predicts $A1 /notes/files needs-restore
	predicts $A2 backups backups-stop
	dcos volume protect --yes --failover /notes/files
	eventually 10 predicts $A1 /notes/files copy
}

test_an_app_that_takes_the_room_raises_a_warning() {
	mem=$(dcos node list --json | jq -e ".[] | select(.hostname == \"$A2\").resources.mem")
	add_app /large "{cmd: \"exec sleep 9999\", mem: ($mem - 64), constraints: [[\"hostname\", \"IS\", \"$A2\"]]}"
	listed failover-lacks-room /notes/files
	refused "/notes/web does not fit on $A2" dcos status --if-lost
	predicts $A2 /large no-room
	dcos marathon app stop /large
	eventually 10 ended failover-lacks-room
}

test_two_voters_raise_a_warning() {
	dcos-node down --state-dir "$WORK/state" --node m3
	eventually 10 dcos-node master remove --state-dir "$WORK/state/m1" --yes m3
	listed failover-lacks-voter masters
	predicts 192.168.65.90 /notes/files lease-ends
}

test_the_prediction_comes_true() {
	eventually 10 predicts $A1 /notes/files copy
	cut_off a1
	eventually 20 is_on /notes/files $A2
}

run_tests
