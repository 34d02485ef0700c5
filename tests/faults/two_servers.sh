#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One server gets a new address. Then a second one joins, and takes over when the first is lost.
# alone: it boots two machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null

e2e_before_end() { servers_end; }
servers_start

FIRST=10.9.0.21
join() { on s1 dcos-node install token server | on s2 dcos-node install server --masters $FIRST --join -; }
keeps_data() { on "$1" dcos task exec keeper cat data/README.md | cmp - README.md; }
# Its roles cannot become ready before the operator has acted.
boot() {
	server_switch_on "$1"
	eventually 20 on "$1" systemctl is-active multi-user.target
	eventually 20 on "$1" systemctl is-active network-online.target
}
schedule() { on "$1" dcos backup schedule --json | jq -e "$2"; }

test_one_server_with_an_app_and_backups() {
	server s1
	on s1 dcos-node install server
	tar -c README.md | on s1 dcos volume import /keeper-data -
	on s1 dcos marathon app add --wait <<<'{"id": "/keeper", "cmd": "sleep 9999", "cpus": 0.05, "mem": 32, "user": "root",
		"container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "external": {"provider": "dcos", "name": "/keeper-data"}}]}}'
	on s1 dcos backup schedule --store /var/backups/dcos --passphrase-file passphrase --now
}

test_a_new_private_address_needs_one_command() {
	server_cut s1
	server_readdress s1 private $FIRST
	boot s1
	on s1 dcos-node install | grep "^$FIRST is a server"
	eventually 20 keeps_data s1
	schedule s1 ".schedule.store == \"$FIRST:/var/backups/dcos\""
	on s1 dcos backup create
	on s1 dcos backup restore --yes /keeper-data
	eventually 20 on s1 dcos status
	on s1 dcos-node install | grep "^$FIRST is a server"
}

test_a_store_whose_disk_is_not_mounted_gets_no_backup() {
	on s1 sh -ec 'mkdir /mnt/disk; mount -t tmpfs none /mnt/disk'
	on s1 dcos backup schedule --store /mnt/disk/backups --now
	on s1 umount /mnt/disk
	refused "the store's disk is not mounted at /mnt/disk" on s1 dcos backup create
	not on s1 test -e /mnt/disk/backups
	on s1 dcos backup schedule --store /var/backups/dcos --now
}

test_a_second_server_of_the_same_name_is_refused_before_any_change() {
	server s2
	on s2 hostname s1
	refused "nothing was changed, because a master named 's1' is a member already" join
	not on s2 test -e /opt/mesosphere
	on s2 hostname s2
}

test_the_second_server_is_told_what_two_survive() {
	join | tee "$WORK/said"
	grep "only $FIRST votes" "$WORK/said"
	grep -oP 'Then run here: \K.*' "$WORK/said" >"$WORK/remedy"
	# The copy off site is a directory that the test carries from the first server to the second.
	for host in s1 s2; do install "$(command -v restic)" "/proc/$(<"$SERVERS/$host.init")/root/usr/local/bin/"; done
	on s1 dcos backup schedule --restic /root/off-site --now
	on s1 tar -c off-site | on s2 tar -x
}

test_taking_over_is_refused_while_the_first_server_leads() {
	refused 'nothing is to be recovered' on s2 sh -c "$(<"$WORK/remedy") --yes"
}

test_one_command_takes_over_when_the_first_server_is_lost() {
	tar -c LICENSE | on s1 dcos volume import --node $FIRST /uploads - # which no backup has
	on s1 dcos volume protect --yes /uploads
	server_cut s1
	on s2 sh -c "$(<"$WORK/remedy") --yes"
	eventually 20 keeps_data s2
	on s2 dcos volume export /uploads - | tar -xO ./LICENSE | cmp - LICENSE
	schedule s2 '.schedule.store == "10.9.0.12:/var/backups/dcos" and (.schedule.paused | not)'
	on s2 dcos backup create | grep 'off site'
}

test_the_first_server_returns_and_joins_again() {
	boot s1
	on s2 dcos-node install token server | on s1 dcos-node install server --masters 10.9.0.12 --join - | grep 'only 10.9.0.12 votes'
	eventually 20 keeps_data s1
}

test_a_plain_recovery_names_the_next_commands() {
	server_cut s2
	on s1 dcos-node install --recover --yes | tee "$WORK/said"
	grep -x '  dcos backup restore' "$WORK/said"
	grep -x '  dcos backup schedule --store=.*' "$WORK/said"
	on s1 dcos status --json | jq -e 'any(.code == "node-lost")'
}

run_tests
