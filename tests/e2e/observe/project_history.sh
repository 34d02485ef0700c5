#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project's history in a strict cluster: what is recorded, what it outlasts, and who may read it.
# Also what fills a disk.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 1 >/dev/null
push_box >/dev/null 2>&1
curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt

visit() { curl -sS -m 60 -o /dev/null -w '%{http_code}\n' -H 'Host: shop.test' "http://192.168.65.60$2" | grep -x "$1"; }
web_has() { dcos compose -p shop explain --json | jq -e ".missing == [] and (.services[\"/shop/web\"] | $1)"; }
explain() { dcos compose -p shop explain "$@" | tee "$WORK/said"; }
as_reader() {
	DCOS_URL=https://192.168.65.90 DCOS_SSL_VERIFY=$WORK/ca.crt DCOS_DIR=$WORK/reader \
		DCOS_USERNAME=reader DCOS_PASSWORD='a password' "$@"
}
lists_the_kill() { { dcos status --json || true; } | jq -e 'any(.code == "app-out-of-memory" and (.remedy | test("mem_limit")))'; }

test_slow_and_failing_paths_are_recorded_without_ids_and_queries() {
	project shop <<'END'
services:
  web:
    image: $BOX
    init: true
    restart: always
    mem_limit: 32m
    command: sh -c 'echo ready; exec httpd -f -h /www'
    configs: [{source: page, target: /www/cgi-bin/page, mode: 0555}]
    expose: [80]
    x-dcos: {domain: shop.test}
configs:
  page:
    content: |
      #!/bin/sh
      case $$PATH_INFO in
      /slow/*) sleep 2 ;;
      /hangs) sleep 600 ;;
      /broken) exec busybox printf 'Status: 500 Broken\r\n\r\n' ;;
      /leak) busybox dd if=/dev/zero of=/dev/null bs=150M count=1 ;;
      esac
      busybox printf 'Content-Type: text/plain\r\n\r\n'
END
	dcos package install --yes --wait marathon-lb
	dcos security enable strict
	up
	eventually 20 visit 200 /cgi-bin/page
	visit 200 '/cgi-bin/page/slow/4711?key=secret'
	refused 'timed out' curl -sS -m 3 -H 'Host: shop.test' http://192.168.65.60/cgi-bin/page/hangs
	visit 500 /cgi-bin/page/broken
	eventually 20 web_has '.total.samples > 0 and any(.paths[]; .path == "GET /cgi-bin/page/broken" and .errors == 1)
		and any(.paths[]; .path == "GET /cgi-bin/page/hangs" and .meanMilliseconds >= 1000) and .total.serverMemory > 0
		and any(.paths[]; .path == "GET /cgi-bin/page/slow/:id" and .meanMilliseconds >= 2000)'
	dcos compose logs --json | jq -se 'any(.service == "web" and .message == "ready" and .task and .time)'
	explain
	said '^1 +20.*Z +web '
}

test_shared_memory_counts_as_used() {
	cd "$WORK/shop"
	web_has '.total.memoryPeak < 8e6'
	inside web busybox dd if=/dev/zero of=/dev/shm/buffers bs=1M count=12
	eventually 20 web_has '.total.memoryPeak > 12e6'
	dcos compose stats --no-stream --format '{{.MemUsage}}' | grep -E '^1[2-9][.0-9]*MiB'
	inside web busybox rm /dev/shm/buffers
}

test_a_child_is_killed_for_memory_alone_and_is_reported() {
	for _ in 1 2 3; do visit 200 /cgi-bin/page/leak; done
	eventually 20 web_has '.total | .oomKills >= 3 and .starts == 1'
	eventually 20 lists_the_kill
}

test_explain_tells_the_story_after_the_containers_are_gone() {
	dcos compose -p shop down
	explain --since 12h
	said 'failing: [0-9]+ of [0-9]+ requests'
	said 'traffic: [.0-9]+ requests a minute'
	said 'processes killed for memory: [0-9]'
	said 'GET /cgi-bin/page/slow/:id'
	eval "$(sed -n 's/^  logs: //p' "$WORK/said")"
	dcos compose -p shop logs --since 1h --json | jq -se 'any(.message == "ready" and .time)'
	refused 'take a time' explain --since whenever
	refused 'has no releases' dcos compose -p other explain
}

test_paths_need_the_permission_for_logs() {
	dcos security org users create reader --password 'a password'
	dcos security org users grant reader dcos:adminrouter:service:marathon full
	dcos security org users grant reader dcos:service:marathon:marathon:services:/shop read
	eventually 10 as_reader web_has '.total.requests > 0 and (has("paths") | not)'
	dcos security org users grant reader dcos:mesos:agent:sandbox:app_id:/shop read
	eventually 10 as_reader web_has '.paths | length > 0'
}

test_a_new_project_of_the_same_name_starts_without_history() {
	cd "$WORK/shop"
	dcos compose down --purge
	refused 'has no releases' explain
	up
	web_has '.total.requests == null and .total.oomKills == null and (.paths | length == 0)'
}

test_the_disk_is_shown_in_parts_that_add_up() {
	cd "$WORK/shop"
	echo 'services: {web: {volumes: [/data]}}' >compose.override.yaml
	up
	inside web busybox dd if=/dev/urandom of=/data/file bs=1M count=8 conv=fsync
	dcos node disk 192.168.65.111 | grep -E '^volumes +8(\.[0-9])? MB'
	dcos node disk 192.168.65.111 --json | jq -e '.[0] | ([.parts[].bytes] | add) == .usedBytes'
	refused 'name a node' dcos node disk
	refused 'has no agent' dcos node disk 192.168.65.90
}

run_tests
