#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `backup prove`, and what a trial asks of PostgreSQL.
# deep: each case restores and starts a database
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_postgres >/dev/null 2>&1
VOLUMES=$WORK/state/a1/slave/volumes
mount --mkdir -t tmpfs -o size=1g,mode=755 volumes "$VOLUMES"
e2e_before_end() { umount -l "$VOLUMES"; }
WEEKLY=/kv/v1/keys/dcos/proofs/weekly
echo made-up >"$WORK/pass"

prove() { dcos backup prove "$@" 2>&1 | tee "$WORK/said"; }
status_has() { { dcos status || true; } | grep -- "$1"; }
leader_logged() { dcos node log --leader --lines 1000 | grep -- "$1"; }
copy_gives_way() { dcos task exec dcos-proofs_shop_db cat /proc/self/oom_score_adj | grep -x 1000; }
nothing_is_left() {
	dcos marathon app list --json | jq -e 'map(.id) == ["/shop/db"]'
	dcos volume list --json | jq -e 'map(.name | select(startswith("/notes/") | not)) == ["/shop/rows"]'
}

fill() { sql 'INSERT INTO orders SELECT generate_series(1, 1000); CHECKPOINT'; }

test_a_first_backup_notes_the_tables() {
	start_shop
	fill
	sql "CREATE DATABASE \"it's odd\""
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --cron '0 0 1 1 * 2150' --now
	expect 200 GET $WEEKLY
	dcos backup list --json | jq -e '.[0].volumes[0].databases | map(.tables[0].name) == [null, "public.orders", null]'
}

test_a_backup_of_an_emptied_database_fails_and_is_a_problem() {
	sql 'TRUNCATE orders'
	dcos backup create
	refused 'no such deployed project' prove /blog
	refused '/shop not judged: there is no copy off site' prove --store off-site
	refused 'db/shop lacks data (tables with rows: 0, in the backup before 1)' prove /shop
	eventually 10 status_has backup-unusable
	nothing_is_left
}

test_a_backup_from_before_the_first_row_is_not_judged() {
	sql 'TRUNCATE orders'
	dcos backup create --store "$WORK/early" --passphrase-file "$WORK/pass"
	fill
	refused 'not judged: the database db/shop has rows, but had none at this backup; run' prove /shop --store "$WORK/early"
	sql 'TRUNCATE orders'
}

test_a_backup_from_off_site_passes_with_its_own_release() {
	in_shop
	fill
	dcos backup schedule --restic "$WORK/off-site" --now
	sql 'CREATE TABLE a AS TABLE orders; CREATE TABLE b AS TABLE orders'
	echo 'services: {added: {image: $POSTGRES_IMAGE, command: id}}' >added.yaml
	up -f compose.yaml -f added.yaml
	prove /shop &
	eventually 30 copy_gives_way
	refused 'Waiting for a proof' dcos backup prove /blog
	wait $!
	said 'release 1 of /shop.*from off site'
	said 'db/shop is readable \(tables with rows: 1\)'
	status_has 'backups of /shop: passed'
	eventually 10 dcos status
	up --remove-orphans
	nothing_is_left
}

test_the_backup_is_blamed_only_if_todays_data_works() {
	project notes <<'END'
services:
  app:
    image: $POSTGRES_IMAGE
    command: sh -c 'test ! -e /a/poison && exec sleep 1000'
    stop_signal: SIGKILL
    volumes: [a:/a, b:/b]
  never-deployed: {image: $POSTGRES_IMAGE, command: cat /missing}
  check: {image: $POSTGRES_IMAGE, command: cat /b/note, volumes: [b:/b], profiles: [test]}
volumes: {a: , b: }
END
	dcos backup create --store "$WORK/other" --passphrase-file "$WORK/pass"
	up app
	refused 'Proof of /notes not judged' prove notes --store "$WORK/other"
	inside app touch /a/poison /b/note
	dcos backup create --store "$WORK/other" --passphrase-file "$WORK/pass"
	refused 'Proof of /notes not judged: a sealed copy does not start' prove notes --store "$WORK/other"
	inside app rm /a/poison
	refused 'Proof of /notes failed' prove notes --store "$WORK/other"
	dcos backup create --store "$WORK/other" --passphrase-file "$WORK/pass"
	prove notes --store "$WORK/other" --test check
	said 'the test check has passed'
	dcos compose down -v --purge
}

test_a_proof_gives_the_copy_only_what_the_original_ran_with() {
	local app='image: $POSTGRES_IMAGE, command: sleep 1000, stop_signal: SIGKILL'
	prove_edit() { # KEYS of the service app, which is not deployed with them
		echo "{services: {app: {$app, $1}, db: {$app, volumes: ['a:/a']}}, volumes: {a: }}" >compose.yaml
		up --no-deps db
		dcos backup create --store "$WORK/other" --passphrase-file "$WORK/pass"
		prove notes --store "$WORK/other"
	}
	rm -rf "$WORK/notes"
	project notes <<<"services: {app: {$app, mem_limit: 64m, labels: {DCOS_TENANT_LIMITS: 'true'}}}"
	up
	not prove_edit 'cap_add: [SYS_RESOURCE]'
	said 'not judged: .*cap-add'
	eventually 20 sh -c 'dcos marathon app show /dcos-proofs/notes/app >"$WORK/copy"' &
	prove_edit "volumes: ['/usr/share/zoneinfo:/zones']"
	wait $!
	jq -e '.labels.DCOS_TENANT_LIMITS == "true" and (.resourceLimits.mem // .mem) == 64 and
		(.container.volumes[] | select(.containerPath == "/zones").mode) == "RO"' "$WORK/copy"
	dcos compose down -v --purge
}

test_a_lack_of_room_is_not_judged_and_a_missing_image_fails() {
	push_box
	rm -rf "$WORK/notes"
	project notes <<<"{services: {app: {image: '$BOX', stop_signal: SIGKILL, volumes: ['a:/a']}}, volumes: {a: }}"
	up
	dcos backup create --store "$WORK/other" --passphrase-file "$WORK/pass"
	fallocate -l 600M "$(files_of /notes/a)/large"
	refused 'would leave production too little' prove notes --store "$WORK/other"
	said 'not judged'
	rm "$(files_of /notes/a)/large"
	for key in $(curl -fsS 'http://192.168.65.90/kv/v1/keys/?prefix=dcos/&recurse=true' | jq -r '.items[].key' | grep /box/); do
		curl -fsS -X DELETE "http://192.168.65.90/kv/v1/keys/$key"
	done
	refused "Proof of /notes failed: image '${BOX%:1}" prove notes --store "$WORK/other"
	dcos compose down -v --purge
}

test_a_changed_collation_version_fails_a_trial() {
	in_shop
	cat >step.yaml <<'END'
services:
  step:
    image: $POSTGRES_IMAGE
    command: psql postgres://shop:secret@db/shop -c "UPDATE pg_database SET datcollversion = '1' WHERE datname = 'shop'"
  later: {image: $POSTGRES_IMAGE, command: id, depends_on: {step: {condition: service_completed_successfully}}}
END
	refused 'collation version of the database db/shop changes' up --try -f compose.yaml -f step.yaml
	nothing_is_left
}

test_a_protected_database_is_proved_and_tried() {
	in_shop
	dcos backup schedule --restic ''
	dcos volume protect --yes --no-standby /shop/rows
	eventually 10 dcos backup create
	prove /shop
	said 'Replaying the saved log'
	CONNECTIONS=31 up --try-only
	segment=$(sql 'INSERT INTO orders VALUES (-1); SELECT pg_walfile_name(pg_switch_wal())')
	sql 'INSERT INTO orders VALUES (-2)'
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	rm "$WORK"/backups/log-*/*/"$segment"
	refused "the store no longer has the segment $segment" prove /shop
	said "Proof of /shop failed: .*$segment"
	dcos volume unprotect --yes /shop/rows
	nothing_is_left
}

test_the_weekly_proof_of_a_strict_cluster_finds_a_damaged_page() {
	in_shop
	inside db sh -c "echo 'this is no header of a page' 1<>\$PGDATA/$(sql "SELECT pg_relation_filepath('orders')")"
	dcos backup schedule --restic '' --now
	dcos backup prove --weekly on
	dcos backup prove --weekly off
	expect 404 GET $WEEKLY
	dcos backup prove --weekly on
	expect 200 GET $WEEKLY
	dcos backup schedule --pause
	curl -fsS -X PUT -d 0 http://192.168.65.90$WEEKLY
	dcos security enable strict
	dcos backup schedule --resume
	eventually 30 leader_logged 'Proof of /shop failed.*invalid page'
	eventually 10 status_has backup-unusable
	nothing_is_left
}

run_tests
