#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The networks of groups: names and stable addresses for all ports, and who reaches whom.
. tests/lib/e2e.sh
. tests/lib/group_networks.sh

e2e_cluster=1
: >"$WORK/agent.conf"
start_cluster --agents 2 --public-agents 0 --role-flag agent.cgroups-enable-cfs=false \
	--role-flag "agent.config=$WORK/agent.conf" >/dev/null

app() { # ID AGENT NETWORKS [FIELDS]
	jq -n --arg cmd "$teller" "{id: \"$1\", cmd: \$cmd, cpus: 0.05, mem: 32,
		constraints: [[\"hostname\", \"LIKE\", \"192.168.65.11$2\"]],
		networks: [$3 | {mode: \"container\"} + .]} + ${4:-null}"
}
add() { app "$@" | dcos marathon app add --wait; }
ports() { echo "{container: {type: \"MESOS\", portMappings: [$1]}}"; }
address() { dcos task exec "$1" getent ahostsv4 "$2" | awk '/STREAM/ { print $1 }'; }
pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq ".processes[] | select(.node == \"$1\" and .role == \"$2\").pid"; }
pid_in() { lsns -n -o NS,PID -t net | awk -v ns="$(dcos task exec "$1" stat -Lc %i /proc/self/ns/net)" '$1 == ns { print $2 }'; }
has_file() { dcos task exec "$1" cat "$2" | grep -- "$3"; }

test_a_name_leads_to_every_port_on_any_node_and_keeps_the_sender() {
	add /shop/db 2 '{name: "/shop/back", labels: {aliases: "My_DB, db.local", reach: "none"}}' \
		"$(ports '{containerPort: 7000}') + {healthChecks: [{protocol: \"TCP\"}]}"
	add /shop/web 1 '{name: "/shop/front"}, {name: "/shop/back"}' \
		"$(ports '{containerPort: 7000, hostPort: 7100},
			{containerPort: 7001, labels: {PUBLISH_TO: "/bank", VIP_0: "/shop/web:80"}}')"
	add /shop/proxy 1 '{name: "/shop/front"}'
	for to in db:7000 db:7001 my_db:7000 db.local:7000; do
		eventually 5 asks shop_web $to "^/shop/db .* $(ip_of /shop/web)$"
	done
	asks shop_proxy web:7000 "^/shop/web .* $(ip_of /shop/proxy)$"
	[ "$(address shop_web web)" = "$(ip_of /shop/web)" ]
	[ "$(dcos task exec shop_web dig +short @127.0.0.11 db)" = "$(address shop_web db)" ]
	[ "$(dcos task exec shop_web dig +short +tcp tasks.db)" = "$(ip_of /shop/db)" ]
}

test_the_first_connection_of_a_job_succeeds() {
	jq -n '{id: "shop.migrate", run: {cpus: 0.05, mem: 32, disk: 0, networks: [{name: "/shop/back"}],
		cmd: "echo | socat -t 9 - TCP4:db:7000 >said 2>&1; exec sleep 1000"}}' | dcos job add /dev/stdin
	dcos job run shop.migrate
	eventually 5 has_file shop_migrate said ^/shop/db
}

test_other_networks_have_their_own_names_and_get_only_what_is_published() {
	add /bank/db 2 '{name: "/bank/default"}'
	add /plain 1 '{name: "dcos6"}'
	[ "$(address bank_db db)" = "$(ip_of /bank/db)" ]
	not address shop_proxy db
	asks bank_db shopweb.marathon.l4lb.thisdcos.directory:80 ^/shop/web
	is_kept_from bank_db "$(ip_of /shop/db):7000" "$(ip_of /shop/web):7000" "$(address shop_web db):7000"
	is_kept_from shop_proxy "$(ip_of /shop/db):7000"
	is_kept_from plain "$(ip_of /shop/db):7000" "$(ip_of /shop/web):7001"
}

test_nodes_reach_the_tasks_and_a_closed_network_reaches_no_node() {
	echo | in_node m1 socat -t 9 - "TCP4:$(ip_of /shop/db):7000" | grep ^/shop/db
	echo | socat -t 9 - TCP4:192.168.65.111:7100 | grep ^/shop/web
	echo | in_node a1 socat -t 9 - TCP4:127.0.0.1:7100 | grep ^/shop/web
	asks shop_web 192.168.65.111:7100 ^/shop/web
	asks shop_web "$(ip_of /plain):7000" ^/plain
	is_kept_from shop_db 192.168.65.112:5051 192.168.65.90:80 "$(ip_of /plain):7000"
}

test_the_address_outlasts_a_restart_also_for_a_udp_socket() {
	before=$(address shop_web db)
	add /shop/sender 1 '{name: "/shop/back"}' \
		'{cmd: "while :; do echo | socat -t 0.3 - UDP4:db:7000,sp=7002 >>said; done"}'
	eventually 5 has_file shop_sender said "^/shop/db $(ip_of /shop/db) "
	dcos marathon app restart --wait /shop/db
	asks shop_web "$before:7000" "^/shop/db $(ip_of /shop/db) "
	eventually 5 has_file shop_sender said "^/shop/db $(ip_of /shop/db) "
	dcos marathon app remove /shop/sender
}

test_connections_are_spread_over_the_instances() {
	dcos marathon app update --wait /shop/db instances=2
	# shellcheck disable=SC2016
	dcos task exec shop_web sh -c 'for _ in $(seq 30); do echo | socat -t 9 - TCP4:db:7000; done' >"$WORK/said"
	[ "$(sort -u "$WORK/said" | wc -l) $(wc -l <"$WORK/said")" = "2 30" ]
}

test_a_neighbour_of_the_node_reaches_only_mapped_ports() {
	web=$(ip_of /shop/web)
	ip address add 192.168.65.7/32 dev dcos0
	echo | socat -t 9 - "TCP4:$web:7000,bind=192.168.65.1" | grep ^/shop/web
	echo | socat -t 9 - TCP4:192.168.65.111:7100,bind=192.168.65.7 | grep ^/shop/web
	not socat - "TCP4:$web:7000,bind=192.168.65.7,connect-timeout=0.7" </dev/null 2>"$WORK/said"
	grep 'timed out' "$WORK/said"
	ip address del 192.168.65.7/32 dev dcos0
}

test_a_member_cannot_write_into_the_flow_of_another() {
	web=$(ip_of /shop/web)
	send() { echo "$1" | nsenter -n -t "$(pid_in "$1")" socat - "UDP4:192.168.65.111:7300,bind=$web:7005,transparent"; }
	is_echoed() { send "$1" | grep "$1"; }
	# Unlike socat, this server survives an echo that comes too late for its client.
	nsenter --net="$WORK/state/a1/netns" python3 -uc 'import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("192.168.65.111", 7300))
while True:
    data, sender = s.recvfrom(99)
    print(data)
    s.sendto(data, sender)' >"$WORK/heard" &
	eventually 5 is_echoed shop_web
	send shop_proxy
	eventually 5 is_echoed shop_web
	kill $!
	not grep shop_proxy "$WORK/heard"
}

test_without_the_rules_a_member_reaches_nobody() {
	agent=$(pid_of a1 agent)
	member=$(pid_in shop_proxy)
	targets=("$(ip_of /shop/web):7000" "$(ip_of /plain):7000" 192.168.65.111:1050)
	connects() { nsenter -n -t "$member" socat -u /dev/null "TCP4:$1,connect-timeout=0.5"; }
	for to in "${targets[@]}"; do eventually 5 connects "$to"; done
	kill -STOP "$agent"
	in_node a1 nft flush ruleset
	for to in "${targets[@]}"; do not connects "$to"; done
	kill -CONT "$agent"
	for to in "${targets[@]}"; do eventually 5 connects "$to"; done
}

test_a_created_network_outlasts_its_members_and_can_be_internal() {
	dcos network create --internal /shop/vault
	dcos network create --internal shop/vault
	not dcos network create /shop/vault
	not dcos network create --internal /shop/front
	for name in / /Shop/a '/shop/a b' /shop/-a; do not dcos network create "$name"; done
	expect 422 PUT /dcos/v1/networks/shop/a '{"internal": "yes"}'
	add /shop/safe 1 '{name: "/shop/vault"}'
	is_kept_from shop_safe 192.168.65.111:5051
	dcos network show /shop/vault | grep '^/shop/safe  *app .* none'
	dcos network show /shop/back | grep '^shop.migrate  *job'
	not dcos network remove /shop/vault
	dcos marathon app remove --wait /shop/safe
	dcos network list | grep '^/shop/vault  *0  *yes'
	dcos network remove /shop/vault
	dcos network list --json | jq -e 'map(.name) | sort == ["/bank/default", "/shop/back", "/shop/front"]'
}

test_the_outside_has_sites_on_floating_addresses_but_no_foreign_containers() {
	add /shop/crawler 1 '{name: "/shop/front", labels: {reach: "outside"}}'
	ip link add foreign type veth peer docker0 netns "$(pid_of a1 agent)"
	ip address add 172.17.0.2/24 dev foreign
	ip link set foreign up
	in_node a1 ip -b - <<-END
		address add 172.17.0.1/24 dev docker0
		link set docker0 up
		address add 203.0.113.9/32 dev lo
	END
	socat TCP4-LISTEN:7400,fork 'SYSTEM:read -r _; echo foreign' &
	foreign=$!
	nsenter --net="$WORK/state/a1/netns" socat TCP4-LISTEN:80,fork 'SYSTEM:read -r _; echo site' &
	eventually 5 asks shop_proxy 172.17.0.2:7400 foreign
	eventually 5 asks shop_crawler 203.0.113.9:80 site
	is_kept_from shop_crawler 172.17.0.2:7400 203.0.113.9:1050
	kill $foreign $!
	ip link del foreign
}

service() { # NAME AGENT [FIELDS]: as `dcos compose` defines it
	add "/blog/$1" "$2" '{name: "/blog/default"}' "{labels: {DCOS_COMPOSE_PROJECT: \"blog\", DCOS_COMPOSE_SERVICE: \"$1\"}} + ${3:-null}"
}

test_a_project_has_private_addresses_and_the_names_of_docker() {
	service web 1
	service db 2
	db=$(address blog_web db)
	[[ "$db $(ip_of /blog/db)" == 10.23[6-9].*\ 10.232.* ]]
	eventually 5 asks blog_db web:7000 "^/blog/web .* $db$"
	[ "$(address blog_web blog-db-1) $(address blog_web db.blog_default)" = "$db $db" ]
	[ "$(dcos task exec blog_web dig +short -x "$db")" = blog-db-1.blog_default. ]
	echo | in_node a1 socat -t 9 - "TCP4:$(ip_of /blog/db):7000" | grep ' 10\.232\.[0-9]*\.1$' # as the edge does
}

# 169.254.77.1 and 9.9.9.9 are addresses of this test's own namespace.
test_a_project_reaches_only_what_is_meant_for_it() {
	ip address add 169.254.77.1/32 dev dcos0 scope host
	ip address add 9.9.9.9/32 dev dcos0
	socat TCP4-LISTEN:7401,fork 'SYSTEM:read -r _; echo beyond $SOCAT_PEERADDR' &
	for group in blog bank; do
		app /$group/cache 2 '{mode: "container/bridge"}' "$(ports "{containerPort: 7000, labels: {VIP_0: \"/$group/cache:80\"}}")" |
			dcos marathon app add
	done
	add /bank/site 2 '{name: "/bank/default"}' "$(ports '{containerPort: 7000, publish: ["7200"]}')"
	eventually 10 asks blog_web blogcache.marathon.l4lb.thisdcos.directory:80 ^/blog/cache
	eventually 10 asks blog_web 192.168.65.111:7200 '^/bank/site .* 44\.128\.'
	asks blog_web 9.9.9.9:7401 'beyond 192.168.65.111'
	asks plain 9.9.9.9:7401 'beyond 192.168.65.111'
	asks shop_proxy 169.254.77.1:7401 beyond
	eventually 10 asks shop_proxy bankcache.marathon.l4lb.thisdcos.directory:80 ^/bank/cache
	is_kept_from blog_web 192.168.65.111:1050 192.168.65.90:8080 169.254.77.1:7401 "$(ip_of /plain):7000" \
		bankcache.marathon.l4lb.thisdcos.directory:80
	kill $!
}

# The nodes' own programs have 7201 on a2, 7202 on a1, and 7203 where the app does not publish it.
test_a_published_number_does_not_open_a_program_of_a_node() {
	local own=() place
	for place in a2:7201 a1:7202 a1:7203; do
		nsenter --net="$WORK/state/${place%:*}/netns" socat "TCP4-LISTEN:${place#*:},fork" 'SYSTEM:read -r _; echo hidden' &
		own+=($!)
		eventually 5 asks shop_proxy "192.168.65.11${place#a}" hidden
	done
	add /bank/rival 2 '{name: "/bank/default"}' \
		"$(ports '{containerPort: 7000, publish: ["7201", "7202", "7203"], labels: {PUBLISH_LOCAL: "7203"}}')"
	for place in 111:7201 112:7201 112:7203; do
		eventually 10 asks blog_web 192.168.65.$place '^/bank/rival .* 44\.128\.'
	done
	is_kept_from blog_web 192.168.65.111:7202 192.168.65.111:7203
	asks shop_proxy 192.168.65.112:7201 hidden
	kill "${own[@]}"
	dcos marathon group remove /blog
}

test_a_visitor_of_a_host_port_does_not_look_like_a_node() {
	is_visitor() { echo | socat -t 1 - "$1" | grep ' 44\.128\.'; }
	in_node a1 sysctl -w net.ipv4.conf.all.rp_filter=1
	app /bridged 2 '{mode: "container/bridge"}' "$(ports '{containerPort: 7000, protocol: "udp,tcp", publish: ["7210"]}')" |
		dcos marathon app add
	add /hosted 2 '{mode: "host"}' '{requirePorts: true, portDefinitions: [{port: 7001, publish: ["7211"]}]}'
	for to in TCP4:192.168.65.{111:7210,111:7211,112:7211} UDP4:192.168.65.111:7210; do
		eventually 10 is_visitor "$to"
	done
	in_node a1 sysctl -w net.ipv4.conf.all.rp_filter=0
	dcos marathon app remove --force /bridged
	dcos marathon app remove /hosted
}

test_the_rules_can_be_saved_and_return_after_a_flush() {
	in_node a1 nft list table ip dcos-m--groups >"$WORK/rules"
	unshare -n nft -f "$WORK/rules"
	in_node a1 nft flush ruleset
	eventually 10 asks shop_web db:7000 ^/shop/db
	is_kept_from plain "$(ip_of /shop/web):7000"
}

# That is the default on the installed machines of a new cluster.
test_with_host_ports_from_no_container_can_be_routed_to() {
	connects() { socat -u /dev/null "TCP4:$1,connect-timeout=0.7"; }
	eventually 5 connects "$(ip_of /plain):7000"
	echo 'host-ports-from = 0.0.0.0/0' >"$WORK/agent.conf"
	kill -9 "$(pid_of a1 agent)"
	is_guarded() { in_node a1 nft list table ip6 dcos-forward | grep '"m-\*" drop'; }
	eventually 10 is_guarded
	not connects "$(ip_of /plain):7000"
	not connects "$(ip_of /shop/web):7000"
	eventually 5 connects 192.168.65.111:7100
	asks bank_db "$(ip_of /plain):7000" ^/plain
}

test_packets_fit_an_uplink_that_is_thinner_than_the_nodes_network() {
	printf '%s\n' 'link add thin mtu 1400 up type bridge' 'route replace default dev thin' | in_node a2 ip -b -
	kill -9 "$(pid_of a2 lb)"
	eventually 10 grep '"mtu":1400' "$WORK/state/a2/networks/dcos.groups.conflist"
	add /shop/thin 2 '{name: "/shop/back"}'
	dcos task exec shop_thin ip route | grep '^default.*mtu 1400'
}

test_a_wrong_definition_is_refused_with_its_cause() {
	while IFS='|' read -r networks cause; do
		app /shop/bad 1 "$networks" | not dcos marathon app add 2>"$WORK/said"
		grep "$cause" "$WORK/said"
	done <<-'END'
		{name: "/shop/a"}, {name: "dcos"}|cannot be combined
		{name: "/shop/../bank/a"}|is not in a group
		{name: "/shop/a", labels: {reach: "all"}}|must be none
		{name: "/shop/a", labels: {aliases: "a b"}}|no host name
		{name: "/shop/a", labels: {aliases: ("a," * 17)}}|more than 16
	END
}

run_tests
