#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's containers on an installed server resolve names with either firewall, whichever starts first.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
servers_start

docker_resolves() { # on Docker's default bridge, and on that of a project
	on s1 sh -ec 'for network in bridge project; do
		docker run --rm --network $network box /busybox nslookup -type=a leader.mesos; done'
}

# A bridge with the name and range that Podman uses, and a guest that has copied the machine's name servers.
podman_resolves() {
	on s1 sh -ec '[ -e /run/netns/guest ] || {
		ip netns add guest
		ip link add podman0 up type bridge
		ip address add 10.88.0.1/16 dev podman0
		ip link add vethguest up master podman0 type veth peer eth0 netns guest
		printf "%s\n" "link set eth0 up" "address add 10.88.0.2/16 dev eth0" "route add default via 10.88.0.1" | ip -n guest -b -
	}
	ip netns exec guest getent hosts leader.mesos'
}

test_ufw_when_docker_was_there_first() {
	server s1
	on s1 systemctl enable --now docker
	tar -C /bin -c busybox | on s1 docker import - box
	on s1 docker network create project
	on s1 dcos-node install server --upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000"
	docker_resolves
	podman_resolves
	on s1 dcos-node install --firewall | not grep Opened
}

test_firewalld_when_it_starts_after_docker() {
	on s1 sh -c 'ufw disable; systemctl enable --now firewalld'
	on s1 dcos-node install --firewall
	docker_resolves
	podman_resolves
	on s1 dcos-node install --firewall | not grep Opened
}

test_firewalld_when_docker_starts_after_it() {
	on s1 systemctl restart docker
	docker_resolves
}

test_uninstall_removes_the_rules() {
	on s1 dcos-node uninstall --purge --yes
	on s1 sh -c 'ufw show added; firewall-cmd --list-all; firewall-cmd --permanent --list-all' | not grep 198.51
}

run_tests
servers_end
