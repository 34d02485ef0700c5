#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The newest saved state is newer than the last backup. A recovery makes code and data fit, or says that they may not.
# deep: it waits for releases and a log to get off site, and recovers twice
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

with_the_file() { sh -ac '. "$0"; restic --no-cache "$@"' "$WORK/recovery" "$@"; }
newest_state() { with_the_file snapshots --no-lock --json --tag release | jq -r 'map(.paths[0] | sub(".*/"; "")) | max // 0'; }
has_state_after() { [[ $(newest_state) > $1 ]]; }
is_off_site() { dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
recover() { dcos backup recover "$@" "$WORK/recovery" 2>&1 | tee "$WORK/said"; }
recovery_id() { dcos operation list --json | jq -er '.[] | select(.type == "RECOVERY").id'; }
in_web() { dcos compose -p "$1" exec -T web sh -c "$2"; }

# Each start of a service leaves its edition in the data, as a migration would.
deploy() { # PROJECT IMAGE EDITION [FURTHER-VOLUME]
	dcos compose -p "$1" -f - up -d --wait-timeout 3m <<-END
		services:
		  web:
		    image: $2
		    command: [sh, -c, "echo $3 >>/files/editions; exec sleep 100000"]
		    stop_signal: SIGKILL
		    volumes: ["files:/files"${4:+, \"$4:/$4\"}]
		  worker: {image: $2, stop_signal: SIGKILL}
		volumes: {files: ${NAME:+{name: $NAME\}} ${4:+, $4: }}
	END
}

# restic holds its exclusive lock while it waits for the new password.
lock_as_the_old_server() {
	local host
	host=$(with_the_file snapshots --no-lock --json | jq -er '.[0].hostname')
	mkfifo "$WORK/silence"
	unshare --uts sh -ac 'hostname "$1"; . "$0"; exec restic --no-cache key passwd' "$WORK/recovery" "$host" <>"$WORK/silence" &
	eventually 20 compgen -G "$WORK/off-site/locks/$(printf '?%.0s' {1..64})"
	kill -KILL $!
}

burn() {
	stop_cluster
	hostname "new-$RANDOM"
	rm -rf "$WORK"/{state,backups}
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 "$WORK/recovery"
	start_cluster --agents 1 --public-agents 0
}

test_releases_follow_the_last_backup() {
	start_cluster --agents 2 --public-agents 0
	node_down 192.168.65.111 # so that the new node has another address
	dcos node decommission --yes 192.168.65.111
	push_box
	touch "$WORK/box/newer"
	dcos-node image build -t "${BOX%:1}:2" --cmd '["sleep", "100000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"
	push_postgres
	start_shop
	for name in updated grown; do deploy $name "$BOX" first; done
	NAME=named-files deploy named "$BOX" first
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --restic "$WORK/off-site" --cron '0 0 1 1 * 2150'
	dcos backup recovery-file "$WORK/recovery"
	dcos compose protect --yes --no-standby
	eventually 10 dcos backup create
	deploy updated "${BOX%:1}:2" second
	NAME=named-files deploy named "${BOX%:1}:2" second
	deploy grown "$BOX" second cache
	eventually 50 has_state_after "$(date -u +%Y%m%dT%H%M%SZ)"
	sql 'INSERT INTO orders VALUES (1)'
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
}

test_a_new_image_never_meets_the_older_data_and_a_new_volume_begins_empty() {
	burn
	dcos backup recover "$WORK/recovery" & # the recovery goes on without its command
	eventually 10 recovery_id
	kill -9 $!
	NAME=named-files deploy named "${BOX%:1}:2" third >"$WORK/meanwhile" 2>&1 &
	dcos operation follow "$(recovery_id)" 2>&1 | tee "$WORK/said"
	not wait $!
	grep 'waiting for a recovery of /named' "$WORK/meanwhile"
	said 'The data of /updated is of release 1, so its code returns'
	[ "$(in_web updated 'cat /files/editions' | sort -u)" = first ]
	[ "$(in_web named 'cat /files/editions' | sort -u)" = first ]
	said '/grown/cache is newer than the last backup, so it begins empty'
	said 'The data of /grown is of release 1, so its code returns'
	[ "$(in_web grown 'cat /files/editions' | sort -u)" = first ]
	sql_is 'SELECT count(*) FROM orders' 1
	not said 'newer than the code'
	grep -oP 'to update it again, run `\K[^`]+' "$WORK/said" >"$WORK/remedy"
}

test_the_confirmation_repeats_nothing_and_leaves_no_chore() {
	lock_as_the_old_server
	recover --yes
	said 'Backups go on'
	not said 'is of release'
	eventually 30 dcos backup create
	eventually 30 dcos status
	sh -e "$WORK/remedy" </dev/null
	in_web updated 'test -e /newer'
	in_web grown 'test -d /cache'
}

test_rows_of_a_release_that_was_not_saved_are_named() {
	cd "$WORK/shop"
	CONNECTIONS=31 up
	eventually 10 sql 'INSERT INTO orders VALUES (2)'
	eventually 30 is_off_site "${EPOCHREALTIME/./}"
	stop_cluster
	with_the_file unlock --remove-all
	with_the_file snapshots --json --tag release | jq -r '.[].id' | while read -r id; do with_the_file forget "$id"; done
	burn
	recover --yes
	said 'rows may be newer than the code, as the project was changed'
	sql_is 'SELECT count(*) FROM orders' 2
}

run_tests
