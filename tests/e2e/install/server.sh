#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `install server` as a guest on rented machines: firewalls, reboots, growing and retiring.
# deep: tests/production/year.sh also installs, grows, reboots and retires servers
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/edge.sh
. tests/lib/servers.sh
servers_start
ip addr add 10.9.0.254/24 dev private
LOCAL=(--upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000")

get() { curl -fsS -m 4 -o /dev/null "$@"; }
site() { get -H 'Host: shop.test' "http://$(public_ip "$1")/endpoint0"; }
join() { on s1 dcos-node install token server | on "$1" dcos-node install server "${LOCAL[@]}" --masters 10.9.0.11 --join -; }
masters_are() { on "$1" dcos-node master members --json | jq -e ".members | length == $2"; }
agent_of() { on "$1" dcos node list --json | jq -er ".[] | select(.hostname == \"$2\" and .type == \"agent\") | .id"; }
traces() {
	on "$1" sh -c 'ufw show added; ip -br link | cut -d" " -f1; nft list tables; iptables -S FORWARD; findmnt -rno TARGET
		ls /etc/systemd/system /etc/tmpfiles.d /run /var/lib' | grep -E 'dcos|mesos|ucr-br|vtep|m-\+|10\.9\.0|443'
}
add_web() { # ID ADDRESS
	on s1 dcos marathon app add --wait <<-END
		{"id": "$1", "cpus": 0.1, "mem": 32, "networks": [{"mode": "container/bridge"}], "healthChecks": [{"protocol": "TCP"}],
		 "constraints": [["hostname", "IS", "$2"]], "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "$1.test"},
		 "container": {"docker": {"image": "mhausenblas/simpleservice:0.3.0"}, "portMappings": [{"containerPort": 0, "hostPort": 12345}]}}
	END
}

test_the_site_and_the_page_are_public_and_the_cluster_is_private() {
	server s1
	on s1 dcos-node install server "${LOCAL[@]}" | tee "$WORK/said"
	grep -F '10.9.0.11 is a server' "$WORK/said"
	add_web shop 10.9.0.11
	eventually 5 site s1
	CURL_FLAGS=-k expect 401 GET https://203.0.113.11/service/marathon/v2/apps
	not get http://203.0.113.11:8080/ping
	on s1 dcos-node doctor | grep 'every port needs a login'
}

test_a_neighbour_reaches_only_the_port_for_joining_until_its_range_is_named() {
	not get http://10.9.0.11:12345/endpoint0
	not socat -u /dev/null TCP:10.9.0.11:5050,connect-timeout=2
	socat -u /dev/null TCP:10.9.0.11:5060,connect-timeout=2
	on s1 dcos-node install --cluster-network 10.9.0.0/24
	socat -u /dev/null TCP:10.9.0.11:5050,connect-timeout=2
}

test_host_ports_respect_ufw_also_when_docker_starts_later() {
	get http://10.9.0.11:12345/endpoint0
	on s1 systemctl enable --now docker
	eventually 10 on s1 iptables -C FORWARD -i ucr-br0 -j ACCEPT
	get http://10.9.0.11:12345/endpoint0
	not get http://203.0.113.11:12345/endpoint0
}

edge_is_missed() { # true|false
	sleep 2
	on s1 dcos status --json | jq -e "any(.code == \"component-down\" and (.cause | test(\"edge\"))) == $1"
}

test_dcos_works_without_the_edge_and_misses_it() {
	on s1 systemctl stop dcos-edge
	on s1 dcos marathon app show shop
	eventually 30 edge_is_missed true
	on s1 dcos-node services start
	site s1
	eventually 20 edge_is_missed false
}

test_a_restart_of_the_edge_closes_no_port() {
	undisturbed 'get -m 30 -H Host:shop.test http://203.0.113.11/endpoint0' on s1 systemctl restart dcos-edge
}

test_a_reboot_gives_tasks_their_grace_period_while_names_resolve() {
	on s1 tee /srv/store <<<'trap "sleep 2; ip -br address show eth0 >/srv/saved; getent hosts leader.mesos >>/srv/saved; exit" TERM; while :; do sleep 0.2; done'
	on s1 dcos marathon app add --wait <<<'{"id": "store", "cpus": 0.1, "mem": 32, "cmd": "sh /srv/store", "user": "root", "taskKillGracePeriodSeconds": 60}'
	on s1 systemctl restart dcos.target
	on s1 dcos-node services start
	on s1 test ! -e /srv/saved
	server_reboot s1
	on s1 grep -F 10.9.0.11 /srv/saved
	eventually 10 site s1
	eventually 10 get http://10.9.0.11:12345/endpoint0
	not get http://203.0.113.11:12345/endpoint0
}

test_tasks_get_it_also_while_the_services_are_stopped() {
	eventually 10 on s1 pgrep -fx 'sh /srv/store'
	echo no | not on s1 script -qec 'dcos-node services stop' /dev/null >"$WORK/out"
	grep 'nothing was stopped' "$WORK/out"
	on s1 dcos-node services status
	on s1 rm /srv/saved
	echo yes | on s1 script -qec 'dcos-node services stop' /dev/null
	not on s1 dcos-node services status
	server_reboot s1
	on s1 grep -F 203.0.113.11 /srv/saved
	eventually 10 on s1 dcos marathon app remove store
}

test_an_upgrade_reaches_the_copy_that_shells_find() {
	on s1 sh -ec 'cp /usr/local/bin/dcos-node next; echo >>next; dcos-node upgrade next'
	on s1 cmp next /usr/local/bin/dcos-node
	site s1
}

test_a_name_for_the_page_can_be_added_later() {
	on s1 dcos-node install --acme-contact team@shop.test --acme-directory "https://$INTERNET:14000/dir"
	on s1 sh -c 'echo 198.18.0.1 admin.test >>/etc/hosts'
	on s1 dcos-node install --domain admin.test --public-ip 198.18.0.1
	listed() { on s1 dcos domain list | grep '^admin.test .*the cluster'; }
	eventually 5 listed
	on s1 dcos domain enable --directory-url "https://$INTERNET:14000/production"
	on s1 dcos-node install --role-flag master.acme-contact=new@shop.test --acme-contact ''
	on s1 sh -c 'curl -fsSk -H "Authorization: token=$(cat /run/dcos/login/*)" https://10.9.0.11/dcos/v1/domains/settings' >"$WORK/body"
	json '.contact == "new@shop.test" and (.directory | endswith("production"))'
	on s1 dcos domain disable
}

test_the_first_server_does_not_depend_on_the_second() {
	server s2
	[ "$(on s1 dcos-node install token server --line | grep -c .)" = 1 ]
	on s1 dcos-node install token server >"$WORK/token"
	not on s2 dcos-node install server "${LOCAL[@]}" --masters 203.0.113.11 --join - <"$WORK/token" 2>&1 | grep 'nothing was changed'
	join s2
	eventually 5 site s2
	server_cut s2
	on s1 dcos security secrets create -v alone /written
	server s2
	on s2 dcos-node services start
}

test_a_third_server_with_firewalld_serves_only_the_nodes_at_host_ports() {
	server s3
	on s3 sh -c 'ufw disable; firewall-offline-cmd --zone=dmz --add-interface=eth0; systemctl enable --now firewalld'
	join s3
	eventually 5 site s3
	add_web third 10.9.0.13
	eventually 5 get -H 'Host: third.test' http://203.0.113.11/endpoint0
	not get http://203.0.113.13:12345/endpoint0
}

test_decommissioning_its_agent_leaves_a_server_in_the_quorum() {
	local gone
	gone=$(agent_of s1 10.9.0.12)
	on s1 dcos node decommission --yes "$gone"
	eventually 10 not on s2 dcos-node services
	on s1 dcos-node master transfer s2
	on s2 dcos-node install agent
	test "$(agent_of s1 10.9.0.12)" != "$gone"
}

test_the_first_server_retires_without_a_trace() {
	on s1 mkdir -p /var/lib/mesos/slave/volumes/cluster/orders
	not on s1 dcos-node uninstall 2>&1 | grep 'drain --decommission --wait 10.9.0.11'
	on s1 dcos-node uninstall --purge --yes
	not traces s1
	masters_are s2 2
	eventually 5 not agent_of s2 10.9.0.11
	on s3 dcos-node uninstall --purge
	not traces s3
	not on s3 firewall-cmd --permanent --zone=dmz --query-port=443/tcp
	masters_are s2 1
	on s2 dcos security secrets create -v last /left
}

run_tests
servers_end
