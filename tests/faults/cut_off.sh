#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers run the tutorial's shop, and lose their private network while visitors still reach them.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
e2e_before_end() { outside_end; }

ask() { curl -sSf -m 20 --cacert "$WORK/authority.pem" --resolve "$SITE:443:$(public_ip "$1")" "https://$SITE$2" "${@:3}"; }
cut_off() { ip link set "$1-private" nomaster; }
repair() { ip link set "$1-private" master private; }
is_closed() { refused 'Failed to connect' curl -sS -m 5 "http://$(public_ip "$1")/_dcos/ready"; }
is_ready() { curl -sSf -m 5 "http://$(public_ip "$1")/_dcos/ready"; }
problem() { dcos status --json | jq -er --arg code "$1" ".[] | select(.code == \$code) | $2"; }
has_three_voters() { [ "$(type_in dcos-node master members | grep -cE 'voter +(leader|follower)')" = 3 ]; }
lead_from() { [ "$(leader)" = "$1" ] || type_in dcos-node master transfer "$1"; }
times_aside() { on "$1" grep -c 'stepping aside' /var/lib/dcos/agent.log || true; }

# The time is printed, not judged: a loaded machine may need more than 10 seconds.
steps_aside() { # SERVER
	local start=$SECONDS
	eventually 10 is_closed "$1"
	echo "$1 closed after $((SECONDS - start)) s" >>"$WORK/figures"
}

test_the_shop_runs_on_three_servers() {
	start_internet
	start_mirror
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install
	rent s2
	rent s3
	for host in s2 s3; do
		on s1 dcos-node install token server | on $host dcos-node install server --masters "$(private_ip s1)" --join - "${OWN_SERVICES[@]}"
	done
	site_points_to s1 s2 s3
	eventually 10 has_three_voters
	dcos volume create /shop/data --node s2
	type_in sed -i 's/replicas: 1/replicas: 3/' compose.yaml
	follow_tutorial 'Start the shop'
	eventually 10 ask s2 /orders/1 -X POST
	dcos backup schedule --store s3:/var/backups/dcos --passphrase-file passphrase --now
}

test_only_nodes_may_ask() {
	curl -sSk -X POST "https://$(public_ip s1)/dcos/v1/standing" | grep "Only the cluster's nodes"
}

test_a_laptop_turns_to_the_other_public_addresses() {
	dcos security org users update --password of-the-laptop admin
	command dcos cluster setup --yes --username admin --password of-the-laptop "https://$(public_ip s1)"
	on s1 curl -sSfk "https://$(private_ip s1)/exhibitor/exhibitor/v1/cluster/status" | jq -e 'all(.publicIp == null)'
	trap 'ip link set s1-public master public' EXIT
	ip link set s1-public nomaster
	command dcos compose -p shop ps | grep web
}

test_the_leader_steps_aside_when_it_is_cut_off_and_comes_back() {
	leave s1
	lead_from s1
	cut_off s1
	steps_aside s1
	refused 503 on s1 curl -sSf "http://127.0.0.1:9090/_dcos/ready"
	refused 'has stepped aside' on s1 dcos status
	refused 'the cluster goes on without this server' on s1 dcos-node install --take-over --yes
	refused 'this server is cut off' on s1 dcos-node doctor | grep -E 'ok +firewall'
	eventually 10 problem node-lost '.cause | select(test("has stepped aside"))'
	problem node-lost .remedy | grep '^repair its network'
	dcos task | grep -E "$(private_ip s1) .* U "
	eventually 10 ask s3 /orders/2 -X POST
	repair s1
	eventually 10 ask s1 /orders/3 -X POST
	all_is_well
}

test_a_reboot_and_its_election_make_no_server_step_aside() {
	before=$(for host in s1 s2 s3; do times_aside $host; done)
	eventually 10 lead_from s1 # after the last cut, the leader needs some seconds to connect to s1 again
	server_reboot s1
	all_is_well
	[ "$(for host in s1 s2 s3; do times_aside $host; done)" = "$before" ]
}

test_a_cut_in_one_direction_counts_too() {
	on s1 nft 'add table ip cut; add chain ip cut in { type filter hook input priority -500; }; add rule ip cut in iif eth1 drop'
	steps_aside s1
	on s1 nft delete table ip cut
	eventually 10 is_ready s1
	all_is_well
}

test_a_server_without_lb_steps_aside_once_it_has_lost_track_of_the_site() {
	on s3 systemctl stop dcos-minuteman
	sleep 10 # nothing may happen, so there is no event to wait for
	ask s3 /
	dcos compose restart web
	eventually 10 is_closed s3
	eventually 20 on s3 sh -c 'dcos status --json | grep component-down'
	on s3 dcos-node services start
	eventually 10 ask s3 /
	all_is_well
}

test_without_a_majority_all_servers_stay_open() {
	for host in s1 s2 s3; do cut_off $host; done
	sleep 15 # nothing may happen, so there is no event to wait for
	for host in s1 s2 s3; do is_ready $host; done
	for host in s1 s2 s3; do repair $host; done
	all_is_well
}

test_visitors_of_a_site_that_runs_only_on_a_cut_off_server_are_passed_on() {
	leave s2
	visitor=$(ip -j route get "$(public_ip s1)" | jq -r '.[0].prefsrc')
	jq -n --arg node "$(private_ip s2)" --arg visitor "$visitor" \
		--arg image "$(dcos marathon app show /shop/web | jq -r .container.docker.image)" '{
		id: "/pinned", cpus: 0.1, mem: 64, cmd: "exec python3 -m http.server $PORT0", portDefinitions: [{}],
		container: {type: "MESOS", docker: {$image}}, constraints: [["hostname", "IS", $node]], unreachableStrategy: "disabled",
		labels: {HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "pinned.test", HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL: $visitor}}' |
		dcos marathon app add --wait
	pinned=(curl -sSfk -m 5 --resolve "pinned.test:443:$(public_ip s1)" https://pinned.test/)
	eventually 10 "${pinned[@]}"
	cut_off s2
	eventually 10 problem node-lost .cause
	eventually 10 "${pinned[@]}"
	refused 403 on s3 "${pinned[@]}"
	refused 503 curl -sSfk -m 5 --resolve "s2:443:$(public_ip s1)" https://s2/
	repair s2
	dcos marathon app remove --wait /pinned
	all_is_well
	dcos compose up -d --no-deps --force-recreate web # the next case needs an instance on s2
	all_is_well
}

test_the_databases_server_serves_until_a_restore_stops_it() {
	leave s2
	cut_off s2
	eventually 10 problem node-lost '.remedy | select(test("repair its network.*`dcos backup restore`"))'
	eventually 10 ask s2 /orders/4 -X POST
	dcos backup restore --yes | tee "$WORK/said"
	grep 'confirms that nothing writes to /shop/data' "$WORK/said"
	not on s2 sh -c 'cat /proc/[0-9]*/comm | grep -x postgres'
	steps_aside s2
	eventually 30 ask s1 /orders/5 -X POST
}

test_the_returned_copy_is_a_warning_that_its_remedy_ends() {
	repair s2
	eventually 20 problem volume-diverged 'select(.severity == "warning")'
	problem volume-diverged .remedy | cut -d '`' -f 2 >"$WORK/remedy"
	type_in sh -ec "$(<"$WORK/remedy")"
	dcos volume list | grep /shop/returned-
	all_is_well
	eventually 10 ask s2 /orders | grep -x 5
}

run_tests
[ ! -e "$WORK/figures" ] || sed 's/^/# /' "$WORK/figures"
