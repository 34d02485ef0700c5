#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Images by hand, without a cluster: built, saved, loaded and pushed, read by skopeo, kept in a registry of Debian's.
. tests/lib/e2e.sh

cat >"$WORK/registry.yml" <<END
version: 0.1
log: {level: warn}
storage: {filesystem: {rootdirectory: $WORK/registry}}
http: {addr: "127.0.0.1:5000", secret: test}
END
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
pids=$!
python3 tests/lib/registry_front.py 127.0.0.1:5000 "$WORK/asked" 5004:token 5007:slow 5008:lossy >"$WORK/front.log" 2>&1 &
pids="$pids $!"
e2e_before_end() { kill $pids; wait $pids; }

export MESOS_DOCKER_STORE_DIR=$WORK/store
image() { dcos-node image "$@"; }
config_of() { skopeo --insecure-policy inspect --config "$@"; }
digest_of() { skopeo --insecure-policy inspect --tls-verify=false --format '{{.Digest}}' "docker://$1"; }
attribute() { python3 -c "import os, sys; p, n, v = sys.argv[1:]; os.setxattr(p, n, bytes.fromhex(v))" "$@"; }
attribute_of() { python3 -c "import os, sys; print(os.getxattr(*sys.argv[1:]).hex())" "$@"; }
tree() {                                     # what somebody builds an image of
	mkdir -p "$1/bin" "$1/etc" "$1/long"
	cp /bin/busybox "$1/bin/busybox"
	ln "$1/bin/busybox" "$1/bin/sh"
	ln -s busybox "$1/bin/cat"
	echo hello >"$1/etc/greeting"
	touch "$1/long/$(printf 'x%.0s' {1..200})" "$1/long/ünïcode"
	attribute "$1/etc/greeting" user.note 6b657074
	attribute "$1/bin/busybox" security.capability 0100000200200000000000000000000000000000
	mknod "$1/null" c 1 3
}

test_case 'an image is built of a directory, bit for bit the same each time' '
	tree "$WORK/one"
	tree "$WORK/two"
	touch -d 2001-01-01 "$WORK/two/etc/greeting"
	for dir in one two; do
		image build -t "test/$dir:1" --entrypoint "[\"/bin/sh\", \"-c\"]" --cmd "[\"cat /etc/greeting\"]" -e A=1 -e PATH=/bin -w /etc \
			-l who=me --expose 80 -u 1000 "$WORK/$dir" | tee "$WORK/$dir.said"
	done
	[ "$(grep Digest "$WORK/one.said")" = "$(grep Digest "$WORK/two.said")" ]
	SOURCE_DATE_EPOCH=1000000000 image build -t test/dated:1 "$WORK/one" >"$WORK/shown"
	not grep -F "$(grep Digest "$WORK/one.said")" "$WORK/shown"
'

test_case 'what was built is what skopeo reads, as OCI and as docker archive' '
	image save -o "$WORK/one.tar" test/one:1
	config_of "oci-archive:$WORK/one.tar" >"$WORK/body"
	json ".config.Entrypoint == [\"/bin/sh\", \"-c\"] and .config.Cmd == [\"cat /etc/greeting\"] and .config.User == \"1000\""
	json ".config.Env == [\"A=1\", \"PATH=/bin\"] and .config.Labels.who == \"me\" and .config.ExposedPorts == {\"80/tcp\": {}}"
	config_of "docker-archive:$WORK/one.tar" | cmp - "$WORK/body"
	skopeo --insecure-policy copy "docker-archive:$WORK/one.tar" "dir:$WORK/dir"
	image save test/one:1 | cmp - "$WORK/one.tar"
'

test_case 'names, links, attributes, capabilities and devices are in its layer, all of root' '
	layer=$(image inspect test/one:1 | jq -r ".image.layers[0]")
	[ "$(cat "$layer/etc/greeting")" = hello ]
	[ "$(attribute_of "$layer/etc/greeting" user.note)" = 6b657074 ]
	[ "$(attribute_of "$layer/bin/busybox" security.capability)" = 0100000200200000000000000000000000000000 ]
	[ "$(stat -c %h,%u "$layer/bin/sh")" = 2,0 ]
	[ "$(stat -c %F,%t,%T "$layer/null")" = "character special file,1,3" ]
	[ -e "$layer/long/$(printf "x%.0s" {1..200})" ]
	[ -e "$layer/long/ünïcode" ]
'

test_case 'one image stands on another: its layers, and what it does not say anew' '
	mkdir -p "$WORK/more/etc"
	echo bye >"$WORK/more/etc/greeting"
	image build -t test/more:1 --from test/one:1 -e A=2 "$WORK/more"
	image save -o "$WORK/more.tar" test/more:1 test/one:1
	skopeo --insecure-policy inspect --config "docker-archive:$WORK/more.tar:docker.io/test/more:1" >"$WORK/body"
	json "(.rootfs.diff_ids | length) == 2 and (.history | length) == 2 and .config.Env == [\"A=2\", \"PATH=/bin\"]"
	json ".config.Cmd == [\"cat /etc/greeting\"]"
'

test_case 'an image is pushed to a registry: only what is not there, and what another repository has is taken from it' '
	eventually 30 curl -s -o "$WORK/body" http://127.0.0.1:5000/v2/
	image tag test/one:1 127.0.0.1:5000/test/one:1
	image push 127.0.0.1:5000/test/one:1 | tee "$WORK/said"
	grep ": Pushed$" "$WORK/said"
	digest=$(digest_of 127.0.0.1:5000/test/one:1)
	grep "digest: $digest size" "$WORK/said"
	image push 127.0.0.1:5000/test/one:1 | grep "Layer already exists"
	image tag test/more:1 127.0.0.1:5000/other/more:1
	image push 127.0.0.1:5000/other/more:1 | tee "$WORK/said"
	grep "Mounted from test/one" "$WORK/said"
	grep ": Pushed$" "$WORK/said"
	skopeo --insecure-policy copy --src-tls-verify=false docker://127.0.0.1:5000/other/more:1 "oci:$WORK/back:x"
'

test_case 'a registry that wants a token for it, and one that loses connections on the way' '
	mkdir -p "$HOME/.docker"
	jq -n --arg auth "$(printf user:secret | base64)" "{auths: {\"127.0.0.1:5004\": {auth: \$auth}}}" >"$HOME/.docker/config.json"
	image tag test/one:1 127.0.0.1:5004/test/token:1
	image push 127.0.0.1:5004/test/token:1
	rm "$HOME/.docker/config.json"
	image tag test/two:1 127.0.0.1:5004/test/refused:1
	not image push 127.0.0.1:5004/test/refused:1 2>"$WORK/said"
	grep "credentials" "$WORK/said"
	image tag test/dated:1 127.0.0.1:5008/test/lossy:1
	image push 127.0.0.1:5008/test/lossy:1
	[ "$(grep -c "^5008 PATCH" "$WORK/asked")" = 3 ]      # config, layer, layer again
'

test_case 'a store with a relative path takes a layer that is unpacked while it arrives' '
	cd "$WORK"
	mkdir arriving
	head -c 3000000 /dev/urandom >arriving/noise
	image build -t 127.0.0.1:5000/test/arriving:1 arriving
	image push 127.0.0.1:5000/test/arriving:1
	timeout 60 dcos-node image pull --store-dir relative 127.0.0.1:5007/test/arriving:1
	cmp arriving/noise relative/layers/*/noise
'

test_case 'an image goes from one machine to another: by its registry with the same digest, and by an archive' '
	export MESOS_DOCKER_STORE_DIR=$WORK/elsewhere
	image pull 127.0.0.1:5000/other/more:1 | tee "$WORK/said"
	grep -F "$(digest_of 127.0.0.1:5000/other/more:1)" "$WORK/said"
	image load -i "$WORK/more.tar" | tee "$WORK/said"
	grep "^Loaded image: test/more:1$" "$WORK/said"
	grep "^Loaded image: test/one:1$" "$WORK/said"
	image load <"$WORK/one.tar"
	image save test/more:1 test/one:1 | cmp - "$WORK/more.tar"
	image inspect test/one:1 >"$WORK/body"
	json ".image.cmd == [\"cat /etc/greeting\"]"
'

test_case 'what others have saved is loaded too, and goes on as it is' '
	python3 tests/lib/mkimage.py docker "$WORK/docker.tar" example/docker:1
	python3 tests/lib/mkimage.py oci "$WORK/oci" example/oci:1
	image load -i "$WORK/docker.tar"
	image load -i "$WORK/oci"
	image save -o "$WORK/both.tar" example/docker:1 example/oci:1
	skopeo --insecure-policy copy "docker-archive:$WORK/both.tar:docker.io/example/docker:1" "dir:$WORK/dir2"
	[ "$(config_of "docker-archive:$WORK/both.tar:docker.io/example/oci:1")" = "$(config_of "oci:$WORK/oci:example/oci:1")" ]
'

test_case 'a layer that an archive has as a symlink, and an index within an index with several variants' '
	mkdir -p "$WORK/linked/again"
	tar -C "$WORK/linked" -xf "$WORK/docker.tar"
	ln -s ../1/layer.tar "$WORK/linked/again/layer.tar"
	tar -xOf "$WORK/docker.tar" manifest.json | jq ".[0] |= (.Layers[1] = \"again/layer.tar\" | .RepoTags = [\"example/linked:1\"])" >"$WORK/linked/manifest.json"
	(cd "$WORK/linked" && tar -c ./*) | image load --store-dir "$WORK/odd"

	python3 tests/lib/mkimage.py oci "$WORK/nested" example/nested:1
	jq ".manifests |= (.[0] | del(.annotations) | .platform = {os: \"linux\", architecture: \"amd64\"} |
		[(.platform.variant = \"v3\" | .digest = \"sha256:\" + \"0\" * 64), .])" "$WORK/nested/index.json" >"$WORK/inner"
	digest=$(sha256sum <"$WORK/inner" | cut -d" " -f1)
	cp "$WORK/inner" "$WORK/nested/blobs/sha256/$digest"
	jq ".manifests = [{mediaType: \"application/vnd.oci.image.index.v1+json\", digest: \"sha256:$digest\", size: $(stat -c %s "$WORK/inner"),
		annotations: {\"org.opencontainers.image.ref.name\": \"example/nested:1\"}}]" "$WORK/inner" >"$WORK/nested/index.json"
	image load --store-dir "$WORK/odd" -i "$WORK/nested"
	for name in linked nested; do
		grep -x upper "$(image inspect --store-dir "$WORK/odd" example/$name:1 | jq -r ".image.layers[1]")/layer"
	done
'

test_case 'helpers know credentials, for one registry or for all' '
	cat >"$WORK/bin/docker-credential-test" <<END
#!/bin/sh
read -r server
echo "\$1 \$server" >>$WORK/helped
[ "\$server" = 127.0.0.1:5004 ] && echo "{\"Username\": \"user\", \"Secret\": \"secret\"}"
END
	chmod +x "$WORK/bin/docker-credential-test"
	for config in "{\"credHelpers\": {\"127.0.0.1:5004\": \"test\"}}" "{\"credsStore\": \"test\"}"; do
		echo "$config" >"$HOME/.docker/config.json"
		MESOS_DOCKER_STORE_DIR=$WORK/helped.store image pull 127.0.0.1:5004/test/token:1
	done
	rm "$HOME/.docker/config.json"
	[ "$(sort -u "$WORK/helped")" = "get 127.0.0.1:5004" ]
'

test_case 'mirrors are asked for images of Docker Hub, one after the other' '
	MESOS_DOCKER_STORE_DIR=$WORK/mirrored image pull --registry-mirror http://127.0.0.1:5999 --registry-mirror http://127.0.0.1:5000 test/one:1 |
		tee "$WORK/said"
	grep "^docker.io/test/one:1$" "$WORK/said"
'

test_case 'a layer that is larger than the disk is given up before the disk is full' '
	mkdir -p "$WORK/bomb" "$WORK/disk"
	truncate -s 200M "$WORK/bomb/zeros"
	image build -t 127.0.0.1:5000/test/bomb:1 "$WORK/bomb"
	image push 127.0.0.1:5000/test/bomb:1
	mount -t tmpfs -o size=100m tmpfs "$WORK/disk"
	not image pull --store-dir "$WORK/disk/store" 127.0.0.1:5000/test/bomb:1 2>"$WORK/said"
	cat "$WORK/said"
	left=$(find "$WORK/disk/store/layers" -mindepth 1 | wc -l)
	umount "$WORK/disk"
	grep "more than fits on the disk" "$WORK/said"
	[ "$left" = 0 ]
'

test_case 'what is wrong is said in one sentence' '
	said() { not image "$@" 2>"$WORK/said"; cat "$WORK/said"; [ "$(wc -l <"$WORK/said")" = 1 ]; }
	said push test/none:1
	grep "no image" "$WORK/said"
	said build "$WORK/one"
	grep "specify it with -t" "$WORK/said"
	said build -t x --expose 0 "$WORK/one"
	grep "from 1 to 65535" "$WORK/said"
	said load -i /etc/passwd
	said save
	grep "usage: dcos-node image save" "$WORK/said"
'
