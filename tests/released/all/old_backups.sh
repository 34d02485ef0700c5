#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Each released executable ($RELEASES) makes a backup, and all its nodes are lost. This build brings it back twice: from the
# store, and from off site with a recovery file that was written by hand.
# deep: it starts three clusters for each release
needs_static=1
. tests/lib/e2e.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1
echo made-up >"$WORK/pass"

start_with() { # EXECUTABLE [SAVED-STATE]
	[ ! -e "$WORK/state" ] || stop_cluster
	rm -rf "$WORK/state"
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	[ -z "${2:-}" ] || dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 --passphrase-file "$WORK/pass" "$2"
	start_cluster --agents 1 --public-agents 0
}

all_is_back() {
	grep -x written "$(files_of /shop/files)/note"
	[ "$(dcos security secrets get shop/word)" = sealed ]
	eventually 30 dcos task exec shop_web grep -x written data/note
}

comes_back() { # EXECUTABLE
	rm -rf "$WORK"/{store,saved,off-site}
	start_with "$1"
	dcos volume create /shop/files
	echo written >"$(files_of /shop/files)/note"
	dcos security secrets create shop/word --value sealed
	add_app /shop/web "{$(mounting /shop/files)}"
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --restic "$WORK/off-site"
	dcos backup create
	mv "$WORK"/{store,saved}
	printf '%s\n' "DCOS_CLUSTER_ID=$(jq -er .cluster_id "$WORK"/saved/*/backup.json)" {DCOS_BACKUP_PASSPHRASE,RESTIC_PASSWORD}=made-up \
		"RESTIC_REPOSITORY=$WORK/off-site" >"$WORK/recovery"

	start_with "$E2E_BIN" "$WORK/saved"
	dcos backup restore --yes --store "$WORK/saved"
	all_is_back

	start_with "$E2E_BIN" "$WORK/recovery"
	dcos backup recover --yes "$WORK/recovery"
	all_is_back
}

for executable in $RELEASES; do
	test_case "a backup of $(basename "${executable%/*}") comes back" "set -o pipefail -E; trap e2e_where ERR; comes_back $executable"
done
