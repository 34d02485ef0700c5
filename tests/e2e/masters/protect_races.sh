#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Another job changes a volume's protection after a command has read it, as a keeper may at any time.
export DCOS_NODE=${STEPS:-$PWD/build/musl/steps}
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

stopped_job() { pgrep --runstates T -f master-job; }

# COMMAND...: its job stands still between reading and storing the record, while another job stores it.
overtaken() {
	local client job
	echo "master-job leader_await_serving 0 1 $(kill -l STOP)" >/run/die-at
	"$@" &
	client=$!
	job=$(eventually 10 stopped_job)
	dcos volume protect --yes /shop/rows
	kill -CONT "$job"
	wait "$client"
}

test_protect_starts_anew() {
	start_cluster --agents 2 --public-agents 0
	add_shop
	dcos volume protect --yes /shop/rows
	standby=$(copy_node /shop/rows)
	compgen -G "$WORK/state/a${standby: -1}/slave/volumes/copies/*"
	overtaken dcos volume protect --yes --no-standby /shop/rows
	eventually 10 not compgen -G "$WORK/state/a${standby: -1}/slave/volumes/copies/*"
}

test_unprotect_starts_anew() {
	overtaken dcos volume unprotect --yes /shop/rows
	not is_on_btrfs /shop/rows
	no_row_is_lost
}

run_tests
