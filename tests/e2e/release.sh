#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `make release`: the files are signed, the same each time, and do what they are for on a machine with nothing else on it.
# long: makes a release twice
needs_static=1
if [ -z "${E2E_INSIDE:-}" ] && ! { MAKEFLAGS='' make -s release && cp build/release/SHA256SUMS build/release.sums &&
	MAKEFLAGS='' make -s release KEY="$PWD/build/release.key"; } >build/release.out 2>&1; then
	tail build/release.out
	echo 'not ok release: make release fails'
	exit 1
fi
. tests/lib/e2e.sh
release=$E2E_TOP/build/release
cp -r "$release" "$WORK/release"
cd "$WORK/release" || exit 1

test_case 'the same source gives the same files, and their checksums are right' '
	diff "$E2E_TOP/build/release.sums" SHA256SUMS
	sha256sum -c SHA256SUMS
'

test_case 'dcos-node verify takes what the key has signed, and nothing else' '
	for file in dcos-node dcos_generate_config.sh *.deb SHA256SUMS; do ./dcos-node verify "$file" --key release.pub; done
	cp dcos-node other && cp dcos-node.sig other.sig && echo >>other
	not ./dcos-node verify other --key release.pub 2>said
	grep "does not match its signature" said
	openssl genrsa 2048 2>/dev/null | openssl rsa -pubout -out other.pub
	not ./dcos-node verify dcos-node --key other.pub
	not ./dcos-node verify dcos-node 2>said
	grep -e "--key is missing" said
	not ./dcos-node verify SHA256SUMS.sig --key release.pub 2>said
	grep "SHA256SUMS.sig.sig.: No such file" said
'

test_case 'dcos-node sbom names each library with its version and licence' '
	./dcos-node sbom | tee "$WORK/body" | cmp - dcos-node.cdx.json
	json ".bomFormat == \"CycloneDX\" and ([.components[] | select(.version == \"\" or .licenses == [])] == [])"
	for name in musl mbedtls lmdb raft preact; do json "any(.components[]; .name == \"$name\")"; done
'

test_case 'the package installs and is removed without a trace, with no other package there' '
	mkdir -p root/var/lib/dpkg/{info,updates,triggers} && touch root/var/lib/dpkg/status
	dpkg --root="$PWD/root" --install ./*.deb
	chroot root /usr/bin/dcos --version
	[ "$(readlink root/usr/bin/dcos)" = dcos-node ] && [ -s root/usr/share/man/man1/dcos.1.gz ]
	(cd root && md5sum -c var/lib/dpkg/info/dcos-node.md5sums >/dev/null)
	dpkg --root="$PWD/root" --purge dcos-node
	[ -z "$(cd root && find . -type f ! -path "./var/*")" ]
'

test_case 'dcos_generate_config.sh is the whole installer in one file' '
	mkdir elsewhere && cp dcos_generate_config.sh elsewhere/ && cd elsewhere
	bash dcos_generate_config.sh --version >"$WORK/body" && json ".version != \"\""
	not bash dcos_generate_config.sh 2>said
	grep "genconf/config.yaml" said
	mkdir genconf && echo "master_list: [10.0.0.1]" >genconf/config.yaml
	bash dcos_generate_config.sh
	cmp genconf/serve/dcos-node ../dcos-node
	DCOS_INSTALLER_DAEMONIZE=true bash dcos_generate_config.sh --web 9>&- >said
	expect 200 GET http://127.0.0.1:9000/api/v1/version
	kill "$(sed -n "s/.*\`kill \([0-9]*\)\`.*/\1/p" said)"
	[ -z "$(ls "$TMPDIR")" ]
'
cd "$E2E_TOP" || exit 1
