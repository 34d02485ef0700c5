#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server's firewall follows the cluster's members. The test is a neighbour in their private network.
# deep: tests/production/year.sh grows and shrinks a cluster behind such firewalls
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
e2e_before_end() { servers_end; }

join() { # SERVER KIND [FLAG...]
	on s1 dcos-node install token "$2" | on "$1" dcos-node install "$2" --masters 10.9.0.11 --join - "${@:3}"
}
reaches() { on "$1" timeout 2 bash -c ": </dev/tcp/$(private_ip "$2")/1050"; } # FROM TO
neighbour_reaches() { socat -u /dev/null "TCP:$(private_ip "$1"):${2:-1050},connect-timeout=2"; }

test_a_machine_is_admitted_once_it_has_joined() {
	servers_start
	ip addr add 10.9.0.254/24 dev private
	for host in s1 s2 s3; do server $host; done
	on s1 env -u DCOS_HTTPS dcos-node install server --no-https
	on s1 sh -c 'curl -fsSk -H "Authorization: token=$(cat /run/dcos/login/*)" https://10.9.0.11/dcos/v1/domains' | jq -e '.enabled == false'
	not reaches s2 s1
	on s2 sh -c 'ufw disable; systemctl enable --now firewalld'
	join s2 server
	eventually 10 reaches s2 s1
	eventually 10 reaches s1 s2
	for host in s1 s2; do
		not reaches s3 $host
		not neighbour_reaches $host
		neighbour_reaches $host 5060
	done
}

test_a_master_joins_through_either_and_keeps_its_range() {
	on s2 dcos-node install token master | on s3 dcos-node install master --masters 10.9.0.12 --join -
	for host in s1 s2; do eventually 10 reaches s3 $host; done
	neighbour_reaches s3
	eventually 20 on s1 dcos status
}

test_a_running_machine_changes_to_members() {
	on s3 dcos-node install --cluster-network members
	eventually 10 not neighbour_reaches s3
	reaches s1 s3
	reaches s2 s3
}

test_a_machine_that_has_left_is_shut_out() {
	on s3 dcos-node uninstall --purge --yes
	on s3 ufw show added | not grep 10.9.0
	for host in s1 s2; do eventually 90 not reaches s3 $host; done
	reaches s2 s1
	reaches s1 s2
}

test_an_agent_that_joins_by_the_printed_line_admits_only_members_too() {
	on s3 sh -c "$(on s1 dcos-node install token agent --line)"
	eventually 10 reaches s1 s3
	not neighbour_reaches s3
}

run_tests
