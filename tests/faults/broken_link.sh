#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two nodes cannot reach each other, and both still reach the leader.
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/problems.sh
exec </dev/null
e2e_cluster=1

links_are() { # JSON
	problems
	json "[.problems[] | select(.code == \"link-broken\") | [.object, (.cause | scan(\"[0-9.]+:5051\"))]] | sort == $1"
}

web_reaches_db() { dcos compose -p shop exec -T web busybox timeout 5 wget -qO- http://db/page; }
has_detour() { nsenter --net="$WORK/state/$1/netns" ip -4 neigh show dev vtep1024 | cut -d' ' -f3 | sort | uniq -d | grep .; }

test_status_names_the_pair_but_no_dead_node_and_no_hung_agent() {
	start_cluster --agents 4 --public-agents 0
	push_box
	dcos volume create /shop/rows --node a1
	dcos volume create /shop/files --node a2
	project shop <<END
services:
  db: {image: $BOX, init: true, volumes: ["rows:/data"], command: "sh -c 'echo row >/data/page; exec httpd -f -h /data'"}
  web: {image: $BOX, init: true, volumes: ["files:/data"]}
volumes: {rows: , files: }
END
	up
	dcos-node status --json --state-dir "$WORK/state" | jq -e '.processes[] | select(.node == "a4" and .role == "agent").pid' >"$WORK/hung"
	kill -STOP "$(<"$WORK/hung")"
	cut_off a3
	eventually 15 listed node-disconnected 114
	ended link-broken
	nft 'table bridge pair { chain frames { type filter hook forward priority 0;
		iifname { "dcos0-a1", "dcos0-a2" } oifname { "dcos0-a1", "dcos0-a2" } tcp dport 5051 drop; }; }'
	eventually 20 links_are '[["192.168.65.111", "192.168.65.112:5051"], ["192.168.65.112", "192.168.65.111:5051"]]'
}

test_containers_take_a_detour_only_if_the_overlay_is_cut_too() {
	not has_detour a1
	nft add rule bridge pair frames iifname dcos0-a1 oifname dcos0-a2 drop
	eventually 10 web_reaches_db
	has_detour a1
	nft add rule bridge pair frames iifname dcos0-a2 oifname dcos0-a1 drop
	eventually 10 web_reaches_db
}

test_a_detour_that_carries_nothing_ends_although_the_agents_port_stays_blocked() {
	nsenter --net="$WORK/state/m1/netns" nft 'table ip relay { chain packets { type filter hook forward priority 0; policy drop; }; }'
	nft insert rule bridge pair frames udp dport 64000 accept
	nft insert rule bridge pair frames ether type arp accept
	eventually 20 web_reaches_db
	not has_detour a1
}

test_the_problem_ends_with_its_cause() {
	nft delete table bridge pair
	kill -CONT "$(<"$WORK/hung")"
	reconnect a3
	eventually 15 ended link-broken
	eventually 10 not has_detour a1
	eventually 15 dcos status
}

blocked_are() { # CAUSE NODES
	problems
	json "[.problems[] | select(.code == \"tunnel-blocked\" and (.cause | endswith(\"$1\"))).object[-3:]] | sort | join(\" \") == \"$2\""
}
drop_between_a1_and_a2() { # CONDITION
	nft "table bridge pair { chain frames { type filter hook forward priority 0; iifname dcos0-a1 oifname dcos0-a2 $1 drop; }; }"
}

test_a_link_counts_only_if_the_overlay_carries_full_packets() {
	drop_between_a1_and_a2 'udp dport 64000'
	eventually 15 blocked_are 'the tunnel carries nothing' '111 112'
	ended link-broken
	nft delete table bridge pair
	drop_between_a1_and_a2 'ip length gt 1400'
	eventually 15 blocked_are 'the network drops large packets' '111 112'
	nft delete table bridge pair
	eventually 15 dcos status
}

test_neither_filtered_pings_nor_a_node_without_a_tunnel_is_a_blocked_link() {
	nsenter --net="$WORK/state/a2/netns" sysctl net.ipv4.icmp_echo_ignore_all=1
	signal STOP '.node == "a3" and .role == "lb"'
	trap "signal CONT '.node == \"a3\" and .role == \"lb\"'" EXIT
	nsenter --net="$WORK/state/a3/netns" ip link delete vtep1024
	for _ in {1..25}; do ended tunnel-blocked; done # nothing may happen, so there is no event to wait for
}

run_tests
