#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The copy of backups off site: what `dcos backup` says of it is true, and volumes come back from it.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/volumes.sh
e2e_cluster=1
repository=$WORK/disk/repository

test_a_repository_that_has_vanished_is_not_made_again() {
	start_cluster --agents 2 --public-agents 0
	head -c 3000000 /dev/urandom >"$WORK/orders"
	tar -C "$WORK" -c orders | eventually 5 dcos volume import --node a1 /shop/data
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --keep 1 --restic "$repository" --now
	mv "$WORK/disk" "$WORK/unmounted"
	refused 'was not copied off site' dcos backup create
	[ ! -e "$repository/config" ]
	dcos backup schedule --restic "$repository" --now | grep 'Copied it off site'
}

test_a_repository_that_cannot_be_created_or_opened_is_refused_with_the_cause() {
	trap 'dcos backup schedule --restic "$repository" --now' EXIT
	mount --mkdir -t tmpfs -o ro none "$WORK/read-only"
	refused 'read-only file system' dcos backup schedule --restic "$WORK/read-only/repository" --now
	umount "$WORK/read-only"
	RESTIC_PASSWORD=another restic init --quiet --no-cache --repo "$WORK/foreign"
	refused 'wrong password' dcos backup schedule --restic "$WORK/foreign" --now
}

test_a_backup_counts_although_old_ones_cannot_be_deleted() {
	printf '#!/bin/sh\n[ "$1" != forget ] || { echo Fatal: forbidden >&2; exit 1; }\nexec %s "$@"\n' "$(command -v restic)" >"$WORK/append-only"
	install "$WORK/append-only" "$WORK/bin/restic"
	dcos backup create | grep 'Old backups off site were not deleted.*forbidden'
	dcos backup schedule --json | jq -e '.status | has("error") | not'
	eventually 5 has_problem backup-unpruned
}

test_a_volume_comes_back_when_its_node_had_the_store_too() {
	newest=$(dcos backup list --json | jq -er '.[0].id')
	dcos-node down --state-dir "$WORK/state" --node a1
	rm -r "$WORK/store"
	eventually 20 volume /shop/data UNREACHABLE id
	dcos backup list --json | jq -e --arg id "$newest" 'length == 2 and .[0].id == $id'
	dcos backup verify | grep "Backup $newest is intact"
	dcos backup restore --yes
	dcos volume export /shop/data - | tar -xO ./orders | cmp - "$WORK/orders"
}

test_a_damaged_repository_restores_nothing() {
	find "$repository/data" -type f -size +1M -exec truncate -s 1M {} +
	refused 'restic dump' dcos backup restore --yes /shop/data
	dcos volume export /shop/data - | tar -xO ./orders | cmp - "$WORK/orders"
}

run_tests
