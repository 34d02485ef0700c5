#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A role of an installed server stays dead, or a machine stays off. The status says so, and what it prints brings the role back.
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

problem() { on s1 dcos status --json | jq -er ".[] | select(.code == \"component-down\") | $1"; }

test_a_server() {
	server s1
	on s1 dcos-node install server
}

test_a_stopped_role_and_a_dead_log_role_are_problems() {
	on s1 systemctl stop dcos-registry
	on s1 sh -c 'systemctl kill -s KILL dcos-log; systemctl stop dcos-log'
	eventually 20 problem .cause | grep -x "its role 'log' has died, its role 'registry' does not run"
	[ "$(problem '.remedies[0].steps[0].on')" = "$(private_ip s1)" ]
	on s1 sh -c "$(problem '.remedies[0].steps[0].run')"
	eventually 10 on s1 dcos status
}

test_a_machine_that_was_shut_down_is_missed() {
	server s2
	on s1 dcos-node install token agent | on s2 dcos-node install agent --masters "$(private_ip s1)" --join -
	on s2 systemctl poweroff || true # the shutdown may end the command itself
	eventually 40 refused 'was shut down, and has not come back' on s1 dcos status
	server s2
	eventually 20 on s1 dcos status
}

test_without_its_master_the_messages_lead_to_the_remedy() {
	on s1 systemctl stop dcos-mesos-master
	refused '`dcos-node services` shows why' on s1 dcos status
	refused '`dcos-node services start` starts' on s1 dcos-node services
	on s1 dcos-node services start
	eventually 10 on s1 dcos status
}

run_tests
