#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A lone Dockerfile of the release ($RELEASED) gets a production file with the same plan, and can return until that is edited.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null
e2e_cluster=1
builder_image "$WORK/images"

run_with() { # EXECUTABLE
	[ ! -e "$WORK/state" ] || stop_cluster
	ln -sfn "$1" "$WORK/bin/dcos-node"
	ln -sfn "$1" "$WORK/bin/dcos"
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images"
}
compose() { dcos compose -p notes "$@" 2>&1 | tee "$WORK/said"; }
ship() { eventually 20 compose exec web test -e /data/row && commit && push "$REMOTE" main; }
REMOTE=http://192.168.65.90/git/notes.git

test_the_release_deploys_a_Dockerfile() {
	run_with "$RELEASED"
	push_box
	git init -q -b main "$WORK/notes"
	cd "$WORK/notes"
	printf '%s\n' "FROM $BOX" 'EXPOSE 3000' 'STOPSIGNAL SIGKILL' 'CMD httpd -f -p 3000' >Dockerfile
	dcos security secrets create notes/db-url --value postgresql://db
	compose remote --volume /data --database db --pre-start 'echo >/data/row' --set web.environment.MODE=live
	commit
	push "$REMOTE" main
}

test_both_versions_have_the_same_plan() {
	cd "$WORK/notes"
	run_with "$E2E_BIN"
	compose production show | grep 'DATABASE_URL: db'
	ship
	said 'Nothing to change'
	not grep -r 'production' --include features "$WORK/state"
	run_with "$RELEASED"
	ship
	said 'Nothing to change'
}

test_a_new_Compose_file_is_announced_and_refused_under_strict() {
	cd "$WORK/notes"
	run_with "$E2E_BIN"
	compose strict on
	echo 'services: {web: {build: .}}' >compose.yaml
	refused 'replaces the settings of the lone Dockerfile' ship
	said 'stored value of DATABASE_URL'
}

test_the_first_edit_keeps_the_plan_and_records_its_feature() {
	cd "$WORK/notes"
	VISUAL='sed -i 1d' compose production edit
	ship
	said 'Nothing to change'
	grep -r 'edited production files' --include features "$WORK/state"
}

run_tests
