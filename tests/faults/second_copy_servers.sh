#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers run a Compose project with SQLite and uploads, and nobody types a command for the loss of one.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/lib/second_copy.sh
export SERVERS_HAVE_LOOPS=1
e2e_before_end() { outside_end; }

has_three_voters() { [ "$(type_in dcos-node master members | grep -cE 'voter +(leader|follower)')" = 3 ]; }
inside() { COMMAND_SECONDS=20 dcos compose exec -T "$@" </dev/null; }
has_rows_beyond() { [ "$(inside db python3 /ledger.py check /rows/db)" -gt "$1" ]; }
has_left() { server_of /shop/db | grep -vx "$1" && server_of /shop/web | grep -vx "$1"; }
has_its_data() { # UPLOAD
	eventually 20 inside web cat "/files/$1"
	eventually 20 has_rows_beyond "$(eventually 20 inside db python3 /ledger.py check /rows/db)"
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
	eventually 10 has_three_voters
	site_points_to s1 s2 s3
	dcos volume create /shop/files --node s2
	type_in tee ledger.py <tests/lib/ledger.py >/dev/null
	type_in tee compose.yaml <<-END
		services:
		  db:
		    image: python:3.13-slim
		    command: python3 /ledger.py write /rows/db /dev/null
		    volumes: ["rows:/rows", "files:/files", "./ledger.py:/ledger.py:ro"]
		  web:
		    image: python:3.13-slim
		    command: sleep infinity
		    volumes: ["files:/files"]
		volumes: {rows: , files: }
	END
	dcos compose up -d
	refused 'install the package btrfs-progs' dcos compose protect --yes --failover
	for host in s1 s2 s3; do install_btrfs $host; done
	dcos compose protect --yes --failover
	dcos volume list
}

test_both_services_go_on_after_a_power_cut_of_the_leader_with_the_volumes() {
	[ "$(leader)" = s2 ] || type_in dcos-node master transfer s2
	eventually 10 inside web touch /files/before-the-cut
	copy_catches_up /shop/rows
	server_cut s2
	eventually 30 has_left s2
	has_its_data before-the-cut
	server s2
	copy_catches_up /shop/rows
}

test_a_reboot_of_their_server_switches_them_over() {
	host=$(server_of /shop/db)
	leave "$host"
	eventually 30 has_three_voters
	eventually 10 inside web touch /files/before-the-reboot
	dcos node reboot "$host" --yes
	dcos node reboot status --wait
	has_left "$host"
	has_its_data before-the-reboot
	copy_catches_up /shop/rows
}

test_a_plain_poweroff_sends_the_last_writes() {
	host=$(server_of /shop/db)
	leave "$host"
	eventually 30 has_three_voters
	copy_catches_up /shop/rows
	inside web touch /files/before-the-poweroff
	on "$host" systemctl poweroff || true # the shutdown may end the command itself
	eventually 40 has_left "$host"
	has_its_data before-the-poweroff
}

test_down_and_uninstall_leave_nothing_mounted() {
	host=$(server_of /shop/db)
	dcos compose down -v
	dcos volume show --json /shop/files | jq -e 'all(.state != "READY")'
	on "$host" dcos-node uninstall --purge --yes --force
	not on "$host" grep btrfs /proc/mounts
}

run_tests
