#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A site that reads its pages from PostgreSQL, with and without a proof of its backup on the same node. MB=100 sizes the database.
. tests/lib/bench.sh
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1

# One psql serves a whole connection, as a pooled session would.
start_site() {
	cat >serve <<-'END'
		while read -r method _; do
			[ "$method" != GET ] || printf '%s\n' "SELECT E'HTTP/1.1 200 OK\r\nContent-Length: 1025\r\n\r\n' || words FROM pages WHERE n = $RANDOM % 800 + 1;"
		done | psql -XqAt postgres://shop:secret@db/shop
	END
	cat >compose.override.yaml <<-'END'
		services:
		  web:
		    image: $POSTGRES_IMAGE
		    command: busybox nc -ll -p 80 -e sh /serve
		    stop_signal: SIGKILL
		    ports: ["8000:80"]
		    volumes: ["./serve:/serve:ro"]
	END
	up
	site=http://$(door):8000/
	eventually 10 curl -fsS -m 5 -o /dev/null "$site"
}

visit() { curl -s -m 5 --rate 100/s -o /dev/null -w '%{http_code} %{time_total}\n' "$site?[1-500]" || true; }
p99_ms() { awk '{ print $2 * 1000 }' "$1" | percentile 99; }

measure() {
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	sql "CREATE TABLE pages AS SELECT n, repeat(md5(n::text), 32) AS words FROM generate_series(1, ${MB:-100} * 128 * 7) n"
	sql 'CREATE INDEX ON pages (n)'
	sql 'VACUUM ANALYZE'
	start_site
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	dcos compose protect --yes
	eventually 10 dcos backup create
	for _ in 1 2 3; do
		for _ in 1 2 3; do visit; done >>"$WORK/calm"
		dcos backup prove /shop &
		while kill -0 $! 2>/dev/null; do visit; done >>"$WORK/busy"
		wait $!
	done
	figure "$(wc -l <"$WORK/busy") requests during three proofs" "$(grep -vc ^200 "$WORK/busy")" failed - - none >&3
	figure 'their p99' "$(p99_ms "$WORK/busy")" ms 'between the proofs' "$(p99_ms "$WORK/calm")" '<= 2 x' >&3
}

test_case 'the site is measured' measure
