#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Projects of the previous release ($RELEASED) keep their open ports and their leftover labels, and only a release
# that says so ends the way back.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
e2e_cluster=1

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0
}
is_sealing() { grep -r --include=features 'sealed values' "$WORK/state/m1"; }
publishes() { dcos marathon app show /db/db | jq -e --arg where "$1" '.container.portMappings[0].publish == [$where]'; }
warns() { { dcos status --json || true; } | jq -e "any(.code == \"port-unguarded\") == $1"; }

test_the_release_has_a_site_and_a_database_that_is_down() {
	run_with "$RELEASED"
	push_box
	project site <<'END'
services:
  web:
    image: $BOX
    command: httpd -f
    stop_signal: SIGKILL
    expose: [80]
    environment: [WORD, A=b]
    labels: ["traefik.http.routers.w.rule=Host(`site.test`)", "traefik.http.routers.w.middlewares=default@file"]
    x-dcos: {domain: site.test, edge: {ACME: false}}
END
	up
	project db <<<'services: {db: {image: $BOX, command: httpd -f -p 5432, stop_signal: SIGKILL, environment: [A=b], ports: ["5432:5432"]}}'
	up
	dcos compose down
}

test_a_restart_and_a_variable_work_and_keep_the_way_back() {
	run_with "$E2E_BIN"
	cd "$WORK/site"
	eventually 30 inside web test 1
	dcos compose restart web
	dcos compose env set WORD=two
	not is_sealing
}

test_the_port_stays_open_until_its_default_is_reset() {
	cd "$WORK/db"
	up
	said 'ends the way back'
	is_sealing
	said 'stays open to everybody'
	publishes 5432
	eventually 20 warns true
	echo 'services: {extra: {image: $BOX, stop_signal: SIGKILL}}' >extra.yaml
	dcos compose -f compose.yaml -f extra.yaml up --wait
	up
	refused 'extra would keep the default' dcos compose defaults reset ports
	up --remove-orphans
	dcos compose defaults reset ports
	publishes 127.0.0.1:5432
	eventually 20 warns false
	dcos compose rollback 1
	publishes 127.0.0.1:5432
}

run_tests
