#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What belongs to a project beside its releases: maintenance, `strict`, and tokens.
# deep: three masters, an edge, and a release that waits for its deadline
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --masters 3 --agents 1 --public-agents 1 >/dev/null
push_box >/dev/null 2>&1
dcos package install --yes --wait marathon-lb >/dev/null 2>&1

site() { # NAME: its front page answers with the status in the variable STATUS
	project "$1" <<END
services:
  web:
    image: $BOX
    command: httpd -f -h /site
    stop_signal: SIGKILL
    expose: [80]
    environment: ["STATUS=\${STATUS:-200}"]
    volumes: ["./site:/site:ro"]
    x-dcos: {domain: $1.test, edge: {REDIRECT_TO_HTTPS: false, ACME: false}, app: {upgradeStrategy: {readySeconds: 20}}}
END
	printf '%s\n' '#!/bin/sh' 'printf "Status: $STATUS Said\r\n\r\n"' | install -D /dev/stdin site/cgi-bin/index.cgi
	up
}
answers() { [ "$(curl -s -m 20 -o /dev/null -w '%{http_code}' -H "Host: $1.test" http://192.168.65.60/)" = "$2" ]; }
notice() { { dcos status --json || true; } | jq -er ".[] | select(.code == \"$1\" and .severity == \"notice\") | $2"; }
leader() { dcos-node status --json --state-dir "$WORK/state" | jq -er '.leader as $ip | .masters[] | select(.ip == $ip).node'; }

test_maintenance_outlasts_releases_and_the_leader() {
	local task
	site shop2
	site shop
	task=$(dcos compose ps -q)
	dcos compose maintenance on
	eventually 10 answers shop 503
	eventually 10 answers shop2 200
	[ "$(dcos compose ps -q)" = "$task" ]
	STATUS=201 up
	said 'stay closed until'
	dcos-node down --state-dir "$WORK/state" --node "$(leader)"
	eventually 20 notice in-maintenance .object
	dcos compose rollback
	answers shop 503
	eval "$(notice in-maintenance '.remedies[0].steps[0].run')"
	eventually 10 answers shop 200
	dcos compose maintenance on
	dcos compose down --purge
	up
	eventually 10 answers shop 200
}

test_a_strict_site_must_answer_as_well_as_its_predecessor() {
	site blog
	dcos compose strict on
	STATUS=500 refused 'GET / answered 500' up
	eventually 10 answers blog 200
	dcos compose env set STATUS=401
	up
	said 'Nothing to change'
	dcos compose env set --force STATUS=500
	STATUS=501 refused 'fails after this release' up
	said 'cannot be compared'
	eventually 10 answers blog 501
}

test_a_purge_names_what_ends_and_what_stays() {
	project data <<<"{services: {db: {image: '$BOX', init: true, networks: [both]}}, networks: {both: {external: true}}}"
	up
	up -p client
	dcos marathon app add <<<'{"id": "/data/cache", "cmd": "true", "instances": 0, "labels": {"DCOS_PACKAGE_NAME": "redis"}}'
	dcos compose remote --stand-in old.yaml=compose.yaml
	dcos compose down --purge 2>&1 | tee "$WORK/said"
	said 'The package /data/cache stays'
	said '/client/db stays, and no longer reaches db'
	said '- the stored file old.yaml'
}

warns_of_expiry() { DCOS_ACS_TOKEN=$(<"$WORK/token") dcos compose -p client env set --dry-run A=1 2>&1 | grep 'token expires on'; }
test_a_token_warns_before_its_end() {
	dcos security enable strict
	dcos compose -p client token create brief --expires 80s >"$WORK/token"
	not warns_of_expiry
	eventually 20 notice token-expiring .cause
	warns_of_expiry
}

run_tests
