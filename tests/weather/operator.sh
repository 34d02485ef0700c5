# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# An operator who knows nothing of the fault. The operator reads `dcos status` and error messages, and runs what they print.
LOOK_SECONDS=3
SETTLE_SECONDS=20   # after an action, before the next one
PATIENCE_SECONDS=100 # for a remedy to end its problem, and for a silent cluster to notice one
HEAL_SECONDS=180     # after the last action
[ "${PROTECT:-}" != yes ] || HEAL_SECONDS=$((HEAL_SECONDS + 300)) # protect.md: a standby's node is awaited that long

log_in() { can_log_in "$1" && on "$1" env -C shop timeout "${LIMIT:-200}" "${@:2}"; } # MACHINE COMMAND...

# Asks the servers in turn. Writes the warnings and critical problems to $WORK/problems, and moves the terminal to the one that answered.
look() {
	local host
	for host in $({ target_terminal; servers; } | awk '!seen[$0]++'); do
		LIMIT=10 log_in "$host" sh -c 'dcos status --json && dcos marathon task list --json /shop/chat' >"$WORK/look" 2>"$WORK/look.err" || continue
		echo "$host" >"$WORK/terminal"
		jq -sc '.[0][] | select(.severity != "notice")' "$WORK/look" >"$WORK/problems"
		jq -sc --arg struck "$(struck_address)" '{who: "look", end: now, $struck, clean: .[0] | all(.severity == "notice"), instances: .[1] | map(.id)}' "$WORK/look" >>"$WORK/weather.log"
		tell_news "$(jq -r '"\n  \(.code) \(.object): \(.cause)"' "$WORK/problems" | grep . || echo '  No problems.')"
		return
	done
	tell_news "  no server answers: $(<"$WORK/look.err")"
	return 1
}

tell_news() {
	[ "${1//[0-9]/}" = "$(cat "$WORK/news" 2>/dev/null)" ] || diary "status:"$'\n'"$1"
	echo "${1//[0-9]/}" >"$WORK/news"
}

look_on() { # SECONDS
	local end=$((SECONDS + $1))
	while [ $SECONDS -lt $end ]; do
		look || true
		sleep $LOOK_SECONDS
	done
}

# The command has said how old the backup is, and where the database is now.
database_was_restored() {
	orders_may_be_lost "$(<"$WORK/backed-up")"
	rm -f "$WORK/effects/move"
	touch "$WORK/moment/undone"
}

# ---- Error messages ----

commands_in() { grep -v '^ *ok ' | grep -oP '`\Kdcos[^`]*(?=`)' | grep -vE '[A-Z]{2}|…| help' || true; }

# Runs COMMAND, and while that fails or warns, the commands that its output names. Confirms when it is asked to.
follow_advice() { # MACHINE COMMAND...
	local queue=("${*:2}") tried=$'\n' command said
	while [ ${#queue[@]} -gt 0 ]; do
		command=${queue[0]} queue=("${queue[@]:1}")
		[[ $tried != *$'\n'"$command"$'\n'* ]] || continue
		tried+=$command$'\n'
		diary "the operator runs on $1: $command"
		if said=$(log_in "$1" sh -c "$command" 2>&1); then
			echo "$said" >&2
			[[ $said != *'Restored /shop/data'* ]] || database_was_restored
			[[ $command =~ (status|services|doctor|members)$ ]] || return 0
		else
			echo "$said" >&2
			[[ $said != *--yes* || $command = *--yes* ]] || queue=("$command --yes" "${queue[@]}")
		fi
		mapfile -t -O ${#queue[@]} queue < <(commands_in <<<"$said")
	done
}

# Without any status, a machine that takes no login is repaired. If that takes long, the others' messages are all there is.
work_without_status() {
	local host
	for host in $(servers); do
		if ! can_log_in "$host" && repair machine "$host"; then return 0; fi
	done
	if pager_has no-majority >/dev/null && needs_repair network s1; then # as that alert advises
		repair network s1
		return
	fi
	for host in $(servers); do
		! can_log_in "$host" || once "advice $host $(fault_lasts && echo early)" || continue
		! can_log_in "$host" || { follow_advice "$host" dcos status; return; }
	done
	return 1
}

# ---- Remedies ----

once() { not grep -qxF "$1" "$WORK/tried" && echo "$1" >>"$WORK/tried"; }

run_steps() { # REMEDY
	local step host
	: >"$WORK/step.out"
	while read -r step; do
		host=$(jq -r '.on // ""' <<<"$step")
		if [ -n "$host" ]; then host=$(machine_at "$host"); else host=$(target_terminal); fi
		diary "the operator runs on $host: $(jq -r .run <<<"$step")"
		if jq -e .piped <<<"$step" >/dev/null; then mv "$WORK/step.out" "$WORK/step.in"; else : >"$WORK/step.in"; fi
		log_in "$host" sh -c "$(jq -r .run <<<"$step")" <"$WORK/step.in" >"$WORK/step.out" ||
			broken 'remedies work' "$(jq -r .run <<<"$step") fails on $host: $(<"$WORK/step.out")"
	done < <(jq -c '.steps[]' <<<"$1")
	cat "$WORK/step.out" >&2
}

can_reach_all() { # REMEDY
	local address
	for address in $(jq -r '.steps[].on // empty' <<<"$1"); do can_log_in "$(machine_at "$address")" || return; done
}

cause_may_be_gone() { ! fault_lasts && ! grep -Eq '"(master-down|majority-at-risk|node-lost|node-disconnected)"' "$WORK/problems"; }

# Succeeds if the operator has acted. The operator gives up no machine, and data only while an app without a standby is down.
try_remedy() { # PROBLEM REMEDY
	local summary loses kind address
	IFS='|' read -r summary loses kind address < <(jq -r '[.summary, .loses, .steps[0].repair, .steps[0].on] | join("|")' <<<"$2")
	if [ -n "$kind" ]; then
		if needs_repair "$kind" "$(machine_at "$address")"; then
			repair "$kind" "$(machine_at "$address")"
			return
		fi
		can_log_in "$(machine_at "$address")" && once "doctor $address" || return 1
		follow_advice "$(machine_at "$address")" dcos-node doctor
		return
	fi
	[[ $summary != *'gone for good'* ]] && can_reach_all "$2" || return 1
	[[ $summary != once* ]] || cause_may_be_gone || return 1
	[ -z "$loses" ] || { [[ $summary = restore* ]] && ! has_failover && grep -q '"app-down"' "$WORK/problems"; } || return 1
	once "$1 $summary" || return 1
	run_steps "$2"
	[[ $summary != *reactivate* ]] || touch "$WORK/moment/undone"
	if [ -n "$loses" ]; then
		database_was_restored
		eventually 30 slowly verdict some_serve "$EPOCHREALTIME" || broken 'remedies work' 'the shop takes no orders after its restore'
	else
		echo "$EPOCHSECONDS $1" >>"$WORK/awaited"
	fi
}

work_on_problems() {
	local key remedy
	while IFS=$'\t' read -r -u 3 key remedy; do
		if try_remedy "$key" "$remedy"; then return 0; fi
	done 3< <(jq -r 'select(now - (.since[:19] + "Z" | fromdate) > 15) | "\(.code) \(.object)\t\(.remedies[] | tojson)"' "$WORK/problems")
	return 1
}

remedies_end_their_problems() {
	local when key
	jq -r '"\(.code) \(.object)"' "$WORK/problems" >"$WORK/keys"
	while read -r when key; do
		grep -qxF "$key" "$WORK/keys" || continue
		[ $((EPOCHSECONDS - when)) -lt $PATIENCE_SECONDS ] || broken 'remedies work' "$key remains after its remedy"
		echo "$when $key"
	done <"$WORK/awaited" >"$WORK/awaited.next"
	mv "$WORK/awaited.next" "$WORK/awaited"
}

# A fault that does no harm needs no problem, and ends by itself.
work_without_problems() {
	if ! fault_lasts; then
		promises_hold >"$WORK/doubts" 2>&1
	elif verdict some_serve $((EPOCHSECONDS - 10)) >"$WORK/doubts"; then
		: >"$WORK/doubts"
		fault_end
		rested=$SECONDS
		return 1
	else
		return 1
	fi
}

# Returns once the fault has ended and all is well.
operate() {
	local rested=$SECONDS troubled=$SECONDS
	: | tee "$WORK/tried" >"$WORK/awaited"
	while [ $SECONDS -lt $((rested + HEAL_SECONDS)) ]; do
		if ! look; then
			troubled=$SECONDS
			[ $SECONDS -lt $rested ] || ! work_without_status || rested=$((SECONDS + SETTLE_SECONDS))
		elif [ -s "$WORK/problems" ]; then
			troubled=$SECONDS
			remedies_end_their_problems
			[ $SECONDS -lt $rested ] || ! work_on_problems || rested=$((SECONDS + SETTLE_SECONDS))
		elif work_without_problems; then
			return 0
		elif [ ! -s "$WORK/doubts" ]; then
			troubled=$SECONDS
		elif [ $((SECONDS - troubled)) -gt $PATIENCE_SECONDS ]; then
			broken '"No problems" is true' "$(<"$WORK/doubts")"
		fi
		sleep $LOOK_SECONDS
	done
	broken 'it heals' "$(cat "$WORK/look.err"; log_in "$(target_terminal)" dcos status 2>&1 || true)"
}
