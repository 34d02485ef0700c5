#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers: how soon a cut-off server closes its edge and loses its connections,
# and whether a healthy server ever steps aside.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/weather/layouts.sh
. tests/weather/rules.sh
exec </dev/null 3>&1 >&2
e2e_before_end() { outside_end; }
LAYOUT=three LOAD_SECONDS=${LOAD_SECONDS:-600}

times_aside() { cat "$SERVERS"/s?/var/lib/dcos/agent.log | awk '/stepping aside/ { n++ } END { print n + 0 }'; }

logged_at() { # ROLE PATTERN SINCE: the time of the first such line on any server, in milliseconds
	grep -hE "$2" "$SERVERS"/s?/var/lib/dcos/"$1".log | cut -d' ' -f1 | date -f - +%s%3N | sort -n |
		awk -v since="$3" '$1 >= since && !found++ { print } END { exit !found }'
}

measure() {
	local host task start end loads=()
	lay_out
	for host in $(servers); do
		for _ in $(seq "$(nproc)"); do
			on "$host" timeout "$LOAD_SECONDS" sha256sum /dev/zero &
			loads+=($!)
		done
	done
	wait "${loads[@]}" || [ $? = 124 ]
	for host in $(servers); do
		server_reboot "$host"
		all_is_well
	done
	figure "servers that step aside in $LOAD_SECONDS s of full load, and in reboots" "$(times_aside)" - - - 0 >&3

	read -r task host < <(dcos marathon task list --json /shop/chat | jq -r '.[0] | "\(.id) s\(.host[-1:])"')
	[ "$(leader_now)" = "$host" ] || type_in dcos-node master transfer "$host"
	start=$(now_ms)
	ip link set "$host-private" nomaster
	eventually 10 refused 'Failed to connect' curl -sS -m 5 "http://$(public_ip "$host")/_dcos/ready"
	figure 'a cut-off leader stops taking visitors' $(($(now_ms) - start)) ms - - '<= 10,000' >&3

	start=$(eventually 40 logged_at master "(killing task|instance forgotten).*$task" 0)
	end=$(eventually 10 logged_at lb 'ended connections' "$start")
	figure 'connections end after their instance was given up' $((end - start)) ms - - '<= 2,000' >&3
}

test_case 'the servers are measured' measure
