#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Each pair of the table of claims meets on a project of its own, under three masters. The second operation waits
# if the table says so. Afterwards the project serves what the two would have left one after the other.
# By turns, a pair has a protected volume, an election or a logout. ONLY='undo meets backup' runs one pair.
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
. tests/lib/claims.sh
exec </dev/null
e2e_cluster=1

TABLE=$(sed -n 's/^\t\[CLAIM_.*= {//p' roles/master/claims/rules.c | tr -d '{}",')
# A local cluster cannot reboot its nodes.
declare -A OPERATIONS=([reads]=backup [sends]=export [deploys]=release [moves]=move [replaces]='restore undo'
	[tries]=update [halts]=stop [reboots]='')
TWISTS=(plain election plain logout protected)

run_export() { dcos volume export "/$P/data" | { eventually 30 test -e go && cat >/dev/null; }; }
run_move() { dcos volume move "/$P/data" a2; }
run_restore() { dcos backup restore --yes "/$P" --backup "$BACKUP"; }
run_stop() { dcos compose stop; }

# The model: $version and $rows are patterns. With a second argument, the operation may have had no effect.
apply() {
	case $1 in
	release) version="3${2:+|$version}" ;;
	restore) rows="old${2:+|$rows}" ;;
	undo) version="1${2:+|$version}" rows="old${2:+|$rows}" ;;
	esac
}

prepare() {
	start_project "$first-$second"
	[ "$first" != export ] || inside web sh -c 'busybox head -c 3000000 /dev/urandom >/data/bulk'
	[[ $P != *restore* ]] || BACKUP=$(run_backup | grep -oP '^Backup \K\S+')
	write new
	[ "$twist" != protected ] || dcos volume protect --yes "/$P/data"
}

overlap() {
	[[ $first = @(export|update) ]] || pause_copiers
	as_ann "run_$first" &
	commands=($!)
	eventually 20 is_running "$held"
	"run_$second" &
	commands+=($!)
	# Releases have their own queue, and an update does not begin beside a release or another update.
	if [[ $P = @(release|undo)-@(release|undo) || ($rule != @(RUN|CANCEL) && $P != @(release|undo|update)-@(release|undo|update)) ]]; then
		eventually 10 work 'any(.state == "waiting")'
	fi
	[ "$twist" != logout ] || as_ann dcos auth logout
	# The export would wait 30 seconds for its client.
	[ "$first-$twist" != export-logout ] || work '.[] | select(.user == "ann").cancel' | tail -1 | xargs sh -c
	[ -z "${PAUSED:-}" ] || resume_copiers
	touch go
	[ "$twist" != election ] || kill_leader
}

finish() { # OPERATION PID
	if wait "$2"; then
		apply "$1"
	else
		[[ $twist = @(election|logout) || $second = stop || $1 = update ]]
		apply "$1" perhaps
	fi
}

meet() {
	local version=2 rows='old new'
	set -o pipefail -E
	trap e2e_where ERR
	prepare
	overlap
	finish "$first" "${commands[0]}"
	finish "$second" "${commands[1]}"
	eventually 40 is_at_rest
	[ "$second" != stop ] || dcos compose start
	eventually 10 serves "($version) (first|second) ($rows)"
	case $P-$twist in
	update-stop-*) serves '2 first .*' ;;
	*update*-plain | *update*-protected) eventually 40 serves '. second .*' ;;
	esac
}

clear_away() {
	[ "$twist" != logout ] || ann_logs_in
	(cd "$WORK/$first-$second" && P=$first-$second dcos compose down -v --purge)
}

test_case 'the cluster starts' 'start_claims_cluster --masters 3 --agents 2'
mapfile -t rows <<<"$TABLE"
count=0
for row in "${rows[@]}"; do
	read -ra cells <<<"$row"
	for ((column = 1; column < ${#cells[@]}; column++)); do
		read -r held _ <<<"${rows[column - 1]}"
		rule=${cells[column]}
		for first in ${OPERATIONS[$held]?}; do
			for second in ${OPERATIONS[${cells[0]}]?}; do
				twist=${TWISTS[count++ % ${#TWISTS[@]}]}
				[[ "$first meets $second" =~ ${ONLY:-.} ]] || continue
				test_case "$first meets $second: $twist" meet
				clear_away >>"$WORK/cleared" 2>&1
			done
		done
	done
done
