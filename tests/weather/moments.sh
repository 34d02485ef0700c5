# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the team is doing when a fault strikes. moment_NAME prints a command, and on a second line the check of its effect.
# A command that fails is repeated once the cluster has healed, and must succeed then.

moment_idle() { printf '%s\n' true true; }

moment_release() { printf '%s\n' "env VERSION=$EPOCHSECONDS dcos compose up -d" "site_has_version $EPOCHSECONDS"; }
site_has_version() {
	local host
	for host in $(servers); do serves_the_site "$host" | grep "version $1\$" || return; done
}

moment_backup() { printf '%s\n' 'dcos backup create' "has_backup_since $EPOCHSECONDS"; }
has_backup_since() { dcos backup list --json | jq -e "any(.unix_us >= ${1}e6)" && dcos backup verify; }

moment_move() {
	local to
	to=$(machines | grep -vx "$(target_database)" | pick)
	printf '%s\n' "dcos volume move /shop/data $to" "database_is_on $to"
}
database_is_on() { has_failover || [ "$(target_database)" = "$1" ]; } # a standby may take over at any time

moment_drain() {
	local host
	host=$(machines | grep -vx "$(target_database)" | pick)
	printf '%s\n' "dcos node drain --yes --wait $host" "is_drained $host"
}
is_drained() { dcos marathon task list --json | jq -e --arg ip "$(node_ip "$1")" 'all(.host != $ip)'; }

moment_upgrade() {
	local host
	cat "$E2E_BIN" - <<<"$EPOCHSECONDS" >"$WORK/next"
	chmod +x "$WORK/next"
	for host in $(servers); do put "$host" "$WORK/next"; done
	printf '%s\n' 'dcos-node upgrade ../next --all' all_run_next
}
all_run_next() {
	local host
	for host in $(machines); do on "$host" cmp - /opt/mesosphere/bin/dcos-node <"$WORK/next" || return; done
}

moment_run() { # [PREFIX...]
	local status=0
	# shellcheck disable=SC2046
	type_in "$@" $(head -1 "$WORK/moment/plan") >"$WORK/moment/said" 2>&1 || status=$?
	echo $status >"$WORK/moment/status"
}
moment_has_ended() { [ -s "$WORK/moment/status" ]; }

moment_begin() { # MOMENT FAULT
	local delay=$((DICE % 3)).$((DICE % 7 + 2))
	rm -rf "$WORK/moment"
	mkdir "$WORK/moment"
	"moment_$1" >"$WORK/moment/plan"
	diary "the team runs: $(head -1 "$WORK/moment/plan")"
	case $1 in backup | move) delay=0.${delay#*.} ;; esac
	if [ "$2" = ctrl-c ]; then
		moment_run env --default-signal=INT timeout --foreground --preserve-status -s INT "$delay" &
	else
		moment_run timeout 900 &
	fi
	sleep "$delay"
}

moment_finish() { # MOMENT
	local check
	check=$(tail -1 "$WORK/moment/plan")
	eventually 40 moment_has_ended || broken 'it heals' "the team's command still waits: $(<"$WORK/moment/said")"
	diary "the team's command has ended with $(<"$WORK/moment/status"): $(<"$WORK/moment/said")"
	if [ "$(<"$WORK/moment/status")" != 0 ] || [ -e "$WORK/moment/undone" ]; then
		moment_run timeout 400
		! grep -q 'try again' "$WORK/moment/said" || moment_run timeout 400
		[ "$(<"$WORK/moment/status")" = 0 ] || broken 'it heals' "the team's command fails again: $(<"$WORK/moment/said")"
	fi
	echo "$check" >"$WORK/effects/$1"
	effects_last "$1"
	[ "$1" = drain ] || return 0
	rm "$WORK/effects/drain"
	dcos node reactivate "${check##* }"
}
