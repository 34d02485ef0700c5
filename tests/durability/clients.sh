#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# clients.sh PROGRAM: in the container of that database, adds numbered rows for ever. It logs each one that is acknowledged, with the time.
export PGHOST=/tmp PGUSER=postgres PATH="/usr/lib/postgresql/15/bin:$PATH"
postgres_sql() { psql -XAtq -v ON_ERROR_STOP=1; }
mariadb_sql() { mariadb -S /tmp/socket -u root -nN test; }
log_rows() { while read -r row; do echo "$row $(date +%s%3N)"; done >>"/logs/$1"; }

if [ "$1" = valkey ]; then # RPUSH answers with the list's length
	while sleep 0.1; do /programs/valkey/bin/valkey-cli RPUSH ledger row; done | grep --line-buffered '^[0-9]' | log_rows valkey
	exit
fi
until echo 'CREATE TABLE IF NOT EXISTS ledger (n INT PRIMARY KEY)' | "$1_sql"; do sleep 0.2; done
if [ "$1" = postgres ]; then
	echo 'TABLE pgbench_branches' | postgres_sql || pgbench -iq -s "$SCALE"
	pgbench -n -c 2 -R "$RATE" -T 100000 &
fi
while echo 'INSERT INTO ledger SELECT coalesce(max(n), 0) + 1 FROM ledger; SELECT max(n) FROM ledger;'; do sleep 0.1; done |
	"$1_sql" | log_rows "$1"
