#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A release goes on when another of three masters takes the lead, and its client learns the outcome.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --masters 3 --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1

cluster() { dcos-node status --json --state-dir "$WORK/state" | jq -er "$1"; }
states_are() { [ "$(dcos compose releases --json | jq -r 'map(.state) | join(" ")')" = "$1" ]; }
runs() { [ "$(inside web sh -c 'echo $WORD')" = "$1" ] && [ "$(dcos compose ps -q | wc -l)" = 1 ]; }
has_begun() { dcos compose logs web | grep -w "$1"; }

# The leader is frozen until another leads, so that it cannot win the election itself.
lose_leader() { # SIGNAL that it then gets
	local old pid
	eventually 20 cluster '.voters == 3 and .leader != ""'
	old=$(cluster .leader)
	pid=$(pid_of "$(cluster ".masters[] | select(.ip == \"$old\").node")" master)
	kill -STOP "$pid"
	eventually 20 cluster ".leader != \"\" and .leader != \"$old\""
	kill "-$1" "$pid"
}

test_a_release_and_the_one_behind_it_outlast_a_killed_leader() {
	project shop <<'END'
services:
  migrate: {image: $BOX, command: sh -c 'echo $WORD >>/gate/steps', volumes: ["$WORK/gate:/gate"]}
  web:
    image: $BOX
    init: true
    command: sh -c 'echo $$WORD; until test -e /gate/$$WORD.fails; do sleep 0.1; done; exit 1'
    environment: [WORD]
    healthcheck: {test: 'test -e /gate/$$WORD', retries: 500, interval: 1s}
    volumes: ["$WORK/gate:/gate:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
END
	mkdir -m 777 "$WORK/gate"
	touch "$WORK"/gate/{first,third}
	WORD=first up
	WORD=second dcos compose up -d >second.log 2>&1 &
	eventually 10 has_begun second
	refused continues dcos compose env set WORD=third --wait-timeout 0.1s
	lose_leader KILL
	eventually 10 states_are 'succeeded deploying waiting'
	touch "$WORK/gate/second"
	wait $!
	grep 'This is release 2' second.log
	eventually 20 states_are 'succeeded succeeded succeeded'
	runs third
	[ "$(xargs <"$WORK/gate/steps")" = 'first second third' ]
}

test_a_release_that_fails_under_the_next_leader_is_rolled_back() {
	cd "$WORK/shop"
	WORD=bad dcos compose up -d --no-deps web >bad.log 2>&1 &
	eventually 10 has_begun bad
	lose_leader CONT
	touch "$WORK/gate/bad.fails"
	not wait $!
	cat bad.log
	grep 'Release 4 has failed: the deployment was rolled back: new instance [a-z]*_web\..* failed' bad.log
	states_are 'succeeded succeeded succeeded rolled-back'
	runs third
}

run_tests
