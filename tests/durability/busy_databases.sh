#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL under pgbench, MariaDB and SQLite are moved and backed up while they write, and restored from an S3 server.
. tests/lib/package_images.sh
[ -n "${E2E_INSIDE:-}" ] || programs_fetch seaweedfs
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/databases.sh
e2e_cluster=1
e2e_before_end() { kill -KILL "$(<"$WORK/s3.pid")"; }
export AWS_ACCESS_KEY_ID=backups AWS_SECRET_ACCESS_KEY=a-secret-key
export RESTIC_REPOSITORY=s3:http://192.168.65.1:8333/cluster RESTIC_PASSWORD='several words'

postgres_sql() { dcos task exec "$1" psql -h /tmp -U postgres -Atc "$2"; }
mariadb_sql() { dcos task exec "$1" mariadb -S /tmp/socket -u root -N test -e "$2"; }
postgres_is_sound() {
	dcos task exec "$1" /usr/lib/postgresql/15/bin/pg_amcheck -h /tmp -U postgres -d postgres --install-missing --heapallindexed
	postgres_sql "$1" 'SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(delta) FROM pgbench_history)' | grep -x t
}
mariadb_is_sound() { mariadb_sql "$1" 'CHECK TABLE ledger EXTENDED' | grep 'status.OK$'; }
has_rows() { # PROGRAM APP LEAST
	[ "$(eventually 20 "$1_sql" "$2" 'SELECT count(*) FROM ledger HAVING count(*) = max(n)')" -ge "$3" ]
	"$1_is_sound" "$2"
}

test_three_databases_write() {
	start_database_cluster
	add_ledger
	add_database postgres /postgres
	add_database mariadb /mariadb
	database_writes postgres
	database_writes mariadb
}

test_they_move_there_and_back() {
	for program in postgres mariadb postgres mariadb; do
		dcos volume move /$program
		database_writes $program
		has_rows $program /$program "$(acknowledged $program)"
		dcos volume move /shop/db
		no_row_is_lost
	done
}

test_a_backup_goes_to_s3_only_with_the_right_key() {
	mkdir "$WORK/s3"
	"$PROGRAMS/seaweedfs/bin/weed" server -dir="$WORK/s3" -ip=192.168.65.1 -master.telemetry=false -volume.max=100 -s3 \
		-filer.localSocket=/run/filer.sock -s3.localSocket=/run/s3.sock >"$WORK/s3.log" 2>&1 &
	echo $! >"$WORK/s3.pid"
	eventually 20 curl -sSf http://192.168.65.1:8333/healthz
	echo "$RESTIC_PASSWORD" >"$WORK/pass"
	use_key() {
		printf 'AWS_ACCESS_KEY_ID=backups\nAWS_SECRET_ACCESS_KEY=%s\n' "$1" >"$WORK/s3.env"
		dcos backup schedule --store "a2:$WORK/store" --passphrase-file "$WORK/pass" --restic "$RESTIC_REPOSITORY" --restic-env "$WORK/s3.env"
	}
	use_key wrong
	not dcos backup create
	eventually 5 has_problem backup-failed
	use_key "$AWS_SECRET_ACCESS_KEY"
	echo "$(acknowledged postgres) $(acknowledged mariadb) $(last_row)" >"$WORK/least"
	dcos backup create
	database_writes postgres
	database_writes mariadb
	no_row_is_lost
}

test_every_row_from_before_the_backup_comes_back() {
	declare -A least
	read -r 'least[postgres]' 'least[mariadb]' 'least[sqlite]' <"$WORK/least"
	dcos marathon group remove --force --wait /
	rm -r "$WORK/store"
	restic --no-cache restore latest --tag complete --target "$WORK/fetched"
	[ "$(rows_in_archive "$WORK"/fetched/*/shop-db-data.*.copy)" -ge "${least[sqlite]}" ]
	for program in postgres mariadb; do
		dcos backup restore --yes --store "a1:$WORK/fetched" /$program --to /old-$program
		add_database $program /old-$program idle
		has_rows $program /old-$program "${least[$program]}"
	done
}

run_tests
