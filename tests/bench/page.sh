#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web page: its size, how fast Chromium shows it and what changes, and what many services and many readers cost. PAGE_APPS (10000)
# says how many services run, with PAGE_INSTANCES (10) each, on emulated agents (agents.c); PAGE_READERS (100) how many pages are open.
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s build/npm/node_modules/playwright-core build/npm/node_modules/axe-core >&2; then
	exit 1
fi
. tests/lib/e2e.sh
. tests/lib/bench.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
quorum_flags=(--agent-reregister-rate 1000000)
apps=${PAGE_APPS:-10000} instances=${PAGE_INSTANCES:-10} readers=${PAGE_READERS:-100} agents=100 url=http://127.0.9.1
marathon=$url/service/marathon/v2 many="$apps services with $((apps * instances)) tasks"

measure() { node tests/gui/measure.mjs "$url" "$@" || echo -; }
led() { [ -n "$(quorum_leader)" ]; }
deployed() { curl -fsS "$marathon/deployments" | jq -e 'length == 0'; }
cpu_ticks() { awk '{ print $14 + $15 }' "/proc/$(cat "$WORK/m1.pid")/stat"; }
kib() { awk '{ sum += $1 } END { printf "%.1f", sum / 1024 }'; }

# Share of a processor, while a service changes every second.
cost_of_readers() {
	local pids=() before
	for ((i = 0; i < readers; i++)); do
		curl -sN $url/dcos/v1/live >/dev/null &
		pids+=($!)
	done
	sleep 5                              # all have got the rows
	expect 201 POST $url/service/marathon/v2/apps '{"id": "/busy", "cmd": "sleep 1000", "instances": 0, "constraints": [["hostname", "LIKE", "none"]]}' >&2
	before=$(cpu_ticks)
	for i in {1..20}; do
		expect 200 PUT "$url/service/marathon/v2/apps/busy?force=true" "{\"instances\": $i}" >&2
		sleep 1                      # the rate of changes
	done
	awk -v t=$(($(cpu_ticks) - before)) -v hz="$(getconf CLK_TCK)" 'BEGIN { printf "%.1f", 100 * t / hz / 20 }'
	kill "${pids[@]}"
	expect 200 DELETE "$url/service/marathon/v2/apps/busy?force=true" >&2          # its deployment would never end
}

# By ten requests: one would be longer than a change of the stored state may be.
run_apps() {
	for ((i = 0; i < 10; i++)); do
		jq -cn --argjson apps $((apps / 100)) --argjson instances "$instances" --arg id "/team$i" '{id: $id, groups: [range(10) | {id: "area\(.)", apps: [range($apps) |
			{id: "app\(.)", cmd: "sleep 100000", cpus: 0.001, mem: 1, instances: $instances, portDefinitions: [], backoffSeconds: 0}]}]}' >"$WORK/apps.json"
		expect 200 PUT "$marathon/groups/team$i?force=true" "@$WORK/apps.json" || return 1
	done >&2
	eventually 900 deployed >/dev/null
}

master_start m1
eventually 20 test -s "$WORK/m1/identity/cert.pem" && eventually 20 led >&2 || exit 1
figure 'web page: first view, compressed' "$(measure size)" KiB - - '<= 100'
figure 'web page: all of it, compressed' "$(stat -c %s build/gen/page.bundle | kib)" KiB - - '<= 500'
read -r first paint complete < <(measure paint)
read -r trivial_first trivial _ < <(measure paint /service/marathon/ping)
figure 'web page: first paint, empty cache, median of 9 loads' "${paint:--}" ms 'a page of one word' "${trivial:--}" '<= 100'
figure 'web page: first paint, the first of them, in a new browser' "$first" ms 'a page of one word' "$trivial_first" -
figure 'web page: the home on the screen, median of those loads' "${complete:--}" ms - - -
figure 'web page: a change of the cluster on the screen' "$(measure change)" ms - - '<= 150'
figure "web page: CPU of the master with $readers open pages" "$(cost_of_readers)" % - - '<= 3'
emulated_start $agents
eventually 300 emulated_back 0 >/dev/null
run_apps || exit 1
read -r heap private resident < <(measure memory)
figure "web page: JavaScript heap with $many" "$heap" MiB - - -
figure "web page: browser memory with $many (private memory of the renderer)" "${private:--}" MiB - - '<= 150'
figure "web page: resident size of that renderer, with Chromium's shared code" "${resident:--}" MiB - - -
read -r wheel dragged < <(measure scroll)
figure "web page: a frame while the tasks of $many scroll, 95th percentile" "$wheel" ms - - '<= 34'
figure "web page: longest frame while that list is dragged to its end" "${dragged:--}" ms - - '<= 100'
figure "web page: a change on the screen, with $many" "$(measure change)" ms - - -
emulated_end
kill "$(cat "$WORK/m1.pid")"
wait
