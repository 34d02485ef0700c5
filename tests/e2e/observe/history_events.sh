#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it builds an image, and waits for a scheduled run
# Backups, builds and runs stand beside a project's figures, also for a tenant. Neighbours stay hidden from tenants.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
exec </dev/null

export DCOS_BUILDER=cluster
e2e_cluster=1
builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 1 --image-dir "$WORK/images" >/dev/null
push_box >/dev/null 2>&1
curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt

visit() { curl -sS -m 60 -o /dev/null -w '%{http_code}\n' -H 'Host: shop.test' http://192.168.65.60/cgi-bin/page | grep -x 200; }
remedy() { dcos status --json | jq -er '.[] | select(.code == "site-without-edge").remedies[0].steps[0].run'; }
explains() { visit && dcos compose -p shop explain | tee "$WORK/said" && said "$1"; }
as_reader() {
	DCOS_URL=https://192.168.65.90 DCOS_SSL_VERIFY=$WORK/ca.crt DCOS_DIR=$WORK/reader \
		DCOS_USERNAME=reader DCOS_PASSWORD='a password' "$@"
}

test_a_site_without_an_edge_has_a_remedy() {
	project shop <<'END'
services:
  mail: {image: $BOX, command: env, x-dcos: {schedule: "* * * * *"}}
  tool: {build: ., profiles: [tools]}
  web:
    image: $BOX
    init: true
    command: httpd -f -h /www
    configs: [{source: page, target: /www/cgi-bin/page, mode: 0555}]
    volumes: ["data:/data"]
    expose: [80]
    x-dcos: {domain: shop.test}
volumes: {data: }
configs:
  page: {content: "#!/bin/sh\nsleep 2; echo Content-Type: text/plain; echo"}
END
	up
	eval "$(eventually 10 remedy)"
	eventually 20 visit
	eventually 10 not remedy
}

test_a_slow_period_names_backups_builds_and_runs() {
	cd "$WORK/shop"
	printf 'FROM scratch\nCOPY compose.yaml /\n' >Dockerfile
	dcos compose build tool
	echo 'a long passphrase' >"$WORK/pass"
	dcos backup create --store "a1:$WORK/backups" --passphrase-file "$WORK/pass"
	eventually 20 explains 'a backup of /shop/data begins'
	eventually 20 explains 'build 1 of /shop: succeeded'
	eventually 20 explains 'of job shop.mail begins'
	expect 200 GET '/system/v1/master/192.168.65.90/logs/v2/events?name=/shop&kind=backup,run'
	json '[.lines[].kind] | unique == ["backup", "run"]'
}

test_a_tenant_sees_the_backup_but_no_neighbour() {
	project other <<<'services: {busy: {image: $BOX, init: true, cpus: 0.3, cpu_shares: 4000, command: "sh -c \"while :; do :; done\""}}'
	dcos security enable strict
	dcos security org users create reader --password 'a password'
	dcos security org users grant reader dcos:adminrouter:service:marathon full
	dcos security org users grant reader dcos:service:marathon:marathon:services:/shop read
	dcos security org users grant reader dcos:mesos:agent:task:app_id:/shop read
	up
	eventually 40 explains 'busiest neighbour'
	as_reader explains 'a backup of /shop/data begins'
	not said neighbour
}

test_up_announces_a_pause_and_offers_a_redirect() {
	dcos compose -p other down
	cd "$WORK/shop"
	sed -i 's/shop.test/new.test/; s/httpd -f/httpd -v -f/' compose.yaml
	script -qec 'dcos compose up --dry-run' /dev/null | tee "$WORK/said"
	said '^web stops first'
	said 'shop.test will no longer answer'
	sed -i "s/domain: new.test/domain: [new.test, shop.test], $(grep -o 'edge: {.*}' "$WORK/said")/" compose.yaml
	up
	not said 'no longer answer'
	eventually 20 eval 'curl -sI -H "Host: shop.test" http://192.168.65.60/ | grep -i "^location: .*//new.test/"'
}

test_only_an_exit_soon_after_a_kill_fails_for_memory() {
	project step <<'END'
services:
  migrate:
    image: $BOX
    mem_limit: 32m
    command: sh -c 'busybox dd if=/dev/zero of=/dev/null bs=150M count=1; test $$? = 137 && sleep $WORKS_ON'
  web: {image: $BOX, init: true, depends_on: {migrate: {condition: service_completed_successfully}}}
END
	WORKS_ON=20 up
	WORKS_ON=0 refused memory up
}

run_tests
