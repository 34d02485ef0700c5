#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Outages between releases, and trials of versions that fail late.
# deep: each outage must last a minute
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
exec </dev/null

e2e_cluster=1
start_edge_cluster >/dev/null 2>&1

problem_of() { { dcos status --json || true; } | jq -er ".[] | select(.object == \"/$1/web\" and .severity != \"notice\") | .cause"; }
visit_in_vain() { # SITE PATH
	while [ ! -e "$WORK/enough" ]; do PATIENCE=3 status_of "$1" "$2?id=$SECONDS" >/dev/null; sleep 1; done
}
explains() { dcos compose -p "$1" explain | grep -- "$2"; }

test_outages_are_reported_and_listed_and_oddities_are_not() {
	local name
	for name in hung lonely polled; do site $name; done
	STATUS=500 site odd
	LIFE=12 site crashing
	for name in lonely polled odd; do dcos compose -p $name probe on; done
	answers hung '/cgi-bin/page?id=0' 200
	set_status hung 0
	set_status lonely 500
	visit_in_vain hung /cgi-bin/page &
	visit_in_vain polled /cgi-bin/poll &
	eventually 30 problem_of hung
	eventually 30 problem_of crashing
	eventually 30 problem_of lonely
	not problem_of polled
	not problem_of odd
	touch "$WORK/enough"
	wait
	dcos status || true
	explains hung 'requests ended with .* no answer'
	explains lonely 'failed the probe'
	explains crashing 'crashed'
	for name in hung lonely; do set_status $name 200; done
	for name in hung lonely; do eventually 20 not problem_of $name; done
	dcos compose -p crashing down
}

test_a_trial_passes_only_what_it_has_seen_to_work() {
	site wiki
	STATUS=500 refused 'Trial failed, so wiki is unchanged: wiki.test/ answers 500 at /cgi-bin/page' up --try
	LIFE=30 refused 'Trial failed, so wiki is unchanged: web has stopped' up --try
	WORD=new up --try
	said 'Trial passed'
	STATUS=500 site mute
	STATUS=500 WORD=new refused 'Trial not judged, so mute is unchanged: nothing shows' up --try
}

test_a_rollback_lets_a_service_start_and_a_deadline_warns() {
	project slow <<'END'
services:
  web:
    image: $BOX
    init: true
    command: sh -c 'sleep ${TAKES:-0}; echo >/data/${TAKES:-0}; echo >/tmp/up; sleep 100000'
    volumes: [/data]
    healthcheck: {test: test -e /tmp/up, interval: 2s, start_period: "${MAY:-10m}"}
END
	up
	TAKES=20 up &
	eventually 10 progress_is healthy
	dcos compose rollback
	wait $!
	inside web test -e /data/20
	TAKES=1000 MAY=1s refused 'may be half migrated' up
}

run_tests
