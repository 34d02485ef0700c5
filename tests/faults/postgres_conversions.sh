#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Databases with the real pg_cron, PostGIS and pgvector convert to a new major version.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

publish() { # MAJOR
	local tree=$WORK/cron$1
	cp -a "$E2E_TOP/build/deps/programs/cron$1/." "$tree"
	cp -r "$POSTGRES_ENTRY/." "$tree"
	mkdir -p "$tree/var/run/postgresql"
	chmod 1777 "$tree/tmp"
	POSTGRES_IMAGE=master.mesos:5000/cron:$1
	dcos-node image build -t "$POSTGRES_IMAGE" -e "PATH=/usr/local/bin:/usr/lib/postgresql/$1/bin:/usr/sbin:/usr/bin:/bin" \
		-e PGDATA=/var/lib/postgresql/data --entrypoint '["docker-entrypoint.sh"]' --cmd '["postgres"]' \
		--push --own-registry 192.168.65.90:5000 "$tree"
}

test_a_job_of_the_old_version_runs_in_the_new_one() {
	start_cluster --agents 1 --public-agents 0
	publish 15
	POSTGRES_MOUNT=/var/lib/postgresql/data
	start_shop
	sed -i 's/16MB/& -c shared_preload_libraries=pg_cron -c cron.database_name=shop -c cron.use_background_workers=on/' compose.yaml
	up
	eventually 10 sql 'CREATE EXTENSION pg_cron'
	sql "CREATE TABLE runs (major int); INSERT INTO orders VALUES (1);
		SELECT cron.schedule('note', '* * * * *', 'INSERT INTO runs SELECT current_setting(''server_version_num'')::int / 10000')"
	publish 17
	refused 'PostgreSQL 17 cannot read the files' up
	up --upgrade-postgres
	eventually 10 sql_is 'SELECT jobname, id FROM cron.job, orders' 'note|1'
	eventually 90 sql_is 'SELECT max(major) FROM runs' 17
}

publish_conda() { # NAME
	POSTGRES_PREFIX=$(realpath "$E2E_TOP/build/deps/programs/$1")
	. "$E2E_TOP/tests/lib/postgres.sh"
	rm -rf "$WORK/postgres-image"
	copy_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall} "$POSTGRES_PREFIX"/lib/{vector,postgis-3}.so
	ln -s busybox "$WORK/postgres-image/bin/cp"
	build_postgres
}

test_places_and_vectors_keep_their_indexes() {
	dcos compose -p shop down -v --purge
	rm -r "$WORK/shop"
	publish_conda postgis16
	start_shop
	sql "CREATE EXTENSION vector; CREATE EXTENSION postgis;
		CREATE TABLE places AS SELECT n, ARRAY[n, 0, 0]::vector(3) meaning, ST_Point(n, n) spot FROM generate_series(1, 300) n;
		CREATE INDEX by_meaning ON places USING hnsw (meaning vector_l2_ops); CREATE INDEX by_spot ON places USING gist (spot)"
	publish_conda postgis
	up --upgrade-postgres
	eventually 10 sql_is "SELECT current_setting('server_version_num')::int / 10000" 17
	for nearest in "meaning <-> '[150,0,0]'" 'spot <-> ST_Point(150, 150)'; do
		sql "SET enable_seqscan = off; EXPLAIN SELECT n FROM places ORDER BY $nearest LIMIT 1" | grep 'Index Scan using by_'
		sql_is "SET enable_seqscan = off; SELECT n FROM places ORDER BY $nearest LIMIT 1" 150
	done
}

run_tests
