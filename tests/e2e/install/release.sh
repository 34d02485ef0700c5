#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `make release`: the files are signed, the same each time, and do what they are for on a machine with nothing else on it.
needs_static=1
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s release >build/release.out 2>&1; then
	tail build/release.out
	echo 'not ok release: make release fails'
	exit 1
fi
. tests/lib/e2e.sh
release=$E2E_TOP/build/release
cp -r "$release" "$WORK/release"
cd "$WORK/release" || exit 1

test_case 'the checksums are right' '
	sha256sum -c SHA256SUMS
	cmp dcos-node "$E2E_TOP/dist/dcos-node"
'

# A whole build takes minutes. This one starts from a copy of ours and makes again: each kind of
# generated file, every 50th object, those that are optimized at link time, one library, and all packing.
mkdir -p /run/again/{up,work,tree}
mount -t overlay -o "lowerdir=$E2E_TOP,upperdir=/run/again/up,workdir=/run/again/work" overlay /run/again/tree
test_case 'later, in another directory and with other surroundings, the same source gives the same files' '
	cd /run/again/tree
	hostname elsewhere
	umask 077
	export MAKEFLAGS= TZ=Pacific/Chatham LC_ALL=C.UTF-8 USER=other CCACHE_DISABLE=1
	rm -r build/gen/*.* build/gen/roles build/gen/proto/{mesos,records}.pb.*
	make -s generated build/gen/{embedded,zones}.c >/dev/null
	find build/gen -type f ! -name "*.d" | while read -r file; do
		cmp "$file" "$E2E_TOP/$file"
		touch -r "$E2E_TOP/$file" "$file"    # or everything would be compiled
	done
	sample=$(find net store roles -name "*.c" ! -name "*.bpf.c" | sort | sed -n "1~50s,\(.*\)c$,build/musl/obj/\1o,p")
	rm $sample build/musl/obj/nanopb/*.o build/deps/musl/lib/libyaml.a build/musl/dcos-node dist/dcos-node
	make -s release >"$WORK/again.out"
	ls $sample >/dev/null
	diff build/release/SHA256SUMS "$release/SHA256SUMS"
	cmp build/release/dcos-node.sig "$release/dcos-node.sig"
'
umount /run/again/tree

test_case 'dcos-node verify takes what the key has signed, and nothing else' '
	for file in dcos-node dcos_generate_config.sh *.deb SHA256SUMS; do ./dcos-node verify "$file" --key release.pub; done
	cp dcos-node other
	cp dcos-node.sig other.sig
	echo >>other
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
	mkdir -p root/var/lib/dpkg/{info,updates,triggers}
	touch root/var/lib/dpkg/status
	dpkg --root="$PWD/root" --install ./*.deb
	chroot root /usr/bin/dcos --version
	[ "$(readlink root/usr/bin/dcos)" = dcos-node ]
	[ -s root/usr/share/man/man1/dcos.1.gz ]
	(cd root && md5sum -c var/lib/dpkg/info/dcos-node.md5sums >/dev/null)
	dpkg --root="$PWD/root" --purge dcos-node
	[ -z "$(cd root && find . -type f ! -path "./var/*")" ]
'

test_case 'dcos_generate_config.sh is the whole installer in one file' '
	mkdir elsewhere
	cp dcos_generate_config.sh elsewhere/
	cd elsewhere
	bash dcos_generate_config.sh --version >"$WORK/body"
	json ".version != \"\""
	not bash dcos_generate_config.sh 2>said
	grep "genconf/config.yaml" said
	mkdir genconf
	echo "master_list: [10.0.0.1]" >genconf/config.yaml
	mkdir noexec
	TMPDIR=$PWD/noexec unshare --mount sh -c "mount -t tmpfs -o noexec tmpfs noexec && bash dcos_generate_config.sh -v"
	not ls .dcos-node.*
	bash dcos_generate_config.sh
	cmp genconf/serve/dcos-node ../dcos-node
	DCOS_INSTALLER_DAEMONIZE=true bash dcos_generate_config.sh --web 9>&- >said
	expect 200 GET http://127.0.0.1:9000/api/v1/version
	kill "$(sed -n "s/.*\`kill \([0-9]*\)\`.*/\1/p" said)"
	[ -z "$(ls "$TMPDIR")" ]
'
cd "$E2E_TOP" || exit 1
