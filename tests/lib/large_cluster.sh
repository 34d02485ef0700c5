# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034  # the variables are those of e2e.sh and quorum.sh
#
# One master with emulated agents, and what work costs it. After `. tests/lib/e2e.sh`.
#
#   large_start AGENTS, large_end
#   large_put GROUP APPS MEMBERS          one request; in MEMBERS, jq's . is the app's number
#   large_deploy GROUP APPS INSTANCES     returns when all instances run
#   cost_of COMMAND...                    sets cpu_ms, of the master's threads and forks, and turn_ms, the CPU time of
#                                         its loop's longest turn meanwhile; 30 stands for anything less
#   peak_mb                               the master's memory
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
quorum_flags=(--acme-directory https://127.0.0.1:14000/dir)
LEADER=127.0.9.1
export DCOS_URL=http://$LEADER

large_start() { # AGENTS
	echo 10000 65535 >/proc/sys/net/ipv4/ip_local_port_range
	rm -rf "$WORK/m1" "$WORK/m1.log"
	master_start m1
	eventually 20 test -s "$WORK/m1/identity/cert.pem"
	eventually 20 quorum_leader >/dev/null
	emulated_start "$1"
	echo "${emulated_pids[@]}" >"$WORK/emulated.pids"
	eventually 300 emulated_back 0 >/dev/null
}

large_end() {
	local pid
	for pid in $(cat "$WORK/emulated.pids" "$WORK/m1.pid"); do
		kill "$pid"
		eventually 60 not grep -qs '^State:.[^Z]' "/proc/$pid/status"
	done
}

has_no_deployment() { [ "$(curl -fsS "$DCOS_URL:8080/v2/deployments" | wc -c)" -lt 5 ]; }
has_tasks() { curl -fsS "$DCOS_URL:5050/metrics/snapshot" | jq -e ".\"master/tasks_running\" >= $1"; }

large_put() { # GROUP APPS MEMBERS
	jq -cn "[range($2) | {id: \"/$1/a\\(.)\", cmd: \"sleep 100000\", cpus: 0.1, mem: 32, portDefinitions: [], $3}]" >"$WORK/apps.json"
	curl -fsS -o /dev/null -X PUT -H 'Content-Type: application/json' --data-binary "@$WORK/apps.json" "$DCOS_URL:8080/v2/apps?force=true"
}

large_deploy() { # GROUP APPS INSTANCES
	large_put "$1" "$2" "instances: $3"
	for _ in $(seq 900); do
		if has_tasks $(($2 * $3)) >/dev/null; then break; fi
		sleep 1
	done
	eventually 120 has_no_deployment
}

master_cpu_ms() { # with its forks
	local pid
	pid=$(<"$WORK/m1.pid")
	awk -v tick_ms=$((1000 / $(getconf CLK_TCK))) 'FILENAME ~ /schedstat/ { ms += $1 / 1e6; next } { ms += ($16 + $17) * tick_ms }
		END { printf "%d", ms }' "/proc/$pid"/task/*/schedstat "/proc/$pid/stat"
}

cost_of() { # COMMAND...
	local logged before
	logged=$(wc -c <"$WORK/m1.log") before=$(master_cpu_ms)
	"$@" || return
	curl -fsS -o /dev/null "$DCOS_URL:8080/ping" # the last turn has ended
	cpu_ms=$(($(master_cpu_ms) - before))
	turn_ms=$(tail -c "+$((logged + 1))" "$WORK/m1.log" |
		awk -v most=30 'match($0, /long turn cpu_ms=[0-9]+/) { ms = substr($0, RSTART + 17, RLENGTH - 17) + 0; if (ms > most) most = ms }
			END { print most }')
}

peak_mb() { awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$(<"$WORK/m1.pid")/status"; }
