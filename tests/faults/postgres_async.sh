#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# With one voter the standby is asynchronous: the primary starts without masters, and a takeover loses commits.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

# The test has a pid namespace of its own. A new child of a primary has its parent's command line at first.
primaries() {
	ps -eo pid,ppid,args | awk '$3 == "postgres" && $5 ~ /^max_connections/ { parent[$1] = $2 }
		END { for (pid in parent) if (!(parent[pid] in parent)) print pid }' | grep .
}
has_permit() { compgen -G "$WORK/state/*/slave/permits/*"; }
master_down() { dcos-node down --state-dir "$WORK/state" --node m1; }
master_up() { dcos-node up --detach --state-dir "$WORK/state" --node m1; }
buy() { eventually 20 sql "INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING"; }
has_orders() { eventually 20 sql_is 'SELECT array_agg(id ORDER BY id) FROM orders' "{$1}"; }
is_replayed() { sql_is 'SELECT replay_lsn = pg_current_wal_lsn() FROM pg_stat_replication' t; }
crash() {
	local pid
	pid=$(primaries)
	kill -KILL "$pid"
	eventually 10 not kill -0 "$pid"
}

test_the_agent_gets_a_permit_that_shows_no_secret() {
	start_cluster --agents 3 --public-agents 0
	push_postgres
	start_shop
	dcos compose protect --yes | grep asynchronous
	use_spare_door
	dcos backup schedule --store "$(door):$WORK/backups" --passphrase-file "$WORK/pass"
	node_of /shop/rows >"$WORK/home-node"
	not grep -a POSTGRES_PASSWORD "$(eventually 10 has_permit)"
	buy 1
}

test_a_primary_that_crashes_starts_without_masters() {
	master_down
	crash
	buy 2
	eventually 10 is_replayed
}

test_it_outlives_a_restart_of_its_agent() {
	primary=$(primaries)
	dcos-node status --json --state-dir "$WORK/state" >"$WORK/processes" || :
	jq '.processes[] | select(.role == "agent").pid' "$WORK/processes" | xargs kill -KILL
	sleep 20 # longer than an agent waits before it starts one
	[ "$(primaries)" = "$primary" ]
}

test_it_starts_with_its_node() {
	node_down "$(<"$WORK/home-node")"
	not primaries
	node_up "$(<"$WORK/home-node")" &
	buy 3
}

test_the_masters_return_and_there_is_never_a_second_primary() {
	interim=$(primaries)
	is_replaced() {
		[ "$(primaries | wc -l)" -le 1 ] || touch "$WORK/two-primaries"
		primaries && not kill -0 "$interim"
	}
	master_up &
	eventually 20 is_replaced
	[ ! -e "$WORK/two-primaries" ]
	has_orders 1,2,3
	eventually 20 copy_is STANDBY FOLLOWING
}

test_a_database_that_was_stopped_loses_its_permit() {
	in_shop
	eventually 10 has_permit
	dcos compose stop
	eventually 10 not has_permit
	dcos compose start
	eventually 10 has_permit
}

test_a_time_before_a_takeover_has_its_commits_or_is_refused() {
	eventually 30 copy_is LOG FOLLOWING
	eventually 20 is_replayed
	old=$(node_of /shop/rows) sender=$(pgrep -f '^postgres: walsender dcos_standby')
	kill -STOP "$sender"
	buy 4
	saved=$(date -u +%FT%T.%6NZ)
	eventually 10 log_is_after "${EPOCHREALTIME/./}"
	cut_off "$old"
	unknown=$(date -u +%FT%T.%6NZ)
	eventually 20 has_problem takeover-needed
	kill -KILL "$sender"
	dcos volume takeover --yes /shop/rows
	has_orders 1,2,3
	pg_amcheck --heapallindexed -h "$(door)" shop
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	refused 'has a gap from' dcos backup restore --yes /shop/rows --at "$unknown"
	dcos backup restore --yes /shop/rows --at "$saved"
	has_orders 1,2,3,4
	reconnect "$old"
}

test_the_writes_of_the_returned_primary_can_be_read() {
	in_shop
	eventually 30 has_problem volume-diverged
	has_problem '[^"]*help volumes-returned[^"]*'
	dcos volume restore "$(volume /shop/rows UNKNOWN id)" --to /shop/returned --yes
	sed -n '/^services:/,/^```/{/^```/!p}' "$E2E_TOP/dist/docs/volumes-returned.md" |
		sed "s|postgres:17|$POSTGRES_IMAGE|; s|/var/lib/postgresql/data|$POSTGRES_MOUNT|" >returned.yaml
	dcos compose -f compose.yaml -f returned.yaml up -d returned
	eventually 20 inside returned psql -U shop -Atc 'SELECT max(id) FROM orders' | grep -x 4
}

test_unprotect_ends_the_permit() {
	eventually 10 has_permit
	dcos volume unprotect --yes /shop/rows
	eventually 10 not has_permit
}

run_tests
