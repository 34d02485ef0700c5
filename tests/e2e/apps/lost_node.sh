#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Instances are spread over agents. A machine that stops answering shows within seconds everywhere, its addresses leave names and
# virtual IPs, and its tasks run elsewhere, never twice.
needs_static=1
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode
e2e_cluster=1

on_agents() { [ "$(dcos task --json sise | jq -r '.[] | select(.state == "TASK_RUNNING").slave_id' | sort -u | wc -l)" = "$1" ]; }
runs() { dcos marathon app show sise | jq -e ".tasksRunning == $1"; }
# Holds an idle connection to the app's instance on the lost machine. The file NAME.ended tells that it has ended.
hold() { # APP NAME
	local port
	port=$(dcos marathon task list --json "$1" | jq -er ".[] | select(.host == \"$(cat "$WORK/lost.ip")\").ports[0]")
	bash -c 'exec 3<>"/dev/tcp/$0/$1" && touch "$2.open" && { cat <&3; touch "$2.ended"; }' \
		"$(cat "$WORK/lost.ip")" "$port" "$WORK/$2" >/dev/null 2>&1 &
	eventually 5 test -e "$WORK/$2.open"
}
export -f on_agents runs hold

# The master's disk is small, for the last case.
mkdir -p "$WORK/state/m1" && mount -t tmpfs -o size=300m tmpfs "$WORK/state/m1"

test_case 'four instances stand on all three agents, and explain says why' '
	start_cluster --agents 3 --public-agents 0 --role-flag master.replace-lost-after=12secs
	jq ".instances = 4" tests/data/example-service.json >"$WORK/app.json"
	dcos marathon app add --wait "$WORK/app.json"
	on_agents 3
	idle() {
		jq -n "{id: \"$1\", cmd: \"sleep 1000\", instances: 3, cpus: 0.01, mem: 32, unreachableStrategy: $2}" |
			dcos marathon app add --wait --steady 0
	}
	idle patient "{inactiveAfterSeconds: 300, expungeAfterSeconds: 600}"
	idle kept "\"disabled\""
	listens() {
		jq -n --arg python "import os, socket, time; s = socket.create_server((str(), int(os.environ[\"PORT0\"]))); time.sleep(1000)" \
			"{id: \"$1\", args: [\"python3\", \"-c\", \$python], instances: 3, cpus: 0.01, mem: 32, unreachableStrategy: $2,
				portDefinitions: [{}], healthChecks: [{protocol: \"TCP\", intervalSeconds: 60}]}" | dcos marathon app add --wait --steady 0
	}
	listens replaced "{inactiveAfterSeconds: 0, expungeAfterSeconds: 0}"
	listens awaited "\"disabled\""
	dcos explain sise >"$WORK/why"
	grep "fewest instances of the app" "$WORK/why"
'

# The first agent that has an instance; its cable is pulled.
test_case 'a lost machine shows, and its addresses go' '
	dcos task --json sise | jq -r ".[0].statuses[-1].container_status.network_infos[0].ip_addresses[0].ip_address" >"$WORK/lost.ip"
	dcos-node status --state-dir "$WORK/state" --json |
		jq -r ".processes[] | select(.ip == \"$(cat "$WORK/lost.ip")\" and .role == \"agent\").node" >"$WORK/lost"
	curl -sSN -m 60 -H "Accept: text/event-stream" "$(dcos config show core.dcos_url)/marathon/v2/events" >"$WORK/events" 2>&1 &
	listener=$!
	curl -sSN -m 60 "$(dcos config show core.dcos_url)/dcos/v1/live" >"$WORK/page" 2>&1 &
	page=$!
	eventually 10 grep -q event_stream_attached "$WORK/events"
	eventually 10 grep -q "\"state\":\"active\"" "$WORK/page"
	hold replaced to-replaced
	hold awaited to-awaited
	ip link set "dcos0-$(cat "$WORK/lost")" down
	eventually 5 not runs 4
	reported() {
		sed -n "s/^data: //p" "$WORK/events" |
			jq -es "any(.[]; .appId == \"/sise\" and .taskStatus == \"TASK_UNREACHABLE\" and .host == \"$(cat "$WORK/lost.ip")\")"
	}
	eventually 5 reported
	page_is_told() {
		sed -n "s/^data: //p" "$WORK/page" |
			jq -es "any(.. | objects; .state == \"lost\" and .ip == \"$(cat "$WORK/lost.ip")\")"
	}
	eventually 5 page_is_told
	kill "$listener" "$page"
	lacks_it() { "$@" >"$WORK/addresses" && not grep -F "$(cat "$WORK/lost.ip")" "$WORK/addresses"; }
	eventually 5 lacks_it dig +short @192.168.65.90 sise.marathon.mesos
	eventually 5 lacks_it curl -fsS -m 5 http://192.168.65.1:62080/v1/vips
	dcos marathon app list
	dcos task --json sise | jq -e "any(.[]; .state == \"TASK_UNREACHABLE\")"
	dcos task patient | grep "$(cat "$WORK/lost.ip") .* U "
	dcos explain sise >"$WORK/why"
	grep UNREACHABLE "$WORK/why"
	dcos node list >"$WORK/nodes"
	grep LOST "$WORK/nodes"
	dig +short @192.168.65.90 sise.marathon.mesos >"$WORK/names"
	cat "$WORK/names"
	not grep -F "$(cat "$WORK/lost.ip")" "$WORK/names"
	[ "$(wc -l <"$WORK/names")" = 2 ]
	for i in 1 2 3 4 5 6; do curl -fsS -m 2 http://11.53.9.139/endpoint0; done
'

test_case 'an update finishes without the lost machine, or names it' '
	dcos marathon task list patient | grep "False .* $(cat "$WORK/lost.ip") "
	dcos marathon app update --wait --steady 0 --timeout 30 patient mem=0.0625g
	dcos marathon app show patient | jq -e ".mem == 64"
	dcos marathon app update kept instances=2
	names_it() { dcos explain kept | grep "to end; machine $(cat "$WORK/lost.ip") does not answer"; }
	eventually 10 names_it
'

test_case 'idle connections end with an instance that is given up, and not before' '
	eventually 20 test -e "$WORK/to-replaced.ended"
	[ ! -e "$WORK/to-awaited.ended" ]
	dcos marathon app remove awaited
	eventually 10 test -e "$WORK/to-awaited.ended"
	dcos marathon app remove replaced
'

test_case 'its tasks run elsewhere, and once it is back they are not doubled' '
	eventually 20 runs 4
	on_agents 2
	ip link set "dcos0-$(cat "$WORK/lost")" up
	back() { not eval "dcos node list | grep LOST"; }
	eventually 15 back
	once() { [ "$(pgrep -xc simpleservice)" = 4 ] && runs 4; }
	eventually 10 once
	five_sleep() { [ "$(pgrep -xc -f "sleep 1000")" = 5 ]; }
	eventually 20 five_sleep
'
test_case 'nothing moves by itself; a rebalance evens it out' '
	dcos marathon app rebalance
	eventually 20 on_agents 3
	eventually 10 runs 4
'

test_case 'when all machines are silent, none is lost, and the lists say so' '
	ip link set dcos0-a3 down
	ip link set dcos0-a1 down
	ip link set dcos0-a2 down
	told() { dcos marathon app list 2>&1 | grep "sise.* more than a third of the agents"; }
	eventually 15 told
	suspects() { [ "$(dcos node list | grep -c SUSPECT)" = "$1" ]; }
	eventually 5 suspects 3
	runs 4
	ip link set dcos0-a3 up
	lost() { [ "$(dcos node list | grep -c LOST)" = 2 ]; }      # with one that answers, the others count as lost
	eventually 15 lost
	ip link set dcos0-a1 up
	ip link set dcos0-a2 up
	all_active() { [ "$(dcos node list | grep -c "agent .* ACTIVE")" = 3 ]; }
	eventually 30 all_active
	eventually 10 not told
'

test_case 'a master with a full disk shows in status, the list of nodes and explanations' '
	dd if=/dev/zero of="$WORK/state/m1/filler" bs=1M 2>/dev/null || true
	head -c 900000 /dev/zero >"$WORK/large"
	changes_nothing() {
		curl -sS -m 1 -o /dev/null -X PUT --data-binary "@$WORK/large" "http://192.168.65.90:5050/kv/v1/keys/large$((RANDOM % 50))" || true
		dcos-node status --state-dir "$WORK/state" | grep "cannot make changes"
	}
	eventually 30 changes_nothing
	dcos node list >"$WORK/nodes"
	grep "READ ONLY" "$WORK/nodes"
	dcos explain sise >"$WORK/why"
	grep "masters cannot make changes" "$WORK/why"
	rm "$WORK/state/m1/filler"
	fine() { not eval "dcos-node status --state-dir \"$WORK/state\" | grep \"cannot make changes\""; }
	eventually 20 fine
'

test_case 'a change of permissions counts on all nodes' '
	dcos security enable strict >/dev/null
	dcos security org users create --password secret-bob bob
	python3 tests/data/permissions.py 192.168.65.90 192.168.65.111 192.168.65.112 192.168.65.113
'
umount -l "$WORK/state/m1"
