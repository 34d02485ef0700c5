#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers run the tutorial's database protected, and nobody types a command for the loss of one.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
e2e_before_end() { outside_end; }

has_three_voters() { [ "$(type_in dcos-node master members | grep -cE 'voter +(leader|follower)')" = 3 ]; }
is_in_sync() { dcos volume list | grep 'standby .*in sync'; }
sql() { COMMAND_SECONDS=20 dcos compose exec -T db psql -XqAt -v ON_ERROR_STOP=1 -h db -U shop -c "$1" </dev/null; }
has_orders() { [ "$(sql 'SELECT array_agg(id ORDER BY id) FROM orders')" = "$1" ]; }

test_a_database_is_protected_on_three_servers() {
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
	type_in tee compose.yaml <<-END
		services:
		  db:
		    image: $(jq -r .assets.container.docker.image roles/master/cosmos/catalogue/postgresql/*/resource.json | tail -1)
		    environment: {POSTGRES_USER: shop, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret, PGPASSWORD: secret, PGDATA: /var/lib/postgresql/data}
		    volumes: ["data:/var/lib/postgresql/data"]
		    restart: always
		volumes: {data: }
	END
	dcos compose up -d
	eventually 20 sql 'CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY)'
	dcos compose protect --yes
	dcos volume list
}

test_commits_go_on_after_a_power_cut_of_the_leader_with_the_database() {
	[ "$(leader)" = s2 ] || type_in dcos-node master transfer s2
	eventually 10 is_in_sync
	eventually 10 sql 'INSERT INTO orders VALUES (1) ON CONFLICT DO NOTHING'
	server_cut s2
	eventually 20 sql 'INSERT INTO orders VALUES (2) ON CONFLICT DO NOTHING'
	has_orders '{1,2}'
	database_is_sound shop
	server s2
	eventually 30 is_in_sync
}

test_a_reboot_of_its_server_switches_the_database_over() {
	host=$(server_of /shop/db)
	leave "$host"
	eventually 30 has_three_voters
	dcos node reboot "$host" --yes | tee "$WORK/plan"
	grep 'switches over to its standby' "$WORK/plan"
	dcos node reboot status --wait
	[ "$(server_of /shop/db)" != "$host" ]
	eventually 30 is_in_sync
	has_orders '{1,2}'
	database_is_sound shop
}

run_tests
