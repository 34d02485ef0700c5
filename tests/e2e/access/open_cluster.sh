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
	start s1 master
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

test_a_flag_that_admits_everybody_raises_a_warning() {
	stop_master
	start s1 master --open-to 0.0.0.0/0
	eventually 20 warns true
}

run_tests
