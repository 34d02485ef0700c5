#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three installed servers: how soon a cut-off server closes its edge, and whether a healthy server ever does.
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

measure() {
	local host start loads=()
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

	[ "$(leader_now)" = s1 ] || type_in dcos-node master transfer s1
	start=$(now_ms)
	ip link set s1-private nomaster
	eventually 10 refused 'Failed to connect' curl -sS -m 5 "http://$(public_ip s1)/_dcos/ready"
	figure 'a cut-off leader stops taking visitors' $(($(now_ms) - start)) ms - - '<= 10,000' >&3
}

test_case 'the servers are measured' measure
