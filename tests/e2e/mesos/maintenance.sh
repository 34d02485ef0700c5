#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Machines that go for maintenance and come back; agents that operators drain, deactivate and give up; what ended survives the master.
. tests/lib/e2e.sh

agents_active() { expect 200 GET /mesos/slaves && json "[.slaves[] | select(.active)] | length == $1"; }
# Where the tasks of the app run, a line each.
hosts() { expect 200 GET /service/marathon/v2/apps/web/tasks && jq -r '.tasks[] | select(.state == "TASK_RUNNING") | .host' <"$WORK/body"; }
all_away_from() { [ "$(hosts | wc -l)" = 3 ] && [ "$(hosts | grep -cx "$1")" = 0 ]; }
master_pid() { dcos-node status --json --state-dir "$WORK/state" | jq -r '.processes[] | select(.role == "master") | .pid'; }

test_case 'an app on two agents' '
	start_cluster --agents 2 --public-agents 0 --role-flag master.zookeeper-tls-port=2281
	echo "{\"id\": \"/web\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.01, \"mem\": 32, \"instances\": 3}" | dcos marathon app add
	eventually 20 all_away_from nowhere
	hosts | head -n 1 >"$WORK/host"
'
e2e_cluster=1
# shellcheck disable=SC2034
host=$(cat "$WORK/host")

test_case 'a window is scheduled, and one without sense refused' '
	window="{\"windows\": [{\"machine_ids\": [{\"hostname\": \"$host\"}], \"unavailability\": {\"start\": {\"nanoseconds\": 1900000000000000000}}}]}"
	expect 400 POST /mesos/machine/down "[{\"hostname\": \"$host\"}]"
	expect 200 POST /mesos/maintenance/schedule "$window"
	expect 200 GET /mesos/maintenance/schedule
	json ".windows[0].machine_ids[0].hostname == \"$host\""
	expect 200 GET /mesos/maintenance/status
	json ".draining_machines[0].id.hostname == \"$host\""
	asked() { expect 200 POST /mesos/api/v1 "{\"type\": \"GET_FRAMEWORKS\"}" &&
		json ".get_frameworks.frameworks[0].inverse_offers | length == 1 and .[0].unavailability.start.nanoseconds == 1900000000000000000"; }
	eventually 5 asked
	expect 400 POST /mesos/maintenance/schedule "{\"windows\": [{\"unavailability\": {\"start\": {\"nanoseconds\": 1}}}]}"
	grep -q "List of machines in the maintenance window is empty" "$WORK/body"
'

test_case 'a machine that goes down loses its tasks to the other, and has its agent back when it is up' '
	expect 200 POST /mesos/machine/down "[{\"hostname\": \"$host\"}]"
	eventually 20 all_away_from "$host"
	agents_active 1
	expect 200 GET /mesos/maintenance/status
	json ".down_machines[0].hostname == \"$host\""
	expect 400 POST /mesos/maintenance/schedule "{}"
	expect 200 POST /mesos/machine/up "[{\"hostname\": \"$host\"}]"
	eventually 30 agents_active 2
	expect 200 GET /mesos/maintenance/schedule
	json "(.windows // []) == []"
'

agent_id() { expect 200 GET /mesos/slaves && jq -r ".slaves[] | select(.hostname == \"$1\") | .id" <"$WORK/body"; }
node_status() { dcos node list --json | jq -r ".[] | select(.hostname == \"$1\") | .status"; }

test_case 'an agent is drained, and has tasks again when it is reactivated' '
	host=$(hosts | head -n 1)
	id=$(agent_id "$host")
	dcos node drain "$id" --max-grace-period 1s --wait
	[ "$(node_status "$host")" = DRAINED ]
	eventually 20 all_away_from "$host"
	dcos node reactivate "$id"
	[ "$(node_status "$host")" = ACTIVE ]
	dcos node reactivate "$id" | grep "active already"
'

test_case 'a deactivated agent keeps its tasks and gets no more' '
	host=$(hosts | head -n 1)
	id=$(agent_id "$host")
	before=$(hosts | grep -cx "$host")
	dcos node deactivate "$id"
	[ "$(node_status "$host")" = DEACTIVATED ]
	dcos marathon app update web instances=6
	six() { [ "$(hosts | wc -l)" = 6 ] && [ "$(hosts | grep -cx "$host")" = "$before" ]; }
	eventually 20 six
	eventually 10 dcos marathon app update web instances=3
	dcos node reactivate "$id"
'

test_case 'an agent that GROUP_BY ruled out is used again once another has caught up' '
	host=$(hosts | head -n 1)
	id=$(agent_id "$host")
	dcos node deactivate "$id"
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/even\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.01, \"mem\": 32,
		\"instances\": 4, \"constraints\": [[\"hostname\", \"GROUP_BY\", \"2\"]]}"
	declined() { expect 200 GET /service/marathon/v2/queue && json ".queue[] | select(.app.id == \"/even\") |
		.count == 3 and .processedOffersSummary.unusedOffersCount >= 2"; }
	eventually 20 declined
	dcos node reactivate "$id"
	even() { expect 200 GET /service/marathon/v2/apps/even/tasks && json "[.tasks | group_by(.host)[] | length] == [2, 2]"; }
	eventually 20 even
	expect 200 DELETE "/service/marathon/v2/apps/even?force=true"
'

test_case 'tasks that ended are still known after the only master was killed' '
	completed() { expect 200 GET /mesos/state && jq -S "[.frameworks[].completed_tasks[] | {id, state, statuses: [.statuses[].state]}] | sort" <"$WORK/body"; }
	completed >"$WORK/before"
	jq -e "length > 0" <"$WORK/before"
	# Nothing waits for the history to be stored, but a later write is stored after it.
	expect 201 POST /service/marathon/v2/apps "{\"id\": \"/later\", \"cmd\": \"true\", \"instances\": 0}"
	pid=$(master_pid)
	kill -9 "$pid"
	again() { completed >"$WORK/after" && jq -e -n --slurpfile b "$WORK/before" --slurpfile a "$WORK/after" "(\$b[0] - \$a[0]) == []"; }
	eventually 30 again
'

test_case 'an agent that is given up never comes back' '
	eventually 30 agents_active 2
	eventually 20 all_away_from nowhere
	host=$(hosts | head -n 1)
	id=$(agent_id "$host")
	for _ in 1 2 3 4 5; do dcos-node master members --state-dir "$WORK/state/m1"; done     # connections that are over
	pid=$(master_pid)
	dcos node decommission --yes "$id"
	eventually 60 all_away_from "$host"
	agents_active 1
	dcos node decommission --yes "$id"
	[ "$(master_pid)" = "$pid" ]
	echo "a$((${host##*.} - 110))" >"$WORK/removed"
'

zookeeper_answers() {                        # NODE: a client with its certificate gets a session
	python3 - "$WORK/state/$1/identity" <<-END
		import socket, ssl, struct, sys
		tls = ssl.create_default_context(cafile=sys.argv[1] + "/ca.pem")
		tls.load_cert_chain(sys.argv[1] + "/cert.pem", sys.argv[1] + "/key.pem")
		peer = tls.wrap_socket(socket.create_connection(("192.168.65.90", 2281), 60), server_hostname="192.168.65.90")
		peer.sendall(struct.pack(">iiqiqi16x", 44, 0, 0, 4000, 0, 16))
		sys.exit(not peer.recv(4096))
	END
}

test_case 'its certificate is no login for ZooKeeper' '
	removed=$(cat "$WORK/removed")
	eventually 10 zookeeper_answers "a$((3 - ${removed#a}))"
	not zookeeper_answers "$removed"
	eventually 10 grep "ZooKeeper client refused.*was removed" "$WORK/state/m1/master.log"
'

test_case 'its machine stays out with its old certificate, also without the agent id, and comes back with a token' '
	node=$(cat "$WORK/removed")
	pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq -r ".processes[] | select(.role == \"agent\" and .node == \"$node\") | .pid // 0"; }
	restart() { pid=$(pid_of); [ "$pid" -eq 0 ] || kill -9 "$pid" || true; }     # 0, or ended meanwhile: it is about to be started
	mv "$WORK/state/$node/checkpoint" "$WORK/old-checkpoint"
	restart
	eventually 30 grep "node/$node was removed from the cluster" "$WORK/state/m1/master.log"
	agents_active 1
	mv "$WORK/state/$node/identity" "$WORK/old-identity"        # in one step: its roles keep writing there
	restart
	eventually 60 agents_active 2
'
