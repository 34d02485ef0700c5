#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Packages leave one cluster as a file, with images, fetched files, icons and commands, and are installed from it in another one that
# has nothing else. Packages of one's own need no server either.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

test_case 'a cluster with a package that needs an image and files' '
	start_cluster --agents 0 --public-agents 0
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1 3
	skopeo --insecure-policy copy --dest-tls-verify=false "oci:$WORK/small:example/small:1" docker://192.168.65.90:5000/example/small:1
	mkdir "$WORK/www" "$WORK/packed"
	echo data >"$WORK/www/data.txt"
	echo inside >"$WORK/packed/inside.txt"
	tar -C "$WORK/packed" -czf "$WORK/www/packed.tar.gz" inside.txt
	printf "#!/bin/sh\necho small command\n" >"$WORK/www/small-command"
	echo picture >"$WORK/www/icon.png"
	cat >"$WORK/app.mustache" <<-END
		{"id": "/small", "cpus": 0.1, "mem": 32, "cmd": "cd \$MESOS_SANDBOX && cat data.txt inside.txt && exec sleep 100000",
		"fetch": [{"uri": "{{resource.assets.uris.data}}"}, {"uri": "http://192.168.65.1:8098/packed.tar.gz"}],
		"container": {"type": "DOCKER", "docker": {"image": "{{resource.assets.container.docker.image}}"}}}
	END
	jq -n --arg template "$(base64 -w0 "$WORK/app.mustache")" --arg www http://192.168.65.1:8098 "{packages: [{name: \"small\", version: \"1\", releaseVersion: 0,
		description: \"Sleeps\", maintainer: \"me\", tags: [], packagingVersion: \"4.0\", marathon: {v2AppMustacheTemplate: \$template},
		resource: {assets: {uris: {data: (\$www + \"/data.txt\")}, container: {docker: {image: \"example/small:1\"}}},
			images: {\"icon-small\": (\$www + \"/icon.png\"), \"icon-large\": (\$www + \"/missing.png\")},
			cli: {binaries: {linux: {\"x86-64\": {kind: \"executable\", url: (\$www + \"/small-command\"), contentHash: []}}}}}}]}
		| .packages += [{name: \"damaged\", version: \"1\", releaseVersion: 0, description: \"\", maintainer: \"me\", tags: [], packagingVersion: \"4.0\",
			resource: (.packages[0].resource | {cli} | .cli.binaries.linux.\"x86-64\".contentHash = [{algo: \"sha256\", value: \"00ff\"}])}]" >"$WORK/www/repo.json"
	python3 tests/lib/repository.py 192.168.65.1 8098 "$WORK/www" >"$WORK/www.log" 2>&1 &
	echo $! >"$WORK/www.pid"
	eventually 20 curl -sfo "$WORK/body" http://192.168.65.1:8098/repo.json
	dcos package repo add mine http://192.168.65.1:8098/repo
	python3 -m zipfile -c "$WORK/www/master.zip" "$WORK/packed"
	not dcos package repo add zipped http://192.168.65.1:8098/master.zip 2>"$WORK/err"
	grep "this is a zip archive, not JSON. Unpack it, then run .dcos package build" "$WORK/err"
	not dcos package build "$WORK/www/master.zip" 2>"$WORK/err"
	grep "unpack an archive first" "$WORK/err"
	not dcos package load "$WORK/www/master.zip" 2>"$WORK/err"
	grep "unpack it and build the directory" "$WORK/err"
'
e2e_cluster=1
fetched() { [ "$(dcos task log small)" = "$(printf 'data\ninside')" ]; }
e2e_before_end() { kill "$(cat "$WORK/www.pid")" 2>/dev/null; }

test_case 'all of it is written to one file' '
	DCOS_REGISTRY_MIRROR=http://192.168.65.90:5000 dcos package bundle --name offline -o "$WORK/packages.tar" small 2>"$WORK/err" | tail -1 |
		grep "has 1 package, 1 image and 4 files"
	grep "^Warning: http://192.168.65.1:8098/missing.png is left out: " "$WORK/err"
	dcos package bundle -o "$WORK/edge.tar" marathon-lb | grep "has 1 package, 0 images and 0 files"        # its image is built in
	not dcos package bundle -o "$WORK/damaged.tar" damaged 2>"$WORK/err"
	grep "small-command is damaged: its SHA-256 is .* expected 00ff" "$WORK/err"
'

own_package() {                              # NAME IMAGE [REQUIRED OPTION]
	mkdir -p "$WORK/images/$1"
	jq -n --arg name "$1" '{packagingVersion: "4.0", $name, version: "1", description: "", maintainer: "me"}' >"$WORK/images/$1/package.json"
	jq -n '{properties: {image: {default: "example/small:1"}, note: {default: "example/small:1"}, tag: {default: "2"}}, required: $ARGS.positional}' \
		--args "${@:3}" >"$WORK/images/$1/config.json"
	jq -n --arg image "$2" '{id: "app", container: {type: "DOCKER", docker: {$image}}}' >"$WORK/images/$1/marathon.json.mustache"
}
test_case 'files and images in sections are bundled; files that cannot be are reported' '
	www=http://192.168.65.1:8098
	skopeo --insecure-policy copy --dest-tls-verify=false "oci:$WORK/small:example/small:1" docker://192.168.65.90:5000/library/plain:latest
	own_package plain plain
	cat >"$WORK/images/plain/marathon.json.mustache" <<-END
		{"id": "plain", "container": {"docker": {"image": {{#extra}}"example/small:1"{{/extra}}{{^extra}}"plain"{{/extra}} }},
		"fetch": [{"uri": "http:\/\/192.168.65.1:8098\/data.txt"}, {"uri": "$www/{{tag}}.txt"}{{#extra}}, {"uri" : "$www/packed.tar.gz"}{{/extra}}]
		{{#extra}}, "uris": ["$www/gone.txt", "http://master.mesos/ca/dcos-ca.crt", "$www/icon.png"]{{/extra}} }
	END
	dcos package build -o "$WORK/plain.json" "$WORK/images/plain"
	dcos package load "$WORK/plain.json"
	dcos package bundle --registry-mirror=http://192.168.65.90:5000 -o "$WORK/plain.tar" plain 2>"$WORK/err" | grep "2 images and 3 files"
	grep "^Warning: file $www/2.txt is left out" "$WORK/err"
	grep "^Warning: $www/gone.txt is left out" "$WORK/err"
	tar -xOf "$WORK/plain.tar" repository.json | jq -r ".packages[0].marathon.v2AppMustacheTemplate | @base64d" >"$WORK/template"
	grep "^{.id.: .plain.,.*:5000/example/small:1.*:5000/library/plain" "$WORK/template"
	grep "?/data.txt.*?/packed.tar.gz" "$WORK/template"
	grep "/gone.txt.*master.mesos.*?/icon.png" "$WORK/template"
	kill "$(cat "$WORK/www.pid")"
'

test_case 'an image store on overlayfs is named as the cause of a failed pull' '
	mkdir "$WORK"/{lower,upper,work,overlay}
	mount -t overlay -o "lowerdir=$WORK/lower,upperdir=$WORK/upper,workdir=$WORK/work" overlay "$WORK/overlay"
	not env MESOS_DOCKER_STORE_DIR="$WORK/overlay" dcos-node image pull --insecure-registry 192.168.65.90:5000 192.168.65.90:5000/example/small:1 2>"$WORK/err"
	umount "$WORK/overlay"
	grep "the image store is on overlayfs" "$WORK/err"
'

test_case 'the name of an image without a tag is replaced only where it means the image' '
	skopeo --insecure-policy copy --dest-tls-verify=false "oci:$WORK/small:example/small:1" docker://192.168.65.90:5000/library/postgres
	own_package untagged postgres
	template=$WORK/images/untagged/marathon.json.mustache
	jq ".id = \"postgres\" | .env = {TASK_IMAGE: \"postgres\", USER: \"postgres\"}" "$template" >"$WORK/app.json"
	mv "$WORK/app.json" "$template"
	dcos package build -o "$WORK/untagged.json" "$WORK/images/untagged"
	dcos package load "$WORK/untagged.json"
	dcos package bundle --registry-mirror=http://192.168.65.90:5000 -o "$WORK/untagged.tar" untagged
	tar -xOf "$WORK/untagged.tar" repository.json | jq -e ".packages[0].marathon.v2AppMustacheTemplate | @base64d | fromjson |
		.id == \"postgres\" and .env == {TASK_IMAGE: .container.docker.image, USER: \"postgres\"} and
		.container.docker.image == \"registry.component.thisdcos.directory:5000/library/postgres\""
'

test_case 'the options of an app can be changed after its repository is removed' '
	dcos package install --yes untagged
	dcos package repo remove own
	dcos package update --package-version=1 --options="{\"tag\": \"3\"}" untagged      # the web page names the version
	not dcos package update --package-version=2 untagged 2>"$WORK/err"
	grep "describe --package-versions" "$WORK/err"
	dcos marathon app update --force postgres "constraints=[[\"hostname\", \"UNIQUE\"]]" disk=10
	dcos package rollback untagged 2>"$WORK/err"
	grep -x "Warning: these fields revert: constraints, disk" "$WORK/err"
	dcos marathon app update --force postgres labels.DCOS_PACKAGE_PREVIOUS=2020-01-01T00:00:00.000Z
	not dcos package rollback untagged 2>"$WORK/err"
	grep "no longer has app ./postgres. as it was at 2020" "$WORK/err"
	dcos package uninstall --yes untagged
'

test_case 'an image that an option names is bundled; one that cannot be is reported' '
	own_package chosen "{{image}}"
	own_package tagged "example/small:{{tag}}"
	own_package licensed example/small:1 licence
	digest=$(skopeo inspect --raw --tls-verify=false docker://192.168.65.90:5000/example/small:1 | sha256sum | cut -c-64)
	own_package pinned "example/small@sha256:$digest"
	own_package both "example/small:1@sha256:$digest"
	dcos package build -o "$WORK/images.json" "$WORK/images"
	dcos package load "$WORK/images.json"
	dcos package bundle --registry-mirror=http://192.168.65.90:5000 -o "$WORK/chosen.tar" chosen | grep "has 1 package, 1 image"
	tar -xOf "$WORK/chosen.tar" repository.json | jq -e ".packages[0].config.properties |
		.image.default == \"registry.component.thisdcos.directory:5000/example/small:1\" and .note.default == \"example/small:1\""
	dcos package bundle -o "$WORK/others.tar" tagged licensed 2>"$WORK/err"
	grep "^Warning: image example/small:2 is left out" "$WORK/err"
	grep "^Warning: package .licensed. needs options" "$WORK/err"
	dcos package bundle --name pinned --registry-mirror=http://192.168.65.90:5000 -o "$WORK/pinned.tar" pinned both |
		grep "has 2 packages, 1 image"
	stop_cluster
	rm -rf "$WORK/state"
'

test_case 'another cluster installs the package from it' '
	start_cluster --agents 1 --public-agents 0
	for block in $(tar -tRf "$WORK/packages.tar" | sed -n "2,\$s/^block \([0-9]*\):.*/\1/p"); do
		head -c $((block * 512)) "$WORK/packages.tar" >"$WORK/cut.tar"       # a copy that stopped between two members
		not dcos package load "$WORK/cut.tar" 2>"$WORK/err"
		grep "cut.tar. is damaged: its end is missing" "$WORK/err"
	done
	[ -s "$WORK/cut.tar" ]
	not dcos package describe small
	gzip -k "$WORK/packages.tar"
	dcos package load "$WORK/packages.tar.gz"
	dcos package load "$WORK/packages.tar"                                   # again, as with a newer one
	dcos package repo list | head -1 | grep "^offline: http://registry.component.thisdcos.directory:5000/"
	dcos package install --yes small
	dcos marathon app show small | jq -e ".container.docker.image == \"registry.component.thisdcos.directory:5000/example/small:1\""
	eventually 60 fetched
	dcos small | grep -x "small command"
	expect 200 GET "$(dcos package describe small | jq -r ".package.resource.images.\"icon-small\"")"
	grep -x picture "$WORK/body"
	dcos package install --yes --app-id=second small
	not dcos package uninstall --yes --app-id=third small
	echo small | not dcos package uninstall --app-id=second small
	echo second | dcos package uninstall --wait --app-id=second small
	dcos small | grep -x "small command"                                     # the first app still needs it
	echo "uninstall all small" | dcos package uninstall --all --wait small
	[ -z "$(ls "$TMPDIR" | grep dcos-packages)" ]
'

test_case 'images that are pinned by digest are loaded; images of other registries are not' '
	dcos package load "$WORK/pinned.tar"
	for name in pinned both; do
		image=$(dcos package describe --app --render $name | jq -r .container.docker.image)
		skopeo inspect --raw --tls-verify=false "docker://192.168.65.90:5000/${image#registry.component.thisdcos.directory:5000/}"
	done
	dcos package repo remove pinned
	mkdir "$WORK/foreign"
	tar -C "$WORK/foreign" -xf "$WORK/pinned.tar"
	export MESOS_DOCKER_STORE_DIR=$WORK/foreign/store
	dcos-node image build -t 192.168.65.90:5000/foreign:1 "$WORK/packed"
	dcos-node image save -o "$WORK/foreign/images.tar" 192.168.65.90:5000/foreign:1
	tar -C "$WORK/foreign" -cf "$WORK/foreign.tar" repository.json images.tar
	not dcos package load "$WORK/foreign.tar" 2>"$WORK/err"
	grep "foreign:1 is not named for the cluster.s registry" "$WORK/err"
'

test_case 'a package of our own is built, loaded and installed' '
	mkdir -p "$WORK/own/hello/3"
	echo "{\"id\": \"hello\", \"cpus\": 0.1, \"mem\": 32, \"cmd\": \"echo {{hello.text}}; exec sleep 100000\"}" >"$WORK/own/hello/3/marathon.json.mustache"
	echo "{\"type\": \"object\", \"properties\": {\"hello\": {\"properties\": {\"text\": {\"type\": \"string\", \"default\": \"good day\"}}}}}" >"$WORK/own/hello/3/config.json"
	echo "{\"packagingVersion\": \"4.0\", \"name\": \"hello\", \"version\": \"1.0\", \"maintainer\": \"me\"" >"$WORK/own/hello/3/package.json"
	not dcos package build -o "$WORK/own.json" "$WORK/own" 2>"$WORK/err"
	grep "hello/3/package.json.: invalid JSON at line" "$WORK/err"
	echo ", \"description\": \"Greets\", \"tags\": []}" >>"$WORK/own/hello/3/package.json"
	dcos package build -o "$WORK/own.json" "$WORK/own/"
	dcos package load "$WORK/own.json"
	dcos package repo list | head -1 | grep "^own: "
	dcos package install --yes hello
	greets() { dcos task log hello | grep -x "good day"; }
	eventually 60 greets
	dcos package update hello 2>"$WORK/err"
	not grep "different definition" "$WORK/err"
	sed -i "s/100000/200000/" "$WORK/own/hello/3/marathon.json.mustache"
	dcos package build -o "$WORK/mended.json" "$WORK/own/"
	{ printf "\357\273\277\r\n"; cat "$WORK/mended.json"; } >"$WORK/saved.json"     # by Notepad
	dcos package load "$WORK/saved.json"
	dcos package update hello 2>"$WORK/err"                                 # it keeps what it was installed with, and says so
	grep "different definition of version .1.0. now; --package-version=1.0 installs it" "$WORK/err"
	echo hello | dcos package uninstall --wait hello
	sed -i "s/1\.0/1.1/" "$WORK/own/hello/3/package.json"
	dcos package build -o "$WORK/own2.json" "$WORK/own/hello/3"
	dcos package load "$WORK/own2.json" | grep "^Repository .own. has 2 packages now"
	dcos package describe hello | jq -e ".version == \"1.1\""                  # the later one is the newest, the first one stays
	dcos package describe --package-versions hello | jq -e ". == [\"1.1\", \"1.0\"]"
	dcos package bundle --package-version=1.0 -o "$WORK/older.tar" hello
	tar -xOf "$WORK/older.tar" repository.json | jq -e "[.packages[].version] == [\"1.0\"]"
	not dcos package load "$WORK/own/hello/3/package.json" 2>"$WORK/err"
	grep "package.json. has no list of packages" "$WORK/err"
	jq ".name = \"offline\"" "$WORK/own.json" >"$WORK/second.json"
	dcos package load "$WORK/second.json" | grep "^Repository .offline. has 2 packages now"
	dcos package repo list | cut -d: -f1 | head -2 | paste -sd" " | grep -x "offline own"
	dcos package describe small | jq -e ".version == \"1\""
	dcos package load --replace "$WORK/own.json" | grep "^Repository .own. has 1 package now"
	dcos package describe --package-versions hello | jq -e ". == [\"1.0\"]"
	jq ".name = \"Built-in\"" "$WORK/own.json" >"$WORK/taken.json"
	not dcos package load "$WORK/taken.json" 2>"$WORK/err"
	grep "repository .Built-in. already exists and comes from http://master.mesos/" "$WORK/err"
	not dcos package build "$WORK/www" 2>"$WORK/err"
	grep "there is no package.json in" "$WORK/err"
'

test_case 'a package whose template is misnamed is not reported as installed' '
	mkdir "$WORK/misnamed"
	jq ".name = \"misnamed\"" "$WORK/own/hello/3/package.json" >"$WORK/misnamed/package.json"
	cp "$WORK/own/hello/3/marathon.json.mustache" "$WORK/misnamed/marathon.json"
	dcos package build --name misnamed -o "$WORK/misnamed.json" "$WORK/misnamed" 2>"$WORK/err"
	grep "marathon.json.mustache. is missing, so the package has no app" "$WORK/err"
	dcos package load "$WORK/misnamed.json"
	not dcos package install --yes misnamed 2>"$WORK/err"
	grep "has nothing to install: it needs an app" "$WORK/err"
	dcos package install --yes --cli hello 2>&1 | grep "Package .hello. has no command"
'

test_case 'a repository that cannot be read replaces none' '
	own=$(dcos package repo list | sed -n "s/^own: //p")
	dcos package repo list >"$WORK/before"
	kind=application/vnd.dcos.package.repository.add
	replace() {                          # STATUS OLD: by one that is not there
		[ "$(curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" -H "Content-Type: $kind-request+json;charset=utf-8;version=v1" \
			-H "Accept: $kind-response+json;charset=utf-8;version=v1" -d "{\"name\": \"own\", \"uri\": \"${own%?????}00000\", \"replaces\": \"$2\"}" \
			"$(dcos config show core.dcos_url)/package/repository/add")" = "$1" ]
	}
	replace 400 "$own"
	grep "the server answered 404" "$WORK/body"
	replace 400 http://192.168.65.1/other
	grep "Repository name .own. is already present" "$WORK/body"
	dcos package repo list | diff "$WORK/before" -
'

test_case 'a closed cluster takes them, too' '
	dcos security enable strict
	dcos package load "$WORK/packages.tar"
	dcos package load "$WORK/own2.json" | grep "^Repository .own. has 2 packages now"
	dcos package describe hello | jq -e ".version == \"1.1\""
	dcos package install --yes small
	dcos small | grep -x "small command"
	eventually 60 fetched
	dcos package uninstall --yes --wait small
'

test_case 'where the cluster has an HTTPS address, its registry gets the token by HTTPS too' '
	token=$(dcos config show core.dcos_acs_token)
	curl -sS -o "$WORK/ca.pem" http://192.168.65.90/ca/dcos-ca.crt
	nft -f - <<-END
		table inet plain {
			chain out {
				type filter hook output priority 0
				tcp dport 5000 @ih,0,32 { 0x47455420, 0x48454144, 0x504f5354, 0x50555420 } reject with tcp reset    # GET, HEAD, POST, PUT
			}
		}
	END
	not dcos package load "$WORK/own2.json"
	DCOS_URL=https://192.168.65.90 DCOS_SSL_VERIFY=$WORK/ca.pem DCOS_ACS_TOKEN=$token dcos package load "$WORK/packages.tar" >"$WORK/said"
	grep ^Pushing "$WORK/said"
	nft delete table inet plain
'

test_case 'a generated password is created with the permissions of the user' '
	dcos security org users create bob --password bobs-password
	for grant in dcos:adminrouter:package /shop dcos:service:marathon:marathon:services:/lab; do
		dcos security org users grant bob "$grant" full
	done
	url=$(dcos config show core.dcos_url)
	bob() { DCOS_DIR=$WORK/bob timeout 60 dcos "$@"; }
	bob cluster setup --no-check --username=bob --password=bobs-password "$url"
	bob package install --yes --app-id=/shop/db postgresql
	bob security secrets get shop/db/password
	bob package install --yes --app-id=/shop/cache redis
	secret_after() {                     # VALUE of the option
		bob package update --options="{\"redis\": {\"password_secret\": $1}}" redis >&2
		dcos marathon app show /shop/cache | jq -r ".secrets[].source"
	}
	secret_after "\"shop/typo\"" | grep -x shop/typo
	secret_after null | grep -x shop/cache/password
	bob security secrets create --value=chosen shop/shared
	secret_after "\"shop/shared\"" | grep -x shop/shared
	secret_after null | grep -x shop/shared                                 # its clients use this password
	not bob package install --yes --app-id=/lab/db postgresql 2>"$WORK/err"
	grep "Ask for the permission .dcos:secrets:default:/lab/db/password full" "$WORK/err"
	not dcos marathon app show /lab/db
	bob package uninstall --yes postgresql
'
