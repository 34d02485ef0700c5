# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# For tests of scheduled backups with the executable of tests/lib/clock_main.c. After tests/lib/volumes.sh.

STORE_DIR=$WORK/store
REPOSITORY=$WORK/repository
export STORE=a2:$STORE_DIR

set_days() { echo $(($1 * 86400)) >/run/next-offset && mv /run/next-offset /run/clock-offset; }
# restic dates its snapshots by the cluster's clock.
date_restic() {
	cat >"$WORK/restic" <<END
#!/bin/sh
echo "\$*" >>"$WORK/restic-calls"
[ "\$1" != backup ] || set -- "\$@" --time "\$(date -d "\$(cat /run/clock-offset) seconds" '+%F %T')"
exec $(command -v restic) "\$@"
END
	install -D "$WORK/restic" "$WORK/bin/restic"
	set_days 0
}
start_nights() {
	date_restic
	start_cluster --masters 1 --agents 2 --public-agents 0
}

in_repository() { restic --no-cache --no-lock -r "$REPOSITORY" -p "$WORK/pass" "$@"; }
snapshots() { in_repository snapshots --json "$@" | jq -r '.[].paths[0]'; }
local_backups() { find "$STORE_DIR" -name .releases -prune -o -name backup.json -print | wc -l; }
newest_backup() { dcos backup list --json | jq -er '.[0].id'; }
last_try() { dcos backup schedule --json | jq -r '.status.tried_us // 0'; }
has_tried_since() { [ "$(last_try)" != "$1" ]; }
night() { # DAYS from today: waits for the scheduled backup
	local before
	before=$(last_try)
	set_days "$1"
	eventually 120 has_tried_since "$before"
	dcos backup schedule --json | jq -e '.status.error | debug | not'
}

# Of the file system at $DISK:
disk() { df --output="$1" -B1 "$DISK" | tail -1 | xargs; }
reserve() { echo $(($(disk size) / 20)); }
leave_free() { # BYTES
	mountpoint -q "$DISK" || return # or the machine's own disk would be filled
	rm -f "$DISK/filler"
	fallocate -l $(($(disk avail) - $1)) "$DISK/filler"
}
