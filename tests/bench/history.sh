#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a full month of history costs on one server, and how soon the page shows that of a project with five sites.
# shellcheck disable=SC2016
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock} # the project must be a month old
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core >&2 || exit 1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
url=http://192.168.65.90 files=$WORK/state/a1/metrics/services

memory_kb() { awk '/^RssAnon/ { print $2 }' "/proc/$(pids_of a1 | sed -n 's/^log //p')/status"; }
month_ms() { curl -fsS -o "$WORK/body" -w '%{time_total}' "$url/dcos/v1/compose/history/shop?since=30days" | awk '{ print $1 * 1000 }'; }

add_services() { # COUNT: each has a month, and reports once more
	local i
	for ((i = 0; i < $1; i++)); do
		if ((i < 5)); then echo "shop_web$i"; else echo "other${i}_web"; fi
	done >"$WORK/names"
	(cd "$files" && xargs -a "$WORK/names" tee <"$WORK/month" >/dev/null)
	jq -Rn '[inputs | {app: ("/" + sub("_"; "/")), time: (now | floor), requests: 1}]' "$WORK/names" >"$WORK/report"
	expect 204 POST http://192.168.65.111:1050/v0/history/tallies "@$WORK/report" >&2
}

e2e_cluster=1
echo $((-32 * 86400)) >/run/clock-offset
{
	start_cluster --agents 1 --public-agents 0 && push_box &&
		(project shop <<<'services: {web0: {image: $BOX, scale: 0}}' && up) &&
		stop_cluster && rm /run/clock-offset && start_cluster --agents 1 --public-agents 0
} >&2 || exit 1
mkdir -p "$files"
figure 'history: CPU of counting a request' "$(build/musl/bench/history "$WORK/month")" ns - - -
before=$(memory_kb)
for count in 100 1000; do
	add_services $count || exit 1
	figure "history: a month's answer among $count services" "$(for _ in 1 2 3 4 5; do month_ms; done | median)" ms - - -
	json '.services | length == 5 and all(.points | length > 200)' >&2 || exit 1
	figure "history: disk of $count services" "$(du -s -B 1000000 "$files" | cut -f1)" MB - - "<= $((2 * count))"
	figure "history: memory of $count services" $(($(memory_kb) - before)) kB - - "<= $((100 * count))"
done
rm "$files"/other*
figure "history: a month's charts in the page" "$(node tests/gui/measure.mjs $url month)" ms - - '<= 200'
