# shellcheck shell=bash disable=SC2154  # WORK and quorum_rpc are those of e2e.sh and quorum.sh
# SPDX-License-Identifier: Apache-2.0
# Agents without machines below them (tests/bench/agents.c), in as many processes as their descriptors ask for.

EMULATED_MOST=6500                           # of one process; each is connected to three masters
emulated_pids=()

emulated_start() {                           # COUNT
	local first count processes=$((($1 + EMULATED_MOST - 1) / EMULATED_MOST))
	emulated_pids=()
	for ((i = 0; i < processes; i++)); do
		first=$(($1 * i / processes)) count=$(($1 * (i + 1) / processes - $1 * i / processes))
		rm -rf "$WORK/agents$i"
		build/musl/bench/agents "$WORK/agents$i" "$WORK/m1/identity/token" "$quorum_rpc" $first $count \
			>"$WORK/agents$i.out" 2>"$WORK/agents$i.err" 9>&- &
		emulated_pids+=($!)
	done
}

# When the last process had all of its agents registered, in Unix milliseconds; fails while one has not since MS.
emulated_back() {                            # MS
	local out at last=0
	for out in "${!emulated_pids[@]}"; do
		at=$(awk '$1 == "registered" { at = $2 } $1 == "lost" { at = "0" } END { print at == "" ? "0" : at }' "$WORK/agents$out.out")
		[ "$at" -gt "$1" ] || return 1
		((at > last)) && last=$at
	done
	echo "$last"
}

emulated_end() { kill "${emulated_pids[@]}"; wait "${emulated_pids[@]}" 2>/dev/null; }
