#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The only server burns. One file and one command bring its projects back from SeaweedFS' S3.
# shellcheck disable=SC2016
# alone: its SeaweedFS and that of busy_databases.sh would find each other
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || [ -e "$PEERS/seaweedfs" ] || conda_peer seaweedfs || exit
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
e2e_before_end() { outside_end; }
BUCKET=s3:http://$INTERNET:8333/shop

weed() { "$PEERS/seaweedfs/bin/weed" shell -master "$INTERNET:9333" <<<"$1"; }
order() { curl -sS --fail-with-body -m 20 --cacert "$WORK/authority.pem" -X POST "https://$SITE/orders/$1"; }
sql() { dcos compose exec -T db psql -XqAt -v ON_ERROR_STOP=1 -U postgres -c "$1"; }
is_off_site() { dcos volume show --json /shop/data | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
recover() { on s2 dcos-node install server --restore recovery "${OWN_SERVICES[@]}" "$@" 2>&1 | tee "$WORK/said"; }
said() { grep -E -- "$1" "$WORK/said"; }
has_release_after() { # TIME, as in a backup's id
	type_in sh -ac '. ../recovery; restic snapshots --no-lock --no-cache --json --tag release' |
		jq -e --arg time "$1" 'any(.paths[0] | sub(".*/"; "") > $time)'
}

rent_with_restic() { # SERVER
	rent "$1"
	echo "$1" >"$WORK/terminal"
	site_points_to "$1"
	tar -chC / usr/bin/restic | on "$1" tar -xC /
}

deploy_notes() { # EDITION
	dcos compose -p notes -f - up -d <<-END
		services:
		  app:
		    image: python:3.13-slim
		    command: sleep 100000
		    stop_signal: SIGKILL
		    environment: {EDITION: $1}
		    volumes: ["files:/files"]
		volumes: {files: }
	END
}

test_a_server_is_backed_up_and_released_to() {
	start_internet
	mkdir "$WORK/s3"
	jq -n '{identities: [{name: "shop", credentials: [{accessKey: "old", secretKey: "made-up"}, {accessKey: "new", secretKey: "made-up"}],
		actions: ["Admin"]}]}' >"$WORK/s3.json"
	daemon s3 "$PEERS/seaweedfs/bin/weed" server -dir "$WORK/s3" -ip "$INTERNET" -s3 -s3.config "$WORK/s3.json" \
		-master.volumeSizeLimitMB 100 -volume.max 100 -volume.preStopSeconds 0
	start_mirror
	rent_with_restic s1
	follow_tutorial Install 'Start the shop'
	deploy_notes first
	dcos compose -p notes exec -T app sh -c 'echo precious >/files/note'
	eventually 20 curl -sS "http://$INTERNET:8333"
	weed 's3.bucket.create -name shop' # SeaweedFS can lose the first objects of a bucket that is created through its S3 port
	printf '%s\n' AWS_ACCESS_KEY_ID=old AWS_SECRET_ACCESS_KEY=made-up | on s1 tee s3.env
	dcos backup schedule --store /var/backups/dcos --passphrase-file ../passphrase --restic "$BUCKET" --restic-env ../s3.env |
		grep 'The repository works'
	dcos backup recovery-file ../recovery
	on s1 cat recovery >"$WORK/recovery"
	dcos compose protect --yes
	eventually 10 dcos backup create
	deploy_notes second
	type_in sed -i 's/orders (number)/orders (id)/; s/RETURNING number/RETURNING id/' app/web.py
	type_in sed -i 's/^ALTER TABLE orders ADD.*/ALTER TABLE orders RENAME number TO id;/' app/manage.py
	dcos compose up -d
	released=$(date -u +%Y%m%dT%H%M%SZ)
	eventually 10 order 1
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
	eventually 50 has_release_after "$released"
}

test_a_wrong_key_changes_nothing() {
	server_cut s1
	rent_with_restic s2
	sed s/made-up/revoked/ "$WORK/recovery" | on s2 tee recovery >/dev/null
	refused "the repository of 'recovery' cannot be read" recover
	not on s2 dcos-node services
}

test_one_command_brings_code_and_rows_back_with_a_new_key() {
	sed "s/='old'/='new'/; s/\$/\r/" "$WORK/recovery" | on s2 tee recovery >/dev/null
	recover
	said "^/shop +web +.*$SITE.* working"
	said "in DNS to $(public_ip s2)"
	said 'run: dcos backup recover --yes recovery'
	dcos backup schedule --json | jq -e .schedule.paused
	[ "$(sql 'SELECT id FROM orders')" = 1 ]
	eventually 10 order 2
	[ "$(dcos compose -p notes exec -T app sh -c 'echo $EDITION $(cat /files/note)')" = 'second precious' ]
	said 'the data of /notes is of release 1, and its code is newer'
}

test_the_confirmation_leaves_no_chore() {
	recover --yes
	said "Removed the old server $(private_ip s1)"
	eventually 30 dcos status
	dcos backup recovery-file | grep "AWS_ACCESS_KEY_ID='new'"
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
	dcos compose -p later -f - up -d --wait-timeout 3m \
		<<<'{services: {app: {image: python:3.13-slim, command: sleep 100000, volumes: ["new:/new"]}}, volumes: {new: }}'
	on s2 dcos compose -p later down -v --purge
	dcos backup create
	dcos status
}

test_a_rehearsal_takes_the_same_file() {
	rent_with_restic s3
	put s3 "$WORK/recovery"
	on s3 dcos-node install server --restore recovery --rehearse "${OWN_SERVICES[@]}" 2>&1 | tee "$WORK/said"
	said '^/shop +web +.* working'
	not said 'in DNS to'
}

run_tests
