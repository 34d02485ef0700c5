#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos backup`: volumes come back after the loss of a node, of the masters, and of everything.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
e2e_cluster=1
store=$WORK/store

start() { start_cluster --agents "$1" --public-agents 0 --resolv-conf; }
newest() { dcos backup list --json | jq -er '.[0].id'; }
restore_master() { # STORE
	rm -rf "$WORK/state/m1"
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 --passphrase-file "$WORK/pass" "$1"
}
continues_after() { # ROW: the ledger, which was stopped, goes on from there
	ledger_writes
	[ "$(head -1 "$WORK/acknowledged")" = $(($1 + 1)) ]
}

test_a_cluster_with_a_database_an_image_and_a_schedule() {
	start 2
	add_ledger
	ledger_writes
	eventually 5 dcos volume move /shop/db a1
	mkdir "$WORK/files"
	head -c 5000000 /dev/urandom >"$WORK/files/large"
	dcos-node image build --store-dir "$WORK/built" -t master.mesos:5000/own:1 "$WORK/files"
	dcos-node image push --store-dir "$WORK/built" master.mesos:5000/own:1
	printf 'several words\r\n' >"$WORK/pass"
	eventually 5 has_problem backup-none
	not dcos backup schedule --store "a2:$store"
	not dcos backup schedule --store s3://bucket --passphrase-file "$WORK/pass"
	dcos backup schedule --store "a2:$store" --passphrase-file "$WORK/new" --cron '0 0 1 1 * 2150'
	[ "$(stat -c '%a %s' "$WORK/new")" = '600 25' ]
	not dcos backup schedule --passphrase-file "$WORK/mistyped"
	dcos backup schedule --store "a2:$store" --passphrase-file "$WORK/pass" --keep 2 --cron '0 0 1 1 * 2150'
	not dcos node drain --decommission 192.168.65.112 2>"$WORK/err"
	grep "the backups are in" "$WORK/err"
}

test_a_backup_of_a_busy_database_is_whole_and_old_ones_go() {
	for _ in 1 2 3; do
		least=$(last_row)
		dcos backup create
		[ "$(rows_in_archive "$store/$(newest)"/shop-db-data.*.copy)" -ge "$least" ]
	done
	no_row_is_lost
	dcos backup list --json | jq -e 'length == 2'
	dcos backup verify
	dcos backup restore --yes /shop/db --to /shop/yesterday
	[ "$(tests/lib/ledger.py check "$(files_of /shop/yesterday)/db")" -ge "$least" ]
	dcos volume remove /shop/yesterday
}

test_a_backup_holds_the_dump_that_an_app_declares() {
	add_app /dumper "{$(mounting /dumped), env: {WORD: \"hello\"}, labels: {DCOS_DUMP: \"sh data/script\"}}"
	script=$(files_of /dumped)/script
	back_up() { dcos backup create --store "a2:$WORK/dumps" >"$WORK/out" 2>&1; }
	echo 'echo $WORD; seq 300000; echo noise >&2' >"$script"
	back_up
	cat <(echo hello) <(seq 300000) | cmp - "$WORK"/dumps/*/dumped.*.dump
	echo 'echo half; echo a table is damaged >&2; exit 3' >"$script"
	not back_up
	grep "files of /dumped, but no dump.*status 3: a table is damaged" "$WORK/out"
	echo yes >"$script"
	not back_up
	grep "far more than its volume" "$WORK/out"
	not grep lacking "$WORK"/dumps/*/backup.json
	not compgen -G "$WORK/dumps/*/*.partial"
	echo 'touch data/hangs; sleep 4321' >"$script"
	back_up &
	eventually 20 test -e "${script%/*}/hangs"
	dcos backup cancel
	not wait $!
	eventually 5 not pgrep -fx 'sleep 4321'
	rm "${script%/*}/hangs"
	env --default-signal=INT dcos backup create --store "a2:$WORK/dumps" >"$WORK/out" 2>&1 &
	eventually 20 test -e "${script%/*}/hangs"
	eventually 20 grep 'Saved /dumped' "$WORK/out"
	kill -INT $!
	not wait $!
	grep -oP 'the backup continues; cancel it with `\K[^`]*' "$WORK/out" | sh -e | grep 'The operation has ended.*cancelled'
	[ "$(find "$WORK/dumps" -name cluster.backup | wc -l)" = 3 ]
	dcos marathon app remove --wait /dumper
	dcos volume remove /dumped
}

test_an_unchanged_volume_takes_no_new_room_and_outlives_the_removal_of_its_first_backup() {
	tar -c README.md | dcos volume import /still -
	other=(--store "a2:$WORK/other")
	for _ in 1 2; do dcos backup create "${other[@]}"; done
	[ "$(stat -c %h "$WORK"/other/*/{still.*,images}.copy/pack-* | sort -u)" = 2 ]
	[ "$(stat -c %s "$WORK"/other/*/cluster.backup | sort -n | tail -n 1)" -lt 1000000 ]
	dcos-node copies list "$WORK/other" | grep -c 'Z/still\..*\.copy$' | grep -x 2
	mapfile -t ids < <(ls "$WORK/other")
	refused 'there is no such backup' dcos backup remove --yes "${other[@]}" ../store
	dcos backup remove --yes "${other[@]}" "${ids[0]}"
	[ "$(ls "$WORK/other")" = "${ids[1]}" ]
	dcos backup verify "${other[@]}"
	dcos backup remove --yes "${other[@]}" "${ids[1]}"
	dcos volume show --json /still | jq -e '.[0].backup_us == 0'
	[ "$(volume /shop/db READY backup_us)" = "$(dcos backup list --json | jq '.[0].unix_us')" ]
	dcos volume remove /still
}

test_several_volumes_are_restored_together_or_not_at_all() {
	restore() { dcos backup restore --yes --store "a2:$WORK/both" "$@"; }
	write() { echo "$1" | tee "$(files_of /pics/one)/word" "$(files_of /pics/two)/word"; }
	both_say() { grep "$1" "$(files_of /pics/one)/word" && grep "$1" "$(files_of /pics/two)/word"; }
	dcos volume create /pics/one --node a1
	dcos volume create /pics/two --node a2
	write saved
	dcos backup create --store "a2:$WORK/both"
	write newer
	refused "has the volume '/tow'" restore /pics/one /tow
	refused '--to takes one volume' restore /pics/one /pics/two --to /three
	refused 'none of these volumes has a saved log' restore /pics/one /pics/two --at latest
	both_say newer
	[ "$(restore /pics/one /pics/two pics | grep -c ^Restored)" = 2 ]
	both_say saved
	for one in one two; do dcos volume remove /pics/$one; done
	refused "has the volume '/'" restore /
	restore /pics
	both_say saved
	write newer
	rot "$WORK"/both/*/pics-two.*.copy
	refused "is damaged in its file './word'" restore /pics/one /pics/two
	both_say newer
	restore --force /pics/one /pics/two | grep "Warning: /pics/two has zeros.*'./word'"
	grep saved "$(files_of /pics/one)/word"
	dcos volume remove /pics/one
	dcos volume remove /pics/two
}

parts=(--store "a2:$WORK/parts")

test_a_project_gets_back_the_volumes_that_were_removed_since_its_last_backup() {
	for one in a b c old; do dcos volume create /half/$one --node a1; done
	dcos backup create "${parts[@]}"
	dcos volume remove /half/old
	dcos backup create "${parts[@]}"
	dcos volume remove /half/b
	dcos backup restore --yes "${parts[@]}" /half --node a1 | grep '/half/old stays removed'
	node_of /half/b
}

test_a_project_that_is_restored_half_way_says_how_to_go_on() {
	dcos volume move /half/b a2
	busy=$(files_of /half/b)
	mount --bind "$busy" "$busy"
	dcos backup restore --yes "${parts[@]}" /half --node a2 >"$WORK/out" 2>&1 || echo failed >>"$WORK/out"
	umount "$busy"
	cat "$WORK/out"
	[ "$(grep -oE '^(Restored|Not restored:) /half/.|^failed$' "$WORK/out" | xargs)" = \
		'Restored /half/a Not restored: /half/b Not restored: /half/c failed' ]
	not volume /half/a UNKNOWN id
	grep -oP '^Not restored.*run `\K[^`]*' "$WORK/out" | sed 's/$/ --yes/' | sh -e
	[ "$(node_of /half/c)" = 192.168.65.112 ]
	for one in a b c; do dcos volume remove /half/$one; done
}

test_a_project_is_spread_over_the_nodes_but_an_instance_stays_whole() {
	add_pair() {
		add_app /wide/pair '{container: {type: "MESOS", volumes: [{containerPath: ("x", "y"), mode: "RW", persistent: {size: 8}}]}}'
	}
	expect 200 GET /mesos/slaves
	most=$(jq '[.slaves[].resources.disk] | min * 0.6 | floor' "$WORK/body")
	for node in a1 a2; do dcos volume create /wide/$node "$most" --node $node; done
	add_pair
	for one in x y; do echo saved >"$(files_of /wide/pair:$one)/word"; done
	dcos backup create "${parts[@]}"
	remove_all() {
		dcos marathon app remove --wait /wide/pair
		for node in a1 a2; do dcos volume remove /wide/$node; done
		eventually 20 reserved_disks '[64]'
	}
	remove_all
	dcos backup restore --yes "${parts[@]}" /wide
	[ "$(node_of /wide/a1)" != "$(node_of /wide/a2)" ]
	dcos volume show --json /wide/pair | jq -e 'map(select(.state == "READY").dir | sub(".*#"; "")) | length == 2 and .[0] == .[1]'
	add_pair
	for one in x y; do grep saved "$(files_of /wide/pair:$one)/word"; done
	remove_all
}

test_a_damaged_backup_is_reported_and_not_restored() {
	copy=$(echo "$store/$(newest)"/shop-db-data.*.copy)
	for pack in "$copy"/pack-*; do dd if=/dev/urandom of="$pack" bs=64K count=1 conv=notrunc status=none; done
	not dcos-node copies tar "$copy" >/dev/null
	not dcos backup verify
	eventually 5 has_problem backup-failed
	not dcos backup restore --yes /shop/db
	no_row_is_lost
	dcos backup create
	dcos backup verify
	eventually 5 not has_problem backup-failed
}

test_a_dead_nodes_volume_is_restored_and_its_copy_kept_when_it_returns() {
	saved=$(rows_in_archive "$store/$(newest)"/shop-db-data.*.copy)
	dcos-node down --state-dir "$WORK/state" --node a1
	eventually 10 volume /shop/db UNREACHABLE id
	written=$(last_row)
	rm "$WORK/acknowledged"
	not dcos backup create
	dcos backup list --json | jq -e 'map(has("lacking")) == [true, false, false]'
	dcos backup restore --yes /shop/db | grep "which is .* old"
	continues_after "$saved"
	dcos-node up --state-dir "$WORK/state" --node a1
	copy=$(eventually 10 volume /shop/db UNKNOWN id)
	dcos volume export "$copy" "$WORK/returned.tar"
	[ "$(rows_in_archive "$WORK/returned.tar")" -ge "$written" ]
	dcos marathon app restart --wait --steady=0 /shop/db
	no_row_is_lost
}

test_the_schedule_makes_a_backup_and_copies_it_off_site() {
	dcos backup schedule --cron '* * * * *' --restic "$WORK/off-site"
	has_tried() { dcos backup schedule --json | jq -e '.status.tried_us > 0'; }
	eventually 30 has_tried
	dcos backup schedule --json --cron '0 0 1 1 * 2150' | jq -e '.status | has("error") | not'
	RESTIC_PASSWORD='several words' restic -r "$WORK/off-site" restore latest --tag complete --target "$WORK/fetched"
}

test_restoring_the_masters_keeps_a_newer_volume() {
	add_newer() { add_app /newer "{$persistent, cmd: \"echo start >>data/log; exec sleep 100000\"}"; }
	starts() { [ "$(wc -l <"$(files_of /newer)/log")" = "$1" ]; }
	add_newer
	eventually 5 starts 1
	tar -c README.md | dcos volume import --node a1 /later
	stop_cluster
	restore_master "$store"
	start 2
	no_row_is_lost
	eventually 10 node_of /newer
	add_newer
	eventually 5 starts 2
	eventually 10 volume /shop/db UNKNOWN id
	dcos-node down --state-dir "$WORK/state" --node a1
	app /reader "{$(mounting /later)}" | dcos marathon app add
	eventually 10 explains /reader "may be on a node that is not back"
	dcos-node up --state-dir "$WORK/state" --node a1
	eventually 10 explains /reader "unknown copy"
	dcos volume restore --yes /later
	eventually 10 dcos task exec reader ls data/README.md
}

test_a_volume_that_moved_after_the_masters_backup_does_not_start_empty() {
	dcos volume remove --yes "$(volume /shop/db UNKNOWN id)"
	dcos backup create
	dcos volume move /shop/db
	stop_cluster
	restore_master "$store"
	start 2
	eventually 10 volume /shop/db MISSING id
	not dcos volume import --yes /shop/db README.md
	volume /shop/db MISSING id
	dcos volume restore --yes --node a2 "$(eventually 10 volume /shop/db UNKNOWN id)"
	no_row_is_lost
}

test_everything_returns_on_fewer_bare_machines() {
	stop_cluster
	rm -rf "$WORK"/state/a[12] "$store" "$WORK/acknowledged"
	restore_master "$WORK/fetched"
	start 1
	echo yes | dcos node decommission "$(volume /shop/db UNREACHABLE agent_id)" | grep "/shop/db:data is only on this node"
	eventually 10 explains /shop/db "dcos backup restore"
	dcos backup restore --yes --store "$WORK/fetched"
	continues_after "$(rows_in_archive "$WORK"/fetched/*/shop-db-data.*.copy)"
	eventually 5 dcos-node image pull --store-dir "$WORK/pulled" master.mesos:5000/own:1
	dcos backup schedule | grep paused
	dcos backup schedule --store "$store" --restic= --json | jq -e '.schedule.paused == false'
	dcos security enable strict
	dcos backup create
	echo yes | dcos node decommission "$(volume /shop/db READY agent_id)"
	eventually 10 has_problem backup-store-gone
}

run_tests
