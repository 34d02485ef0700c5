#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The WAL leaves each minute, but the repository gets one snapshot a day; see roles/agent/copier/restic_log.h.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

LOG=$WORK/by-hand/log
e2e_before_end() { [ ! -e "$WORK/rest.pid" ] || kill "$(<"$WORK/rest.pid")"; }
count() { restic list snapshots --no-lock --no-cache --quiet | wc -l; }
in_tail() { # COMMAND...
	local name password
	read -r name password _ <"$LOG/head.tail"
	RESTIC_REPOSITORY=$RESTIC_REPOSITORY/$name RESTIC_PASSWORD=$password "$@"
}
append() { # SEGMENT
	head -c 1000 /dev/urandom | tee "$LOG/head.sent" >>"$LOG/$(printf '00000001%016X' "$1")"
}
start_uploader() { # REPOSITORY
	export RESTIC_REPOSITORY=$1 RESTIC_PASSWORD=made-up
	rm -rf "$WORK/by-hand"
	mkdir -p "$LOG"
	restic init --quiet
	coproc build/musl/bench/log_upload "$WORK/by-hand" "$WORK/stage"
}
ask() { # LINE ANSWER
	local answer
	echo "$1" >&"${COPROC[1]}"
	read -r answer <&"${COPROC[0]}"
	grep -- "${2:-^done$}" <<<"$answer"
}
all_comes_back() {
	rm -rf "$WORK/stage"
	ask fetch
	diff -r -x head.tail "$LOG" "$WORK/stage/log"
	[ ! -e "$WORK/stage/log/head.tail" ]
}

test_the_minutes_go_to_a_tail_which_each_night_empties() {
	start_uploader "$WORK/plain"
	for segment in 9 15 26; do append $segment; done
	ask minute
	for segment in 26 27; do
		append $segment
		ask minute
	done
	[ "$(count) $(in_tail count)" = '1 3' ]
	[ "$(in_tail restic ls latest --no-lock --no-cache | grep -o '...$' | grep '^0' | xargs)" = '01A 01B' ]
	all_comes_back
	append 28
	ask night
	[ "$(count) $(in_tail count)" = '1 1' ]
	mv "$WORK"/plain/wal-* "$WORK/lost"
	ask fetch "the repository's part wal-"
	append 28
	ask minute
	all_comes_back
}

test_the_last_round_is_forgotten_although_another_upload_was_in_the_way() {
	start_uploader "$WORK/shared"
	append 1
	ask minute
	exec {other}<"$WORK/by-hand"
	flock --shared $other
	ask night
	[ "$(count)" = 2 ]
	exec {other}<&-
	ask minute
	[ "$(count)" = 1 ]
	all_comes_back
}

test_an_append_only_server_without_room_for_subdirectories_gets_the_tail_beside() {
	python3 tests/lib/restic_rest.py 127.0.0.1 8000 user:word >/dev/null 2>&1 &
	echo $! >"$WORK/rest.pid"
	eventually 10 curl -sS http://127.0.0.1:8000/config
	start_uploader rest:http://user:word@127.0.0.1:8000/user/shop/
	for line in minute minute night minute; do
		append 1
		ask $line
	done
	grep '^\.wal-' "$LOG/head.tail"
	[ "$(count)" = 2 ]
	all_comes_back
}

test_a_commit_in_the_tail_is_restored_and_a_lost_tail_is_no_success() {
	is_off_site() { dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
	commit_off_site() {
		sql "INSERT INTO orders VALUES ($1)"
		eventually 100 is_off_site "${EPOCHREALTIME/./}"
	}
	start_cluster --agents 1 --public-agents 0
	push_postgres
	start_shop
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --restic "$WORK/repository" --cron '0 0 1 1 * 2150'
	dcos compose protect --yes
	eventually 60 copy_is OFF_SITE FOLLOWING
	sql 'SELECT pg_switch_wal()'
	commit_off_site 1
	sql 'DROP TABLE orders'
	mv "$WORK"/repository/wal-* "$WORK/aside"
	dcos backup schedule --pause
	refused 'off site can be read only as far as `--at 2' dcos backup restore --yes /shop/rows --store off-site --at latest
	mv "$WORK/aside" "$WORK/repository/$(cut -d' ' -f1 "$WORK"/backups/log-*/*/head.tail)"
	dcos backup restore --yes /shop/rows --store off-site --at latest
	eventually 20 sql_is 'TABLE orders' 1
}

run_tests
