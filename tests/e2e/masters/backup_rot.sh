#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs restic, and repeats what the store's unit tests check of damage
# Damage in the store that nobody has found does not reach the copy off site.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1

test_the_next_backup_restores_from_off_site() {
	start_cluster --agents 1 --public-agents 0
	tar -c README.md | dcos volume import /still -
	echo made-up >"$WORK/pass"
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --restic "$WORK/far" --now
	rot "$WORK"/store/*/still.*.copy
	dcos backup create 2>&1 | grep -i 'damaged'
	dcos backup restore --yes /still --store off-site --to /back
	dcos volume export /back - | tar -xO ./README.md | cmp - README.md
}

run_tests
