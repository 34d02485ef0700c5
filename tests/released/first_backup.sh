#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first backup of a new volume keeps the way back to the release ($RELEASED), unless it has a path of the server.
# deep: it starts a cluster twice
needs_static=1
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

has_ended() { expect 200 GET "$1" && json .done; }
save_new_project() { # NAME MOUNT: as the leader does after some minutes
	project "$1" <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, volumes: ['$2']}}, volumes: {data: }}"
	up
	expect 202 POST /dcos/v1/volumes/operations "{\"type\": \"BACKUP_CREATE\", \"sources\": [\"/$1\"]}"
	eventually 60 has_ended "/dcos/v1/volumes/operations/$(jq -r .id "$WORK/body")"
	json '.error == null'
}
forbids_revert() { grep -rh --include=features '^8 backups' "$WORK/state"; }

test_a_volume_is_saved_as_the_release_would() {
	run_with "$RELEASED"
	push_box
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150' --now
	run_with "$E2E_BIN"
	save_new_project notes data:/data
	json 'any(.lines[]; startswith("Saved /notes/data"))'
	not forbids_revert
}

test_a_path_ends_the_way_back() {
	save_new_project album "$WORK/photos:/photos"
	json 'any(.lines[]; startswith("Saved the path")) and any(.warnings[]; .kind == "no-revert")'
	forbids_revert
}

run_tests
