#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The login for a private image goes from the client to every node. The nodes have no login of their own.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

export AT=192.168.65.1 DCOS_INSECURE_REGISTRY=192.168.65.1
e2e_cluster=1
start_cluster --agents 2 --public-agents 0 --role-flag agent.insecure-registry=$AT --role-flag 'agent.docker-config={}' >/dev/null
push_box >/dev/null 2>&1
python3 tests/lib/registry_front.py 192.168.65.90:5000 "$WORK/asked" 5001:plain 5002:token+realm=$AT &
pids=($!)
for port in 5001 5002; do
	socat TCP-LISTEN:$port,bind=$AT,fork TCP:127.0.0.1:$port 2>/dev/null &
	pids+=($!)
done
e2e_before_end() { kill "${pids[@]}"; }

log_in() { # PASSWORD: what `docker login` writes
	mkdir -p ~/.docker
	jq -n --arg login "user:$1" '{auths: ([5001, 5002] | map({key: "\(env.AT):\(.)", value: {auth: ($login | @base64)}}) | from_entries)}' >~/.docker/config.json
}
hosts_of() { dcos marathon task list --json "$1" | jq -e 'map(.host) | unique | length'; }

test_replicas_of_a_private_image_run_on_all_nodes() {
	eventually 10 curl -fs $AT:5001/v2/
	project shop <<'END'
services:
  web: {image: "${AT}:5002/box:1", init: true, healthcheck: {test: "true"}, deploy: {mode: global}}
  public: {image: "${AT}:5001/box:1", init: true, healthcheck: {test: "true"}}
END
	log_in secret
	up
	said '^web: your login .* is stored'
	not said '^public: your login'
	[ "$(hosts_of /shop/web)" = 2 ]
	dcos marathon app show /shop/web | not grep -F "$(printf user:secret | base64)"
	dcos marathon app show /shop/public | jq -e '.secrets | length == 0'
}

test_a_client_without_the_login_leaves_it_in_place() {
	cd "$WORK/shop"
	rm ~/.docker/config.json
	up
	said 'Nothing to change'
	dcos compose down
}

run_tests
