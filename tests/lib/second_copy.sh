# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# For tests of volumes with a second copy. After tests/lib/volumes.sh.

copy_field() { dcos volume show --json "$1" | jq -er ".[0].replicas[0].$2"; } # VOLUME FIELD
copy_node() { copy_field "$1" place; }
copy_state_is() { [ "$(copy_field "$1" state)" = "$2" ]; }
copy_is_after() { copy_state_is "$1" FOLLOWING && [ "$(copy_field "$1" as_of_us)" -gt "$2" ]; }
copy_catches_up() { eventually 30 copy_is_after "$1" "${EPOCHREALTIME/./}"; }
is_on() { [ "$(node_of "$1")" = "$2" ]; } # VOLUME NODE
is_on_btrfs() { [ -L "$(files_of "$1")" ] && [ "$(stat -f -c %T "$(files_of "$1")/")" = btrfs ]; }
has_nothing_in() { not compgen -G "$WORK/state/*/slave/volumes/$1/*"; }
empty_the_trash() {
	local id
	for id in $(dcos volume list --json | jq -r '.[] | select(.state == "TRASH").id'); do dcos volume remove --purge --yes "$id"; done
}

sharing() { # NAMES, as JSON
	echo "container: {type: \"MESOS\", volumes: [$1] |" \
		'map({containerPath: ., mode: "RW", external: {provider: "dcos", name: "/shop/\(.)", shared: true}})}'
}
# SQLite writes to /shop/rows. Its app also mounts /shop/files, which it shares with a second app.
add_shop() {
	add_app /shop/db "{$(sharing '"rows", "files"'),
		cmd: \"exec $E2E_TOP/tests/lib/ledger.py write rows/db $WORK/acknowledged\"}"
	add_app /shop/web "{$(sharing '"files"')}"
	echo picture >"$(files_of /shop/files)/upload"
	ledger_writes
}
shop_is_on() { # NODE
	is_on /shop/rows "$1" && is_on /shop/files "$1" && grep -x picture "$(files_of /shop/files)/upload" &&
		[ "$(dcos task | grep -c "shop .* $1 .* R ")" = 2 ]
}
ledger_sql() { python3 -c 'import sqlite3, sys; print(sqlite3.connect(sys.argv[1]).execute(sys.argv[2]).fetchone()[0])' "$(files_of /shop/rows)/db" "$1"; }
# The numbers of lost rows are given out again, so a row is recognised by its contents.
mark_row() {
	echo "SELECT hex(filler) FROM rows WHERE n = $(last_row)" >"$WORK/mark.sql"
	ledger_sql "$(<"$WORK/mark.sql")" >"$WORK/mark"
}
ledger_has_the_mark() {
	ledger_sql "$(<"$WORK/mark.sql")" | cmp - "$WORK/mark"
	"$E2E_TOP/tests/lib/ledger.py" check "$(files_of /shop/rows)/db"
}
writers() { pgrep -f '^/usr/bin/python3 .*ledger.py write'; }
has_writers() { [ "$(writers | wc -l)" = "$1" ]; }
forget_lost_rows() {
	eventually 20 has_writers 1
	: >"$WORK/acknowledged"
}
remove_returned_copies() {
	local name
	for name in /shop/rows /shop/files; do dcos volume remove --yes "$(eventually 20 volume $name UNKNOWN id)"; done
}
