#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# dist/docs/roles-single.md on three bare servers with ufw, without `install`.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh

follow() { # SERVER SECTION
	awk -v title="## $2" '/^## / { here = $0 == title } /^```/ { inside = /bash/; next } here && inside' \
		dist/docs/roles-single.md | grep . >"$WORK/commands"
	on "$1" timeout 200 bash -eux -c "$(<"$WORK/commands")" </dev/null
}
dcos() { on s1 dcos "$@"; }
prints() { grep -E "$1" <("${@:2}"); } # REGEX COMMAND...
stop_role() { # SERVER ROLE
	local pid
	pid=$(on "$1" pgrep -of "^dcos-node $2( |$)")
	on "$1" kill "$pid"
	eventually 20 not on "$1" kill -0 "$pid"
}

test_the_master_and_an_agent_start() {
	local host
	servers_start
	for host in s1 s2 s3; do
		server $host
		follow $host 'On each server'
	done
	follow s1 'On the master' >"$WORK/welcome"
	eventually 20 on s1 grep 'ready role=master.*ip=10.9.0.11' /var/lib/dcos/master.log
	eventually 20 grep 'dcos-node agent --masters 10.9.0.11' "$WORK/welcome"
	for host in s2 s3; do on $host sh -c "$(grep '>token' "$WORK/welcome")"; done
	follow s2 'On the agent'
	eventually 20 prints '10.9.0.12.*agent' dcos node
}

test_outside_names_keep_resolving() {
	python3 tests/lib/resolver.py 53 "$INTERNET" &
	resolver=$!
	trap 'kill $resolver' EXIT
	eventually 10 on s2 grep 198.51.100.1 /etc/resolv.conf
	eventually 10 on s2 getent ahostsv4 www.example.com
}

test_the_virtual_ip_answers_and_explain_misses_a_public_agent() {
	follow s1 'Run a service'
	eventually 10 prints 'no public agent' dcos explain /marathon-lb
}

test_visitors_reach_the_service_through_marathon_lb() {
	follow s3 'On the public agent'
	eventually 20 curl -fsS -m 3 -H 'Host: sise.example.com' "http://$(public_ip s3)/endpoint0"
	not curl -sS -m 2 "http://$(public_ip s1)/mesos/state"
}

test_the_statistics_and_app_ids_of_marathon_lb_are_not_public() {
	local public
	public=$(public_ip s3)
	on s3 ufw allow 9090,9091,10010/tcp
	refused 403 curl -fsS "http://$public:9090/haproxy?stats"
	refused 403 curl -fsS -H 'X-Marathon-App-Id: /sise' "http://$public:9091/endpoint0"
	curl -fsS "http://$public:9090/_haproxy_health_check" "http://$public:9090/_dcos/ready" "http://$public:10010/endpoint0"
	on s1 curl -fsS -H 'X-Marathon-App-Id: /sise' http://10.9.0.13:9091/endpoint0 'http://10.9.0.13:9090/haproxy?stats'
}

test_every_port_needs_the_printed_password() {
	local port password
	password=$(grep -oP 'with the password \K\S+' "$WORK/welcome")
	for port in 80/service/marathon/v2/apps 8080/v2/apps 5050/state; do
		[ "$(on s2 curl -sS -o /dev/null -w '%{http_code}' "http://10.9.0.11:$port")" = 401 ]
	done
	[ "$(on s1 curl -sS -o /dev/null -w '%{http_code}' http://10.9.0.12:5051/state)" = 401 ]
	on s2 dcos cluster setup https://10.9.0.11 --yes --username admin --password "$password"
	prints /sise on s2 dcos marathon app list
	not on s1 grep -r "$password" /var/lib/dcos
}

test_the_page_works_under_the_name_of_a_tunnel() {
	local browser=(on s1 curl -fsSk --compressed --connect-to localhost:8443:10.9.0.11:443 -H 'Origin: https://localhost:8443'
		-b "dcos-acs-auth-cookie=$(on s2 dcos config show core.dcos_acs_token)")
	prints '<title>' "${browser[@]}" https://localhost:8443/
	prints deploymentId "${browser[@]}" --json '{"id": "/tunnel"}' https://localhost:8443/marathon/v2/groups
}

test_the_logs_of_the_roles_are_served() {
	prints 'ready role=master' dcos node log --leader --lines 1000
	prints 'ready role=dns' dcos node log 10.9.0.13 --component dns --lines 1000
}

test_a_role_keeps_its_address_when_a_new_shell_starts_it() {
	stop_role s2 agent
	prints 'help roles' on s2 sh -c 'dcos-node services start 2>&1'
	on s2 sh -c 'setsid -f dcos-node agent --masters 10.9.0.11 >agent.log 2>&1' </dev/null
	eventually 20 on s2 grep 'ready role=agent.*ip=10.9.0.12' agent.log
	eventually 20 curl -fsS -m 3 -H 'Host: sise.example.com' "http://$(public_ip s3)/endpoint0"
}

test_a_log_that_goes_elsewhere_is_explained() {
	on s2 rm /var/lib/dcos/agent.log
	prints '>>/var/lib/dcos/agent.log' on s2 sh -c 'dcos node log 10.9.0.12 2>&1'
}

test_dcos_lists_the_master_without_dns() {
	stop_role s1 dns
	eventually 10 not dcos node dns master.mesos
	prints '10.9.0.11.*master \(leader\)' dcos node
}

test_the_logged_commands_start_the_missing_roles() {
	local command
	stop_role s1 lb
	stop_role s1 master
	on s1 sh -c 'setsid -f dcos-node master >master.log 2>&1' </dev/null
	eventually 20 on s1 grep 'still missing.*dcos-node lb --ip 10.9.0.11' master.log
	not on s1 grep password master.log
	on s1 grep -oP 'still missing.*run="\K[^"]+' master.log >"$WORK/missing"
	[ "$(wc -l <"$WORK/missing")" = 2 ]
	while read -r command; do on s1 sh -c "setsid -f $command >>more.log 2>&1" </dev/null; done <"$WORK/missing"
	eventually 20 on s1 curl -fsS -m 3 http://sise.marathon.l4lb.thisdcos.directory/endpoint0
}

test_a_closed_firewall_is_named() {
	on s1 ufw --force reset
	on s1 ufw --force enable
	prints 'help roles' on s1 dcos-node doctor
	stop_role s2 agent
	on s2 sh -c 'setsid -f dcos-node agent --state-dir /var/lib/new --cgroup /new --masters 10.9.0.11 --join-token-file token >new.log 2>&1' </dev/null
	eventually 10 on s2 grep "master's firewall admits" new.log
}

run_tests
servers_end
