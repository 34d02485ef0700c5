#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first backup of a new volume keeps the way back to the release ($RELEASED), unless it has a path of the server.
# deep: it starts a cluster twice
needs_static=1
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
e2e_cluster=1

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0
}

is_saved_minutes_later() { # PROJECT
	echo $(($(</run/clock-offset) + 300)) >/run/next-offset
	mv /run/next-offset /run/clock-offset
	dcos backup list --json | jq -e --arg name "/$1/" 'any(.[].volumes[]?; .name | startswith($name))'
}
save_new_project() { # NAME MOUNT
	project "$1" <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['$2']}}, volumes: {data: }}"
	up
	eventually 60 is_saved_minutes_later "$1"
}
forbids_revert() { grep -s '^8 backups' "$WORK/state/m1/master/features"; }

test_a_volume_is_saved_as_the_release_would() {
	run_with "$RELEASED"
	push_box
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150' --now
	echo 0 >/run/clock-offset
	run_with "$E2E_BIN"
	save_new_project notes data:/data
	not forbids_revert
}

test_a_path_ends_the_way_back() {
	save_new_project album "$WORK/photos:/photos"
	dcos backup list --json | jq -e 'any(.[].volumes[]?; .server_path)'
	eventually 10 forbids_revert
}

run_tests
