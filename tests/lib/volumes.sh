# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# For tests of volumes, on a cluster of start_cluster.

app() { # ID [MEMBERS]
	jq -n "{id: \"$1\", cpus: 0.1, mem: 64, cmd: \"exec sleep 100000\"} + ${2:-null}"
}
add_app() { app "$@" | dcos marathon app add --wait --steady=0; }
persistent='container: {type: "MESOS", volumes: [{containerPath: "data", mode: "RW", persistent: {size: 64}}]}'
add_ledger() { add_app /shop/db "{$persistent, cmd: \"exec $PWD/tests/lib/ledger.py write data/db $WORK/acknowledged\"}"; }

volume() { # NAME STATE FIELD
	dcos volume show --json "$1" | jq -er "map(select(.state == \"$2\"))[0].$3"
}
node_of() { volume "$1" READY node; }
short_name() { echo "a${1: -1}"; } # ADDRESS: the name that `up` gave this agent
cut_off() { ip link set "dcos0-$(short_name "$1")" down; }
reconnect() { ip link set "dcos0-$(short_name "$1")" up; }
files_of() { find "$WORK/state/$(short_name "$(node_of "$1")")" -path "*/volumes/$(volume "$1" READY dir)" -prune; }
has_problem() { dcos status --json | grep "\"$1\"" || [ "${PIPESTATUS[1]}" = 0 ]; }

explains() { dcos explain "$1" | grep "$2"; }
mounting() { # VOLUME: as `data`
	echo "container: {type: \"MESOS\", volumes: [{containerPath: \"data\", mode: \"RW\", external: {provider: \"dcos\", name: \"$1\"}}]}"
}
reserved_disks() { # JSON: the MB of each role on each agent
	expect 200 GET /mesos/slaves && json "[.slaves[].reserved_resources[].disk] | sort == $1"
}

last_row() { tail -1 "$WORK/acknowledged"; }
has_more_rows() { [ "$(wc -l <"$WORK/acknowledged")" -gt "$1" ]; }
ledger_writes() {
	touch "$WORK/acknowledged"
	eventually 10 has_more_rows $(($(wc -l <"$WORK/acknowledged") + 3))
}
# A lost row's number would be given out a second time.
no_row_is_lost() {
	ledger_writes
	sort --check --numeric-sort --unique "$WORK/acknowledged"
}
# Damages a stored copy as a failing disk would, so the pack keeps its time.
rot() { # COPY [OFFSET]
	local pack time
	pack=$(find "$1" -name 'pack-*' -printf '%T@ %p\n' | sort -n | tail -n 1 | cut -d' ' -f2-)
	time=$(stat -c %y "$pack")
	printf rot | dd of="$pack" bs=1 seek="${2:-8}" conv=notrunc status=none
	touch -d "$time" "$pack"
}

rows_in_archive() { # FILE, or a stored copy
	local dir
	dir=$(mktemp -d)
	if [ -d "$1" ]; then dcos-node copies tar "$1"; else cat "$1"; fi | tar -x -C "$dir"
	tests/lib/ledger.py check "$dir/db"
}

node_down() { dcos-node down --state-dir "$WORK/state" --node "$(short_name "$1")"; }
node_up() { dcos-node up --detach --state-dir "$WORK/state" --node "$(short_name "$1")"; }

# What the leader's node has received, in MB. All its traffic crosses this link.
to_leader() { ip -s -j link show dcos0-m1 | jq '.[0].stats64.tx.bytes / 1048576 | floor'; }
passes_leader_by() { # MOST-MB COMMAND...
	local before passed
	before=$(to_leader)
	"${@:2}"
	passed=$(($(to_leader) - before))
	echo "$passed MB have passed the leader"
	[ $passed -le "$1" ]
}
