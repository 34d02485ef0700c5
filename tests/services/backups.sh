#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The packages that no other file here installs get their data back from the cluster's backup. ONLY="redis minio": only those.
# shellcheck disable=SC2086
needs_static=1
. tests/lib/package_images.sh
packages=${ONLY:-redis postgresql mysql minio seaweedfs mosquitto}
[ -n "${E2E_INSIDE:-}" ] || programs_fetch $packages
. tests/lib/e2e.sh
. tests/lib/package_data.sh
export MESOS_DOCKER_STORE_DIR=$WORK/state/a1/slave/store

lose_data() {
	case $1 in
	redis) in_task redis 'redis-cli del k' ;;
	postgresql) in_task postgresql "psql -U postgres -c 'drop table t'" ;;
	mysql) sql 'drop table t' ;;
	minio | seaweedfs) s3 bucket/object -X DELETE ;;
	mosquitto) in_task mosquitto "mosquitto_pub -u mqtt -P $(password mosquitto) -r -n -t kept" ;;
	esac
}

set_up() {
	start_cluster --agents 1 --public-agents 0 --uplink=false
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/passphrase"
}

comes_back() {
	package_image "$package" "$(dcos package describe --app --render "$package" | jq -r .container.docker.image)"
	dcos package install --yes --wait "$package"
	eventually 20 write_data "$package"
	[ "$package" != mosquitto ] || eventually 5 in_task mosquitto 'grep -q kept /mosquitto/data/mosquitto.db' # it saves every 5 s
	dcos backup create
	lose_data "$package"
	not read_data "$package"
	dcos backup restore --yes "/$package"
	eventually 30 read_data "$package"
	dcos package uninstall --yes --wait "$package"
}

test_case 'a cluster with backups' set_up
e2e_cluster=1
for package in $packages; do
	test_case "$package is restored from a backup" comes_back
done
