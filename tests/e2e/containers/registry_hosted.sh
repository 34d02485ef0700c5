#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Pulls from registries that behave like the hosted ones.
. tests/lib/e2e.sh

asked=$WORK/asked
export DOCKER_CONFIG=$WORK
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '127.0.0.1:5000'}}" >"$WORK/registry.yml"
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
pids=($!)
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$asked" 5001:plain 5002:token+moody 5003:slow \
	5005:token+shaky 5006:token+cut 5007:mute 5008:cut+partial &
pids+=($!)
socat TCP-LISTEN:5004,bind=127.0.0.3,fork TCP:127.0.0.1:5000 &
pids+=($!)
e2e_before_end() { kill "${pids[@]}"; }

push() { # NAME LAYERS: all have the same base
	tests/lib/mkimage.py oci "$WORK/oci$2" base:1 "$2"
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/oci$2:base:1" "docker://127.0.0.1:5000/$1"
}
pull() { dcos-node image pull --store-dir "$WORK/${store:-store}" "$@" 2>&1 | tee "$WORK/said"; }
log_in() { jq -n "{auths: {\"127.0.0.1:${2:-5002}\": {auth: (\"user:$1\" | @base64)}}}" >"$WORK/config.json"; }

test_an_unchanged_image_costs_no_get() {
	eventually 20 curl -fs 127.0.0.1:5001/v2/
	push team/a 1
	pull 127.0.0.1:5001/team/a
	: >"$asked"
	pull 127.0.0.1:5001/team/a
	dcos-node image digest -- 127.0.0.1:5001/team/a | grep -Ff - "$WORK/said"
	not grep GET "$asked"
	push team/a 2
	pull 127.0.0.1:5001/team/a
	grep 'GET.*/blobs/' "$asked"
}

test_simultaneous_pulls_fetch_their_base_once() {
	local store=both base
	push team/b 3
	base=$(skopeo inspect "oci:$WORK/oci3:base:1" | jq -r '.Layers[0]')
	pull 127.0.0.1:5003/team/a &
	pull 127.0.0.1:5003/team/b
	wait $!
	[ "$(grep -c "^5003 GET.*$base" "$asked")" = 1 ]
}

test_a_token_server_may_fail_and_redirect() {
	log_in secret
	pull 127.0.0.1:5002/team/a
}

test_refusals_name_their_cause() {
	not pull 127.0.0.1:5002/team/mistyped
	grep 'does not exist' "$WORK/said"
	log_in "$(printf %05000d 0)"
	not pull 127.0.0.1:5002/team/b
	grep 'credentials may be wrong' "$WORK/said"
	echo '{"credsStore": "cloud"}' >"$WORK/config.json"
	install <(printf '#!/bin/sh\necho the session has expired; exit 1\n') "$WORK/docker-credential-cloud"
	PATH=$WORK:$PATH not pull 127.0.0.1:5002/team/b
	grep 'the session has expired' "$WORK/said"
	rm "$WORK/config.json"
}

test_every_address_of_a_name_is_tried() {
	printf '127.0.0.%s registry.test\n' 2 3 >>/etc/hosts
	eventually 10 curl -fs 127.0.0.3:5004/v2/
	pull --insecure-registry registry.test:5004 registry.test:5004/team/a
}

test_a_mirror_may_have_a_path() {
	push hub/library/c 4
	pull --registry-mirror http://127.0.0.1:5001/v2/hub c
}

test_the_next_mirror_completes_a_layer() {
	store=mirrors pull --registry-mirror=http://127.0.0.1:{5008,5001}/v2/hub c
	grep '^5001 GET /v2/hub/.*range=bytes' "$asked"
}

test_a_dropped_connection_is_tried_again() {
	log_in secret 5005
	store=shaky pull 127.0.0.1:5005/team/a
}

test_a_layer_outlasts_many_tokens() {
	log_in secret 5006
	store=tokens pull 127.0.0.1:5006/team/a
	[ "$(grep -c '^5006 GET /token' "$asked")" -gt 4 ]
}

test_headers_without_data_count_as_a_stall() {
	timeout 120 dcos-node image pull --store-dir "$WORK/mute" 127.0.0.1:5007/team/a
}

test_file_names_keep_their_bytes() {
	local composed=$'caf\xc3\xa9' decomposed=$'cafe\xcc\x81' layer
	tests/lib/mkimage.py oci "$WORK/names" base:1 0 "$composed=one" "$decomposed=$decomposed.png"
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$WORK/names:base:1" docker://127.0.0.1:5000/names
	pull 127.0.0.1:5000/names
	layer=$(dcos-node image inspect --store-dir "$WORK/store" 127.0.0.1:5000/names | jq -r '.image.layers[1]')
	[ "$(readlink "$layer/$composed")" = one ]
	[ "$(readlink "$layer/$decomposed")" = "$decomposed.png" ]
}

run_tests
