#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The release ($RELEASED) stores something of each kind that it introduced. This build finds all of it, and so does the release
# afterwards.
needs_static=1
. tests/lib/e2e.sh
e2e_cluster=1

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images"
}

cluster_id() { expect 200 GET /metadata && jq -er .CLUSTER_ID "$WORK/body"; }
inside() { dcos task exec notes/web sh -c "$1" </dev/null; }
has_everything() { [ "$(inside 'echo $TOKEN $(cat /settings/colour /data/first)')" = 'sealed blue written' ]; }

everything_is_there() {
	eventually 30 has_everything
	dcos compose ls | grep notes
	dcos alert list | grep /nothing
	dcos job show notes.report | jq -e '.run.cmd == "true"'
	dcos security org users show ann
	eventually 20 dcos backup verify
	cluster_id | cmp - "$WORK/id"
}

notes_up() { # [EXECUTABLE]
	TOKEN=${TOKEN:-sealed} env -C "$WORK/notes" bash -c 'exec -a dcos "$0" compose up -d' "${1:-$E2E_BIN}" 2>&1 | tee "$WORK/said"
}

test_the_release_stores_a_project_a_volume_a_backup_a_job_a_user_and_a_receiver() {
	mkdir -p "$WORK/images" "$WORK/notes/settings"
	python3 tests/lib/mkimage.py docker "$WORK/images/small.tar" test/small:1
	run_with "$RELEASED"
	cd "$WORK/notes"
	echo blue >settings/colour
	echo 'a long passphrase' >passphrase
	cat >compose.yaml <<-'END'
		services:
		  web:
		    image: test/small:1
		    command: [sleep, "1000"]
		    restart: always
		    stop_grace_period: 1s
		    environment: [TOKEN=$TOKEN]
		    volumes: [./settings:/settings:ro, data:/data]
		volumes: {data: {}}
	END
	TOKEN=sealed dcos compose up -d
	inside 'echo written >/data/first'
	dcos alert add --group /nothing http://127.0.0.1:9/hook
	dcos job add /dev/stdin <<<'{"id": "notes.report", "run": {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0}}'
	dcos security org users create --password secret-ann ann
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file passphrase
	dcos backup create
	cluster_id >"$WORK/id"
}

test_this_build_finds_all_of_it_and_uses_no_new_feature() {
	run_with "$E2E_BIN"
	everything_is_there
	task=$(dcos compose -p notes ps -q)
	notes_up
	grep 'Nothing to change' "$WORK/said"
	[ "$(dcos compose -p notes ps -q)" = "$task" ]
	dcos compose -p notes releases --json | jq -e 'map(.kind) == ["adopted", "files"]'
	dcos backup create
	not grep -v '^4 ' "$WORK/state/m1/master/features"
}

test_both_clients_print_the_same_changes_into_a_pipe() {
	changes_by() { # EXECUTABLE COMMAND
		TOKEN=other env -C "$WORK/notes" bash -c 'exec -a dcos "$0" compose "$1" --dry-run' "$@" | grep -E '^ *[-+~] '
	}
	for command in up down; do
		changes_by "$RELEASED" $command >"$WORK/theirs"
		changes_by "$E2E_BIN" $command | diff "$WORK/theirs" -
	done
}

test_the_project_keeps_its_addresses_and_its_reach() {
	local address
	dcos marathon app update --wait /notes/web mem=77
	address=$(eventually 10 inside 'echo $MESOS_CONTAINER_IP')
	[[ $address == 9.0.* ]]
	reaches() { nsenter --net="$WORK/state/a1/netns" nft list set ip dcos-m--groups "$1" | grep -Fw "$address"; }
	eventually 5 reaches to-cluster
	reaches to-link-local
	not grep -v '^4 ' "$WORK/state/m1/master/features"
}

test_the_release_finds_all_of_it_again() {
	run_with "$RELEASED"
	everything_is_there
}

test_this_client_deploys_on_the_masters_of_the_release() {
	TOKEN=by-new-client notes_up
	[ "$(inside 'echo $TOKEN')" = by-new-client ]
	refused 'keeps no releases' bash -c 'exec -a dcos "$0" compose -p notes releases' "$E2E_BIN"
}

test_the_client_of_the_release_deploys_on_these_masters_and_can_be_undone() {
	run_with "$E2E_BIN"
	TOKEN=by-old-client notes_up "$RELEASED"
	[ "$(inside 'echo $TOKEN')" = by-old-client ]
	dcos compose -p notes rollback 1 2>&1 | grep 'changed by hand or by an older client'
	has_everything
	not grep -v '^4 ' "$WORK/state/m1/master/features"
	dcos compose -p notes env set TOKEN=stored
	grep '^5 stored variables' "$WORK/state/m1/master/features"
}

test_the_client_of_the_release_cannot_deploy_a_clone() {
	notes_up
	dcos compose clone notes staging
	COMPOSE_PROJECT_NAME=staging refused 'is a clone' notes_up "$RELEASED"
}

run_tests
