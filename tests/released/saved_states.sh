#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# This build starts on the saved state directories of `up` in $STATES. Each state-NAME.tar.xz there was packed from /run/state.
# check.sh in that directory, and check-NAME.sh if it exists, look for what was stored.
needs_static=1
. tests/lib/e2e.sh

opens_whole() { # NAME
	mkdir -p /run/state /run/bin
	ln -sfn "$E2E_BIN" /run/bin/dcos-node
	tar -xf "$STATES/state-$1.tar.xz" -C /run/state
	trap 'dcos-node down --state-dir /run/state; rm -rf /run/state "$HOME/.dcos"' EXIT
	/run/bin/dcos-node up --state-dir /run/state --detach
	WORK=/run bash "$STATES/check.sh"
	[ ! -e "$STATES/check-$1.sh" ] || WORK=/run bash "$STATES/check-$1.sh"
}

for archive in "$STATES"/state-*.tar.xz; do
	state=$(basename "${archive#"$STATES"/state-}" .tar.xz)
	test_case "the state of $state opens whole" "opens_whole $state"
done
