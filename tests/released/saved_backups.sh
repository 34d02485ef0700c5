#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups that earlier releases wrote come back on bare nodes. tests/data/backups.tar.xz has their stores:
#   layout-1   by 86a8e349, without images
#   layout-2   by 0.4.0
#   off-site   a restic repository of 0.6.0
needs_static=1
. tests/lib/e2e.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1
PASSPHRASE='a test passphrase'
echo "$PASSPHRASE" >"$WORK/pass"
tar -xf tests/data/backups.tar.xz -C "$WORK"

start_from() { # STORE or RECOVERY-FILE
	[ ! -e "$WORK/state" ] || stop_cluster
	rm -rf "$WORK/state"
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 --passphrase-file "$WORK/pass" "$1"
	start_cluster --agents 2 --public-agents 1
}

holds() { dcos volume export "$1" - | tar -xO "./$2" | grep -x "$3"; } # VOLUME FILE LINE
runs() { dcos marathon app show "$1" | jq -e '.tasksRunning == 1'; }

all_is_back() { # SERVICE VOLUME FILE LINE
	holds "${@:2}"
	dcos security secrets get dev/database | grep pässword
	eventually 30 runs "$1"
	eventually 30 dcos task exec disk test -s data/kept
}

test_a_backup_of_layout_1_comes_back() {
	start_from "$WORK/layout-1"
	dcos backup restore --yes --store "a1:$WORK/layout-1"
	all_is_back /blog/web /blog/pages index.html 'a page'
}

test_a_backup_of_layout_2_comes_back_with_its_images() {
	start_from "$WORK/layout-2"
	dcos backup restore --yes --store "a1:$WORK/layout-2"
	all_is_back /shop/web /shop/pages index.html 'a page'
	dcos backup files shop pages --store "a1:$WORK/layout-2" | grep index.html
	dcos backup get shop pages/index.html - --store "a1:$WORK/layout-2" | grep -x 'a page'
}

test_a_repository_comes_back_with_a_recovery_file_written_by_hand() {
	printf '%s\n' "DCOS_CLUSTER_ID=$(<"$WORK/off-site.id")" {DCOS_BACKUP_PASSPHRASE,RESTIC_PASSWORD}="'$PASSPHRASE'" \
		"RESTIC_REPOSITORY=$WORK/off-site" >"$WORK/recovery"
	start_from "$WORK/recovery"
	dcos backup recover --yes "$WORK/recovery"
	all_is_back /shop/web /shop/pages page late
	dcos backup get shop pages/page - --store off-site | grep -x late
}

run_tests
