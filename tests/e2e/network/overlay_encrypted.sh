#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The overlay with --overlay-encryption. With WireGuard in the kernel (`make test-vm`) a capture shows that no plain text crosses the link
# between the nodes; without it, the nodes block the overlay and say why.
. tests/lib/e2e.sh

in_node() { local node=$1; shift; nsenter --net="$WORK/state/$node/netns" "$@"; }
pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq -er ".processes[] | select(.node == \"$1\" and .role == \"$2\") | .pid"; }
says() {                                     # NODE CHECK TEXT
	in_node "$1" dcos-node netcheck --state-dir "$WORK/state/$1" --json |
		jq -e --arg what "$2" --arg text "$3" 'map(select(.check == $what))[0] | "\(.verdict): \(.detail)" | contains($text)'
}
# The master again, with this setting in its configuration file; "": none.
restart_master() {
	printf '%s\n' ${1:+"overlay-encryption = $1"} >"$WORK/master.conf"
	kill -9 "$(pid_of m1 master)"
}
state() { expect 200 GET http://192.168.65.90:5050/overlay-master/state && json "$1"; }
runs() { [ "$(dcos marathon app show "$1" | jq .tasksRunning)" = 1 ]; }
ip_of() { dcos marathon app show "$1" | jq -er ".tasks[0].ipAddresses[] | select(.protocol == \"${2:-IPv4}\").ipAddress"; }
app() {                                      # NAME HOST
	jq -n --arg id "/$1" --arg host "$2" --arg cmd "exec busybox httpd -f -p 8000 -h $WORK/www" '{id: $id, cpus: 0.1, mem: 32, cmd: $cmd,
		networks: [{mode: "container", name: "dcos6"}], constraints: [["hostname", "CLUSTER", $host]]}' | dcos marathon app add
	eventually 20 runs "$1"
}
# Only a checksum comes back, because the output of `dcos task exec` crosses the link too.
fetch() {                                    # HOST FILE [SECONDS]
	[ "$(dcos task exec one sh -c "curl -gsSf -m ${3:-10} 'http://$1:8000/$2' | md5sum")" = "$(md5sum <"$WORK/www/$2")" ]
}
reaches() { fetch "$1" secret 5; }
has() { in_node "$1" ip link show "$2"; }

# All that the first agent sends and receives on its link while COMMAND runs.
capture() {
	nsenter --net="$WORK/state/a1/netns" tcpdump -Z root -i eth0 -U --immediate-mode -w "$WORK/link.pcap" 2>"$WORK/tcpdump.log" &
	local tcpdump=$!
	eventually 20 grep "listening on" "$WORK/tcpdump.log"
	"$@"
	in_node a1 bash -c "echo END-OF-CAPTURE >/dev/udp/192.168.65.112/9"
	eventually 20 grep -q END-OF-CAPTURE "$WORK/link.pcap"
	kill $tcpdump
	wait $tcpdump
	rm "$WORK/tcpdump.log"
}
captured() { tcpdump -Z root -nr "$WORK/link.pcap" "$1" 2>/dev/null | grep -m1 .; }
nothing_in_plain() {
	not grep -c -e TOPSECRET -e "GET /secret" "$WORK/link.pcap"
	not captured "ip and (net 9.0.0.0/8 or net 44.128.0.0/16) or ip6 and net fd01::/16 or udp port 64000 and udp[8] = 8"      # the last is VXLAN
}

mkdir "$WORK/www" && echo TOPSECRET >"$WORK/www/secret" && head -c 1000000 /dev/urandom >"$WORK/www/large"
: >"$WORK/master.conf"

test_case 'without encryption a capture shows what containers send' '
	start_cluster --agents 2 --public-agents 0 --role-flag "master.config=$WORK/master.conf"
	app one 192.168.65.111
	app two 192.168.65.112
	eventually 20 reaches "$(ip_of two)"
	capture reaches "$(ip_of two)"
	grep -q TOPSECRET "$WORK/link.pcap"
	captured "udp port 64000 and udp[8] = 8"
'
e2e_cluster=1
# shellcheck disable=SC2034 # the cases use them
one=$(ip_of one) two=$(ip_of two) two6=[$(ip_of two IPv6)]

if unshare --net ip link add try0 type wireguard 2>/dev/null; then
	peers() { [ "$(in_node "$1" wg show dcos-wg peers | wc -l)" = "$2" ]; }
	everything() {
		reaches "$two"
		reaches "$two6"
		fetch "$two" large 60
		in_node a1 curl -sSf -m 10 "http://$two:8000/secret"
	}
	test_case 'with encryption running containers go on, and no plain text crosses the link' '
		restart_master on
		eventually 30 state ".encryption.enabled and (.encryption.public_keys | length) == 3"
		eventually 20 reaches $two
		capture everything
		nothing_in_plain
		captured "udp port 64000 and udp[8] = 4"             # data of WireGuard
		not captured "ip[6:2] & 0x3fff != 0"                 # fragments
		not has a1 vtep1024
		eventually 20 in_node m1 curl -sSf -m 3 "http://$two:8000/secret"
		says a1 encryption "ok: in effect: WireGuard"
		state "all(.agents[].overlays[].state; .status == \"STATUS_OK\")"
	'
	test_case 'with encryption containers take a detour around a broken link' '
		pair="{ dcos0-a1, dcos0-a2 }"
		nft "table bridge pair { chain frames { type filter hook forward priority 0; iifname $pair oifname $pair drop; }; }"
		eventually 20 reaches $two
		nft delete table bridge pair
		eventually 20 grep through=none "$WORK/state/a1/lb.log"
		eventually 20 grep through=none "$WORK/state/a2/lb.log"
		everything
	'
	vip_app() {                          # NAME HOST PORT FIELDS
		jq -n --arg cmd "exec busybox httpd -f -vv -p $3 -h $WORK/www" "{VIP_0: \"/$1:80\"} as \$vip |
			{id: \"/$1\", cpus: 0.1, mem: 32, cmd: \$cmd, constraints: [[\"hostname\", \"CLUSTER\", \"$2\"]]} + $4" | dcos marathon app add
		eventually 20 runs "$1"
	}
	host_ports() {
		local app port
		for app in plain mapped; do
			port=$(dcos marathon app show $app | jq -er ".tasks[0].ports[0]")
			eventually 20 in_node a1 curl -sSf -m 5 "http://192.168.65.112:$port/secret"       # as an edge does
			eventually 20 dcos task exec one curl -sSf -m 60 -o /dev/null -o /dev/null "http://$app.marathon.l4lb.thisdcos.directory/"{secret,large}
		done
	}
	test_case 'host ports and virtual IPs of other nodes are reached through the tunnel, from the address of the node' '
		for node in a1 a2; do in_node $node sysctl -q net.ipv4.conf.all.rp_filter=1; done
		vip_app plain 192.168.65.112 "\$PORT0" "{portDefinitions: [{port: 0, labels: \$vip}]}"
		vip_app mapped 192.168.65.112 5051 "{networks: [{mode: \"container/bridge\"}],
			container: {type: \"MESOS\", portMappings: [{containerPort: 5051, hostPort: 0, labels: \$vip}]}}"
		capture host_ports
		nothing_in_plain
		link_probe="port 5051 and ip[2:2] = 20 + (tcp[12] >> 4) * 4"      # between agents, without data
		not captured "tcp and host 192.168.65.112 and not ($link_probe)"
		dcos task log --lines 100 plain stderr >"$WORK/clients"
		grep "192.168.65.111.*/large" "$WORK/clients"
		in_node a1 ip route get 192.168.65.90 ipproto tcp dport 5060 | grep "dev eth0"
		in_node a1 ip route get 192.168.65.90 ipproto tcp dport 2181 | grep "dev dcos-wg"
		in_node a1 ip route get 192.168.65.112 from 192.168.65.1 iif eth0 ipproto tcp dport 40000 | grep "dev eth0"   # as a gateway
	'
	test_case 'a node whose UDP port is blocked says so, until it is opened' '
		in_node a2 nft "add table ip provider; add chain ip provider in { type filter hook input priority 0; }; add rule ip provider in udp dport 64000 drop"
		in_node a2 ip link del dcos-wg                       # as after a boot
		eventually 30 state "any(.agents[].overlays[].state.error; . // \"\" | contains(\"open UDP port 64000\"))"
		eventually 30 state "[.agents[] | select(.overlays[0].state.error // \"\" | contains(\"reaches no node\")).ip] == [\"192.168.65.112\"]"
		in_node a2 nft delete table ip provider
		eventually 30 state "all(.agents[].overlays[].state; .status == \"STATUS_OK\")"
	'
	test_case 'only public keys leave a node' '
		key=$WORK/state/a1/identity/wireguard.key
		[ "$(stat -c %a "$key")" = 600 ]
		state ".encryption.public_keys.\"192.168.65.111\" == \"$(wg pubkey <"$key")\""
		not grep -rlF -D skip -f "$key" "$WORK/state/m1" "$WORK/state/a2"
	'
	test_case 'a new key replaces the old one, and a restarted lb removes peers that it does not know' '
		in_node a2 wg set dcos-wg peer "$(wg genkey | wg pubkey)"
		old=$(in_node a2 wg show dcos-wg public-key)
		rm "$WORK/state/a2/identity/wireguard.key"
		kill -9 "$(pid_of a2 lb)"
		replaced() { ! in_node a1 wg show dcos-wg peers | grep -F "$old" && peers a1 2 && peers a2 2; }
		eventually 20 replaced
		eventually 20 reaches $two
	'
	test_case 'a node that leaves is no peer any more, and packets for it go nowhere' '
		dcos node decommission --yes "$(dcos node --json | jq -er ".[] | select(.hostname == \"192.168.65.112\").id")"
		eventually 20 peers a1 1
		capture not fetch $two secret 1
		nothing_in_plain
	'
	export device=dcos-wg
else
	test_case 'a kernel without WireGuard blocks the overlay and says so' '
		restart_master on
		eventually 30 has a1 dcos-no-wg
		eventually 20 not has a1 vtep1024
		capture not fetch $two secret 0.5
		nothing_in_plain
		in_node a1 ip route get "${two6//[][]/}" | grep "dev dcos-no-wg"
		eventually 20 eval "! ip route | grep ^9[.]"           # the machine around the cluster is no node
		eventually 20 state "all(.agents[].overlays[].state; .status == \"STATUS_FAILED\" and (.error | contains(\"no WireGuard\")))"
		says a1 encryption "required, but this kernel has no WireGuard"
		grep -r "the overlay cannot be encrypted.*this kernel has no WireGuard.*modprobe wireguard" "$WORK/state/a1" --include "*.log"
		eventually 20 reaches $one
	'
	export device=dcos-no-wg
fi

test_case 'a master without the flag keeps the encryption; "off" ends it' '
	restart_master ""
	eventually 30 state ".encryption.enabled and (.agents | length) == 3"
	has a1 $device
	restart_master off
	eventually 30 has a1 vtep1024
	eventually 10 not has a1 $device
	no_rules() { ! in_node a1 ip rule | grep 64000; }
	eventually 10 no_rules
	eventually 20 in_node m1 curl -sSf -m 3 "http://$one:8000/secret"
'

test_case 'the machine around a local cluster gets routes to a network that is added later' '
	routed() { ip route | grep "^$1.* via 192.168.65.111 "; }
	eventually 20 routed "9\."
	echo "overlay-networks = dcos=9.0.0.0/8,lab=10.64.0.0/16" >"$WORK/master.conf"
	kill -9 "$(pid_of m1 master)"
	eventually 30 routed "10\.64\."
'
