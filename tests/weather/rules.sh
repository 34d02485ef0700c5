# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The nine rules of the weather. The last three are applied by operator.sh as it works.
#
#   one truth               no acknowledged order is missing or doubled, beyond what a remedy announced
#   open means serving      no server stays open, or ready, while it cannot serve and another one can
#   success lasts           the effect of a command that returned 0 is there, also after a reboot
#   nobody waits            no connection stays open to an instance that was given up
#   no silent outage        after visitors have failed for a minute, status is not clean, and `explain` lists that time
#   calm means calm         after a power cut that healed, a calm receiver got no critical message, and at most two others
#   "No problems" is true   without a problem the site works, backups work, and the layout survives what the manual says
#   remedies work           a printed command succeeds and ends its problem
#   it heals                after the fault and its remedies, no problem and no alert remains

broken() { # RULE DETAILS: ends the round
	diary "BROKEN: $1: $2"
	remark "broken: $1: ${2%%$'\n'*}"
	exit 1
}

verdict() { PYTHONPATH=tests/lib python3 -BS tests/weather/verdicts.py "$@"; } # NAME SINCE

# For `eventually`: the observers have news only every two seconds, and each try is costly.
slowly() { "$@" || { sleep 2; return 1; }; }

must() { # RULE COMMAND...
	"${@:2}" >"$WORK/said" 2>&1 || broken "$1" "$(<"$WORK/said")"
}

orders_may_be_lost() { echo "{\"who\": \"loss\", \"start\": $1, \"end\": $EPOCHREALTIME}" >>"$WORK/weather.log"; } # SINCE

back_up() {
	echo "$EPOCHREALTIME" >"$WORK/backed-up"
	must '"No problems" is true' dcos backup create
}

promises_hold() {
	local host site
	verdict all_serve $((EPOCHSECONDS - 5)) || return
	has_its_voters || { echo "a master is missing: $(members)"; return 1; }
	members | jq -e '.members | all((.lag // 0) == 0)' >/dev/null || { echo "a master lags: $(members)"; return 1; }
	apps_are_whole >/dev/null || { echo 'an app lacks instances'; return 1; }
	dcos backup schedule --json | jq -e '.next_us > 0' >/dev/null || { echo 'no backup is due'; return 1; }
	for site in web chat; do
		[ "$(voters)" = 1 ] || dcos marathon task list --json /shop/$site | jq -e 'map(.host) | unique | length > 1' >/dev/null ||
			{ echo "$site runs on one machine"; return 1; }
	done
	for host in $(machines); do on "$host" dcos-node services >"$WORK/services" 2>&1 || { echo "$host: $(<"$WORK/services")"; return 1; }; done
}

effects_last() { # MOMENT...
	local moment
	for moment; do must 'success lasts' eventually 5 eval "$(<"$WORK/effects/$moment")"; done
}

stored_orders_are_true() {
	touch "$WORK/orders-asked"
	eventually 10 shop /orders | verdict one_truth 0 || return
	has_failover || return 0
	dcos volume show --json /shop/uploads |
		jq -c '.[].takeovers[]? | {who: "takeover", start: ((.as_of_us // .unix_us) / 1e6), end: (.unix_us / 1e6)}' >>"$WORK/weather.log"
	eventually 10 shop /uploads | verdict uploads_are_kept 0
}

# A database stays beside a service that runs only there, and then serves only the instances on its server.
database_is_isolated() { [[ $1 = tunnel-blocked && $(target_database) = "$(<"$WORK/fault/machine")" ]]; } # FAULT

# The protected shop serves in spite of one fault, unless planned work has taken a second server out.
# It needs the private network, and room; status must have warned of the lack of room.
needs_no_operator() { # FAULT MOMENT
	[ "$1" != tunnel-blocked ] || must 'somebody is told' eventually 15 slowly pager_has tunnel-blocked
	if [ "$1" = private-down ]; then
		must 'somebody is told' eventually 25 slowly pager_has no-majority # problems.md: after 140 s
	elif [[ $2 =~ ^(idle|release|backup)$ && ! -e $WORK/fault/warned ]] && ! database_is_isolated "$1"; then
		must 'nobody types a command' eventually 10 slowly verdict some_serve "$EPOCHREALTIME"
	fi
	[[ $1 != public-cut || $(<"$WORK/fault/machine") = s4 ]] || must 'a dead address is named' eventually 30 slowly names_dead_address
}

names_dead_address() {
	look && jq -se --arg ip "$(struck_address)" '.[0] | any(.code == "address-dead" and .object == $ip)' "$WORK/look"
}

outages_are_explained() { dcos compose explain --since "$((EPOCHSECONDS - ${1%.*} + 60))s" | verdict outages_are_explained "$1"; } # SINCE

messages() { # RECEIVER SINCE: those that begin something
	seen "$1" "map(select(.end > $2).message | fromjson.alerts | map(select(.status == \"firing\")) | select(length > 0))"
}
count_messages() { messages "$@" | jq -r '"\(length) messages (\(map(select(any(.severity == "critical"))) | length) critical)"'; }
was_calm() { messages calm "$1" | jq -e '., (length <= 2 and all(.[][]; .severity != "critical"))'; } # SINCE

judge() { # SINCE FAULT MOMENT
	remark "the pager got $(count_messages pager "$1")$(! has_failover || echo ", the calm receiver $(count_messages calm "$1")")"
	! has_failover || [[ $2:$3 != power-cut:@(idle|release) ]] || must 'calm means calm' was_calm "$1"
	must 'no silent outage' verdict outages_are_reported "$1"
	# These faults take the history along, or keep the visitors from reaching anything that could count them.
	[[ $2 =~ ^(disk-|public-cut|new-address|dead-log|setting-) ]] || must 'no silent outage' eventually 10 slowly outages_are_explained "$1"
	! has_failover || must 'the database is sound' database_is_sound postgres
	must 'one truth' stored_orders_are_true
	must 'open means serving' verdict open_means_serving "$1"
	must 'nobody waits for the dead' verdict nobody_waits "$1"
	must 'the stranger gets nothing' verdict stranger_gets_nothing "$1"
}

runs_without() { # APP MACHINE
	dcos marathon task list --json "$1" | jq -e --arg ip "$(node_ip "$2")" 'any(.host != $ip and .state == "TASK_RUNNING")'
}

comes_true() { # MACHINE OBJECT EFFECT: a row of `dcos status --if-lost` for the protected shop
	case $3 in
	majority) look ;;
	continues | restarts | follows-data) runs_without "$2" "$1" ;;
	standby | copy) [[ $(machine_of "$2") = s[^${1#s}] ]] ;;
	backups-stop) not dcos backup create ;;
	*) false ;;
	esac || { echo "the loss of $1 was to have the effect $3 on $2"; return 1; }
}

# A remedy keeps a returned server's writes in a volume without protection. The team has read them by now.
remove_returned_volumes() {
	local name
	for name in $(dcos volume list --json | jq -r '.[] | select(.state == "READY").name | select(startswith("/shop/returned-"))'); do
		dcos volume remove --yes "$name"
	done
}

# A standby has no row, as its loss stops nothing. The buyers check that.
predict_loss() { # MACHINE
	dcos status --if-lost --json | jq -r --arg ip "$(node_ip "$1")" '.[] | select(.node == $ip) | "\(.object) \(.effect)"' | tee "$WORK/predicted"
	dcos marathon task list --json | jq -r --arg ip "$(node_ip "$1")" '.[] | select(.host == $ip and .appId != "/shop/db-standby").appId' >"$WORK/affected"
	not grep -vxFf <(cut -d' ' -f1 "$WORK/predicted") "$WORK/affected" && not grep needs- "$WORK/predicted"
}

prediction_holds() { # MACHINE
	local object effect
	while read -r -u 3 object effect; do
		must '--if-lost is true' eventually 20 slowly comes_true "$1" "$object" "$effect"
	done 3<"$WORK/predicted"
	remark "as predicted for $1: $(paste -sd, "$WORK/predicted")"
	grep -q backups-stop "$WORK/predicted" || must '--if-lost is true' dcos backup create
}

machines_of_tasks() { dcos marathon task list --json | jq -r 'sort_by(.appId, .host)[] | "s\(.host[-1:])"'; }

# Three servers survive the loss of any one, and two that of the second. The machine of a database without a standby is spared.
one_more_cut() {
	local host start
	host=$(if has_failover; then machines_of_tasks; else others "$(target_database)"; fi | pick)
	! has_failover || remove_returned_volumes
	! has_failover || must '"No problems" is true' eventually 10 slowly predict_loss "$host"
	fault_prepare power-cut "$host"
	fault_strike power-cut "$host" soon
	start=$EPOCHSECONDS
	look_on 30
	! has_failover || { needs_no_operator power-cut idle; prediction_holds "$host"; }
	must '"No problems" is true' verdict some_serve $((start + 15))
	must '"No problems" is true' look
	operate
}

finale() {
	local since=$EPOCHREALTIME
	back_up
	[ "$LAYOUT" = one ] || { [ "$LAYOUT" = two ] && database_is_on s2; } || one_more_cut
	reboot_all
	look_on "$HOLD_SECONDS"
	operate
	# shellcheck disable=SC2046
	effects_last $(ls "$WORK/effects")
	must 'one truth' stored_orders_are_true
	must 'nobody waits for the dead' verdict nobody_waits "$since"
	must 'it heals' eventually 70 slowly verdict alerts_have_ended 0
}
