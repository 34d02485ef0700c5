#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An `up` without a change, and one ZooKeeper `set` after the other, in turns with an earlier release (RELEASED, 0.4.0).
export RELEASED=${RELEASED:-$HOME/.cache/dcos-node/released/69f58262/dcos-node}
[ -x "$RELEASED" ] || { echo "$RELEASED is missing; make test-released builds it" >&2 && exit 1; }
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer libzookeeper libzookeeper-mt-dev libzookeeper-mt2 || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh

lib=$PEERS/libzookeeper/usr
cc -O2 -I"$lib/include" -o "$WORK/load" tests/zookeeper/load.c "$lib/lib/x86_64-linux-gnu/libzookeeper_mt.so.2" || exit

unchanged_up_us() {
	local start
	for _ in {1..21}; do
		start=${EPOCHREALTIME/./}
		dcos compose up --wait >/dev/null 2>&1 || return
		echo $((${EPOCHREALTIME/./} - start))
	done
}

serial_set_us() {
	local leader
	leader=$(dcos-node status --state-dir "$WORK/state" --json | jq -r .leader)
	LD_LIBRARY_PATH=$lib/lib/x86_64-linux-gnu "$WORK/load" "$leader:2181" set 1000 1 256 | cut -d' ' -f3
}

round() { # NAME EXECUTABLE
	ln -sf "$2" "$WORK/bin/dcos-node"
	ln -sf "$2" "$WORK/bin/dcos"
	rm -rf "$WORK/state" "$WORK/store" "$WORK/box" "$HOME/.dcos"
	{ start_cluster --masters 3 --agents 1 --public-agents 0 && push_box && up; } >>"$WORK/commands.log" 2>&1 &&
		unchanged_up_us >>"$WORK/$1.up" && serial_set_us >>"$WORK/$1.set" && stop_cluster >/dev/null
}

# Within this checkout, `up` would also wait for `git status` of all its files.
mkdir /run/ten && cd /run/ten || exit
{
	echo services:
	for n in {1..10}; do echo "  s$n: {image: '$BOX', init: true, restart: always}"; done
} >compose.yaml
for _ in 1 2 3; do
	round ours "$E2E_BIN" && round released "$RELEASED" || exit
done
figure 'compose up without a change' "$(median <"$WORK/ours.up")" us 'the release' "$(median <"$WORK/released.up")" '1 time'
figure 'serial set, three members, p50' "$(median <"$WORK/ours.set")" us 'the release' "$(median <"$WORK/released.set")" '1 time'
