#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node takes further blocks of addresses as its containers need them. Here a block has 13 addresses; with LIMITS_PERCENT=100
# it has the 253 of the private range.
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
e2e_cluster=1
if [ "${LIMITS_PERCENT:-10}" = 100 ]; then
	BLOCK=253 flags=()
else
	BLOCK=13 flags=(--role-flag master.private-range=off --role-flag master.overlay-networks=dcos=9.0.0.0/8/27)
fi
FIRST=192.168.65.111 SECOND=192.168.65.112

define() { # APP HOST INSTANCES
	expect "${4:-201}" PUT "/service/marathon/v2/apps/g/$1" "$(jq -n --arg host "$2" --argjson n "$3" '{instances: $n, cpus: 0.001, mem: 4,
		cmd: "echo hello >/tmp/index.html; exec httpd -f -h /tmp", container: {docker: {image: env.BOX}}, taskKillGracePeriodSeconds: 0,
		constraints: [["hostname", "IS", $host]], networks: [{name: "/g/default"}]}')"
	eventually 60 has_run "$1" "$3"
}
has_run() { dcos marathon app show "/g/$1" | jq -e ".tasksRunning == $2 and .deployments == []"; }
addresses() { dcos marathon app show /g/many | jq -r '.tasks[].ipAddresses[0].ipAddress' | sort -V; }
newest() { dcos marathon app show /g/many | jq -r --arg ip "$(addresses | tail -1)" '.tasks[] | select(.ipAddresses[0].ipAddress == $ip).id'; }
fetches() { timeout 5 dcos task exec "$1" wget -qO- "$2" | grep -x hello; }

test_a_node_runs_more_containers_than_its_block_has_addresses() {
	start_cluster --agents 2 --public-agents 0 "${flags[@]}"
	push_box
	define other $SECOND 1
	define many $FIRST $((BLOCK - 2))
	addresses >"$WORK/before"
	define many $FIRST $((BLOCK + 3)) 200
	[ "$(addresses | uniq | wc -l)" = $((BLOCK + 3)) ]
	[ "$(addresses | grep -cxFf "$WORK/before")" = $((BLOCK - 2)) ]
	dcos marathon app show /g/many | jq -e 'has("lastTaskFailure") | not'
}

test_a_further_block_reaches_the_other_node_and_is_reached() {
	eventually 10 fetches g_other "http://$(addresses | tail -1)/"
	eventually 10 fetches "$(newest)" http://other/
	eventually 10 fetches "$(newest)" "http://$(addresses | head -1)/"
}

test_a_further_block_reaches_the_outside() {
	mkdir "$WORK/outside"
	echo hello >"$WORK/outside/index.html"
	busybox httpd -f -p 192.168.65.1:8099 -h "$WORK/outside" -vv 2>"$WORK/visitors" &
	eventually 10 fetches "$(newest)" http://192.168.65.1:8099/
	kill $!
	grep "$FIRST" "$WORK/visitors"
}

test_the_blocks_outlast_a_restart_of_all_roles() {
	local pids
	addresses >"$WORK/before"
	pids=$(dcos-node status --json --state-dir "$WORK/state" | jq '.processes[] | select(.role | IN("master", "agent", "lb")).pid')
	# shellcheck disable=SC2086
	kill -KILL $pids
	sleep 7 # an agent looks for containers of another node's block every five seconds
	eventually 30 has_run many $((BLOCK + 3))
	addresses | diff "$WORK/before" -
	eventually 20 fetches g_other "http://$(addresses | tail -1)/"
}

run_tests
