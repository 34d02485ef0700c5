#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `install` stores a setting only if the roles run with it, also after a reboot.
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

settings() { on s1 sh -c 'cat /opt/mesosphere/etc/*.conf'; }
edge_answers() { curl -sSf -m 5 "http://$(public_ip s1)/_dcos/ready"; }
is_logged() { edge_answers && curl -s -m 5 -H 'Host: nobody.example.com' "http://$(public_ip s1)/logged" && on s1 grep /logged /var/log/access.log; }

is_undone() { # WORDS FLAG
	settings >"$WORK/before"
	refused "$1" on s1 dcos-node install --role-flag "$2"
	settings | diff "$WORK/before" -
	on s1 dcos-node services
	eventually 5 edge_answers
}

test_a_server() {
	server s1
	on s1 dcos-node install server
}

test_a_setting_that_stops_a_role_is_undone() {
	is_undone 'runs with its former settings again' agent.work-dir=/proc/nowhere
}

test_a_setting_that_stops_the_edge_is_undone() {
	is_undone 'runs with its former settings again' edge.bind-addr=198.18.0.1
}

test_a_setting_is_undone_although_another_role_was_down() {
	local unit flag
	unit=$(on s1 dcos-node services --json | jq -er '.[] | select(.role == "registry").unit')
	for flag in agent.work-dir=/proc/nowhere edge.bind-addr=198.18.0.1; do
		on s1 systemctl stop "$unit"
		is_undone 'runs with its former settings again' $flag
	done
}

test_an_access_log_that_cannot_be_written_is_refused() {
	is_undone 'give a full path below /var/log' edge.access-log=/root/access.log
	is_undone 'name a new file below /var/log' edge.access-log=/var/lib/dcos/master.log
}

test_an_access_log_is_written_and_never_stops_the_edge() {
	on s1 dcos-node install --role-flag edge.access-log=/var/log/access.log
	eventually 5 is_logged
	on s1 rm /var/log/access.log
	server_reboot s1
	eventually 10 edge_answers
	on s1 dcos-node install
	eventually 5 is_logged
}

run_tests
