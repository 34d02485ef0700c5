#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A site's instances stay on different servers, and a calm receiver hears of a loss once.
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null

got=$WORK/got
mkdir -p "$got"
e2e_cluster=1
start_cluster --agents 3 --public-agents 0 >/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py 192.168.65.1 "$got" 2>/dev/null &
receivers=$!
e2e_before_end() { kill $receivers; }

agents=(192.168.65.111 192.168.65.112 192.168.65.113)
site() { add_app "$1" "{instances: $2, labels: {HAPROXY_GROUP: \"external\", HAPROXY_0_VHOST: \"site.example\"}}"; }
hosts() { dcos marathon task list --json "$1" | jq -r '.[] | select(.state == "TASK_RUNNING").host' | sort; }
runs() { [ "$(hosts "$1" | wc -l) $(hosts "$1" | uniq | wc -l)" = "$2 $3" ]; } # APP INSTANCES SERVERS
has_left() { hosts "$1" | grep -vx "$2"; }

test_after_a_common_reboot_the_first_server_gets_only_one_instance() {
	site /web 2
	runs /web 2 2
	first=$(hosts /web | head -1) # another server would get nothing until both instances are given up
	for agent in "${agents[@]}"; do
		dcos-node down --state-dir "$WORK/state" --node "$(short_name "$agent")" &
		stopping+=($!)
	done
	wait "${stopping[@]}"
	dcos-node down --state-dir "$WORK/state" --node m1
	dcos-node up --detach --state-dir "$WORK/state" --node m1
	node_up "$first"
	eventually 20 runs /web 1 1
	for agent in "${agents[@]}"; do [ "$agent" = "$first" ] || node_up "$agent"; done
	eventually 60 runs /web 2 2
}

test_a_crowded_site_is_spread_only_with_the_safeguard() {
	for agent in "${agents[@]:1}"; do dcos node drain --wait "$agent"; done
	eventually 30 runs /web 2 1
	for agent in "${agents[@]:1}"; do dcos node reactivate "$agent"; done
	eventually 60 has_problem site-on-one-node
	runs /web 2 1
	dcos safeguards on rebalancing --yes
	eventually 60 runs /web 2 2
}

test_a_site_does_not_wait_for_its_last_instance_and_the_loss_is_one_warning() {
	dcos alert add --calm --name calm http://192.168.65.1:8900/calm
	dcos alert add --name plain http://192.168.65.1:8900/plain
	site /lone 1
	lost=$(hosts /lone)
	cut_off "$lost"
	began=$SECONDS
	eventually 50 has_left /lone "$lost"
	echo "the site was back after $((SECONDS - began)) s"
	eventually 120 grep server-trouble "$got/calm"
	grep node-lost "$got/plain" | grep critical
	reconnect "$lost"
	eventually 90 grep resolved "$got/calm"
	[ "$(wc -l <"$got/calm")" = 2 ]
	not grep critical "$got/calm"
	runs /lone 1 1
}

run_tests
