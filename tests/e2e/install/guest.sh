#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A master that runs tasks, without systemd: closed from the start, safe from its tasks, and no harm to its host.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/machines.sh
machines_start
machine m1 10.9.0.1
on m1 sh -c 'sysctl -qw net.ipv4.ip_forward=0; iptables -P FORWARD ACCEPT; mount -t tmpfs -o size=400m,mode=755 disk /var/lib; mount -t tmpfs tasks /srv'
ip netns add neighbour
ip -n neighbour link add out up type veth peer name eth1 netns "$(cat "$WORK/machines/m1.init")"
ip -n neighbour addr add 203.0.113.7/24 dev out
on m1 sh -c 'ip addr add 203.0.113.2/24 dev eth1; ip link set eth1 up; echo 203.0.113.9 elsewhere.test >>/etc/hosts'
ip -n neighbour route add default via 203.0.113.2
ip route add 203.0.113.0/24 via 10.9.0.1
world() { machine_world m1 | grep -v -e linkdown -e ff00 -e xtables -e '^\s*$'; }
world >"$WORK/before"

install() { on m1 "$E2E_BIN" install --upstream 10.9.0.254 --registry-mirror http://10.9.0.254:5000 "$@"; }
refused() { not install "$@" 2>&1; }
neighbour() { ip netns exec neighbour "$@"; }
add() { jq -n --arg id "$1" --arg cmd "$2" '{$id, $cmd, cpus: 0.1, mem: 32, taskKillGracePeriodSeconds: 60}'"${3:-}" | on m1 dcos marathon app add; }
has_failed() { on m1 dcos marathon app show "$1" | jq -e --arg cause "$2" '.lastTaskFailure.message | contains($cause)'; }
mapped() { curl -fsS -m 3 -o /dev/null http://10.9.0.1:12345/endpoint0; }
offers() { on m1 dcos node list --json | jq -e "[.[0].resources.ports | scan(\"([0-9]+)-([0-9]+)\") | map(tonumber)] | any(.[0] <= $1 and $1 <= .[1])"; }

test_bad_input_is_named_and_changes_nothing() {
	refused server --acme-contact nobody | grep 'expected one email address'
	refused server --acme-contact you@example.com | grep 'give your own address'
	refused server --domain elsewhere.test | grep 'points to 203.0.113.9.*--public-ip'
	refused server --cluster-network 10.9.0.0/33 | grep 'expected addresses or ranges'
	refused server --superuser /etc/hostname | grep NAME:HASH
	refused server --role-flag edge.accept-proxy=true | grep 'add your balancer.*edge.trusted-proxies='
	refused master --role-flag master.port=22 | grep 'in use: 22; .*master.port=PORT'
	world | diff "$WORK/before" -
}

test_a_master_is_closed_although_its_installation_did_not_end() {
	install master --ip 10.9.0.1 --start=false --role-flag gen-resolvconf.manage=false
	on m1 dcos-node services start
	for url in 443/service/marathon/v2/apps 8080/v2/apps 5050/state 9000/v1/jobs 443/acs/api/v1/users; do
		CURL_FLAGS=-k expect 401 GET "https://10.9.0.1:$url"
	done
	install | grep "Log in as 'admin'"
	on m1 dcos security status | grep -x strict
	not on m1 grep 198.51.100.1 /etc/resolv.conf
}

test_only_nodes_resolve_outside_names_and_strangers_none() {
	dig +short @10.9.0.1 leader.mesos | grep -x 10.9.0.1
	dig @10.9.0.1 outside.test | grep REFUSED
	dig +tcp @10.9.0.1 outside.test | grep REFUSED
	neighbour dig @10.9.0.1 leader.mesos | grep REFUSED
	on m1 dig +time=20 @10.9.0.1 outside.test | grep SERVFAIL
	on m1 dcos-node doctor >"$WORK/doctor" || true
	grep 'outside names do not resolve' "$WORK/doctor"
}

test_an_agent_on_a_master_offers_no_port_of_a_component() {
	on m1 dcos-node install token agent | install agent --masters 10.9.0.1 --join - | grep 'a master and agent'
	offers 5001
	for port in 5000 5060 8123 8443 9000; do not offers "$port"; done
}

test_a_task_sees_no_keys_and_gets_no_swap() {
	add look 'find /var/lib/dcos /run/dcos -type f >/srv/seen; id -un >/srv/user; sleep 600'
	eventually 10 on m1 grep -x nobody /srv/user
	on m1 test ! -s /srv/seen
	on m1 dcos marathon pod add <<-END
		{"id": "pod", "containers": [{"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "id -un >/srv/pod; sleep 600"}}}]}
	END
	eventually 10 on m1 grep -x nobody /srv/pod
	on m1 find /sys/fs/cgroup -path '*/dcos/*-*' '(' -name memory.swappiness -o -name memory.swap.max ')' -exec cat {} + | grep -x 0
	on m1 find /sys/fs/cgroup -path '*/dcos/pids.max' -exec cat {} + | grep -x '[0-9]*'
	on m1 dcos marathon pod remove --force pod
}

test_a_task_cannot_bind_the_port_of_a_component() {
	listen() { on m1 dcos task exec look /usr/bin/python3 -c "import socket; socket.create_server(('127.0.0.2', $1))" 2>&1; }
	listen 5049
	listen 5052
	not listen 5050 | grep -E 'already in use|not permitted'
	not listen 62080
}

test_a_volume_waits_for_its_disk() {
	on m1 sh -c 'mkdir "/srv/big disk"; ln -s "big disk" /srv/link; printf "%s\n" "disk /srv/big\040disk/ tmpfs nofail" >>/etc/fstab'
	add db 'touch data/made; sleep 600' '| .container = {type: "MESOS", volumes: [{hostPath: "/srv/link", containerPath: "data", mode: "RW"}]}'
	eventually 10 has_failed db 'is not mounted'
	on m1 mount '/srv/big disk'
	eventually 10 on m1 test -e '/srv/big disk/made'
	on m1 dcos marathon app remove --force --wait db
	on m1 umount '/srv/big disk'
}

test_the_master_works_on_a_full_disk() {
	add spare 'sleep 600'
	not on m1 cp /dev/zero /var/lib/full
	for n in $(seq 20); do on m1 dcos security secrets create -v "$(printf %30000s "$n")" "/full/$n"; done
	on m1 dcos marathon app remove --force --wait spare
	on m1 rm /var/lib/full
}

test_the_task_that_fills_the_disk_is_killed() {
	add fill 'mkdir /srv/once && fallocate -l $(($(df -k --output=avail . | tail -n 1) - 20000))k big; sleep 600' '| .mem = 450'
	eventually 10 has_failed fill 'Disk usage'
	on m1 dcos marathon app show look | jq -e '.lastTaskFailure == null'
}

test_containers_make_the_machine_no_router() {
	on m1 dcos marathon app add --wait <<-END
		{"id": "web", "cpus": 0.1, "mem": 32, "networks": [{"mode": "container/bridge"}], "healthChecks": [{"protocol": "TCP"}],
		 "container": {"docker": {"image": "mhausenblas/simpleservice:0.3.0"}, "portMappings": [{"containerPort": 0, "hostPort": 12345}]}}
	END
	mapped
	# A forwarded packet would be refused instead.
	not neighbour curl -sS -m 1 http://10.9.0.254:1 2>&1 | grep -F '(28)'
}

test_a_container_queues_little_for_a_slow_visitor() {
	on m1 sh -c 'nsenter -n -t "$(pgrep -nf "simpleservic[e]")" sysctl -n net.ipv4.tcp_notsent_lowat' | grep -x 65536
}

test_a_mapped_port_is_public_only_on_request_which_restarts_the_agent_alone() {
	local master
	master=$(on m1 pgrep -f 'master --config')
	not neighbour curl -fsS -m 1 http://203.0.113.2:12345/endpoint0
	install --role-flag agent.public-host-ports=12345
	eventually 10 neighbour curl -fsS -m 1 http://203.0.113.2:12345/endpoint0
	[ "$(on m1 pgrep -f 'master --config')" = "$master" ]
	install --role-flag agent.public-host-ports=25
	eventually 10 not neighbour curl -fsS -m 1 http://203.0.113.2:12345/endpoint0
}

test_a_mapped_port_is_private_also_if_the_uplink_is_a_bridge() {
	local default
	visit() { neighbour curl -fsS -m 1 http://198.19.0.2:12345/endpoint0; }
	default=$(on m1 ip route show default)
	ip -n neighbour link add far up type veth peer name eth2 netns "$(<"$WORK/machines/m1.init")"
	ip -n neighbour addr add 198.19.0.7/24 dev far
	on m1 sh -ec 'ip link add br0 up type bridge; ip link set eth2 up master br0; ip addr add 198.19.0.2/24 dev br0'
	eventually 10 visit
	on m1 ip route replace default via 198.19.0.7
	install --role-flag agent.public-host-ports=26
	eventually 10 not visit
	on m1 sh -ec "ip link del br0; ip link del eth2; ${default:+ip route add $default}"
}

test_a_change_that_would_cut_the_cluster_off_is_refused() {
	refused --ip 10.9.0.1 --cluster-network 10.9.0.2 | grep 'leaves out the master 10.9.0.1'
}

test_doctor_warns_of_open_ports() {
	on m1 dcos security enable permissive
	on m1 dcos-node doctor >"$WORK/doctor"
	grep 'whoever reaches port 8080' "$WORK/doctor"
	listed() { on m1 dcos status --json | grep ports-open; }
	eventually 10 listed
	on m1 dcos security enable strict
}

test_mapped_ports_return_after_docker_starts_and_after_a_sysctl_reload() {
	on m1 sh -c 'iptables -P FORWARD DROP; iptables -N DOCKER-USER; iptables -I FORWARD -j DOCKER-USER'
	eventually 10 mapped
	on m1 sysctl -qw net.ipv4.ip_forward=0
	eventually 10 mapped
	on m1 sh -c 'iptables -P FORWARD ACCEPT; iptables -D FORWARD -j DOCKER-USER; iptables -X DOCKER-USER'
}

test_a_shutdown_waits_for_programs_below_a_shell_with_or_without_the_agent() {
	on m1 tee /srv/store <<<'trap "sleep 1; touch /srv/saved; exit" TERM; touch /srv/up; while :; do sleep 0.2; done'
	add store 'sh /srv/store; true'
	for before in status stop; do
		eventually 20 on m1 rm /srv/up
		on m1 dcos-node services "$before"
		on m1 env RUNLEVEL=6 /etc/init.d/dcos-node stop
		on m1 rm /srv/saved
		on m1 dcos-node services start
	done
}

test_join_tokens_are_listed_revoked_and_not_kept() {
	local timed lasting id
	join() { on a1 "$E2E_BIN" install "$1" --upstream 10.9.0.254 --masters 10.9.0.1 --join - <<<"$2" 2>&1; }
	machine a1 10.9.0.2
	lasting=$(on m1 dcos-node install token agent)
	timed=$(on m1 dcos-node install token agent --expires 1hrs)
	not join master "${timed/dcost1/dcosm1}" | grep 'not one of this cluster'
	id=$(on m1 dcos-node master tokens --json | jq -er '.[] | select(.admits == "agents" and .expires) | .id')
	on m1 dcos-node master revoke "$id"
	on m1 dcos-node master revoke lasting
	not join agent "$timed" | grep 'was revoked'
	not join agent "$lasting" | grep 'lasting join token was revoked'
	on m1 dcos-node master tokens | not grep agents
	join agent "$(on m1 dcos-node install token agent --expires 1hrs)"
	on a1 test ! -e /var/lib/dcos/join-token
	on a1 dcos-node services restart
	on a1 dcos-node uninstall
}

test_a_node_with_a_public_address_reaches_mapped_ports() {
	visit() { on a1 curl -fsS -m 1 --interface 198.18.0.2 http://10.9.0.1:12345/endpoint0; }
	on a1 ip addr add 198.18.0.2/32 dev lo
	on m1 ip route add 198.18.0.2 via 10.9.0.2
	eventually 20 mapped
	not visit
	on a1 "$E2E_BIN" install agent --upstream 10.9.0.254 --masters 10.9.0.1 --ip 198.18.0.2
	eventually 10 visit
	on a1 dcos-node uninstall
	eventually 10 not visit
	on m1 ip route del 198.18.0.2
}

test_purging_leaves_nothing_but_backups() {
	eventually 20 mapped
	on m1 dcos-node backup --passphrase-file /etc/hostname /var/lib/dcos/monday
	on m1 mkdir -p /var/lib/mesos/slave/volumes/cluster/orders
	not on m1 dcos-node uninstall 2>&1 | grep 'the only server'
	mapped
	on m1 dcos-node uninstall --purge --yes | grep /var/lib/dcos/monday
	on m1 sh -ec 'rm -r /var/lib/dcos/monday /srv/*; rmdir /var/lib/dcos'
	on m1 grep -x 0 /proc/sys/net/ipv4/ip_forward
	world | diff "$WORK/before" -
}

run_tests
ip netns del neighbour
umount /run/netns
machines_end
