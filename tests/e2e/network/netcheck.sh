#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What `dcos-node netcheck` says of machines whose networks are wrong in some way. tests/e2e/network/overlay.sh asks it on a node of a cluster.
. tests/lib/e2e.sh

says() { dcos-node netcheck "${@:3}" --json | jq -e --arg what "$1" --arg detail "$2" 'map(select(.check == $what))[0] | "\(.verdict): \(.detail)" | contains($detail)'; }

test_case 'a machine that has what it takes' '
	dcos-node netcheck --ip 127.0.0.1 >"$WORK/all"
	grep "^All that a cluster.s networks need works here" "$WORK/all"
	says firewall "ok: test connections pass"
	says interfaces "ok: containers may have addresses"
	says "packet rules" "ok: "
'
test_case 'firewalls are judged by their effect, whoever wrote them' '
	nft "add table inet guard; add chain inet guard through { type filter hook forward priority 0; policy drop; }"
	says firewall "warning: the firewall keeps containers from the internet; look at chain through of table guard"
	nft "add rule inet guard through iifname \"m-*\" accept; add rule inet guard through ct state established accept"
	says firewall "ok: test connections pass"
	nft "add chain inet guard in { type filter hook input priority 0; policy accept; }; add rule inet guard in iifname != lo reject with tcp reset"
	says firewall "warning: the firewall keeps visitors from ports 80 and 443, and containers from this machine; look at its rules"
	nft "insert rule inet guard in tcp dport { 53, 80 } accept"
	says firewall "warning: the firewall keeps visitors from ports 80 and 443; look"
	nft delete table inet guard
	says firewall "ok: test connections pass"
	ip -br link | not grep probe
'
test_case 'up gets through the policy that Docker sets, and down removes its rules' '
	outside() { nsenter --net="$WORK/state/a1/netns" busybox ping -c 1 -W 1 10.77.0.2; }
	ip netns add outside
	ip link add out0 type veth peer name eth0 netns outside
	ip addr add 10.77.0.1/24 dev out0
	ip link set out0 up
	ip -n outside addr add 10.77.0.2/24 dev eth0
	ip -n outside link set eth0 up
	[ ! -e /proc/sys/net/bridge ] || echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
	iptables -P FORWARD DROP
	start_cluster --agents 1 --public-agents 0
	eventually 5 outside
	stop_cluster
	start_cluster --agents 1 --public-agents 0 --uplink=false
	[ "$(iptables -S FORWARD | tail -n +2)" = "-A FORWARD -i dcos0 -o dcos0 -j ACCEPT" ]
	stop_cluster
	[ "$(iptables -S FORWARD)" = "-P FORWARD DROP" ]
	iptables -P FORWARD ACCEPT
	ip link del out0
	ip netns del outside
	umount /run/netns
'
test_case 'up names another firewall that drops forwarded packets' '
	nft "add table inet guard; add chain inet guard through { type filter hook forward priority 0; policy drop; }"
	nft "add rule inet guard through iifname dcos0 accept"
	start_cluster --agents 1 --public-agents 0 >"$WORK/said" 2>&1
	stop_cluster
	nft delete table inet guard
	grep "let the firewall forward.*chain through of table guard" "$WORK/said"
'
test_case 'a port that somebody else has, small packets, a file without name servers' '
	python3 -m http.server 5050 --bind 127.0.0.1 >/dev/null 2>&1 & server=$!
	python3 -m http.server 53 --bind 127.0.0.53 >/dev/null 2>&1 & stub=$!
	eventually 20 says ports "warning: in use: 53, 5050" --ip 127.0.0.53
	says ports "warning: in use: 5050" --ip 127.0.0.1
	kill $server $stub
	ip link add thin type bridge
	ip link set thin mtu 1400 up
	ip addr add 10.9.8.7/24 dev thin
	says "packet size" "(10.9.8.7) has an MTU of 1400 bytes; overlay networks get 1350" --ip 10.9.8.7
	ip link set thin mtu 600
	says "packet size" "warning: " --ip 10.9.8.7
	ip link del thin
	echo "search example.com" >/etc/resolv.conf
	not dcos-node netcheck >"$WORK/all"
	grep -A1 "PROBLEM  names" "$WORK/all" | grep -e "-> add a line .nameserver"
	printf "nameserver\t127.0.0.1\n" >/etc/resolv.conf
	says names "ok: 1 name server"
'
