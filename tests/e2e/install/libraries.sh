#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Where the build finds its libraries, and what protects the executable.
needs_static=1
. tests/lib/e2e.sh

libraries() { dist/scripts/libraries "$WORK/libraries.lock" "$WORK/deps" "$@"; }
locked() { echo "$1 $(sha256sum <"$POOL/$1" | cut -d' ' -f1) $(sha1_of "$POOL/$1")"; }
sha1_of() { sha1sum <"$1" | cut -d' ' -f1; }
unpack() {
	rm -rf "$WORK/deps"
	libraries unpack tiny >"$WORK/said" 2>&1
}
export DEBIAN_MIRROR='' DEBIAN_SNAPSHOT=''
POOL=$WORK/mirror/pool/main/t/tiny
mkdir -p "$POOL" "$WORK"/{tiny-1.0,debian/patches,patches/tiny}
printf 'faulty\n' | tee "$WORK/tiny-1.0/code" >"$WORK/tiny-1.0/more"
printf -- '--- a/code\n+++ b/code\n@@ -1 +1 @@\n-faulty\n+mended\n' >"$WORK/debian/patches/fix"
sed 's/code/more/; 1i Versions: below 1.0.1' "$WORK/debian/patches/fix" >"$WORK/patches/tiny/ours.patch"
echo fix >"$WORK/debian/patches/series"
tar -C "$WORK" -czf "$POOL/tiny_1.0.orig.tar.gz" tiny-1.0
tar -C "$WORK" -czf "$POOL/tiny_1.0-1.debian.tar.gz" debian
cp "$POOL/tiny_1.0.orig.tar.gz" "$WORK/upstream.tar.gz"
cat >"$WORK/libraries.lock" <<END
[tiny]
version = 1.0
licence = MIT
notice = code
source = $(locked tiny_1.0.orig.tar.gz)
patches = $(locked tiny_1.0-1.debian.tar.gz)
fixes = fix
upstream = file://$WORK/upstream.tar.gz
END

test_a_library_from_a_mirror_gets_all_patches() {
	DEBIAN_MIRROR=file://$WORK/mirror unpack
	grep mended "$WORK/deps/src/tiny/code"
	grep mended "$WORK/deps/src/tiny/more"
	libraries sbom 1 | jq -e '.components[0].properties | map(.value) == ["fix", "ours.patch"]'
}

test_a_bundle_needs_no_mirror() {
	libraries bundle "$WORK/bundle"
	SOURCES=$WORK/bundle unpack
	grep mended "$WORK/deps/src/tiny/code"
}

test_upstream_stands_in_with_a_note_but_not_for_a_release() {
	unpack
	libraries warn | grep "warning: tiny 1.0 lacks security fixes: fix"
	not libraries bundle "$WORK/bundle" 2>"$WORK/said"
	grep "tiny: not built from the locked files" "$WORK/said"
}

# A mirror that has only a later version, with both faults mended. Its apt-cache plays the signed list.
move_on() { # VERSION
	local pool=$WORK/moved/pool/main/t/tiny
	rm -rf "$WORK/moved"
	mkdir -p "$pool" "$WORK"/moved/{bin,tiny,debian}
	echo "mended in $1" | tee "$WORK/moved/tiny/code" >"$WORK/moved/tiny/more"
	tar -C "$WORK/moved" -czf "$pool/tiny_$1.orig.tar.gz" tiny
	tar -C "$WORK/moved" -czf "$pool/tiny_$1-1.debian.tar.gz" debian
	echo "Version: $1-1" >"$WORK/moved/list"
	env -C "$pool" sh -c 'sha256sum *' | sed 's/\(\w*\)  / \1 1 /' >>"$WORK/moved/list"
	printf '#!/bin/sh\ncat "$WORK/moved/list"\n' | tee "$WORK/moved/bin/apt-get" >"$WORK/moved/bin/apt-cache"
	chmod +x "$WORK"/moved/bin/*
	DEBIAN_MIRROR=file://$WORK/moved PATH=$WORK/moved/bin:$PATH
}

test_the_snapshot_archive_that_apt_names_has_what_the_mirror_dropped() {
	local file
	move_on 1.0.1
	for file in "$POOL"/*; do install -D "$file" "$WORK/snapshot/file/$(sha1_of "$file")"; done
	echo "Acquire::Snapshots::URI::Origin::Debian \"file://$WORK/snapshot/archive/debian/@SNAPSHOTID@/\";" >"$WORK/apt.conf"
	unset DEBIAN_SNAPSHOT
	APT_CONFIG=$WORK/apt.conf unpack
	grep -x mended "$WORK/deps/src/tiny/code"
	libraries warn | not grep .
}

test_the_makers_file_comes_before_a_successor() {
	move_on 1.0.1
	cp "$POOL/tiny_1.0-1.debian.tar.gz" "$WORK/moved/pool/main/t/tiny"
	unpack
	grep -x mended "$WORK/deps/src/tiny/code"
	libraries warn | not grep .
}

test_a_successor_is_named_and_gets_no_patch_of_earlier_versions() {
	local version
	for version in 1.0.1 1.1; do
		move_on $version
		unpack
		grep -x "mended in $version" "$WORK/deps/src/tiny/more"
		libraries warn >"$WORK/said"
		grep "the build takes tiny_$version.orig.tar.gz" "$WORK/said"
		grep "tiny $version may lack security fixes: fix" "$WORK/said"
	done
}

test_a_patch_that_does_not_fit_stops_the_build_unless_it_is_optional() {
	move_on 1.0.1
	trap 'rm "$WORK/patches/tiny/other.patch"' EXIT
	sed '1i Versions: all' "$WORK/debian/patches/fix" >"$WORK/patches/tiny/other.patch"
	not unpack
	grep 'other.patch does not fit tiny 1.0.1' "$WORK/said"
	sed -i '1s/$/ that it fits/' "$WORK/patches/tiny/other.patch"
	unpack
	grep 'note: .*without the optional other.patch' "$WORK/said"
}

test_every_patch_fits_its_locked_library() {
	local patch
	for patch in dist/patches/*/*.patch; do
		[[ $patch = */apr1/* ]] || grep -qF "\"${patch##*/}\"" "build/deps/src/$(basename "${patch%/*}")/.unpacked"
	done
}

test_each_file_of_debian_has_its_address_in_the_snapshot_archive() {
	awk '$3 ~ /[.](orig|debian)[.]tar/ { print $5 "  " $3 }' dist/libraries.lock |
		env -C build/deps/tar sha1sum --check --strict --ignore-missing
}

test_ubuntu_gets_its_packages() {
	mkdir "$WORK/ubuntu"
	printf '#!/bin/sh\necho "$*" >>"$WORK/ubuntu/asked"\n' >"$WORK/ubuntu/apt-get"
	printf '#!/bin/sh\nexit 2\n' >"$WORK/ubuntu/bpftool"
	chmod +x "$WORK"/ubuntu/*
	printf 'ID=ubuntu\nID_LIKE=debian\n' >"$WORK/ubuntu/os-release"
	PATH=$WORK/ubuntu:$PATH unshare --mount sh -ec 'mount --bind "$WORK/ubuntu/os-release" /etc/os-release
		mount -t tmpfs tmpfs /usr/sbin; dist/scripts/install-packages patch bpftool absent-package'
	grep '^install .*=600 linux-tools-generic absent-package$' "$WORK/ubuntu/asked"
}

test_outdated_fails_without_the_lists() {
	not libraries outdated 2>"$WORK/said"
	grep "no Debian mirror" "$WORK/said"
}

# Prints into $WORK/said and $WORK/errors. It fails in any case, since there is no Debian mirror.
outdated() {
	REGISTRY_MIRROR=http://127.0.0.1:8001 not dist/scripts/libraries "$WORK/watched.lock" "$WORK/deps" \
		outdated "$WORK/catalogue" >"$WORK/said" 2>"$WORK/errors"
}

package() { # NAME/RELEASE IMAGE
	mkdir -p "$WORK/catalogue/$1"
	jq -n --arg image "$2" '{assets: {container: {docker: {$image}}}}' >"$WORK/catalogue/$1/resource.json"
}

test_outdated_asks_the_makers_and_the_registry() {
	local pid
	python3 tests/lib/makers.py 8001 &
	pid=$!
	eventually 5 curl -sSf http://127.0.0.1:8001/tiny.git
	cat "$WORK/libraries.lock" - >"$WORK/watched.lock" <<-END
		releases = http://127.0.0.1:8001/tiny.git refs/tags/v
		[inner]
		version = 9.4.2
		licence = MIT
		part-of = tiny
		releases = http://127.0.0.1:8001/inner.html inner-
		[moved]
		version = 1.0
		licence = MIT
		part-of = tiny
		releases = http://127.0.0.1:8001/inner.html moved-
	END
	package db/9 db:16.1-slim
	package db/10 db:17.2-slim
	package web/0 makers/web:2
	package gone/0 makers/gone:1
	outdated
	kill $pid
	diff - "$WORK/said" <<-END
		tiny: 1.0 is in use; newer at its makers: 1.10 and 2.0
		inner: 9.4.2 is in use; newer at its makers: 9.4.3
		image db: 17.2-slim is in use; newer in its registry: 17.11-slim and 18.1-slim
	END
	grep "moved at its makers cannot be listed: .* names no version" "$WORK/errors"
	grep "image makers/gone in its registry cannot be listed: .*404" "$WORK/errors"
}

test_each_library_names_its_makers_list_of_releases() {
	awk -v RS= '/^\[/ && !/\n(releases|npm) = / { print $1; missing = 1 } END { exit missing }' dist/libraries.lock
}

test_a_changed_file_is_refused() {
	echo >>"$WORK/upstream.tar.gz"
	not unpack
	grep "checksum is not the locked one" "$WORK/said"
}

test_a_copy_past_the_end_of_a_buffer_ends_the_program() {
	local libc=build/deps/musl/libc status=0
	gcc -O2 -nostdinc -isystem dist/fortify -isystem $libc/include -B $libc/lib -static-pie -include string.h -x c - -o "$WORK/copy" \
		<<<'char to[4]; int main(int n, char **words) { memcpy(to, words[1], strlen(words[1])); }'
	"$WORK/copy" four
	"$WORK/copy" longer || status=$?
	[ "$(kill -l $status)" = ILL ]
}

test_the_executable_has_a_random_address_and_constant_tables() {
	local pid relro base
	PORT0=8000 dcos-node simpleservice &
	pid=$!
	eventually 5 curl -sSf http://127.0.0.1:8000/health
	cp "/proc/$pid/maps" "$WORK/maps"
	kill $pid
	readelf -h "$E2E_BIN" | grep 'Type: *DYN'
	relro=$(readelf -lW "$E2E_BIN" | awk '$1 == "GNU_RELRO" { print $3 }')
	base=0x$(grep -m1 -F "$(realpath "$E2E_BIN")" "$WORK/maps" | cut -d- -f1)
	grep "^$(printf %x $((base + relro & ~4095)))-[0-9a-f]* r--p" "$WORK/maps"
}

test_the_compiler_keeps_the_barriers_against_speculation() {
	local file
	for file in aes bignum cipher gcm psa_crypto_ecp; do
		objdump -d "build/deps/musl/obj/mbedtls/library_$file.o" | grep -c lfence
	done
}

run_tests
