#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The Mesos master with emulated agents (agents.c: real connections, no machines) and schedulers on /api/v1/scheduler (launcher.c), with
# one durable master and with three, on loopback: how fast tasks are launched until they run and are acknowledged, what they cost in
# memory, GET /state with 20 readers and how long the loop stops meanwhile, and how long after the leader's death all agents are back.
# SCALE_AGENTS (1000) and SCALE_TASKS (100000) say how many; emulator and master share the machine, whose load is said on stderr.
# SCALE_PARTS selects among "launch state failover".
. tests/lib/e2e.sh
. tests/lib/bench.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
agents=${SCALE_AGENTS:-1000} tasks=${SCALE_TASKS:-100000} patience=${SCALE_SECONDS:-900}
parts=${SCALE_PARTS:-launch state failover}
frameworks=$((tasks / 400000 + 1))
emulated="$tasks tasks on $agents emulated agents"
aim=$(awk -v n="$tasks" 'BEGIN { printf "<= %.1f", n / 2000000 * 60 }')

# Otherwise connect() searches long for a free port, which agents on their own machines need not do.
echo 10000 65535 >/proc/sys/net/ipv4/ip_local_port_range

led() { [ -n "$(quorum_leader)" ]; }         # jq says yes to no input
# Without what has been freed and only waits for the kernel to take it.
anonymous() { awk '/^Anonymous:/ { n = $2 } /^LazyFree:/ { n -= $2 } END { print n * 1024 }' "/proc/$1/smaps_rollup"; }
per() { awk -v a="$1" -v b="$2" -v n="$3" 'BEGIN { printf "%.0f", (b - a) / n }'; }
said() { awk -v what="$1" -v n="$2" '$1 == what { last = $n } END { if (last == "") exit 1; print last }' "$3"; }

agents_start() {
	emulated_start "$agents"
	eventually "$patience" emulated_back 0 >/dev/null
}

launch() {                                   # ADDRESS of the leading master, TASKS
	: >"$WORK/launcher.out"                  # the last launch's line must not end the wait
	build/musl/bench/launcher "$1" 5050 $frameworks "$2" $((($2 + agents - 1) / agents)) >"$WORK/launcher.out" 2>"$WORK/launcher.err" 9>&- &
	launcher_pids+=($!)
	eventually "$patience" grep -q . "$WORK/launcher.out" "$WORK/launcher.err"
	cat "$WORK/launcher.err" >&2
	uptime >&2
}

# 20 readers of the whole state at a time. Turns of the loop over 10 ms are in the log.
read_state() {                               # ADDRESS LOG
	local from
	curl -sS -o /dev/null -w '%{time_total}\n' "http://$1:5050/state" >"$WORK/state.alone"
	expect 200 POST "http://$1:5050/api/v1" \
		'{"type":"SET_LOGGING_LEVEL","set_logging_level":{"level":3,"duration":{"nanoseconds":120000000000}}}' || return 1
	from=$(wc -l <"$2")
	for _ in {1..20}; do curl -sS -o /dev/null -w '%{time_total}\n' "http://$1:5050/state" & readers+=($!); done >"$WORK/state.times"
	wait "${readers[@]}"
	tail -n +"$from" "$2" | sed -n 's/.*slow turn.* ms=\([0-9]*\).*/\1/p' | sort -n | tail -1 >"$WORK/state.stop"
}
cpu_us() { awk -v hz="$(getconf CLK_TCK)" '{ print ($14 + $15) * 1000000 / hz }' "/proc/$1/stat"; }
connected() { [ "$(find "/proc/$(cat "$WORK/$1.pid")/fd" | wc -l)" -gt "$agents" ]; }
has_read() {
	sleep 1                                  # between polls: a snapshot walks all agents
	curl -sS "http://127.0.9.${1#m}:5050/metrics/snapshot" | jq -e ".\"master/elected\" == 1 or .\"registrar/tasks_read_ahead\" >= $tasks * 0.99"
}
ms() { awk '{ printf "%.0f", $1 * 1000 }'; }
end() { kill "$@"; wait "$@" 2>/dev/null; }

state_figures() {
	readers=()
	read_state 127.0.9.1 "$WORK/m1.log"
	figure "GET /state, $tasks tasks" "$(ms <"$WORK/state.alone")" ms - - '<= 400'
	launch 127.0.9.1 $((tasks / 100))
	figure 'GET /state again, when one task in 100 is new' "$(curl -sS -o /dev/null -w '%{time_total}\n' http://127.0.9.1:5050/state | ms)" ms - - '<= 400'
	figure "GET /state, 20 readers, the last one" "$(sort -g "$WORK/state.times" | tail -1 | ms)" ms - - -
	figure 'longest turn of the loop meanwhile (0: none over 10 ms)' "$(grep . "$WORK/state.stop" || echo 0)" ms - - '<= 5'
}

one_master() {
	local pid idle with_agents before
	master_start m1
	eventually 20 test -s "$WORK/m1/identity/cert.pem" && eventually 20 led || return 1
	pid=$(cat "$WORK/m1.pid") idle=$(anonymous "$pid")
	launcher_pids=()
	agents_start || return 1
	with_agents=$(anonymous "$pid") before=$(cpu_us "$pid")
	launch 127.0.9.1 "$tasks"
	figure "$emulated, one master" "$(said running 3 "$WORK/launcher.out")" s - - "$aim"
	figure "CPU of the master for one of them, until it is acknowledged" "$(per "$before" "$(cpu_us "$pid")" "$tasks")" us - - '<= 30'
	figure 'memory of an agent with its connection' "$(per "$idle" "$with_agents" "$agents")" B - - '<= 10000'
	figure 'memory of a task' "$(per "$with_agents" "$(anonymous "$pid")" "$tasks")" B - - '<= 512'
	[[ $parts != *state* ]] || state_figures
	end "${launcher_pids[@]}" "$pid"
	emulated_end
	rm -r "$WORK/m1"
}

three_masters() {
	local leader died m
	quorum_start || return 1
	leader=$(quorum_leader) launcher_pids=()
	agents_start || return 1
	sleep $((agents / 1000))                 # they spread their standby connections over that time
	for m in m1 m2 m3; do eventually 60 connected $m; done
	launch "127.0.9.${leader#m}" "$tasks"
	figure "$emulated, three masters" "$(said running 3 "$WORK/launcher.out")" s - - "$aim"
	end "${launcher_pids[@]}"
	for m in m1 m2 m3; do eventually 60 has_read $m >/dev/null; done
	leader=$(quorum_leader)
	died=$(now_ms)
	master_signal "$leader" KILL
	sleep 5                                  # polling would take CPU time from the masters
	eventually "$patience" emulated_back "$died" >/dev/null
	figure "death of the leader to $agents emulated agents back" $(($(emulated_back "$died") - died)) ms - - '<= 2000'
	emulated_end
	master_start "$leader"
	quorum_end
}

[[ $parts != *launch* ]] || one_master || exit
[[ $parts != *failover* ]] || three_masters
