#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Installed servers and their copies: a clone, a disk that is put back, and a backup that is restored beside production.
# Each remedy is run as it is printed.
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

join() { on s1 dcos-node install token server | on "$1" dcos-node install server --masters "$(private_ip s1)" --join -; }
members() { on s1 dcos-node master members --json; }
three_vote() { members | jq -e '[.members[] | select(.role == "voter" and .lag == 0).ip] | sort == ["10.9.0.11", "10.9.0.12", "10.9.0.13"]'; }
has_problem() { { on s1 dcos status --json || true; } | jq -e --arg code "$1" 'any(.code == $code)'; }
has_file() { on s1 dcos volume export "$1" - | tar -t | grep README.md; }

test_three_servers() {
	for name in s1 s2 s3; do server $name; done
	on s1 dcos-node install server
	join s2
	join s3
	eventually 10 three_vote
	tar -c README.md | on s1 dcos volume import --node s2 /shop/files -
}

test_a_server_whose_disk_was_put_back_catches_up() {
	server_cut s3
	server_copy "$SERVERS/s3" "$WORK/snapshot"
	server s3
	on s1 dcos marathon app add <<<'{"id": "/later", "cmd": "true", "instances": 0}'
	eventually 10 three_vote
	server_cut s3
	server_copy "$WORK/snapshot" "$SERVERS/s3"
	server s3
	eventually 10 three_vote
	eventually 10 on s3 dcos marathon app show /later
	eventually 20 on s1 dcos status
}

test_a_clone_leaves_its_original_alone() {
	server_make_disk s4
	server_copy "$WORK/snapshot" "$SERVERS/s4"
	server s4
	refused 'this machine is a copy of 10.9.0.13' on s4 dcos-node install
	# Not even the original's absence lets the clone in.
	server_cut s3
	on s4 systemctl stop dcos.target
	on s4 systemctl start --no-block dcos.target
	eventually 10 on s4 sh -c '[ "$(grep -c "this master stays idle" /var/lib/dcos/master.log)" -ge 2 ]'
	refused 'run `dcos-node uninstall --purge` here' on s4 dcos-node services
	server s3
	eventually 10 three_vote
	on s4 dcos-node uninstall --purge --yes | tee "$WORK/said"
	grep 'is a copy of 10.9.0.13, which stays a master' "$WORK/said"
	three_vote
	eventually 20 on s1 dcos status
}

test_a_clone_that_is_wiped_while_its_original_is_off_removes_no_master() {
	server_cut s4
	server_copy "$WORK/snapshot" "$SERVERS/s4"
	server_cut s3
	server s4
	on s4 dcos-node uninstall --purge --yes | tee "$WORK/said"
	server s3
	eventually 10 three_vote
	grep 'lacks the address 10.9.0.13' "$WORK/said"
	eventually 20 on s1 dcos status
}

test_a_server_without_its_master_is_a_problem_until_it_has_joined_again() {
	on s1 dcos-node master remove --yes s2
	eventually 30 has_problem master-removed
	join s2
	eventually 10 three_vote
	eventually 30 on s1 dcos status
	has_file /shop/files
}

test_a_server_that_was_given_up_joins_again() {
	# The agent learns of its removal only during the installation.
	on s3 systemctl stop dcos-mesos-slave
	on s1 dcos node decommission --yes 10.9.0.13
	on s1 dcos-node master remove --yes s3
	eventually 10 on s3 test -e /var/lib/dcos/master/excluded
	join s3
	eventually 10 three_vote
	on s1 dcos node list --json | jq -e 'map(select(.ip == "10.9.0.13" and .type == "agent")) | length == 1'
	eventually 30 on s1 dcos status
}

test_a_server_that_was_given_up_before_it_had_any_state_joins_again() {
	server_cut s3
	# This is its disk if the power fails just after its admission.
	find "$SERVERS/s3/var/lib/dcos/master" -mindepth 1 -delete
	on s1 dcos node decommission --yes 10.9.0.13
	on s1 dcos-node master remove --yes s3
	server_switch_on s3
	eventually 20 on s3 test -e /var/lib/dcos/master/excluded
	join s3
	eventually 10 three_vote
	eventually 30 on s1 dcos status
}

test_a_backup_that_is_restored_nearby_stays_apart_from_production() {
	on s1 dcos backup schedule --store s1:/root/saved --passphrase-file passphrase --now
	on s1 tar -c saved passphrase | on s4 tar -x
	on s4 nft 'table ip watch { chain out { type filter hook output priority 0; ip daddr 10.9.0.11-10.9.0.13 counter; }; }'
	on s4 dcos-node install server --node drill --restore /root/saved --passphrase-file passphrase
	on s4 dcos backup restore --store /root/saved --yes
	on s4 dcos volume export /shop/files - | tar -t | grep README.md
	on s4 nft list table ip watch | grep 'packets 0 '
	on s1 dcos node list --json | jq -e 'all(.ip != "10.9.0.14")'
	on s1 dcos status
}

test_a_rehearsal_at_a_dead_masters_address_leaves_production_alone() {
	on s4 dcos-node uninstall --purge --yes
	server_cut s3
	server_cut s4
	server_readdress s4 private 10.9.0.13
	server s4
	on s4 dcos-node install server --restore /root/saved --passphrase-file passphrase --rehearse
	on s4 nft 'table ip dials { chain in { type filter hook input priority 0; iifname eth1 tcp dport 5060 tcp flags == syn counter; }; }'
	eventually 30 on s4 sh -c 'nft list table ip dials | grep -E "packets [2-9][0-9]"'
	on s1 dcos marathon app add <<<'{"id": "/still", "cmd": "true", "instances": 0}'
	for name in s1 s2; do on $name test ! -e /var/lib/dcos/master/excluded; done
}

run_tests
