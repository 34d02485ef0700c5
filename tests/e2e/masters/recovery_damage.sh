#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A recovery with a path of the server, and from a repository that lacks parts.
# deep: it burns a cluster twice
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/recovery_file.sh
exec </dev/null
e2e_cluster=1

deploy() { # PROJECT EDITION [MOUNT]
	rm -rf "${WORK:?}/$1"
	project "$1" <<<"{services: {web: {image: '$BOX', environment: [E=$2], stop_signal: SIGKILL, volumes: ['files:/files', ${3:-}]}}, volumes: {files: }}"
	up
}
back_up() { # NOTE
	echo "$1" >"$(files_of /plain/files)/note"
	dcos backup create
	dcos backup list --json | jq -er '.[0].id' >"$WORK/$1.id"
	pack_of backup.json >"$WORK/$1.pack"
}
burn() {
	cd "$E2E_TOP"
	stop_cluster
	rm -rf "$WORK"/{state,backups}
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 "$WORK/recovery"
	start_cluster --agents 1 --public-agents 0
}
recover() { dcos backup recover "$@" "$WORK/recovery" 2>&1 | tee "$WORK/said"; }
note_is() { [ "$(<"$(files_of /plain/files)/note")" = "$1" ]; }

test_the_file_names_what_it_lacks() {
	start_cluster --agents 2 --public-agents 0
	node_down 192.168.65.111
	dcos node decommission --yes 192.168.65.111
	push_box
	deploy plain 1
	deploy plain 2
	mkdir "$WORK/conf"
	deploy conf 1 "'$WORK/conf:/conf:ro'"
	echo made-up >"$WORK/pass"
	echo "RESTIC_PASSWORD_FILE=$WORK/pass" >"$WORK/variables"
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --restic "$repository" \
		--restic-env "$WORK/variables" --cron '0 0 1 1 * 2150' | grep 'needs .*what RESTIC_PASSWORD_FILE names'
	dcos backup recovery-file "$WORK/recovery" | grep "needs the repository's directory"
	grep '^# Note: .*RESTIC_PASSWORD_FILE' "$WORK/recovery"
}

test_the_proof_reads_a_volume_of_no_project() {
	head -c 5M /dev/urandom >"$WORK/noise"
	tar -cC "$WORK" noise | dcos volume import /loose/data
	dcos backup create
	for project in plain conf; do dcos backup prove /$project --weekly off; done
	dcos backup prove
	pack=$(pack_of loose)
	cp "$pack" "$WORK/whole"
	printf XXXXXXXX | dd of="$pack" bs=1 seek=2500000 conv=notrunc
	refused 'Proof of the other volumes failed: the backup of /loose/data' dcos backup prove
	eventually 5 has_problem backup-damaged
	cp "$WORK/whole" "$pack"
	dcos backup prove
	dcos volume remove --yes /loose/data
}

test_neither_a_damaged_old_backup_nor_a_path_of_the_server_keeps_a_recovery_from_ending() {
	for note in oldest older newest; do back_up $note; done
	printf XXXXXXXX | dd of="$(<"$WORK/oldest.pack")" bs=1 seek="$(offset_of backup.json "$(<"$WORK/oldest.id")")" conv=notrunc
	burn
	not recover --yes
	said "Skipped the backup $(<"$WORK/oldest.id")"
	said 'Backups go on'
	note_is newest
	remedy=$(said 'stands for a hostPath' | grep -o 'dcos backup restore [^`]*')
	dcos backup create
	eval "${remedy/NODE/a1} --yes"
	eventually 30 dcos compose -p conf probe
}

test_the_history_outlasts_the_fire() {
	dcos backup list plain | grep -o "dcos backup restore /plain --backup $(<"$WORK/older.id")" | sed 's/$/ --yes/' | sh -ex
	note_is older
}

test_a_damaged_list_of_the_newest_backup_costs_only_that_backup() {
	for note in good bad; do back_up $note; done
	printf XXXXXXXX | dd of="$(<"$WORK/bad.pack")" bs=1 seek="$(offset_of backup.json "$(<"$WORK/bad.id")")" conv=notrunc
	deploy plain 3
	eventually 60 eval 'with_the_file snapshots --json --tag release | jq -e "last.paths[0] | split(\"/\") | last > \"$(<"$WORK/bad.id")\""'
	burn
	not recover --yes
	said "the newest backup is damaged, so the volumes are of the older backup $(<"$WORK/good.id")"
	note_is good
	said 'Backups go on'
}

run_tests
