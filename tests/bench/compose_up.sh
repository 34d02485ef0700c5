#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `up` of ten services beside Docker Compose and Swarm, with the same file, and an update under load.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || conda_peer docker-compose || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/docker_engine.sh
unset DCOS_STEADY

services() {
	printf 'version: "3.8"\nservices:\n'
	for n in {1..10}; do
		echo "  s$n: {image: '$BOX', init: true, command: httpd -f -h /etc, environment: [RELEASE],"
		echo "    healthcheck: {test: [CMD, wget, -qO-, 'http://127.0.0.1/hosts'], interval: 1s}}"
	done
}

ms_of() { # COMMAND...
	local start=${EPOCHREALTIME/./}
	"$@" >>"$WORK/commands.log" 2>&1 || { echo "failed: $*" >&2; return 1; }
	echo $(((${EPOCHREALTIME/./} - start) / 1000))
}

first_up() { # COMPOSE...; the project stays up
	for _ in 1 2 3; do
		"$@" down >/dev/null 2>&1
		ms_of "$@" up --wait
	done | median
}

idle_up() { for _ in 1 2 3 4 5; do ms_of "$@" up --wait; done | median; }

all_are_healthy() { [ "$(docker ps -q --filter health=healthy | wc -l)" = 10 ]; }
stack_up() {
	docker stack deploy --resolve-image never -c compose.yaml stack || return
	eventually 10 all_are_healthy
}

failed_in_update() { # WHERE HOST COMPOSE...
	"${@:3}" up --wait s1 >/dev/null 2>&1
	touch visiting
	while [ -e visiting ]; do
		"$1" curl -s -m 5 --rate 200/s -o /dev/null -w '%{http_code}\n' "http://$2:8000/hosts?[1-100]"
	done >answers &
	RELEASE=2 ms_of "${@:3}" up --wait s1 >/dev/null
	rm visiting
	wait $!
	grep -cvx 200 answers
}

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
start_engine
tar -cC "$WORK/box" . | docker import - "$BOX" >/dev/null
project ten < <(services)

ours=$(first_up dcos compose) idle=$(idle_up dcos compose)
dcos compose down >/dev/null 2>&1
figure 'compose up, ten services' "$ours" ms 'docker compose' "$(first_up docker_compose)" 'a tenth'
figure 'compose up without a change' "$idle" ms 'docker compose' "$(idle_up docker_compose)" '100 ms'
docker_compose down 2>/dev/null

echo 'services: {s1: {ports: ["8000:80"]}}' >compose.override.yaml
agent=$(dcos node list --json | jq -r 'map(select(.type == "agent"))[0].hostname')
figure 'compose update, 200 requests a second' "$(failed_in_update env "$agent" dcos compose)" failed \
	'docker compose' "$(failed_in_update at_engine 127.0.0.1 docker_compose)" none
docker_compose down 2>/dev/null
dcos compose down >/dev/null 2>&1

docker swarm init --advertise-addr docker0 >/dev/null
figure 'compose up, ten services' "$ours" ms Swarm "$(ms_of stack_up || echo -)" 'a tenth'
docker swarm leave --force >/dev/null
stop_docker
