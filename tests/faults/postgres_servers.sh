#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers run the tutorial's shop with its database protected, and nobody types a command for the loss of one.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
e2e_before_end() { outside_end; }

ask() { curl -sSf -m 20 --cacert "$WORK/authority.pem" --resolve "$SITE:443:$(public_ip "$1")" "https://$SITE$2" "${@:3}"; }
has_three_voters() { [ "$(type_in dcos-node master members | grep -cE 'voter +(leader|follower)')" = 3 ]; }
is_in_sync() { dcos volume list | grep 'standby .*in sync'; }

test_the_shop_is_protected_on_three_servers() {
	start_internet
	start_mirror
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install
	for host in s2 s3; do
		rent $host
		on s1 dcos-node install token server | on $host dcos-node install server --masters "$(private_ip s1)" --join - "${OWN_SERVICES[@]}"
	done
	site_points_to s1 s2 s3
	eventually 10 has_three_voters
	dcos volume create /shop/data --node s2
	type_in sed -i 's/replicas: 1/replicas: 3/' compose.yaml
	follow_tutorial 'Start the shop'
	dcos backup schedule --store s3:/var/backups/dcos --passphrase-file passphrase
	dcos compose protect --yes
	dcos volume list
}

# The time is printed, not judged.
test_orders_go_on_after_a_power_cut_of_the_leader_with_the_database() {
	[ "$(leader)" = s2 ] || type_in dcos-node master transfer s2
	eventually 10 is_in_sync
	eventually 10 ask s1 /orders/1 -X POST
	start=$SECONDS
	server_cut s2
	eventually 20 ask s1 /orders/2 -X POST -m 2
	echo "orders go on after $((SECONDS - start)) s" >>"$WORK/figures"
	[ "$(ask s3 /orders | sort | xargs)" = '1 2' ]
	server s2
	eventually 30 is_in_sync
	all_is_well
}

test_the_primary_s_server_reboots_without_downtime_being_accepted() {
	host=$(server_of /shop/db)
	leave "$host"
	dcos node reboot "$host" --yes | tee "$WORK/plan"
	grep 'switches over to its standby' "$WORK/plan"
	dcos node reboot status --wait
	[ "$(server_of /shop/db)" != "$host" ]
	eventually 30 is_in_sync
	[ "$(ask s3 /orders | sort | xargs)" = '1 2' ]
}

run_tests
