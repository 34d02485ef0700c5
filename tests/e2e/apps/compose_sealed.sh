#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Sealed clones. The project calls the addresses in its data, and their owners note who called.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

PROVIDER=203.0.113.1 # an address of this test's own machine
ip addr add $PROVIDER/32 dev lo
python3 -u -m http.server --bind $PROVIDER --directory "$WORK/bin" 8099 >"$WORK/calls" 2>&1 &
provider=$!
e2e_before_end() { kill $provider; ip addr del $PROVIDER/32 dev lo; }
e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1

clone() { dcos compose clone --wait-timeout 120s "$@" 2>&1 | tee "$WORK/said"; }
in_app() { dcos compose -p "$1" exec app sh -c "$2"; }
provider_heard() { grep "/$1/app" "$WORK/calls"; }
original_heard() { dcos compose -p flows logs api | grep "url:.*/$1/app"; }

is_sealed() { # PROJECT
	eventually 10 in_app "$1" 'busybox timeout 3 wget -O /dev/null http://api/bin/sh'
	in_app "$1" '>/tmp/tried'
	eventually 10 in_app "$1" 'test $(stat -c %s /tmp/tried) -ge 2'
	not provider_heard "$1"
	not original_heard "$1"
}

test_a_clone_without_a_seal_calls_out_and_the_command_warns() {
	project flows <<'END'
services:
  app:
    image: $BOX
    init: true
    command: sh -c 'while sleep 1; do for url in $$(cat /data/hooks); do busybox timeout 1 wget -qO- $$url$$MARATHON_APP_ID; done; echo >>/tmp/tried; done'
    volumes: [data:/data]
    x-dcos: {reach: [outside, cluster]}
  api:
    image: $BOX
    init: true
    command: httpd -f -vv -h /
    x-dcos: {app: {container: {portMappings: [{containerPort: 80, labels: {VIP_0: "/open:80", PUBLISH_TO: /}}]}}}
  closed: {image: $BOX, init: true, networks: [inner]}
volumes: {data: }
networks: {inner: {internal: true}}
END
	up
	in_app flows "echo http://$PROVIDER:8099 http://open.marathon.l4lb.thisdcos.directory >/data/hooks"
	clone flows open --with-data --unsealed
	said '^Warning.*can reach the outside'
	eventually 10 provider_heard open
	eventually 10 original_heard open
	eventually 10 inside closed busybox timeout 3 wget -O /dev/null http://open.marathon.l4lb.thisdcos.directory/bin/sh
	refused '`dcos compose -p open down -v --purge`' clone flows open --sealed
	clone flows open
	said '^Warning.*has no seal'
	dcos compose -p open down -v --purge
}

test_a_sealed_clone_reaches_only_itself_and_takes_an_override() {
	cd "$WORK/flows"
	cat >../override.yaml <<'END'
services:
  rename: {image: $BOX, command: sh -c 'echo staging >/data/name', volumes: [data:/data]}
  app: {environment: [MODE], depends_on: {rename: {condition: service_completed_successfully}}}
END
	clone flows staging --with-data --override ../override.yaml -e MODE=test
	said 'the clone is sealed.*--unsealed'
	not said 'can reach the outside'
	[ "$(in_app staging 'echo $MODE $(cat /data/name)')" = 'test staging' ]
	is_sealed staging
}

test_the_seal_lasts_through_releases_and_clones() {
	cd "$WORK/flows"
	up -p staging --remove-orphans
	is_sealed staging
	clone staging third --with-data
	is_sealed third
	refused 'app cannot be sealed' up -p staging -f compose.yaml -f - <<<'services: {app: {privileged: true}}'
	dcos marathon app show /staging/app | jq '{networks} | .networks[].labels.reach = "outside"' >../open.json
	refused 'would not keep it apart' dcos marathon app update /staging/app <../open.json
}

test_a_clone_knows_a_domain_of_the_original_that_comes_from_a_variable() {
	project hotel <<<'services: {web: {image: $BOX, command: httpd -f, init: true, expose: [80], healthcheck: {test: "true"}, x-dcos: $DOMAIN}}'
	DOMAIN=hotel.test up
	clone hotel trial -e DOMAIN=trial.test --domain trial.test
	dcos marathon app show /trial/web | jq -e '.labels.HAPROXY_0_COPY_OF | split(",") | any(. == "hotel.test")'
}

run_tests
