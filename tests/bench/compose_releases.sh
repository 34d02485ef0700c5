#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service that must stop first and takes 5 s to start: its update under load, and its rollback, beside
# Docker Compose. Visitors come through the edge here, and to a published port there.
# shellcheck disable=SC2016
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || conda_peer docker-compose || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/docker_engine.sh
unset DCOS_STEADY
export START_SECONDS=5

quietly() { "$@" >>"$WORK/commands.log" 2>&1 || { echo "failed: $*" >&2 && return 1; }; }
visit_ours() { curl -sf -m 40 -H 'Host: shop.test' http://192.168.65.60/release; }
visit_docker() { at_engine curl -sf -m 40 http://127.0.0.1:8000/release; }
serves() { [ "$("$1")" = "$2" ]; }

# Visitors do not wait for each other, so a request that the edge holds hides no later one.
failed_in_update() { # VISIT COMPOSE...
	RELEASE=1 quietly "${@:2}" up --wait && quietly eventually 10 serves "$1" 1 || return
	touch visiting
	(
		while [ -e visiting ]; do
			{ "$1" || echo failed; } &
			sleep 0.05
		done
		wait
	) >answers &
	RELEASE=2 quietly "${@:2}" up --wait
	rm visiting
	wait $!
	serves "$1" 2 && awk '$0 == "failed" { n++ } END { print n + 0 }' answers
}

ms_beyond_start() { # VISIT COMMAND...: which returns to release 1
	local start
	start=$(now_ms)
	quietly "${@:2}" && serves "$1" 1 && echo $(($(now_ms) - start - START_SECONDS * 1000))
}

e2e_cluster=1
start_cluster --agents 1 --public-agents 1 --role-flag master.acme-directory=https://127.0.0.1:1/ >/dev/null
quietly push_box
quietly dcos package install --yes --wait marathon-lb
project shop <<'END'
services:
  web:
    image: $BOX
    init: true
    command: sh -c 'sleep $START_SECONDS; echo $RELEASE >/tmp/release; exec httpd -f -h /tmp'
    healthcheck: {test: [CMD, wget, -qO-, 'http://127.0.0.1/release'], interval: 1s, retries: 30}
    ports: ["8000:80"]
    volumes: ["uploads:/uploads"]
    x-dcos: {domain: shop.test, edge: {REDIRECT_TO_HTTPS: false}}
volumes: {uploads: }
END
failed=$(failed_in_update visit_ours dcos compose) || exit
beyond=$(ms_beyond_start visit_ours dcos compose rollback) || exit
quietly dcos compose -p shop down

start_engine
tar -cC "$WORK/box" . | docker import - "$BOX" >/dev/null
figure 'stop-first update with a start of 5 s' "$failed" failed \
	'docker compose' "$(failed_in_update visit_docker docker_compose || echo -)" none
figure "rollback, beyond the service's start" "$beyond" ms \
	'docker compose up' "$(RELEASE=1 ms_beyond_start visit_docker docker_compose up --wait || echo -)" '2,000 ms'
quietly docker_compose down
stop_docker
