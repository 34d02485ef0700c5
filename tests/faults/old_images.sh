#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The images of old releases share the disk's budget, but stay while a backup needs them. Each case needs those before it.
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/compose.sh
. tests/lib/nights.sh
exec </dev/null
e2e_cluster=1
DISK=$WORK/state/a1
e2e_before_end() {
	stop_cluster >/dev/null
	e2e_cluster=
	umount --quiet --lazy "$DISK"
}

has_builds() { dcos compose builds --json | jq -e "map(.number) == $1"; }
build() { # VERSION
	echo "$1" >version
	dcos compose build --builder buildah
}
# The build that no release has used goes in any case, which shows that the leader has looked.
tidy_leaves() { # BUILDS
	build "unused $EPOCHREALTIME"
	build "newest $EPOCHREALTIME"
	eventually 30 has_builds "$1"
}

test_they_stay_while_there_is_room() {
	mount --mkdir -t tmpfs -o size=1g,mode=755 disk "$DISK"
	set_days 0
	start_cluster --agents 1 --public-agents 0
	project site <<<'services: {web: {build: ., stop_signal: SIGKILL}}'
	cp /bin/busybox .
	printf '%s\n' 'FROM scratch' 'COPY busybox version /' 'CMD ["/busybox", "sleep", "100000"]' >Dockerfile
	for version in 1 2 3 4; do
		build $version
		up --steady 0
	done
	dcos backup schedule --store "a1:$STORE_DIR" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150'
	dcos backup prove --weekly off
	dcos backup create
	newest_backup >"$WORK/old"
	set_days 30
	dcos compose builds settings keep=1s
	tidy_leaves '[1, 2, 3, 4, 6]'
}

test_they_stay_on_a_filling_disk_as_far_back_as_the_backups_reach() {
	cd "$WORK/site"
	leave_free $(($(disk size) / 12))
	dcos backup create
	eventually 60 has_problem disk-filling
	tidy_leaves '[1, 2, 3, 4, 8]'
}

test_then_they_go_but_a_rollback_keeps_its_image() {
	cd "$WORK/site"
	dcos backup remove --yes "$(<"$WORK/old")"
	dcos backup create
	eventually 30 has_builds '[3, 4, 8]'
	dcos image list --json | jq -e 'map(select(.repository == "site/web")) | length == 3'
	rm "$DISK/filler"
	dcos compose rollback --steady 0
	[ "$(inside web /busybox cat /version)" = 3 ]
}

run_tests
