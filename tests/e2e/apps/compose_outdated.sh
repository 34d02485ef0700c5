#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `compose outdated`, with the cluster's registry and with Docker's.
# deep: the comparison of tags has a unit test
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
OTHER=127.0.0.1:5000/other
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '127.0.0.1:5000'}}" >"$WORK/registry.yml"
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
registry=$!
e2e_before_end() { kill -9 $registry; }
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1

publish() { dcos-node image build -t "$1" -e "EDITION=$2" --cmd '["sleep", "1000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"; }
outdated() { dcos compose -p shop outdated 2>&1 | tee "$WORK/said"; }

test_moved_and_higher_tags_are_shown_and_a_trial_takes_the_moved_one() {
	eventually 10 publish $OTHER:1.2 a
	project shop <<<"services: {own: {image: '$BOX', init: true}, other: {image: '$OTHER:1.2', init: true}}"
	up
	for image in $OTHER:{1.2,1.10,2.0,3} "${BOX%1}2"; do publish "$image" b; done
	outdated
	said '^other .* moved +1.10 +2.0'
	said '^own .* current .* 2'
	before=$(dcos compose ps -q own)
	up --pull always --try
	[ "$(dcos compose ps -q own)" = "$before" ]
	dcos compose outdated --json | jq -se 'map(.Tag) == ["current", "current"]'
}

test_a_check_fetches_no_manifest_and_respects_a_limit() {
	local image=127.0.0.1:5001/other:1.2 log=$WORK/front.log
	start_front() {
		python3 "$E2E_TOP/tests/lib/registry_front.py" 127.0.0.1:5000 "$log" "5001:$1" &
		eventually 10 curl -fs http://127.0.0.1:5001/v2/
	}
	trap 'kill $!' EXIT
	start_front plain
	project twins <<<"services: {a: {image: '$image', init: true}, b: {image: '$image', init: true}}"
	up
	: >"$log"
	dcos compose outdated
	[ "$(grep -v /tags/list "$log" | cut -d' ' -f2)" = HEAD ]
	grep 'GET .*/tags/list' "$log"
	kill $!
	not wait $!
	start_front spent
	: >"$log"
	refused '429 Too Many Requests' dcos compose outdated
	[ "$(grep -c /other/ "$log")" = 1 ]
}

test_a_long_list_of_tags_is_read_and_an_endless_one_is_named() {
	python3 "$E2E_TOP/tests/lib/registry_front.py" 127.0.0.1:5000 "$WORK/tags.log" 5002:tags=60000 5003:tags=900000 &
	trap 'kill $!' EXIT
	eventually 10 curl -fs http://127.0.0.1:5003/v2/
	project many <<<"services: {long: {image: '127.0.0.1:5002/other:1.2', init: true}, endless: {image: '127.0.0.1:5003/other:1.2', init: true}}"
	up
	dcos compose outdated 2>&1 | tee "$WORK/said"
	said '^long .* current +1.99 +2.99'
	said '^endless .* current +--- +---'
	said 'Higher tags of 127.0.0.1:5003/other:1.2 are unknown'
}

test_a_check_that_cannot_run_is_reported() {
	rm -r "$WORK/registry/docker"
	refused "The check of $OTHER:1.2 has failed" outdated
	said '^other .* unknown'
	said '^own .* current'
}

run_tests
