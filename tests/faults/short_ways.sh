#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Rollbacks and moves write only what differs.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/replace.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1
MB=40

file() { echo "$(files_of /site/files)/$1"; }
describe() { (cd "$(files_of /site/files)" && find . -type f -exec sha256sum {} + | sort); }
change() { head -c 4096 /dev/urandom | dd of="$(file large)" bs=4096 seek="$1" conv=notrunc status=none; }
undo() { dcos compose rollback --with-data --yes --wait-timeout 300s 2>&1 | tee "$WORK/said"; }
release() { VERSION=$1 up --save-data --steady 0; }
remedy_of() { { dcos status --json || :; } | jq -er ".[] | select(.code == \"$1\").remedies[0].steps[0].run"; }
in_trash() { dcos volume show --json /site/files | jq -er 'map(select(.state == "TRASH" and .point == null)) | max_by(.removed_us).id'; }

test_a_rollback_keeps_the_files_that_are_the_same_and_the_trash_gets_the_others() {
	start_cluster --agents 2 --public-agents 0
	push_box
	dcos volume create /site/files --node a1
	project site <<'END'
services:
  web: {image: $BOX, stop_signal: SIGKILL, environment: [VERSION], volumes: ["files:/files"]}
volumes: {files: {}}
END
	release 1
	head -c ${MB}M /dev/urandom >"$(file large)"
	echo old >"$(file removed)"
	describe >"$WORK/then"
	release 2
	inode=$(stat -c %i "$(file large)")
	change 7
	mv "$(file removed)" "$(file added)"
	describe >"$WORK/today"
	undo
	describe | diff - "$WORK/then"
	[ "$(stat -c %i "$(file large)")" = "$inode" ]
	[ "$(du -sm "$WORK"/state/a1/*/volumes/trash | cut -f1)" -lt $((MB + 5)) ]
	dcos volume restore --yes "$(in_trash)"
	describe | diff - "$WORK/today"
	[ "$(stat -c %i "$(file large)")" = "$inode" ]
}

test_a_damaged_point_changes_nothing() {
	cd "$WORK/site"
	change 8
	release 3
	describe >"$WORK/then"
	point=$(dcos volume show --json /site/files | jq -r 'map(select(.point)) | max_by(.removed_us).id')
	rot "$WORK"/state/a1/*/volumes/trash/"$point"/copy
	refused "is damaged in its file './large'. No data was replaced" undo
	describe | diff - "$WORK/then"
}

test_a_rollback_that_is_killed_amid_its_changes_leaves_no_mix_and_can_be_repeated() {
	cd "$WORK/site"
	release 4
	volume=$(files_of /site/files)
	change 9
	# A lease makes the copier wait when it opens the file for writing.
	python3 - "$(file large)" "$WORK/waits" <<'END' &
import fcntl, os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
fcntl.fcntl(os.open(sys.argv[1], os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_RDLCK)
open(sys.argv[2] + ".ready", "w")
signal.sigwait([signal.SIGIO])
open(sys.argv[2], "w")
signal.pause()
END
	holder=$!
	eventually 10 test -e "$WORK/waits.ready"
	undo &
	eventually 120 test -e "$WORK/waits"
	[ ! -e "$volume" ]
	pgrep -f '^dcos-node agent-copier' | xargs kill -KILL # the test has a pid namespace of its own
	not wait $!
	kill $holder
	said 'to finish, run `dcos compose'
	eventually 30 eval "{ dcos status --json || :; } | grep 'has ended before the volume had its files'"
	not remedy_of volume-lost
	remedy_of project-left-down | sh -ex
	describe | diff - "$WORK/then"
	eventually 10 not has_problem volume-lost
	eventually 10 not has_problem restore-unfinished
}

test_a_move_sends_only_what_the_backups_or_the_trash_of_its_target_lack() {
	dcos backup schedule --store "a2:$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150' --now
	for node in a2 a1; do
		change 100
		describe >"$WORK/then"
		passes_leader_by 5 dcos volume move /site/files $node
		describe | diff - "$WORK/then"
	done
}

test_a_rollback_of_protected_files_exchanges_a_snapshot_and_their_copy_follows() {
	cd "$WORK/site"
	dcos volume protect --yes /site/files
	release 5
	pool=$(realpath "$(files_of /site/files)/../../..")
	describe() { (cd "$(files_of /site/files)/" && sha256sum -- *); }
	describe >"$WORK/then"
	points() { dcos volume show --json /site/files | jq -r '[.[].point // empty] | sort[]'; }
	before=$(points)
	change 11
	passes_leader_by 5 undo
	describe | diff - "$WORK/then"
	[ "$(realpath "$(files_of /site/files)/../../..")" = "$pool" ]
	[ "$(points)" = "$before" ]
	copy_catches_up /site/files
	dcos volume move /site/files
	describe | diff - "$WORK/then"
}

run_tests
