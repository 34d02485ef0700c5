#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The digest of a service stays available, whatever happens to its tag or registry.
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
FIRST=192.168.65.111 SECOND=192.168.65.112
LOADED=master.mesos:5000/loaded PRIVATE=127.0.0.1:5001/private
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '127.0.0.1:5000'}}" >"$WORK/registry.yml"
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
registry=$!
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$WORK/asked" 5001:token &
front=$!
e2e_before_end() { kill -9 $registry $front; }
start_cluster --agents 2 --public-agents 0 >/dev/null

load() { # EDITION [TAG]: on the first agent only
	"$E2E_TOP/tests/lib/mkimage.py" docker "$WORK/image.tar" "$LOADED:${2:-latest}" "$1"
	dcos-node image load --store-dir "$WORK/state/a1/slave/store" <"$WORK/image.tar"
}
runs() { [ "$(inside "$1" cat /count)" = "$2" ]; } # SERVICE EDITION
service() {                                        # IMAGE NODE [KEYS]
	echo "{image: '$1', command: sleep 100000, stop_signal: SIGKILL, healthcheck: {test: 'true'}," \
		"deploy: {placement: {constraints: ['node.hostname == $2']}}, ${3:-}}"
}

test_a_load_changes_nothing_until_up_makes_new_containers() {
	project shop <<-END
		services:
		  web: $(service $LOADED $FIRST)
		  db: $(service $LOADED $FIRST 'volumes: [rows:/rows]')
		volumes: {rows: }
	END
	load 1
	up
	load 2
	dcos compose restart web
	up
	said 'Nothing to change'
	runs web 1
	up --force-recreate
	runs web 2
}

test_a_service_with_data_takes_the_image_by_the_printed_command() {
	cd "$WORK/shop"
	dcos compose down db
	up
	runs db 1
	eval "$(said 'db keeps its image.*newer.*loaded@sha256:' | cut -d '`' -f 2)"
	runs db 2
}

test_a_rollback_outlasts_an_earlier_load() {
	cd "$WORK/shop"
	load 3
	up --force-recreate web
	dcos compose rollback
	up --force-recreate web
	runs web 2
}

test_another_node_borrows_a_loaded_image() {
	cd "$WORK/shop"
	sed -i "/web:/s/$FIRST/$SECOND/" compose.yaml
	up
	dcos compose ps web | grep -F $SECOND
	runs web 2
	inside web sh -c 'test ! -e /removed && test ! -e /steps/1 && test -e /steps/2'
	expect 403 GET "http://$FIRST:5051/dcos/images?agent=$FIRST&image=$LOADED"
}

test_a_private_image_is_lent_only_with_its_login() {
	local digest
	"$E2E_TOP/tests/lib/mkimage.py" oci "$WORK/oci" private:1 4
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/oci:private:1" docker://127.0.0.1:5000/private:latest
	project owner <<<"services: {web: $(service $PRIVATE $FIRST)}"
	jq -n '{auths: {"127.0.0.1:5001": {auth: ("user:secret" | @base64)}}}' >config.json
	DOCKER_CONFIG=$PWD up
	digest=$(dcos compose releases --json | jq -er '.[0].services.web.digest')
	rm -r "$WORK/registry/docker"
	project stranger <<<"services: {web: $(service "$PRIVATE@$digest" $SECOND)}"
	refused 'cannot be pulled' up
	dcos compose down
	cd "$WORK/owner"
	sed -i "s/$FIRST/$SECOND/" compose.yaml
	up
	dcos compose ps web | grep -F $SECOND
	runs web 4
}

stored() { grep -rx "$1" "$WORK/state/a1/slave/store/refs"; } # DIGEST or NAME

test_a_full_disk_evicts_only_images_that_no_project_pins() {
	local first
	cd "$WORK/shop"
	first=$(dcos compose releases --json | jq -er '.[0].services.db.digest')
	stored "$first"
	dcos compose down
	project tags <<<"services: {web: $(service "$LOADED:\$TAG" $FIRST)}"
	for tag in 5 6 7; do
		load $tag $tag
		TAG=$tag up
	done
	dcos compose -p tags down
	stop_cluster
	start_cluster --agents 2 --public-agents 0 \
		--role-flag 'agent.image-gc-config={"image_disk_headroom": 0.99, "image_disk_watch_interval": {"nanoseconds": 1000000000}}'
	eventually 20 not stored "$first"
	eventually 20 not stored $LOADED:5
	stored $LOADED:6
	TAG=7 up
	runs web 7
	cd "$WORK/shop"
	up db
	runs db 2
}

run_tests
