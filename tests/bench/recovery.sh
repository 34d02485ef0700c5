#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `install server --restore` with a recovery file, beside `restic restore` of the same backup plus a plain installation.
# The repository is on each server's own disk, so no network hides the difference. DATA_MB sets the size.
. tests/lib/bench.sh
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null 3>&1 >&2
e2e_before_end() { outside_end; }
: "${DATA_MB:=2048}"

rent_with_restic() { # SERVER
	rent "$1"
	tar -chC / usr/bin/restic | on "$1" tar -xC /
}
seconds_on_bare() { # SERVER COMMAND
	local start
	on "$1" tar -xC / <"$WORK/kept.tar"
	sync
	start=$(now_ms)
	on "$1" sh -ec "$2; sync -f /var" >&2
	jq -n "($(now_ms) - $start) / 100 | round / 10"
}

measure() {
	local install="dcos-node install server ${OWN_SERVICES[*]}" ours theirs
	start_internet
	start_mirror
	rent_with_restic s1
	on s1 sh -ec "$install; head -c ${DATA_MB}M /dev/urandom >data; tar -c data | dcos volume import /data -; rm data
		dcos backup schedule --store /var/backups/dcos --passphrase-file passphrase --restic /srv/off-site --now
		dcos backup recovery-file recovery"
	on s1 tar -cC / root/recovery srv/off-site >"$WORK/kept.tar"
	server_kill s1
	rent_with_restic s2 # in a command substitution, the machine would hold the pipe open
	theirs=$(seconds_on_bare s2 "(set -a; . ./recovery; restic restore latest --tag complete --target saved); $install")
	server_kill s2
	rent_with_restic s3
	ours=$(seconds_on_bare s3 "$install --restore recovery")
	[ "$(on s3 dcos volume export /data - | tar -xO ./data | wc -c)" = $((DATA_MB << 20)) ]
	figure "recovery of $DATA_MB MB" "$ours" s 'restic restore and installation' "$theirs" '<= 1.3 x' >&3
}

test_case 'a bare server is recovered' measure
