#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first of two servers is lost with the database and the backups. One command promotes the standby.
# alone: it boots two machines
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
e2e_before_end() { outside_end; }

sql() { dcos compose -p shop exec -T db psql -XqAt -v ON_ERROR_STOP=1 -U postgres -c "$1"; }
is_replayed() { sql "SELECT replay_lsn >= '$1' FROM pg_stat_replication" | grep -x t; }

test_the_shop_is_protected_on_two_servers() {
	start_internet
	start_mirror
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install 'Start the shop'
	add_server s2
	dcos backup schedule --store s1:/var/backups/dcos --passphrase-file passphrase --now
	dcos compose protect --yes
	sql 'CREATE TABLE recent AS SELECT 7 n'
	eventually 10 is_replayed "$(sql 'SELECT pg_current_wal_lsn()')"
}

test_the_primary_starts_after_a_power_cut_although_the_voter_stays_off() {
	dcos volume takeover --yes /shop/data
	eventually 10 on s2 sh -c 'ls /var/lib/mesos/slave/permits/*'
	server_cut s1
	server_cut s2
	server_switch_on s2
	eventually 40 on s2 sh -c 'cat /proc/[0-9]*/cmdline | grep -aq "postgres: [w]alwriter"'
	server s1
	lsn=$(eventually 40 sql 'SELECT pg_current_wal_lsn()')
	eventually 40 is_replayed "$lsn"
	dcos volume takeover --yes /shop/data
	eventually 40 is_replayed "$(eventually 10 sql 'SELECT pg_current_wal_lsn()')"
}

test_a_takeover_revokes_the_permit_of_a_server_that_is_cut_off() {
	has_permit() { on s2 sh -c 'ls /var/lib/mesos/slave/permits/*'; }
	dcos volume takeover --yes /shop/data
	eventually 40 is_replayed "$(eventually 10 sql 'SELECT pg_current_wal_lsn()')"
	eventually 10 has_permit
	on s2 nft 'add table ip cut; add chain ip cut in { type filter hook input priority -500; }; add rule ip cut in iif eth1 drop'
	eventually 20 on s1 sh -c 'dcos status --json | grep takeover-needed'
	# Now no container shows that the volume is in use.
	on s2 sh -c 'kill -KILL $(grep -lx postgres /proc/[0-9]*/comm | cut -d/ -f3)'
	dcos volume takeover --yes /shop/data | grep 'confirms that nothing writes to /shop/data'
	not has_permit
	on s2 nft delete table ip cut
	eventually 40 is_replayed "$(eventually 10 sql 'SELECT pg_current_wal_lsn()')"
}

test_the_second_server_takes_over_with_the_last_row() {
	leave s1
	server_cut s1
	site_points_to s2
	on s2 timeout 400 dcos-node install --take-over --yes
	eventually 30 shop /orders
	[ "$(sql 'SELECT n FROM recent')" = 7 ]
	database_is_sound postgres
}

run_tests
