#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Some providers' images keep the policy ACCEPT, and end INPUT and FORWARD with a REJECT rule.
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

firewall() { on s1 dcos-node doctor --json | jq -r '.[] | select(.check == "firewall") | "\(.verdict): \(.detail)"' | tee >(cat >&2); }
visit() { curl -sS -m 10 -o /dev/null "http://$(public_ip s1)/"; }

test_install_and_doctor_find_the_closed_ways() {
	server s1
	on s1 sh -ec 'ufw disable; nft flush ruleset
		iptables -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
		iptables -A INPUT -i lo -j ACCEPT
		iptables -A INPUT -j REJECT --reject-with icmp-host-prohibited
		iptables -A FORWARD -j REJECT --reject-with icmp-host-prohibited'
	on s1 dcos-node install server | tee "$WORK/said"
	grep 'keeps visitors from ports 80 and 443, and containers from this machine and the internet' "$WORK/said"
	firewall | grep '^warning: the firewall keeps visitors'
	refused 'Failed to connect' visit
}

test_the_printed_rules_open_them() {
	on s1 sh -ec "$(grep '^  iptables' "$WORK/said")"
	visit
	firewall | grep ^ok
}

test_ufw_and_docker_pass_once_they_are_opened() {
	on s1 sh -ec 'nft flush ruleset; systemctl start docker'
	on s1 dcos marathon app add --wait <<<'{"id": "/boxed", "cmd": "sleep 999", "cpus": 0.05, "mem": 32, "container": {"type": "MESOS"},
		"networks": [{"mode": "container/bridge"}]}'
	firewall | grep ^ok
	on s1 ufw --force enable
	firewall | grep ^ok
	on s1 ufw delete allow 443/tcp
	firewall | grep '^warning: the firewall keeps visitors from ports 80 and 443; look at chain INPUT'
	on s1 dcos-node install --firewall | not grep WARNING
}

test_a_late_close_of_port_80_does_not_pass_for_an_open_port_443() {
	on s1 ufw delete allow 443/tcp
	on s1 iptables -I OUTPUT -p tcp --sport 80 ! --tcp-flags SYN SYN -j DROP # so the prober repeats its FIN
	firewall | grep '^warning: the firewall keeps visitors from ports 80 and 443;'
}

run_tests
