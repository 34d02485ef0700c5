#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The masters' state has no value of a Compose project in clear, from the cluster's first release on.
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

state_lacks() { not grep -ra -o ".\{0,300\}$1" "$WORK/state/m1/master"; }

test_the_first_release_is_sealed() {
	start_cluster --agents 1 --public-agents 0
	push_box
	project shop <<END
services:
  web: {image: $BOX, init: true, environment: {PLAIN: word-of-the-file, STORED: \$STORED}, volumes: ["./mounted:/mounted:ro"]}
END
	echo word-of-the-mount >mounted
	dcos compose env set STORED=word-of-the-command
	up
	inside web sh -c 'echo $PLAIN $STORED $(cat /mounted)' | grep -x 'word-of-the-file word-of-the-command word-of-the-mount'
	state_lacks word-of-the
}

test_so_are_its_changes_and_copies() {
	cd "$WORK/shop"
	dcos compose env set STORED=word-of-the-change
	dcos compose clone shop staging
	dcos compose rollback
	dcos compose down
	state_lacks word-of-the
}

e2e_cluster=1
run_tests
