#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Images from registries: Debian's docker-registry on loopback, which the nodes of a local cluster reach through the machine's network,
# and before it one that cuts, damages, redirects and wants tokens.
. tests/lib/e2e.sh

cat >"$WORK/registry.yml" <<END
version: 0.1
log: {level: warn}
storage: {filesystem: {rootdirectory: $WORK/registry}}
http: {addr: "127.0.0.1:5000", secret: test}
END
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
pids=$!
asked=$WORK/asked
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=test -addext "subjectAltName=DNS:registry.example" \
	-keyout "$WORK/key.pem" -out "$WORK/ca.pem" 2>/dev/null
cat "$WORK/key.pem" "$WORK/ca.pem" >"$WORK/both.pem"
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$asked" 5001:cut 5002:damage 5003:plain 5008:limited \
	5004:token+away=http://127.0.0.1:5003 5005:proxy 5007:slow "5006:tls=$WORK/both.pem" \
	"5009:tls=$WORK/both.pem+clients=$WORK/ca.pem" \
	5031:token+away=http://127.0.0.1:5032 5032:token+guests >"$WORK/front.log" 2>&1 &
pids="$pids $!"
e2e_before_end() { kill $pids; wait $pids; }

push() { skopeo --insecure-policy copy --dest-tls-verify=false "$@" >>"$WORK/push.log" 2>&1; }
runs() { [ "$(dcos marathon app show "$1" | jq .tasksRunning)" = 1 ]; }
says() { dcos task log --lines=1000 "$1" stdout | grep -Eq "$2"; }
app() {                                      # NAME IMAGE [MORE]
	jq -n --arg id "/$1" --arg image "$2" --argjson more "${3-{\}}" \
		'{id: $id, cpus: 0.1, mem: 32, container: {type: "DOCKER", docker: {image: $image}}} * $more' >"$WORK/$1.json"
	dcos marathon app add "$WORK/$1.json"
}
fails() {                                    # NAME REGEX: its last failure says so
	expect 200 GET "/service/marathon/v2/apps/$1?embed=apps.lastTaskFailure" && json ".app.lastTaskFailure.message | test(\"$2\")"
}

test_case 'a registry with images, and a cluster' '
	eventually 10 curl -s -o "$WORK/body" http://127.0.0.1:5000/v2/
	eventually 10 curl -s -o "$WORK/body" http://127.0.0.1:5001/v2/
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1
	python3 tests/lib/mkimage.py oci "$WORK/tall" example/tall:1 118
	push "oci:$WORK/small:example/small:1" docker://127.0.0.1:5000/example/small:1
	for one in cut damaged far; do
		python3 tests/lib/mkimage.py oci "$WORK/$one.oci" "example/$one:1"
		push "oci:$WORK/$one.oci:example/$one:1" "docker://127.0.0.1:5000/example/$one:1"
	done
	push --format v2s2 "oci:$WORK/small:example/small:1" docker://127.0.0.1:5000/example/docker:1
	push --dest-compress-format zstd "oci:$WORK/tall:example/tall:1" docker://127.0.0.1:5000/example/tall:1
	start_cluster --agents 1 --public-agents 0
'
e2e_cluster=1

test_case 'an app runs an image of the registry, in OCI and in Docker format' '
	app first 127.0.0.1:5000/example/small:1
	app docker 127.0.0.1:5000/example/docker:1
	eventually 15 runs first
	eventually 15 runs docker
	eventually 5 says first "^cmd of the image$"
	eventually 5 says docker "^cmd of the image$"
'

test_case '120 layers compressed by zstd, each hiding what the one before brought' '
	app tall 127.0.0.1:5000/example/tall:1 "{\"cmd\": \"cat /count; echo steps \$(ls /steps); exec sleep 100000\"}"
	eventually 30 runs tall
	eventually 5 says tall "^118$"
	eventually 5 says tall "^steps 118$"
'

test_case 'an image of 1 GB, of which registry and wire see little' '
	mkdir -p "$WORK/large/bin"
	cp /bin/busybox "$WORK/large/bin/sh"
	truncate -s 1G "$WORK/large/data"
	dcos-node image build --store-dir "$WORK/large-store" -t 127.0.0.1:5000/example/large:1 "$WORK/large"
	dcos-node image push --store-dir "$WORK/large-store" 127.0.0.1:5000/example/large:1
	rm -r "$WORK/large-store" "$WORK/large"
	app large 127.0.0.1:5000/example/large:1 "{\"cmd\": \"busybox stat -c %s /data; exec sleep 100000\"}"
	eventually 60 says large "^1073741824$"
	dcos marathon app remove --force large
'

test_case 'the status of a task tells how far its image is' '
	jq -n "[{task_id: {value: \"far\"}, command: {value: \"exec sleep 100000\"},
		container: {type: \"DOCKER\", docker: {image: \"127.0.0.1:5007/example/far:1\", network: \"HOST\"}}}]" >"$WORK/tasks"
	python3 tests/lib/scheduler.py 192.168.65.90:5050 "$WORK/tasks" >"$WORK/updates" 2>"$WORK/scheduler.err" &
	eventually 20 grep "pulling 127.0.0.1:5007/example/far:1: [0-9]* of [1-9][0-9]* MB" "$WORK/updates"
	eventually 20 grep TASK_RUNNING "$WORK/updates"
	kill $!
'

test_case 'a connection that is cut goes on where it broke' '
	store=$WORK/cut
	dcos-node image pull --store-dir "$store" 127.0.0.1:5001/example/cut:1
	grep "^5001 .*range=bytes=" "$asked"
	dcos-node image inspect --store-dir "$store" 127.0.0.1:5001/example/cut:1 | jq -e ".image.layers | length == 2"
'

test_case 'a layer that is not what its digest says is refused' '
	app damaged 127.0.0.1:5002/example/damaged:1
	eventually 20 fails damaged "127.0.0.1:5002/example/damaged:1. cannot be pulled: .*has the wrong digest"
	jq -r .app.lastTaskFailure.message "$WORK/body"
	dcos marathon app remove --force damaged
'

test_case 'a registry that wants a token gets it by credentials among the URIs; the server it redirects to sees none' '
	app refused 127.0.0.1:5004/example/small:1
	eventually 20 fails refused "no credentials are configured for it"
	dcos marathon app remove --force refused
	mkdir -p "$WORK/login/.docker"
	jq -n --arg auth "$(printf user:secret | base64)" "{auths: {\"127.0.0.1:5004\": {auth: \$auth}}}" >"$WORK/login/.docker/config.json"
	tar -C "$WORK/login" -czf "$WORK/docker.tar.gz" .docker
	: >"$asked"
	app token 127.0.0.1:5004/example/small:1 "{\"fetch\": [{\"uri\": \"file://$WORK/docker.tar.gz\"}]}"
	eventually 20 runs token
	grep "^5004 .*/blobs/.*authorization=Bearer" "$asked"
	not grep "^5003 .*authorization=[^-]" "$asked"
'

test_case 'or by a secret that pullConfig names' '
	dcos security secrets create -t "$WORK/login/.docker/config.json" login
	: >"$asked"
	app secret 127.0.0.1:5004/example/docker:1 "{\"secrets\": {\"l\": {\"source\": \"login\"}},
		\"container\": {\"type\": \"MESOS\", \"docker\": {\"pullConfig\": {\"secret\": \"l\"}}}}"
	eventually 20 runs secret
	grep "^5004 .*/manifests/.*authorization=Bearer" "$asked"
'

test_case 'a server to which a registry redirects may want a token of its own, which is an anonymous one' '
	mkdir "$WORK/guest"
	sed s/5004/5031/ "$WORK/login/.docker/config.json" >"$WORK/guest/config.json"
	DOCKER_CONFIG=$WORK/guest dcos-node image pull --store-dir "$WORK/guest/images" 127.0.0.1:5031/example/small:1
	grep "^5032 .*/blobs/.*authorization=Bearer" "$asked"
	not grep "^5032 .*authorization=Basic" "$asked"
'

test_case 'forcePullImage asks for the tag again, without it the known image runs' '
	python3 tests/lib/mkimage.py oci "$WORK/newer" example/newer:1 1
	push "oci:$WORK/newer:example/newer:1" docker://127.0.0.1:5000/example/small:1
	app known 127.0.0.1:5000/example/small:1 "{\"cmd\": \"ls /count; exec sleep 100000\"}"
	eventually 15 runs known
	app forced 127.0.0.1:5000/example/small:1 "{\"cmd\": \"ls /count; exec sleep 100000\", \"container\": {\"docker\": {\"forcePullImage\": true}}}"
	eventually 15 runs forced
	eventually 5 says forced "^/count$"
	not says known count
'

test_case 'over TLS with an authority of its own, through a proxy' '
	export https_proxy=http://someone:secret@127.0.0.1:5005
	image=registry.example:5006/example/small:1
	not dcos-node image pull --store-dir "$WORK/tls" $image 2>"$WORK/said"
	cat "$WORK/said"
	grep -i certificate "$WORK/said"
	install -D "$WORK/ca.pem" /var/lib/dcos/pki/tls/certs/1a2b3c4d.0
	env -u SSL_CERT_FILE dcos-node image pull --store-dir "$WORK/tls-own" $image
	rm -r /var/lib/dcos/pki
	install -D "$WORK/ca.pem" /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem      # all that Fedora has
	env -u SSL_CERT_FILE unshare --mount sh -c "mount -t tmpfs none /etc/ssl && dcos-node image pull --store-dir $WORK/tls-fedora $image"
	rm -r /etc/pki/ca-trust
	mkdir -p /etc/docker/certs.d/registry.example:5006
	cp "$WORK/ca.pem" /etc/docker/certs.d/registry.example:5006/ca.crt
	dcos-node image pull --store-dir "$WORK/tls" $image
	grep "^5005 CONNECT registry.example:5006 " "$asked"
'

test_case 'a registry that wants a client certificate gets one with its own key' '
	export https_proxy=http://someone:secret@127.0.0.1:5005
	image=registry.example:5009/example/small:1 certs=/etc/docker/certs.d/registry.example:5009
	mkdir -p $certs
	cp "$WORK/ca.pem" $certs/ca.crt
	not dcos-node image pull --store-dir "$WORK/mutual" $image
	for name in a b; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -CA "$WORK/ca.pem" -CAkey "$WORK/key.pem" \
			-keyout $certs/$name.key -out $certs/$name.cert
	done
	dcos-node image pull --store-dir "$WORK/mutual" $image
'

test_case 'what cannot be had is said in one sentence' '
	for try in "127.0.0.1:5000/example/none:1|manifest unknown" "127.0.0.1:5099/example/none:1|refused"; do
		not dcos-node image pull --store-dir "$WORK/none" "${try%|*}" 2>"$WORK/said"
		cat "$WORK/said"
		[ "$(wc -l <"$WORK/said")" = 1 ]
		grep "${try%|*}.*${try#*|}" "$WORK/said"
	done
'

test_case 'who is asked too often says when to come again; nobody waits for an hour' '
	begin=$SECONDS
	not dcos-node image pull --store-dir "$WORK/limited" 127.0.0.1:5008/example/hour:1 2>"$WORK/said"
	cat "$WORK/said"
	grep "you have pulled too much" "$WORK/said"
	dcos-node image pull --store-dir "$WORK/limited" 127.0.0.1:5008/example/small:1
	[ $((SECONDS - begin)) -ge 8 ]               # without Retry-After it would wait 5 s
	[ $((SECONDS - begin)) -lt 20 ]
	[ "$(grep -c "^5008 .*manifests/1 " "$asked")" = 3 ]
'

test_case 'images by hand: ls, rm; not one that a container runs on' '
	store=$(find "$WORK/state" -path "*/slave/store")
	dcos-node image ls --store-dir "$store" | tee "$WORK/ls"
	grep -E "^127.0.0.1:5000/example/tall +1 +[0-9a-f]{12} " "$WORK/ls"
	not dcos-node image rm --store-dir "$store" 127.0.0.1:5000/example/tall:1
	dcos-node image rm --store-dir "$WORK/cut" 127.0.0.1:5001/example/cut:1
	[ "$(ls "$WORK/cut/layers" | wc -l)" = 1 ]   # one that containers share, of another store: by its name it is in use
'

test_case 'an operator has an agent remove the images that nobody uses, but one' '
	store=$(find "$WORK/state" -path "*/slave/store")
	for app in $(dcos marathon app list --json | jq -r ".[].id"); do dcos marathon app remove --force "$app"; done
	prune() {
		expect 200 POST http://192.168.65.111:5051/api/v1 "{\"type\": \"PRUNE_IMAGES\", \"prune_images\": {\"excluded_images\": [
			{\"type\": \"DOCKER\", \"docker\": {\"name\": \"127.0.0.1:5000/example/docker:1\"}}]}}" &&
			[ "$(dcos-node image ls --store-dir "$store" | tail -n +2 | wc -l)" = 1 ]
	}
	eventually 20 prune
	dcos-node image ls --store-dir "$store" | grep ^127.0.0.1:5000/example/docker
'
