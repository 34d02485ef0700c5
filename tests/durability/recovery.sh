#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The only server burns. One file and one command bring its projects back from SeaweedFS' S3: the tutorial's shop,
# and the applications of tests/applications that APPS names.
# shellcheck disable=SC2016
# alone: its SeaweedFS and that of busy_databases.sh would find each other
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || [ -e "$PEERS/seaweedfs" ] || conda_peer seaweedfs || exit
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/applications/mirror.sh
. tests/applications/stages.sh
exec </dev/null
e2e_before_end() { outside_end; }
BUCKET=s3:http://$INTERNET:8333/shop
: "${APPS:=wordpress mediawiki gitea}"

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
	server "$1"
	put "$1" dist/examples/shop "$WORK/pebble.pem"
	[ ! -e "$WORK/on-each-server" ] || on "$1" sh -e <"$WORK/on-each-server"
	echo "$1" >"$WORK/terminal"
	# shellcheck disable=SC2086
	SITE="$SITE $(printf '%s.example.com ' $APPS)" site_points_to "$1"
	tar -chC / usr/bin/restic | on "$1" tar -xC /
}

type_in() { on "$(<"$WORK/terminal")" env -C "${APP:-shop}" DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" "$@"; }
only_production_has_called() { :; } # no copy of an application runs here

as_user_of() ( # APP COMMAND...
	APP=$1 SITE=$1.example.com
	# shellcheck disable=SC1090
	. "tests/applications/$APP/user.sh"
	"${@:2}"
)
for_each_app() { for app in $APPS; do as_user_of "$app" "$@"; done; }

begin_application() {
	local image
	for image in $IMAGES; do [ "$image" = mediawiki143 ] || publish "$image"; done
	put s1 "tests/applications/$APP/project"
	on s1 mv project "$APP"
	stage_https
	stage_set_up
	application_works precious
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
	for_each_app begin_application
	eventually 20 curl -sS "http://$INTERNET:8333"
	weed 's3.bucket.create -name shop' # SeaweedFS can lose the first objects of a bucket that is created through its S3 port
	printf '%s\n' AWS_ACCESS_KEY_ID=old AWS_SECRET_ACCESS_KEY=made-up | on s1 tee s3.env
	dcos backup schedule --store /var/backups/dcos --passphrase-file ../passphrase --restic "$BUCKET" --restic-env ../s3.env |
		grep 'The repository works'
	dcos backup recovery-file ../recovery
	on s1 cat recovery >"$WORK/recovery"
	dcos compose protect --yes
	eventually 10 dcos backup create
	as_user_of wordpress stage_new_image
	as_user_of mediawiki stage_variable
	type_in sed -i 's/orders (number)/orders (id)/; s/RETURNING number/RETURNING id/' app/web.py
	type_in sed -i 's/^ALTER TABLE orders ADD.*/ALTER TABLE orders RENAME number TO id;/' app/manage.py
	dcos compose up -d
	released=$(date -u +%Y%m%dT%H%M%SZ)
	eventually 10 order 1
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
	eventually 50 has_release_after "$released"
}

test_a_proof_reads_from_there() {
	dcos backup prove /mediawiki | tee "$WORK/said"
	said "Proof of the cluster's state passed"
}

test_only_an_administrator_gets_the_file() {
	dcos security org users create --password 'made up here' dev
	dcos security org users grant dev /shop full
	type_in env DCOS_DIR=/root/dev dcos cluster setup "https://$(private_ip s1)" --no-check --username dev --password 'made up here'
	refused 'dcos:superuser' type_in env DCOS_DIR=/root/dev dcos backup recovery-file
}

test_a_wrong_key_changes_nothing() {
	server_cut s1
	rent_with_restic s2
	sed s/made-up/revoked/ "$WORK/recovery" | on s2 tee recovery >/dev/null
	refused "the repository of 'recovery' cannot be read" recover
	not on s2 dcos-node services
}

test_one_command_brings_code_and_rows_back_with_a_new_key_and_after_an_interruption() {
	sed "s/='old'/='new'/; s/\$/\r/" "$WORK/recovery" | on s2 tee recovery >/dev/null
	on s2 sh -c 'echo $$ >pid; exec "$@"' sh dcos-node install server --restore recovery "${OWN_SERVICES[@]}" >"$WORK/interrupted" 2>&1 &
	eventually 200 grep '^Restored /' "$WORK/interrupted"
	on s2 sh -c 'kill -9 $(cat pid)'
	not wait $!
	not grep 'in DNS to' "$WORK/interrupted"
	recover
	said "^/shop +web +.*$SITE.* working"
	said "in DNS to $(public_ip s2)"
	said 'run: dcos backup recover --yes recovery'
	dcos backup schedule --json | jq -e .schedule.paused
	[ "$(sql 'SELECT id FROM orders')" = 1 ]
	eventually 10 order 2
	not said 'newer than the code'
	for_each_app has_all_words
	grep 'The data of /wordpress is of release 1, so its code returns' "$WORK/interrupted" "$WORK/said"
	dcos compose -p wordpress exec -T wordpress env | not grep UPDATED
	dcos compose -p mediawiki exec -T mediawiki env | grep -x TZ=Europe/Oslo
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
