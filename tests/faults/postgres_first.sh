#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first standby and base backup may take long without an alert.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

test_slow_first_copies_are_no_problem() {
	mkdir -p "$WORK/postgres-image/usr/local/bin"
	printf '#!/bin/sh\nexec %s/bin/pg_basebackup --max-rate=600k "$@"\n' "$POSTGRES_PREFIX" |
		install /dev/stdin "$WORK/postgres-image/usr/local/bin/pg_basebackup"
	start_cluster --agents 2 --public-agents 0
	push_postgres
	start_shop
	dcos backup schedule --store "a2:$WORK/store" --passphrase-file "$WORK/pass"
	begun=$SECONDS
	dcos compose protect --yes &
	while kill -0 $!; do
		not has_problem '\(standby\|log\)-behind'
		sleep 2
	done
	wait $!
	[ $((SECONDS - begun)) -gt 40 ] # longer than the patience of both problems
}

test_protect_fails_if_it_leaves_a_volume_of_the_project_out() {
	in_shop
	echo "{services: {web: {image: '$POSTGRES_IMAGE', entrypoint: sleep 9999, volumes: ['files:/files']}}, volumes: {files: }}" >compose.override.yaml
	up
	dcos compose stop db
	refused 'only 1 of 2 volumes are protected' dcos compose protect --yes
}

run_tests
