#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The release ($RELEASED) protects files without btrfs. This build keeps snapshots of them, and the release can come back.
# deep: the rounds of such a copy are a minute apart
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1
DISK=$WORK/state/a2/slave/volumes
e2e_before_end() { umount --quiet --lazy "$DISK" /dev/loop-control; }

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 2 --public-agents 0
}
said() { grep -E -- "$1" "$WORK/said"; }
restore() { dcos backup restore --yes "$@" | tee "$WORK/said"; }
write_both() { echo "$1" | tee "$(files_of /shop/rows)/note" "$(files_of /shop/files)/note"; }
both_have() { grep -x "$1" "$(files_of /shop/rows)/note" && grep -x "$1" "$(files_of /shop/files)/note"; }
both_have_snapshots() { [ "$(grep -lx "$1" "$DISK"/incoming/earlier/*/backup-at-*/*/note | sed 's,/backup-at-.*,,' | uniq | wc -l)" = 2 ]; }
await_snapshots() { # WORD: the file of that name gets a time at which they have it
	eventually 30 both_have_snapshots "$1"
	date -u +%FT%T.%6NZ >"$WORK/$1"
}
reach_is_listed() { [ "$(volume /shop/files READY snapshots_us)" -gt 0 ]; }

test_the_release_protects_and_this_build_names_the_room_of_snapshots() {
	mount --bind /dev/null /dev/loop-control
	run_with "$RELEASED"
	mount --mkdir -t tmpfs -o size=100m,mode=755 volumes "$DISK"
	dcos volume create /shop/rows --node a1
	add_app /shop/web "{$(sharing '"rows", "files"')}"
	echo picture >"$(files_of /shop/files)/upload"
	write_both one
	dcos volume protect --yes /shop/rows | grep 'changed files'
	run_with "$E2E_BIN"
	await_snapshots one
	dcos volume protect --yes /shop/rows | grep 'up to 2.0 GB more there for snapshots'
}

test_the_group_returns_to_one_instant_after_a_restart_of_the_agent() {
	rm "$(files_of /shop/files)/upload"
	write_both two
	await_snapshots two
	write_both three
	restart_role a2 agent
	await_snapshots three
	eventually 10 reach_is_listed
	refused 'no snapshot of that time; give a time from' restore /shop --at '1h ago'
	restore /shop --at "$(<"$WORK/two")"
	said 'Restored /shop/rows .* from a snapshot$'
	said 'less than a second apart'
	both_have two
	[ ! -e "$(files_of /shop/files)/upload" ]
	restore /shop --at "$(<"$WORK/one")"
	both_have one
	grep -x picture "$(files_of /shop/files)/upload"
}

test_snapshots_go_first_on_a_filling_disk() {
	fallocate -l 92M "$DISK/filler"
	eventually 10 has_nothing_in incoming/earlier
	eventually 10 not reach_is_listed
	eventually 10 copy_state_is /shop/rows FOLLOWING
	rm "$DISK/filler"
	await_snapshots one
}

test_a_snapshot_outlasts_a_switchover() {
	write_both four
	dcos volume takeover --yes /shop/rows
	both_have four
	restore /shop --at "$(<"$WORK/one")"
	both_have one
}

test_the_release_deletes_the_snapshots_and_goes_on_copying() {
	not has_nothing_in incoming/earlier
	write_both five
	run_with "$RELEASED"
	eventually 10 has_nothing_in incoming/earlier
	eventually 30 copy_state_is /shop/rows FOLLOWING
	eventually 10 dcos volume takeover --yes /shop/rows
	both_have five
}

run_tests
