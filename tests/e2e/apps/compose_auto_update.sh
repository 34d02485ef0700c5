#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Automatic updates. The image's variable STEP is what its program does to the data at its start.
# deep: it waits for a window
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
BOX=master.mesos:5000/shop/box:1
push_box >/dev/null 2>&1
mkdir "$WORK/got"
openssl req -x509 -newkey ed25519 -nodes -subj /CN=receivers -keyout "$WORK/got/key.pem" -out "$WORK/got/cert.pem" 2>/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py 192.168.65.1 "$WORK/got" 2>"$WORK/receivers.log" &
receivers=$!
e2e_before_end() { kill $receivers; }

told() { [ "$(jq -r ".alerts[] | select(.code == \"$1\").status" "$WORK/got/shop" | xargs)" = "$2" ]; } # CODE STATES
publish() { dcos-node image build -t $BOX -e "STEP=$1" --push --own-registry 192.168.65.90:5000 "$WORK/box"; }
auto() { dcos compose -p shop auto-update "$@" 2>&1 | tee "$WORK/said"; }
state() { dcos compose -p shop auto-update --json | jq -e "$1"; }
problem() { { dcos status --json || true; } | jq -e ".[] | select(.code == \"$1\")"; }
run_remedy() { sh -c "$(problem "$1" | jq -r '.remedies[0].steps[0].run')"; }
rows_are() { [ "$(inside -p shop web cat /data/rows | xargs)" = "$1" ]; }
has_app() { dcos marathon app show "$1" >/dev/null; }

test_a_new_image_waits() {
	project shop <<'END'
x-dcos: {trial: {test: smoke}}
services:
  web:
    image: $BOX
    stop_signal: SIGKILL
    command: sh -ec 'eval "$$STEP"; echo >/data/index.html; exec httpd -f -p 8080 -h /data'
    volumes: [data:/data]
    x-dcos: {domain: "shop.test:8080"}
  smoke: {image: $BOX, command: "wget -qO- http://web:8080/rows", profiles: [test]}
volumes: {data: }
END
	up
	inside web sh -c 'echo paid >/data/rows'
	dcos alert add http://192.168.65.1:8900/shop --group /shop
	refused 'are off' auto now
	refused 'at most one time a day' auto on --cron '* * * * *'
	publish 'echo second >>/data/rows'
	auto on
	auto now
	said '^web .* moved +waiting'
	state '.token == null'
	rows_are paid
}

test_the_window_tries_saves_and_deploys() {
	cd "$WORK/shop"
	auto on --after 0s --cron "$(date -u -d '70 seconds' '+%-M %-H * * %w')"
	eventually 40 state .run.ended
	auto
	said 'the test smoke has passed'
	said 'deployed: release 2'
	rows_are 'paid second'
	eventually 10 problem update-deployed
	eventually 20 told update-deployed firing
	dcos compose token list --json | jq -e 'length == 1'
	up
	said 'Nothing to change'
	dcos compose rollback --with-data --yes 1
	auto now
	said 'moved +rejected'
	rows_are paid
}

test_a_digest_that_fails_its_trial_is_reported_and_not_tried_again() {
	publish 'test ! -e /data/rows'
	refused 'Trial failed' auto now
	eventually 10 problem update-failed
	eventually 20 told update-failed firing
	told update-deployed firing
	run_remedy update-failed
	eventually 10 not problem update-failed
	auto now
	said 'moved +rejected'
}

test_a_change_by_hand_is_not_overwritten() {
	cd "$WORK/shop"
	publish 'echo third >>/data/rows'
	dcos marathon app update --wait /shop/web mem=77
	refused 'would also change' auto now
	said 'moved +due'
	up
}

test_a_new_leader_repeats_the_trial_with_the_rights_of_a_token() {
	dcos security enable strict
	auto now &
	eventually 20 has_app /shop-trial/shop/web
	kill -KILL "$(pid_of m1 master)"
	wait $!
	rows_are 'paid third'
	not has_app /shop-trial/shop/web
}

test_a_check_that_cannot_run_is_a_problem() {
	dcos compose -p shop token revoke "$(dcos compose -p shop token list --json | jq -r '.[].name')"
	refused 'check has failed' auto check
	eventually 10 problem update-unchecked
	run_remedy update-unchecked
	eventually 10 not problem update-unchecked
	auto off
	dcos compose -p shop token list --json | jq -e 'length == 0'
}

run_tests
