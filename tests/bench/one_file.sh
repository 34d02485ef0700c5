#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One file of 1 MB comes out of a backup of MB=10000, and out of restic's snapshot of the same volume. The volume has ten files
# for each MB. Both read from this disk, and the cache is warm.
. tests/lib/bench.sh
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
MB=${MB:-10000}
export RESTIC_REPOSITORY=$WORK/repository RESTIC_PASSWORD=secret RESTIC_CACHE_DIR=$WORK/cache

fill() { # DIRECTORY
	local n
	for ((n = 0; n < MB / 100; n++)); do
		mkdir "$1/$n"
		head -c 100M /dev/urandom | split -b 104858 -a 3 - "$1/$n/"
	done
	head -c 1M /dev/urandom | tee "$WORK/wanted" >"$1/0/wanted"
}

timed() { # NAME COMMAND...
	local start
	start=$(now_ms)
	"${@:2}" >"$WORK/got"
	echo $(($(now_ms) - start)) | tee -a "$WORK/$1"
	cmp "$WORK/got" "$WORK/wanted"
}

measure() {
	local files
	start_cluster --agents 1 --public-agents 0
	push_box
	project shop <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['files:/files']}}, volumes: {files: }}"
	up
	files=$(files_of /shop/files)
	fill "$files"
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --now
	restic init
	restic backup --compression off "$files"
	for _ in $(seq "${ROUNDS:-7}"); do
		timed ours dcos backup get shop web:/files/0/wanted -
		timed theirs restic dump latest "$files/0/wanted"
	done
	figure "one file from a backup of $MB MB" "$(median <"$WORK/ours")" ms \
		"$(restic version | cut -d' ' -f1,2) dump" "$(median <"$WORK/theirs")" '<= 0.5 x' >&3
}

test_case 'one file from a large backup' measure
