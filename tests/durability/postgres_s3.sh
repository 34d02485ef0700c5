#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A table is dropped, and the only server is lost. A bare server returns to the second before, from SeaweedFS' S3.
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

sql() { dcos compose exec -T db psql -XqAt -v ON_ERROR_STOP=1 -U postgres -c "$1"; }
is_off_site() { dcos volume show --json /shop/data | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }

start_s3() {
	mkdir "$WORK/s3"
	jq -n '{identities: [{name: "shop", credentials: [{accessKey: "shop", secretKey: "made-up"}], actions: ["Admin"]}]}' >"$WORK/s3.json"
	daemon s3 "$PEERS/seaweedfs/bin/weed" server -dir "$WORK/s3" -ip "$INTERNET" -s3 -s3.config "$WORK/s3.json" \
		-master.volumeSizeLimitMB 100 -volume.max 100 -volume.preStopSeconds 0
}

rent_with_restic() { # SERVER
	rent "$1"
	echo "$1" >"$WORK/terminal"
	site_points_to "$1"
	put "$1" /usr/bin/restic
	on "$1" mv restic /usr/bin
	printf '%s\n' AWS_ACCESS_KEY_ID=shop AWS_SECRET_ACCESS_KEY=made-up | type_in tee s3.env
}

test_the_log_of_one_server_reaches_the_bucket() {
	start_internet
	start_s3
	start_mirror
	rent_with_restic s1
	follow_tutorial Install 'Start the shop'
	eventually 20 curl -sS "http://$INTERNET:8333"
	# SeaweedFS can lose the first objects of a bucket that is created through its S3 port.
	"$PEERS/seaweedfs/bin/weed" shell -master "$INTERNET:9333" <<<'s3.bucket.create -name shop'
	dcos backup schedule --store /var/backups/dcos --passphrase-file passphrase --restic "$BUCKET" --restic-env s3.env
	type_in cat passphrase >"$WORK/passphrase"
	dcos compose protect --yes
	sql 'CREATE TABLE precious AS SELECT generate_series(1, 5000) id'
	date -u +%FT%T.%6NZ >"$WORK/before"
	sql 'DROP TABLE precious'
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
}

test_a_bare_server_returns_to_the_second_before() {
	server_cut s1
	rent_with_restic s2
	type_in tee passphrase <"$WORK/passphrase"
	type_in sh -ac ". ./s3.env; restic -r $BUCKET -p passphrase restore latest --tag complete --tag base --target /root/saved"
	type_in dcos-node install server --restore /root/saved --passphrase-file passphrase "${OWN_SERVICES[@]}"
	dcos backup restore --yes /shop/data --at "$(<"$WORK/before")"
	eventually 30 shop /orders
	[ "$(sql 'SELECT count(*) FROM precious')" = 5000 ]
	dcos backup schedule --store s2:/var/backups/dcos
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
}

run_tests
