#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster without logins, on servers with public addresses and no firewall.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null
e2e_before_end() { servers_end; }
MASTER=203.0.113.11

start() { on "$1" setsid -f sh -c "exec dcos-node ${*:2} >>$2.log 2>&1"; } # SERVER ROLE FLAG...
dcos() { on s1 env DCOS_URL=http://$MASTER dcos-node cli "$@"; }
lists_apps() { curl -sS --fail-with-body -m 5 http://$MASTER:8080/v2/apps; }
zookeeper_answers() { echo ruok | socat -t 3 - TCP:$MASTER:2181 | grep imok; }
warns() { dcos status --json | jq -e "any(.code == \"ports-public\") == $1"; }
stop_master() {
	local pid
	pid=$(on s1 pgrep -of '^(\./)?dcos-node master')
	on s1 kill "$pid"
	eventually 20 not on s1 kill -0 "$pid"
}

test_nodes_and_containers_are_admitted() {
	servers_start
	for host in s1 s2; do
		SERVERS_PUBLIC_ONLY=1 server $host
		on $host ufw disable
	done
	start s1 master --security disabled
	eventually 20 dcos marathon app list
	on s1 cat /var/lib/dcos/identity/token >"$WORK/token"
	put s2 "$WORK/token"
	start s2 agent --masters $MASTER --join-token-file token
	start s1 dns --mesos-dns --masters $MASTER
	for host in s1 s2; do
		for role in lb log registry; do start $host $role --masters $MASTER; done
	done
	dcos marathon app add --wait <<<'{"id": "/inside", "cmd": "sleep 1000", "cpus": 0.1, "networks": [{"mode": "container", "name": "dcos"}]}'
	dcos task exec inside curl -fsS -m 20 http://$MASTER:8080/ping
	dcos task exec inside curl -fsS -m 20 "http://$(public_ip s2):5051/flags"
}

test_a_project_uses_no_api_unless_its_file_asks() {
	local host
	start s1 agent --masters $MASTER
	ask() { dcos compose -p "$1" exec -T web /bin/busybox timeout 3 /bin/busybox wget -qO- http://$MASTER/service/marathon/v2/apps </dev/null; }
	for host in s1 s2; do
		on $host sh -c 'mkdir -p box/bin; cat >box/bin/busybox; chmod +x box/bin/busybox; dcos-node image build -t box:1 box' </bin/busybox
		deploy() { # PROJECT REACH
			dcos compose -p "$1" -f - up --wait <<<"services: {web: {image: 'box:1', command: /bin/busybox sleep 1000, stop_signal: SIGKILL,
				x-dcos: {reach: $2, app: {constraints: [[hostname, IS, '$(public_ip $host)']]}}}}"
		}
		deploy "asks-$host" '[outside, cluster]'
		deploy "plain-$host" '[outside]'
		eventually 10 ask "asks-$host"
		not ask "plain-$host"
	done
	refused '403 Forbidden' ask plain-s1
}

test_strangers_are_refused_at_every_port() {
	refused "--open-to $INTERNET" lists_apps
	stranger_finds_nothing s1
	stranger_finds_nothing s2
	not zookeeper_answers
	warns false
}

test_the_named_flag_admits_them() {
	refused 'expected an address' dcos-node master --open-to office
	stop_master
	start s1 master --open-to "$INTERNET"
	eventually 20 lists_apps
	zookeeper_answers
}

test_a_cluster_that_nobody_has_opened_warns_until_somebody_decides() {
	is_undecided() { dcos status --json | jq -e "any(.code == \"login-undecided\") == $1"; }
	eventually 20 is_undecided true # its master now runs without --security, as after an upgrade
	dcos security disable
	eventually 20 is_undecided false
}

test_a_flag_that_admits_everybody_raises_a_warning() {
	stop_master
	start s1 master --open-to 0.0.0.0/0
	eventually 20 warns true
}

run_tests
