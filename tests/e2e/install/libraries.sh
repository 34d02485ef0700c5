#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Where the build finds its libraries, and what protects the executable.
needs_static=1
. tests/lib/e2e.sh

libraries() { dist/scripts/libraries "$WORK/libraries.lock" "$WORK/deps" "$@"; }
locked() { echo "$1 $(sha256sum <"$POOL/$1" | cut -d' ' -f1)"; }
unpack() {
	rm -rf "$WORK/deps"
	libraries unpack tiny >"$WORK/said" 2>&1
}
export DEBIAN_MIRROR=
POOL=$WORK/mirror/pool/main/t/tiny
mkdir -p "$POOL" "$WORK"/{tiny-1.0,debian/patches,patches/tiny}
printf 'faulty\n' | tee "$WORK/tiny-1.0/code" >"$WORK/tiny-1.0/more"
printf -- '--- a/code\n+++ b/code\n@@ -1 +1 @@\n-faulty\n+mended\n' >"$WORK/debian/patches/fix"
sed s/code/more/ "$WORK/debian/patches/fix" >"$WORK/patches/tiny/ours.patch"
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
	libraries warn | grep "without Debian's security patches for tiny"
	not libraries bundle "$WORK/bundle" 2>"$WORK/said"
	grep "tiny: not built from the locked files" "$WORK/said"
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
