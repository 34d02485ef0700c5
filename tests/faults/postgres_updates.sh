#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A new image runs on the standby first, and the database then switches over to it.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
e2e_before_end() { stop_buyer; }

in_sync() { eventually 40 copy_is STANDBY IN_SYNC; }
standby_has() { dcos marathon app show /shop/db-standby | grep "\"image\".*$1@"; }
push_version() { # TAG
	echo "$1" >"$WORK/postgres-image/version"
	POSTGRES_IMAGE=$POSTGRES_IMAGE.$1
	build_postgres
}

test_a_minor_update_switches_over() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	push_postgres
	start_shop
	dcos compose protect --yes
	use_spare_door
	start_buyer
	old=$(node_of /shop/rows) next=$(standby_node)
	push_version 1
	keeper=$(pgrep -f '^dcos-node master-job') # the test has a pid namespace of its own
	xargs kill -STOP <<<"$keeper"
	up &
	eventually 5 explains /shop/db 'until its standby runs the new image'
	xargs kill -CONT <<<"$keeper"
	wait $!
	runs_on "$next"
	inside db cat /version | grep -x 1
	no_order_is_lost
	in_sync
	standby_has "$POSTGRES_IMAGE"
	[ "$(standby_node)" = "$old" ]
	not volume /shop/rows TRASH id
}

test_a_change_of_settings_restarts_in_place() {
	in_shop
	home=$(node_of /shop/rows)
	POSTGRES_IMAGE=$POSTGRES_IMAGE.1 CONNECTIONS=20 up
	runs_on "$home"
	no_order_is_lost
	in_sync
}

test_an_update_does_not_wait_for_a_lost_standby() {
	in_shop
	home=$(node_of /shop/rows) lost=$(standby_node)
	push_version 2
	cut_off "$lost"
	up
	runs_on "$home"
	no_order_is_lost
	reconnect "$lost"
	eventually 30 standby_has "$POSTGRES_IMAGE"
	in_sync
}

test_an_image_that_fails_on_the_standby_is_not_switched_to() {
	in_shop
	home=$(node_of /shop/rows) good=$POSTGRES_IMAGE.2
	printf '#!/bin/sh\necho database files are incompatible >&2\nexit 1\n' >"$WORK/postgres-image$POSTGRES_PREFIX/bin/postgres"
	push_version 3
	refused 'database files are incompatible' up
	POSTGRES_IMAGE=$good up
	runs_on "$home"
	no_order_is_lost
	eventually 30 standby_has "$good"
	in_sync
}

run_tests
