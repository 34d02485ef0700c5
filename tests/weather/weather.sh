#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The weather: does the cluster tell the truth in faults that nobody listed, and do its remedies work?
#
#   SEED=N                              a layout and its rounds, chosen by plan.py
#   LAYOUT=three ROUNDS="FAULT:TARGET:MOMENT:REPAIR ..."     these instead; plan.py lists the values
#   PROTECT=yes                         `dcos compose protect`; three servers also get uploads, under --failover
#   FINALE=no                           leave out the last cut and the reboot of all machines
#
# A round begins a command (moments.sh), strikes a machine (faults.sh), lets the operator work (operator.sh), and
# applies the rules (rules.sh). After a failed round the layout is installed anew, and its logs stay in $WORK/failed-N.
# alone: it boots up to five machines
export SERVERS_HAVE_LOOPS=1 SERVERS_INODES=100000
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/weather/layouts.sh
. tests/weather/faults.sh
. tests/weather/moments.sh
. tests/weather/operator.sh
. tests/weather/rules.sh
exec </dev/null

HOLD_SECONDS=40 # until the operator begins; longer than the grace of verdicts.py

play() { # FAULT TARGET MOMENT REPAIR
	local since=$EPOCHREALTIME host
	back_up
	host=$(target_$2)
	diary "the target is $host; $(leader_now) leads, the database is on $(target_database), the terminal on $(target_terminal)"
	fault_prepare "$1" "$host"
	moment_begin "$3" "$1"
	fault_strike "$1" "$host" "$4"
	[[ $1 != private-cut* && $1 != link-cut ]] || jq -nc '{who: "cut", end: now}' >>"$WORK/weather.log"
	look_on "$HOLD_SECONDS"
	! has_failover || needs_no_operator "$1" "$3"
	operate
	moment_finish "$3"
	operate
	judge "$since" "$1" "$3"
}

weather_case() { # NAME COMMAND...
	local start=$SECONDS failed=$e2e_failed
	: >"$WORK/figures"
	test_case "$1" "set -o pipefail -E; trap e2e_where ERR; DICE=$(cksum <<<"${*:2}${PROTECT:+ ${SEED:-}}" | cut -c1-4); ${*:2}"
	remark "$((SECONDS - start)) s"
	cat "$WORK/figures"
	[ "$e2e_failed" = "$failed" ] || tear_down "failed-$e2e_failed"
}

origin="seed ${SEED:-1}"
[ -z "${LAYOUT:-}" ] || origin="as given"
# shellcheck disable=SC2086
plan=$(python3 -B tests/weather/plan.py ${LAYOUT:-${SEED:-1}} ${LAYOUT:+${ROUNDS:-}}) || exit
read -r LAYOUT ROUNDS <<<"$plan"
echo "# $origin: LAYOUT=$LAYOUT ROUNDS='$ROUNDS'"
[[ $LAYOUT != one && $LAYOUT != three-public ]] || SERVERS_PUBLIC_ONLY=1
e2e_before_end() { tear_down last; }

number=0
for round in $ROUNDS; do
	is_laid_out || weather_case "layout $LAYOUT, for round $((number + 1))" lay_out
	is_laid_out || break
	weather_case "round $((++number)): $LAYOUT $round" play "${round//:/ }"
done
! is_laid_out || [ "${FINALE:-}" = no ] || weather_case 'one more cut, and a reboot of all' finale
exit 0
