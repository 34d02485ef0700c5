#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A push and both kinds of protected volumes, for tests/vm/run. To spare an emulated processor, there is
# only one master, so the standby needs a command.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

rarely() { "$@" || { sleep 2 && false; }; }
await() { eventually 100 rarely "$@"; }
sql() { inside -T db psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -U shop -c "$1"; }

test_a_cluster_starts() {
	builder_image "$WORK/images"
	start_cluster --agents 2 --public-agents 0 --role-flag "agent.image-dir=$WORK/images"
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass"
}

test_a_push_is_built() {
	project site <<'END'
services:
  web: {build: ., init: true, restart: always, volumes: ["files:/files"], healthcheck: {test: "true"}}
volumes: {files: }
END
	install -D /bin/busybox bin/busybox
	printf '%s\n' 'FROM scratch' 'COPY bin /bin' 'RUN ["/bin/busybox", "--install", "-s", "/bin"]' 'CMD ["sleep", "100000"]' >Dockerfile
	git init -q -b main
	commit
	dcos compose remote
	curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt
	# Otherwise git reads all authorities of the machine.
	GIT_SSL_CAPATH=$WORK/tmp GIT_SSL_CAINFO=$WORK/ca.crt push "https://git:$(dcos compose token create laptop)@192.168.65.90/git/site.git" main
}

test_a_second_copy_takes_over_after_the_lease_has_stopped_the_writer() {
	cd "$WORK/site"
	dcos compose protect --failover --yes
	is_on_btrfs /site/files
	inside web sh -c 'echo picture >/files/upload'
	await copy_is_after /site/files "${EPOCHREALTIME/./}"
	old=$(node_of /site/files) next=$(copy_node /site/files)
	cut_off "$old"
	trap 'reconnect $old' EXIT
	await is_on /site/files "$next"
	await inside web grep -x picture /files/upload
	[ "$(pgrep -cfx 'sleep 100000')" = 1 ]
	dcos compose down -v
}

test_a_standby_takes_over() {
	push_postgres
	project shop <<'END'
services:
  db:
    image: $POSTGRES_IMAGE
    command: postgres -c max_connections=20 -c shared_buffers=8MB
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
    volumes: ["rows:$POSTGRES_MOUNT"]
    restart: always
volumes: {rows: }
END
	dcos compose up -d
	await pgrep -f '^postgres: walwriter'
	dcos compose protect --yes
	sql 'CREATE TABLE orders AS SELECT 1 AS id'
	await sql_is "SELECT bool_or(replay_lsn >= '$(sql 'SELECT pg_current_wal_lsn()')') FROM pg_stat_replication" t
	old=$(node_of /shop/rows) next=$(standby_node)
	cut_off "$old"
	trap 'reconnect $old' EXIT
	await has_problem takeover-needed
	dcos volume takeover --yes /shop/rows
	is_on /shop/rows "$next"
	await sql 'INSERT INTO orders VALUES (2)'
	sql_is 'SELECT sum(DISTINCT id) FROM orders' 3
}

run_tests
