#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A protected PostgreSQL beside two servers under Patroni, which has its defaults except for synchronous_mode.
# Patroni keeps its state in this cluster's ZooKeeper, and replicates over loopback without TLS.
# pgbench also runs against plain synchronous replication, set up by hand in containers on the same two nodes.
. tests/lib/bench.sh
. tests/lib/patroni.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_patroni || exit
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
export PGSSLMODE=disable
PATRONI='host=127.0.0.1,127.0.0.2 port=6432 dbname=postgres target_session_attrs=read-write'

e2e_before_end() {
	stop_patronis
	umount -l /run/disk /run/peer
}

# Prints the longest gap between two commits, from before COMMAND until after it.
pause_of() { # CONNECTION COMMAND...
	local writer
	: >"$WORK/acknowledged"
	while :; do
		! timeout 1 psql -Xq "$1" -c 'UPDATE pgbench_branches SET bbalance = 0' || echo "$EPOCHREALTIME" >>"$WORK/acknowledged"
		sleep 0.05
	done >/dev/null 2>&1 &
	writer=$!
	{ buyer_buys && "${@:2}" && buyer_buys; } >&2 || { kill $writer; return 1; }
	kill $writer
	awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { printf "%.1f\n", most }' "$WORK/acknowledged"
}

start_plain() {
	dcos volume create /plain/primary --node "$(node_of /shop/rows)"
	dcos volume create /plain/standby --node "$(standby_node)"
	project plain <<'END'
services:
  primary:
    image: $POSTGRES_IMAGE
    command: postgres -c max_connections=30 -c shared_buffers=16MB -c synchronous_standby_names=*
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
    ports: ["0.0.0.0:5433:5432"]
    volumes: ["primary:$POSTGRES_MOUNT"]
  standby:
    image: $POSTGRES_IMAGE
    command: sh -c 'pg_basebackup -R -c fast -h primary -U shop -D $$PGDATA && chown -R 999:999 $$PGDATA &&
      exec docker-entrypoint.sh postgres -c shared_buffers=16MB'
    environment: {PGPASSWORD: secret}
    volumes: ["standby:$POSTGRES_MOUNT"]
volumes: {primary: , standby: }
END
	up primary
	PGPORT=5433 eventually 20 sql 'SELECT 1'
	inside primary sh -c "echo host replication all all scram-sha-256 >>$POSTGRES_DATA/pg_hba.conf"
	PGPORT=5433 sql 'SELECT pg_reload_conf()'
	up standby
	PGPORT=5433 eventually 20 sql_is 'SELECT sync_state FROM pg_stat_replication' sync
}

rate_of() { pgbench -c 4 -T 5 "$1" | grep -oP '^tps = \K\d+'; } # CONNECTION

# Short runs take turns, so that a change in the machine's load meets all three.
measure_rates() {
	local who
	local -A at=([ours]="host=$(door)" [plain]="host=$(door) port=5433" [patroni]=$PATRONI)
	for who in "${!at[@]}"; do pgbench -iq -s 4 "${at[$who]}"; done
	for _ in {1..5}; do
		for who in "${!at[@]}"; do rate_of "${at[$who]}" >>"$WORK/$who.rates"; done
	done
	figure 'pgbench with a synchronous standby' "$(median <"$WORK/ours.rates")" /s 'plain, on the same nodes' "$(median <"$WORK/plain.rates")" '>= 0.95 x' >&3
	figure 'pgbench with a synchronous standby' "$(median <"$WORK/ours.rates")" /s 'Patroni, on loopback' "$(median <"$WORK/patroni.rates")" '>= 0.95 x' >&3
}

measure() {
	local ours our_pause their_pause
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	dcos compose protect --yes
	install -d -o postgres "$WORK/patroni"
	mount --mkdir --bind "$WORK/patroni" /run/disk
	mount --mkdir --bind "$PEERS/patroni" /run/peer
	start_patronis bench
	start_plain
	measure_rates
	dcos compose down

	use_spare_door
	ours="host=$(door)"
	our_pause=$(pause_of "$ours" dcos volume takeover --yes /shop/rows)
	their_pause=$(pause_of "$PATRONI" curl -fsS http://127.0.0.1:8008/switchover -d '{"leader": "p1", "candidate": "p2"}')
	figure 'pause of a switchover' "$our_pause" s Patroni "$their_pause" '<= 2 s' >&3

	eventually 40 copy_is STANDBY IN_SYNC
	eventually 20 patroni_is_in_sync 1
	our_pause=$(pause_of "$ours" cut_off "$(node_of /shop/rows)")
	their_pause=$(pause_of "$PATRONI" kill -KILL "$(<"$WORK/p2.pid")")
	figure "pause after the loss of the primary's node" "$our_pause" s Patroni "$their_pause" '<= 10 s, 0.33 x' >&3
}

test_case 'the databases are measured' measure
