#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# This build's client works with a cluster that still runs $RELEASED.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
exec </dev/null

e2e_cluster=1
"$RELEASED" up --detach --state-dir "$WORK/state" --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1

test_trials_and_proofs_are_judged() {
	project shop <<'END'
services:
  web:
    image: $BOX
    command: httpd -f -h /site
    stop_signal: SIGKILL
    environment: ["STATUS=${STATUS:-200}"]
    volumes: ["./site:/site:ro", /data]
    x-dcos: {domain: "shop.test:80", edge: {ACME: false}}
END
	script index.cgi 'printf "Status: $STATUS Said\r\n\r\n"'
	up
	STATUS=500 refused 'Trial failed, so shop is unchanged: shop.test/ answers 500' up --try
	STATUS=201 up --try
	said 'Trial passed'
	echo made-up >"$WORK/pass"
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150' --now
	dcos backup prove 2>&1 | tee "$WORK/said"
	said 'Proof of /shop passed'
}

test_a_strict_release_is_guarded() {
	cd "$WORK/shop"
	up
	dcos compose strict on
	STATUS=500 refused 'answers 500' up
}

run_tests
