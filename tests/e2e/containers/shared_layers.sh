#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Agents take the layers of an outside registry from each other.
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
e2e_cluster=1

FIRST=192.168.65.111 SECOND=192.168.65.112 THIRD=192.168.65.113
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '127.0.0.1:5000'}}" >"$WORK/registry.yml"
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
registry=$!
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$WORK/asked" 5001:plain 5002:token+away=http://127.0.0.1:5001 &
front=$!
e2e_before_end() { kill -9 $registry $front; }

push() { # NAME [REPOSITORY]: an image whose large layer no other has
	tests/lib/mkimage.py oci "$WORK/$1" "$1:1"
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/$1:$1:1" "docker://127.0.0.1:5000/${2:-$1}:latest"
}
layer_of() { find "$WORK/$1/blobs" -size +100k; }
downloads() { grep -c "^5001 GET .*$(basename "$(layer_of "$1")") ${2:-}" "$WORK/asked"; }
offers() { find "$WORK"/state/a?/slave/store/blobs/offered -type f "$@"; }
offer_of() { offers -exec cmp -s "$(layer_of "$1")" {} \; -print | grep .; }
run_on() { # AGENT NAME [MEMBERS]
	boxed "/$2-${1##*.}" "constraints: [[\"hostname\", \"IS\", \"$1\"]], container: {docker: {image: \"127.0.0.1:5001/$2\"}}, ${3:-}" | apply
}
seed() {
	push "$1"
	run_on $FIRST "$1"
}
login='secrets: {login: {source: "login"}},
	container: {docker: {image: "127.0.0.1:5002/private", pullConfig: {secret: "login"}}}'

knows_all_agents() { [ "$(nsenter --net="$WORK/state/$1/netns" dig +short @198.51.100.1 slave.mesos | grep -c '^192')" = 3 ]; }
test_three_agents_download_a_layer_once() {
	local agent
	start_cluster --agents 3 --public-agents 0
	for agent in a1 a2 a3; do
		eventually 20 knows_all_agents "$agent"
	done
	eventually 20 curl -fs 127.0.0.1:5001/v2/
	push everywhere
	boxed /everywhere 'instances: 3, constraints: [["hostname", "UNIQUE"]], container: {docker: {image: "127.0.0.1:5001/everywhere"}}' | apply
	[ "$(downloads everywhere)" = 1 ]
	[ "$(offer_of everywhere | wc -l)" = 3 ]
}

has_a_part() { find "$WORK"/state/a2/slave/store/pull.* -name '*.part' -size 300000c | grep .; }
test_a_layer_is_passed_on_while_it_grows() {
	local file
	seed growing
	file=$(offer_of growing)
	truncate -s 300000 "$file"
	run_on $SECOND growing &
	eventually 20 has_a_part
	tail -c +300001 "$(layer_of growing)" >>"$file"
	wait $!
	[ "$(downloads growing)" = 1 ]
}

nft_on_first() { nsenter --net="$WORK/state/a1/netns" nft "$@"; }
test_an_agent_shares_before_it_has_found_the_new_leader() {
	seed failover
	nft_on_first 'table ip late { chain out { type filter hook output priority 0;
		ip daddr 192.168.65.90 tcp flags == syn reject with tcp reset; }; }'
	restart_role m1 master
	eventually 20 dcos marathon app list
	run_on $SECOND failover
	nft_on_first delete table ip late
	[ "$(downloads failover)" = 1 ]
}

test_the_registry_sends_the_rest_when_a_peer_stalls() {
	seed stalled
	truncate -s 300000 "$(offer_of stalled)"
	run_on $SECOND stalled
	[ "$(downloads stalled range=bytes=300000-)" = 1 ]
}

test_another_peer_sends_the_rest_when_the_first_stalls() {
	seed second
	run_on $SECOND second
	truncate -s 300000 "$(offer_of second | grep /a1/)"
	run_on $THIRD second
	[ "$(downloads second)" = 1 ]
}

test_the_registry_sends_what_a_peer_has_lost() {
	seed lost
	rm "$(offer_of lost)"
	run_on $SECOND lost
	[ "$(downloads lost)" = 2 ]
}

test_other_contents_from_a_peer_are_not_used() {
	local file
	seed wrong
	file=$(offer_of wrong)
	tar -cz LICENSE >"$file"
	truncate -r "$(layer_of wrong)" "$file"
	run_on $SECOND wrong
	[ "$(downloads wrong)" = 2 ]
	prints "/wrong-${SECOND##*.}" 'cat /name' wrong:1
}

test_another_repository_must_have_the_layer_itself() {
	seed original
	push original copy
	run_on $SECOND copy
	[ "$(downloads original)" = 2 ]
}

test_only_nodes_are_served_even_in_an_open_cluster() {
	local file
	dcos security secrets create --value "$(jq -cn '{auths: {"127.0.0.1:5002": {auth: ("user:secret" | @base64)}}}')" login
	push private
	run_on $FIRST private "$login"
	file=$(offer_of private)
	expect 403 GET "http://$FIRST:5051/dcos/layers/${file##*/}?agent=$FIRST&offset=0"
	expect 403 POST "http://$FIRST:5051/dcos/layers/${file##*/}?agent=$FIRST"
	[ "$(stat -c '%U %a' "${file%/*}")" = 'root 700' ]
}

test_a_private_layer_is_shared_only_with_a_pull_that_has_a_login() {
	boxed /nobody "constraints: [[\"hostname\", \"IS\", \"$SECOND\"]], container: {docker: {image: \"127.0.0.1:5002/private\"}}" | dcos marathon app add
	eventually 20 shows /nobody '.lastTaskFailure.message | test("no credentials")'
	dcos marathon app remove --force /nobody
	run_on $SECOND private "$login"
	[ "$(downloads private)" = 1 ]
}

test_pruning_removes_offers_after_a_day_or_on_request() {
	local file store
	seed pruned
	file=$(offer_of pruned)
	store=${file%/blobs/*}
	touch -d '25 hours ago' "$file"
	eventually 10 dcos-node image prune --store-dir "$store"
	[ ! -e "$file" ]
	offers -path "$store/*" | grep .
	eventually 10 expect 200 POST http://$FIRST:5051/api/v1 '{"type": "PRUNE_IMAGES"}'
	[ -z "$(offers -path "$store/*")" ]
}

test_a_reboot_discards_offers_as_they_were_never_synced() {
	local store=$WORK/rebooted
	mkdir -p "$store/blobs/offered"
	dcos-node image prune --store-dir "$store"
	touch "$store/blobs/offered/cut"
	dcos-node image prune --store-dir "$store"
	[ -e "$store/blobs/offered/cut" ]
	mv "$store"/fresh/* "$store/fresh/another-boot"
	dcos-node image prune --store-dir "$store"
	[ ! -e "$store/blobs/offered/cut" ]
}

test_a_strict_cluster_shares_too() {
	dcos security org users create --password secret-ann ann
	dcos security org groups add-user superusers ann
	dcos security enable strict
	eventually 10 dcos cluster setup --no-check --username ann --password secret-ann https://192.168.65.90
	eventually 10 grep mode=strict "$WORK/state/a1/agent.log"
	eventually 10 grep mode=strict "$WORK/state/a2/agent.log"
	eventually 10 grep mode=strict "$WORK/state/a3/agent.log"
	seed strict
	run_on $SECOND strict
	[ "$(downloads strict)" = 1 ]
}

test_the_registry_stands_in_for_a_lost_node() {
	seed orphan
	ip link set dcos0-a1 down
	eventually 20 shows "/orphan-${FIRST##*.}" '.tasksRunning == 0'
	run_on $SECOND orphan
	[ "$(downloads orphan)" = 2 ]
}

run_tests
