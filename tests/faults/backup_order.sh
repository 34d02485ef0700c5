#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A small disk has a node's volumes, images and store. Unused images go before any backup does.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/nights.sh
exec </dev/null
e2e_cluster=1
DISK=$WORK/state/a1/slave/volumes
STORE_DIR=$DISK/store
e2e_before_end() {
	stop_cluster >/dev/null
	umount --quiet --lazy "$DISK"
}

has_local_backups() { [ "$(local_backups)" = "$1" ]; }
has_unused_image() { dcos-node image ls --store-dir "$DISK/images" | grep unused; }

pull_unused_image() {
	mkdir "$WORK"/{unused,archives}
	head -c 20M /dev/zero | tr '\0' x >"$WORK/unused/file"
	dcos-node image build -t unused:1 --store-dir "$WORK/built" "$WORK/unused"
	dcos-node image save --store-dir "$WORK/built" unused:1 >"$WORK/archives/unused.tar"
	dcos-node image pull --store-dir "$DISK/images" --image-dir "$WORK/archives" unused:1
}

test_unused_images_go_before_a_local_backup() {
	start_cluster --agents 1 --public-agents 0 --role-flag "agent.store-dir=$DISK/images" \
		--role-flag 'agent.image-gc-config={"image_disk_headroom": 0.1}' # as on an installed server
	mount --mkdir -t tmpfs -o size=200m,mode=755 disk "$DISK"
	dcos volume create /shop/files
	head -c 3M /dev/urandom >"$(files_of /shop/files)/data"
	dcos backup schedule --store "$STORE_DIR" --passphrase-file "$WORK/pass" --restic "$REPOSITORY" --now
	pull_unused_image
	leave_free $(($(disk size) / 10 + 1024 * 1024))
	has_unused_image
	dcos backup create
	not has_unused_image
	has_local_backups 2
}

run_tests
