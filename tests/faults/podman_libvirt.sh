#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Debian's Podman and libvirt keep their names and their way out, with either firewall, whichever starts first.
# A network namespace on libvirt's default network stands in for a virtual machine.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
servers_start
FAR=198.18.0.1 # an address of this test, beyond the server's link
ip address add $FAR/32 dev public
dnsmasq -k -C /dev/null --no-resolv --no-hosts --pid-file= -z -a "$INTERNET" --local=/test/ --host-record=far.test,$FAR &
socat TCP-LISTEN:80,bind=$FAR,fork,reuseaddr 'SYSTEM:echo reached' &
e2e_before_end() {
	jobs -p | xargs kill
	servers_end
}

gets_out() { on s1 "$@" nc -w 5 far.test 80 </dev/null | grep reached; } # RUNNER... BUSYBOX
podman_gets_out() { gets_out podman run --rm --pids-limit 0 --ulimit host --network "$1" box /busybox; }
all_get_out() {
	eventually 5 podman_gets_out podman
	eventually 5 podman_gets_out project
	eventually 5 gets_out ip netns exec guest /busybox
}

start_guest() {
	on s1 systemctl start libvirtd
	on s1 virsh -c network:///system net-create /usr/share/libvirt/networks/default.xml
	on s1 sh -ec 'ip netns add guest
		mkdir -p /etc/netns/guest
		echo nameserver 192.168.122.1 >/etc/netns/guest/resolv.conf
		ip link add vnet0 up master virbr0 type veth peer eth0 netns guest
		printf "%s\n" "link set eth0 up" "address add 192.168.122.2/24 dev eth0" "route add default via 192.168.122.1" | ip -n guest -b -'
}

# With ufw, Podman needs these rules on any machine.
test_both_work_before_the_installation() {
	server s1
	tar -cC build/deps/servers/guests usr etc/containers etc/libvirt | on s1 tar -xC / --skip-old-files
	tar -cC /bin busybox | on s1 tar -xC /
	tar -cC /bin busybox | on s1 podman import - box
	on s1 podman network create project
	on s1 sh -ec 'ufw route allow in on podman+; ufw allow in on podman1 to 10.89.0.1 port 53; groupadd libvirt; systemctl daemon-reload'
	start_guest
	all_get_out
}

test_ufw_when_they_were_there_first() {
	on s1 dcos-node install server --upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000"
	on s1 dcos apply --wait -f - <<<'{"id": "/shop/idle", "cmd": "exec sleep 100000", "networks": [{"name": "/shop/default"}]}'
	on s1 grep 198.51.100.1 /etc/resolv.conf
	all_get_out
}

test_ufw_when_they_start_last() {
	server_reboot s1
	eventually 30 on s1 dcos task exec shop/idle true
	start_guest
	all_get_out
}

test_firewalld_when_it_starts_after_them() {
	on s1 sh -ec 'ufw disable; systemctl enable --now firewalld; dcos-node install --firewall'
	all_get_out
}

test_firewalld_when_they_start_last() {
	test_ufw_when_they_start_last
}

run_tests
