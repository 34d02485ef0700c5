#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# After a power cut, the history of a project shows the outage, and its site has a verdict again.
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

compose() { on s1 dcos compose -p notes "$@"; }
is_measured() { compose explain --json | jq -e '.services["/notes/web"].total.samples > 0'; }
has_no_outage() { on s1 dcos status --json | jq -es '.[0] | all(.code | test("^(app|node)-") | not)'; }
explains() { compose explain | grep "$1"; }

test_a_restart_of_the_log_role_is_no_outage() {
	server s1
	on s1 dcos-node install server
	compose -f - up -d <<<'services: {web: {image: "mhausenblas/simpleservice:0.3.0", restart: always, environment: [PORT0=80],
  x-dcos: {domain: "notes.test:80", edge: {ACME: false}, probe: {path: /health}}}}'
	eventually 10 is_measured
	on s1 systemctl restart dcos-log
	eventually 10 explains 'No slow or failing period'
}

test_a_power_cut_is_listed() {
	on s1 sync -f /var/lib
	server_cut s1
	server s1
	eventually 20 has_no_outage
	compose top web | grep PID
	eventually 20 compose probe
	eventually 10 explains 'a server of the service was off'
}

run_tests
