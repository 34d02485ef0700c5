#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On a terminal, `dcos compose` and `dcos status` speak of services, containers and servers.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 2 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1

typed() { TERM=dumb script -qec "stty cols 400; dcos $*" /dev/null | tr -d '\r' | tee "$WORK/said" | tee -a screen; }
shows() { grep -F -- "$1" "$WORK/said" >/dev/null; }
status_shows() { typed status || true; shows "$1"; }
override() { echo "services: {$1}" >compose.override.yaml; }

# Commands, the codes of problems and the registry have fixed names.
only_words_of_compose() {
	sed -E 's/dcos[ -]node|(app|node)-[a-z-]+ for|install (--yes )?marathon-lb|master\.mesos//g' screen >words
	rm screen
	not grep -iE '\b(apps?|tasks?|agents?|nodes?|offers?|marathon|mesos|check [0-9]|options)\b|my-db' words
}

test_everyday_commands() {
	project shop <<'END'
services:
  my_db: {image: $BOX, init: true, restart: always, volumes: [web:/rows], healthcheck: {test: "true"}}
  web: {image: $BOX, init: true, command: httpd -f, healthcheck: {test: "true"}, x-dcos: "shop.example.com:80"}
volumes: {web: }
END
	for verb in 'up -d' ps ls top images 'stats --no-stream' logs 'restart my_db' 'stop my_db' start 'scale web=1' \
		'run --rm my_db test 1' releases; do
		typed compose "$verb"
	done
	typed compose protect --dry-run --failover
	said '^/shop/web on '
	said 'one restart of my_db'
	typed status
	said '^Unprotected volumes: /shop/web$'
	said '^`dcos compose protect` '
	not grep Unprotected <(dcos status)
	only_words_of_compose
}

test_only_pipes_get_the_registry_and_the_ids_of_containers() {
	cd "$WORK/shop"
	typed compose ps
	said '^web +box:1 '
	typed compose up -d
	shows 'web runs 1 instance of box:1'
	typed compose stats --no-stream
	said '^shop-web-1 '
	dcos compose ps | grep -F " $BOX "
	up | grep -F "1 instance of $BOX"
	dcos compose stats --no-stream | grep '^shop_web\.'
	BOX=${BOX%1}2 typed compose up --dry-run
	said '~ image: "box:1.*" -> "box:2"'
	rm screen
}

test_commands_take_the_names_that_status_prints() {
	project books <<<'services: {nightly_report: {image: $BOX, command: cat /absent, x-dcos: {schedule: "0 3 1 6 *"}}}'
	up
	eventually 10 dcos job history books.nightly_report
	dcos job run books/nightly_report
	eventually 30 status_shows '`dcos job history --failures books/nightly_report`'
	not shows nightly-report
	refused 'dcos job run books.nightly-report' dcos status
	dcos compose logs shop/web shop/my_db
	inside shop/my_db test -d /rows
	refused "no service 'shop/web'" dcos compose -p books logs shop/web
	dcos marathon app add <<<'{"id": "/books/pg2", "cpus": 0.01, "mem": 32, "cmd": "echo greeting; exec sleep 1000"}'
	refused 'run `dcos task log /books/pg2`' dcos compose logs pg2
	eventually 20 eval 'dcos task log /books/pg2 | grep greeting'
	refused 'run `dcos task exec /books/pg2 COMMAND`' dcos compose exec pg2 true
	eventually 10 dcos task exec /books/pg2 true
	dcos marathon app remove --force /books/pg2
	dcos compose down
}

test_differences_have_the_keys_of_the_file() {
	cd "$WORK/shop"
	override 'web: {entrypoint: [env], working_dir: /tmp, ports: ["8000:80"], depends_on: [my_db],
		volumes: ["web:/rows:ro"], healthcheck: {interval: 5s}}'
	typed compose up --dry-run
	shows '+ entrypoint + command: ["env","httpd","-f"]'
	shows '+ working_dir: "/tmp"'
	shows '8000:80/tcp"]'
	shows '+ depends_on.my_db: "started"'
	shows '+ volumes: ["/shop/web:/rows:ro"]'
	shows '+ shared volumes: ["/shop/web"]'
	shows '~ healthcheck.interval: "30s" -> "5s"'
	only_words_of_compose
	dcos compose up --dry-run | grep -F '+ container.docker.parameters[0]: {"key":"entrypoint","value":""}'
}

test_what_the_user_wrote_stays() {
	local text='the app /shop/my-db waits for an offer'
	cd "$WORK/shop"
	override "web: {environment: {TEXT: $text}, command: [sh, -c, 'echo \$\$TEXT; exec httpd -f']}"
	typed compose up -d
	shows '+ environment.TEXT: (hidden)'
	typed compose logs web
	shows "| $text"
	rm compose.override.yaml
	up
	rm screen
}

test_failures_and_problems() {
	local host
	cd "$WORK/shop"
	override 'web: {command: sleep 1000, healthcheck: {interval: 2s}}'
	not typed compose up -d
	shows 'the port of its domain: '
	override 'my_db: {command: cat /absent, healthcheck: {test: "false"}}'
	not typed compose up -d my_db
	typed compose releases
	override 'big_one: {image: $BOX, init: true, mem_reservation: 9000g}'
	not typed compose up --wait --wait-timeout 2s big_one
	not typed compose restart big_one
	shows 'See `dcos compose ps`.'
	not typed compose exec big_one env
	typed compose ps
	shows 'on 2 of 2 servers'
	eventually 30 status_shows ' shop/big_one  app-'
	shows '`dcos explain shop/big_one`'
	typed explain shop/big_one
	shows 'service shop/big_one: '
	dcos explain shop/big_one | grep '^app /shop/big-one: '
	refused ' /shop/big-one  app-' dcos status
	script -qec 'dcos status --json' /dev/null | grep 'on 2 of 2 agents'
	typed compose cancel
	said '^- big_one$'
	not said 'Nothing to change'
	host=$(dcos compose ps --format '{{.Node}}' web)
	dcos node deactivate "$host"
	eventually 10 status_shows 'the server is deactivated and accepts no new containers'
	shows "dcos node reactivate $host"
	dcos node reactivate "$host"
	only_words_of_compose
}

as_eve() {
	DCOS_URL=https://192.168.65.90 DCOS_SSL_VERIFY=$WORK/ca.crt DCOS_DIR=$WORK/eve \
		DCOS_USERNAME=eve DCOS_PASSWORD='a password' "$@"
}

test_a_refusal_names_the_grant_for_the_project() {
	cd "$WORK/shop"
	rm compose.override.yaml
	curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt
	dcos security enable strict
	dcos security org users create eve --password 'a password'
	not as_eve typed compose releases
	not as_eve typed compose ps
	said 'dcos security org users grant eve /shop read$'
	dcos security org users grant eve /shop read
	eventually 10 as_eve typed compose ps
	override 'my_db: {labels: [changed=yes]}'
	not as_eve typed compose up -d
	rm compose.override.yaml
	not as_eve typed compose env set A=b
	not as_eve typed compose exec my_db env
	said 'dcos security org users grant eve /shop update$'
	not as_eve typed compose restart my_db
	said 'dcos security org users grant eve /shop update$'
	dcos security org users grant eve /shop update
	eventually 10 as_eve typed compose restart my_db
	eventually 10 as_eve inside my_db test 1
	typed compose down -v
	shows 'Removed /shop/web'
	only_words_of_compose
}

run_tests
