#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The repository holds the history and each release, and a wrong clock changes nothing about the order of backups.
# deep: each backup runs restic several times
# shellcheck disable=SC2016
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/compose.sh
. tests/lib/nights.sh
exec </dev/null
e2e_cluster=1

write() { echo "$1" >"$(files_of /shop/files)/note"; }
note_is() { [ "$(<"$(files_of /shop/files)/note")" = "$1" ]; }
has_release_since() { [[ $(snapshots --tag release | sed 's,.*/,,' | sort | tail -1) > $1 ]]; } # ID
command_for() { dcos backup list shop --json | jq -er --arg kind "$1" 'map(select(.kind == $kind))[-1].command'; }

test_a_release_reaches_the_repository_and_is_no_backup() {
	start_nights
	push_box
	project shop <<'END'
services:
  web: {image: $BOX, init: true, volumes: ["files:/files", "./site:/site:ro"]}
volumes: {files: {}}
END
	mkdir -p site/empty
	printf '\0\1' >site/binary
	install /bin/true site/program
	ln -s binary site/link
	up
	write first
	refused 'add --restic' dcos backup schedule --store "$STORE" --passphrase-file "$WORK/pass" --history daily=2
	refused 'is not a history' dcos backup schedule --history daily=2,yearly=1
	dcos backup schedule --store "$STORE" --passphrase-file "$WORK/pass" --restic "$REPOSITORY" --keep 1 \
		--history daily=2,monthly=2 --now | grep '^history   2 daily, 0 weekly, 2 monthly'
	dcos backup prove --weekly off
	cp -a . "$WORK/first"
	echo new >site/page
	up
	eventually 60 has_release_since "$(newest_backup)"
	in_repository restore latest --tag release --target "$WORK/release"
	dcos-node backup --verify --passphrase-file "$WORK/pass" "$WORK"/release/*/cluster.backup
	[ "$(dcos backup list --json | jq length) $(dcos backup list --store off-site --json | jq length)" = '1 1' ]
	[ "$(snapshots --tag complete | wc -l)" = 1 ]
}

test_the_files_of_a_release_come_back() {
	cd "$WORK"
	dcos compose -p shop files --release 1 back | grep 'Wrote 4 files of release 1'
	diff -r --no-dereference first back
	[ -x back/site/program ]
	refused 'exists; name a new directory' dcos compose -p shop files back
	dcos compose -p shop files current
	diff -r --no-dereference shop current
}

test_only_the_newest_stays_local_and_thinning_spares_the_last_proved() {
	night 1
	proved=$(newest_backup)
	dcos-node kv put --state-dir "$WORK/state/m1" --masters 192.168.65.90 dcos/proofs/passed/shop "{\"backup\": \"$proved\"}"
	night 2
	thinned=$(newest_backup)
	write third
	night 3
	write fourth
	night 4
	[ "$(local_backups)" = 1 ]
	snapshots --tag scheduled | grep "$proved"
	not grep "$thinned" <(snapshots --tag scheduled)
	dcos backup list | tee "$WORK/said"
	said "$proved .* scheduled, off site"
	not said "$thinned"
	refused 'is only off site' dcos backup remove --yes "$proved"
}

test_the_commands_of_the_timeline_work() {
	dcos backup list shop | tee "$WORK/said"
	said 'backup off site +1 +dcos backup restore /shop --backup'
	: >"$WORK/restic-calls"
	$(command_for 'backup off site') --yes
	[ "$(grep -c '^dump .*\.copy$' "$WORK/restic-calls")" = 1 ]
	note_is first
	$(command_for 'trash of /shop/files') --yes
	note_is fourth
	eval "$(command_for code)"
}

test_a_backup_that_is_damaged_off_site_stays_local() {
	find "$REPOSITORY/data" -type f >"$WORK/packs"
	head -c 3000000 /dev/urandom >"$(files_of /shop/files)/large"
	night 5
	damaged=$(newest_backup)
	pack=$(find "$REPOSITORY/data" -type f -size +2M | grep -vFf "$WORK/packs")
	mv "$pack" "$WORK/pack"
	refused "the backup $damaged stays local" dcos backup create
	[ -e "$STORE_DIR/$damaged/backup.json" ]
	mv "$WORK/pack" "$pack"
	dcos backup create | grep "$damaged is verified off site"
}

test_backups_go_on_in_their_order_after_the_clock_was_a_month_ahead() {
	write ahead
	night 40
	write corrected
	night 5
	write latest
	night 6
	write lost
	dcos backup restore --yes /shop/files
	note_is latest
	in_repository restore latest --tag complete --target "$WORK/fetched"
	[ "$(dcos-node copies tar "$WORK"/fetched/*/shop-files.*.copy | tar -xO ./note)" = latest ]
}

test_a_store_that_was_installed_anew_gets_a_backup_at_once() {
	before=$(newest_backup)
	dcos-node down --state-dir "$WORK/state" --node a2
	rm -rf "$STORE_DIR" "$WORK"/state/a2/{checkpoint,slave}
	dcos-node up --detach --state-dir "$WORK/state" --node a2
	eventually 60 compgen -G "$STORE_DIR/*/backup.json"
	[[ $(newest_backup) > $before ]]
}

run_tests
