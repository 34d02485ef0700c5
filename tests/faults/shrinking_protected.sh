#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three servers with a protected project and its backups shrink to one, and each step leaves what growing would have left.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
export SERVERS_HAVE_LOOPS=1
e2e_before_end() { outside_end; }

voters() { type_in dcos-node master members --json | jq -r '.members[] | select(.role == "voter").name'; }
has_voters() { [ "$(voters | wc -l)" = "$1" ]; }
inside() { COMMAND_SECONDS=20 dcos compose exec -T "$@" </dev/null; }
sql() { inside db psql -XqAt -v ON_ERROR_STOP=1 -h db -U shop -c "$1"; }
drain() { dcos node drain --decommission --wait "$(private_ip "$1")"; }

retire() { # SERVER
	eventually 20 sql "CREATE TABLE IF NOT EXISTS before_$1 ()"
	eventually 20 inside web touch "/files/before_$1"
	leave "$1"
	# shellcheck disable=SC2046
	site_points_to $(others "$1")
	dcos backup schedule --store "$(servers | tail -1):/var/backups/dcos"
	dcos backup create
	drain "$1"
	on "$1" dcos-node uninstall
	server_cut "$1"
	eventually 30 dcos status
	eventually 10 sql "INSERT INTO before_$1 DEFAULT VALUES"
	eventually 10 inside web cat "/files/before_$1"
}

test_a_project_is_protected_on_three_servers() {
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
	for host in s1 s2 s3; do install_btrfs $host; done
	eventually 10 has_voters 3
	for volume in data files; do dcos volume create /shop/$volume --node s1; done
	type_in tee compose.yaml <<-END
		services:
		  db:
		    image: $(jq -r .assets.container.docker.image roles/master/cosmos/catalogue/postgresql/*/resource.json | tail -1)
		    environment: {POSTGRES_USER: shop, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret, PGPASSWORD: secret, PGDATA: /var/lib/postgresql/data}
		    volumes: ["data:/var/lib/postgresql/data"]
		  web: {image: "python:3.13-slim", init: true, command: sleep infinity, volumes: ["files:/files"]}
		volumes: {data: , files: }
	END
	dcos compose up -d
	eventually 20 sql 'SELECT 1'
	dcos backup schedule --store s1:/var/backups/dcos --passphrase-file /root/passphrase
	dcos compose protect --yes --failover
}

test_the_server_with_all_data_retires_and_one_of_the_others_votes() {
	refused 'dcos backup schedule --store' drain s1
	retire s1
	has_voters 1
	dcos volume list | grep 'standby .*following'
}

test_the_voter_retires_and_the_last_server_works_after_a_reboot() {
	retire "$(voters)"
	server_reboot "$(servers)"
	eventually 20 sql 'INSERT INTO before_s1 DEFAULT VALUES'
	eventually 20 inside web cat /files/before_s1
	dcos backup create
	eventually 20 dcos status
}

run_tests
