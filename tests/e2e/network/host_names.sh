#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The machine's own programs keep the cluster's names beside other name servers.
# deep: it installs three servers
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
exec </dev/null
e2e_before_end() { outside_end; }
VPN=192.0.2.100

has_names() { on "$1" getent ahostsv4 leader.mesos && on "$1" getent ahostsv4 "n$((RANDOM % 1000)).example.com"; }
start_vpn() { # SERVER FILE [COMMENT]
	local init
	init=$(<"$SERVERS/$1.init")
	on "$1" ip address replace $VPN/32 dev lo
	daemon "vpn-$1" nsenter --net --target "$init" python3 tests/lib/vpn.py $VPN "/proc/$init/root$2" "${@:3}"
	eventually 10 on "$1" grep $VPN "$2"
}

test_a_cache_on_an_address_of_the_machine_is_no_vpn() {
	start_internet
	printf "$INTERNET %s\n" n{0..999}.example.com >"$WORK/hosts"
	kill -HUP "$(<"$WORK/names.pid")"
	server s2
	on s2 cp /etc/resolv.conf /etc/cache.conf
	start_vpn s2 /etc/cache.conf
	on s2 sh -c "echo nameserver $VPN >/etc/resolv.conf"
	on s2 dcos-node install master
	eventually 10 has_names s2
	kill "$(<"$WORK/vpn-s2.pid")"
	rm "$WORK/vpn-s2.pid"
	server_kill s2
}

test_an_unknown_vpn_is_recognised_in_either_order() {
	server s4
	start_vpn s4 /etc/resolv.conf 'Written by another VPN'
	on s4 dcos-node install master
	eventually 10 on s4 sh -c 'dcos-node netcheck | grep "a VPN keeps"'
	on s4 getent ahostsv4 n2.example.com
	not grep -vx "$INTERNET" "$WORK/vpn-s4.log"
	kill "$(<"$WORK/vpn-s4.pid")"
	on s4 sh -c "rm /etc/resolv.conf.vpn-dcos; echo nameserver $INTERNET >/etc/resolv.conf"
	eventually 10 has_names s4
	start_vpn s4 /etc/resolv.conf 'Written by another VPN'
	eventually 10 on s4 test -e /etc/resolv.conf.vpn-dcos
	eventually 10 has_names s4
	[ "$(tail -n 2 "$WORK/vpn-s4.log" | grep -c 198.51.100.1)" = 1 ]
	on s4 dcos-node uninstall --purge
	eventually 10 on s4 getent ahostsv4 n3.example.com
	not on s4 test -e /etc/resolv.conf.vpn-dcos
	kill "$(<"$WORK/vpn-s4.pid")"
	rm "$WORK/vpn-s4.pid"
	server_kill s4
}

test_with_another_upstream_a_vpn_that_came_first_forwards_to_the_node() {
	server s3
	start_vpn s3 /etc/resolv.conf
	on s3 dcos-node install master
	on s3 sh -c 'dcos-node netcheck | grep "a VPN keeps"'
	on s3 dcos-node install --upstream "$INTERNET"
	eventually 10 has_names s3
	on s3 dcos-node services stop
	eventually 10 on s3 getent ahostsv4 n1.example.com
	on s3 dcos-node services start
	eventually 10 has_names s3
	on s3 dcos-node install --role-flag gen-resolvconf.replace-vpn=true
	eventually 10 awk 'END { exit NR < 12 }' "$WORK/vpn-s3.log"
}

run_tests
