#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos safeguards`: the list, the plan, and what holds afterwards. Each case needs those before it.
# deep: it makes backups, and waits for the leader's look for databases
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

export GIT_CEILING_DIRECTORIES=$WORK # strict projects compare commits
got=$WORK/got hooks=http://192.168.65.1:8900
mkdir -p "$got"
e2e_cluster=1
start_cluster --agents 1 --public-agents 0 --upstream 127.0.0.1:5399 \
	--role-flag agent.registry-mirror=http://127.0.0.1:5999 >/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py 192.168.65.1 "$got" 2>/dev/null &
receivers=$!
e2e_before_end() { kill $receivers; }
push_box >/dev/null 2>&1
push_postgres >/dev/null 2>&1

guard() { dcos safeguards "$@" 2>&1 | tee "$WORK/said"; }
switch_on() { guard on --store "$WORK/backups" --passphrase-file "$WORK/pass" "$@"; }
row() { dcos safeguards --json | jq -c ".safeguards[] | select(.name == \"$1\")"; }
are() { # STATE NAME...
	local name
	for name in "${@:2}"; do row "$name" | tee /dev/stderr | jq -e ".state == \"$1\"" || return; done
}
has_switches() { # PROJECT JSON
	expect 200 GET "/dcos/v1/compose/projects/$1"
	json "[.strict, .probe, .saveData // false] == $2"
}
notes() { # NAME
	project "$1" <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['data:/data', './code:/code']}}, volumes: {data: }}"
	echo first >code
	up
}

test_the_plan_proposes_a_store_and_a_passphrase() {
	dcos safeguards on --dry-run >"$WORK/said"
	said 'The store is .*:/var/backups/dcos'
	said " $HOME/dcos-passphrase"
}

test_a_cluster_that_was_started_without_them_has_none() {
	notes notes
	dcos compose strict on
	guard
	said '^backups +off '
	said '^strict +partly '
	said '^  off-site +dcos safeguards on off-site --restic REPOSITORY --restic-env FILE$'
	has_switches notes '[true, false, false]'
	script -qec 'dcos status' /dev/null | grep 'The safeguards are off'
	not grep -i safeguards <(dcos status)
}

test_the_plan_changes_nothing() {
	switch_on --dry-run
	said '^  restore-points +Before each update, services pause'
	tr -s ' \n' ' ' <"$WORK/said" | grep 'idle transactions.*rolled back, unless it is a pulled image'
	refused 'use --yes' switch_on
	refused 'there is no safeguard' guard on backup
	refused 'dcos compose auto-update on' guard on auto-updates
	refused 'heartbeat needs an address' guard on heartbeat
	refused 'dcos backup schedule --restic-env' guard on --yes --restic-env /dev/null
	are off backups probe calm
	[ ! -e "$WORK/pass" ]
}

test_bad_requests_are_refused() {
	for body in '[]' '{"off": {}}' '{"on": {"proofs": true}}' '{"on": {"calm": 1}}' '{"except": {"shop": true}}'; do
		expect 422 POST /dcos/v1/safeguards "$body"
	done
}

test_what_fails_its_test_is_not_kept_and_the_rest_holds() {
	touch "$got/chat.down"
	not switch_on --yes --alert $hooks/chat --restic /dev/null/repository
	said 'Removed receiver alerts again'
	said 'Going on without a copy off site'
	are off alerts off-site heartbeat new-images
	are on backups proofs wal restore-points strict probe calm rebalancing
	has_switches notes '[true, true, true]'
	not grep 'safeguards are off' <(script -qec 'dcos status' /dev/null)
}

test_it_takes_the_addresses_later() {
	rm "$got/chat.down"
	guard on --yes --alert $hooks/chat --heartbeat $hooks/ping --restic "$WORK/off-site"
	not said 'Still missing'
	said "^Wrote '$HOME/recovery'"
	dcos backup recovery-file | cmp - "$HOME/recovery"
	grep 'somebody has tested' "$got/chat"
	restic -r "$WORK/off-site" -p "$WORK/pass" snapshots --json | jq -e 'length > 0'
}

test_a_repetition_doubles_no_receiver_and_replaces_no_repository_or_file() {
	echo 'of another cluster' >"$HOME/recovery"
	guard on --yes --alert $hooks/chat --restic "$WORK/off-site"
	said 'Receiver alerts stays as it is'
	said '^Run `dcos backup recovery-file'
	grep -x 'of another cluster' "$HOME/recovery"
	refused 'another repository already' dcos safeguards on --yes --restic /dev/null/repository
	are on off-site
}

test_a_bad_update_is_undone_with_one_command() {
	cd "$WORK/notes"
	inside web sh -c 'echo kept >/data/note'
	echo second >code
	up
	inside web sh -c 'echo migrated >/data/note'
	dcos compose rollback --with-data --yes
	[ "$(inside web cat /data/note)" = kept ]
	[ "$(volume /notes/data READY protection)" != SNAPSHOTS ]
}

test_a_future_database_saves_its_wal() {
	start_shop
	has_switches shop '[true, true, true]'
	eventually 90 copy_is LOG FOLLOWING
	eventually 20 are on wal
	dcos volume unprotect --yes /shop/rows
	guard on --yes wal
	said '/shop/rows was unprotected'
	are partly wal
	dcos volume protect --no-standby --yes /shop/rows
	are on wal
}

test_the_look_for_databases_is_no_event() {
	dcos explain --since 1h >"$WORK/said"
	said '/shop/rows is protected'
	not said 'one restart of /notes'
}

test_only_the_projects_own_switch_stops_a_site_for_a_new_image() {
	site() { # TAG
		dcos-node image build -t "${BOX%:*}:$1" --env "TAG=$1" --cmd '["sleep", "100000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"
		dcos compose -f compose.yaml -f - up -d <<<"{services: {site: {image: '${BOX%:*}:$1', stop_signal: SIGKILL, expose: [80]}}}" 2>&1 | tee "$WORK/said"
	}
	cd "$WORK/shop"
	site one
	site two
	not said 'stops before|stops first'
	dcos compose rollback --with-data --dry-run
	dcos compose save-data on
	site three
	said 'site stops before its new image starts'
	dcos compose up -d --remove-orphans --no-save-data
}

test_a_wal_that_is_not_being_saved_is_a_gap() {
	cd "$WORK/shop"
	dcos compose -f compose.yaml -f - up -d --no-save-data \
		<<<"{services: {second: {image: '$BOX', stop_signal: SIGKILL, volumes: ['rows:/rows']}}}"
	eventually 20 copy_is LOG TROUBLED
	eventually 20 are partly wal
	row wal | jq -e '.notes[0] | startswith("/shop/rows: ")'
	dcos compose up -d --remove-orphans --no-save-data
	eventually 20 are on wal
}

test_a_clone_gets_none() {
	cd "$WORK/notes"
	dcos compose clone notes copy
	has_switches copy '[false, false, false]'
	are on strict
	dcos compose -p copy down -v --purge
}

test_a_moved_tag_is_told_once() {
	guard on --yes new-images
	echo new >"$WORK/box/new"
	dcos-node image build -t "$BOX" --cmd '["sleep", "100000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"
	cd "$WORK/notes"
	expect 200 POST /dcos/v1/compose/updates '{"name": "notes", "action": "check"}'
	eventually 60 grep image-moved "$got/chat"
	up --pull always
	eventually 20 not has_problem image-moved
	[ "$(grep -c image-moved "$got/chat")" = 1 ]
}

test_a_project_opts_out_and_keeps_its_own_switches() {
	guard off --project notes
	has_switches notes '[true, false, false]'
	row probe | jq -e '.state == "partly" and .notes == ["/notes has opted out"]'
	guard on --project notes
	has_switches notes '[true, true, true]'
	cd "$WORK/notes"
	dcos compose probe off
	echo third >code
	up
	has_switches notes '[true, false, true]'
}

test_changes_at_the_same_time_all_count() {
	seq 12 | xargs -P 12 -I{} dcos safeguards off --project /future{}
	dcos safeguards --json | jq -e '.except | length == 12'
}

test_off_puts_the_switches_back() {
	guard off --yes
	has_switches shop '[false, false, true]'
	are off calm rebalancing probe
	are on backups alerts
}

run_tests
