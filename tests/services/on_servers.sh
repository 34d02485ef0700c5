#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# NATS, VictoriaLogs and Prometheus in a project on three installed servers with ufw, in strict mode.
# alone: it boots three machines
# shellcheck disable=SC2016  # the client's shell expands these
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/services/lib.sh
servers_start
e2e_before_end() {
	tail -n 300 "$SERVERS"/s?/var/lib/mesos/slave/slaves/*/frameworks/*/executors/*/runs/latest/stderr >"$WORK/tasks.log"
	servers_end
}
LOCAL=(--upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000" --acme-directory "https://$INTERNET:14000/dir"
	--role-flag agent.image-dir=/root)

dcos() { on s1 timeout 400 dcos "$@"; }
has_three_voters() { [ "$(on s1 dcos-node master members | grep -cE 'voter +(leader|follower)')" = 3 ]; }
queue() { dcos task exec /shop/client node -e "$(<tests/services/queue.cjs)" "$@"; }
has_orders() { queue read | diff - <(seq "$1"); }
is_replicated() { queue members | jq -e '[.replicas[].current] == [true, true]'; }
queue_volumes() { dcos volume list --json | jq -r --arg state "${1:-READY}" '.[] | select(.name == "/shop/queue:data" and .state == $state).id'; }
logs() { client 'curl -sSf -m 20 "${LOGS_URL}select/logsql/query" --data-urlencode "query=$0"' "$1" | jq -se "$2"; } # QUERY FILTER
say() { client 'echo "$0" >>said' "$1"; }
metrics() { client 'curl -sSf -m 20 "${METRICS_URL}api/v1/query" --data-urlencode "query=$0"' "$1" | jq -e ".data.result | $2"; }

test_prometheus_scrapes_a_single_server_and_a_service() {
	for host in s1 s2 s3; do
		server $host
		put $host "$IMAGES"/{client,nats,prometheus,victorialogs}.tar
	done
	on s1 dcos-node install server "${LOCAL[@]}"
	install_as metrics prometheus
	start_client 'METRICS_URL: metrics'
	eventually 15 metrics cpu_usage_idle 'length == 1'
	eventually 15 metrics orders_total '.[0].value[1] == "7"'
}

test_a_server_with_a_packages_volume_is_no_public_agent() {
	dcos package install --yes marathon-lb | grep 'has an edge already'
}

test_a_queue_of_one_member_keeps_its_messages_over_a_restart() {
	install_as single nats '{"nats": {"members": 1}}'
	start_client 'QUEUE_URL: single'
	eventually 20 queue create 1
	queue send 1 10
	dcos marathon app restart --wait /shop/single
	eventually 20 has_orders 10
	dcos package uninstall --yes --wait --app-id /shop/single nats
}

test_a_service_finds_packages_by_short_names_and_needs_their_passwords() {
	for host in s2 s3; do
		on s1 dcos-node install token server | on $host dcos-node install server --masters "$(private_ip s1)" --join - "${LOCAL[@]}"
	done
	eventually 10 has_three_voters
	dcos backup schedule --store s1:/var/backups/dcos --passphrase-file passphrase
	dcos security secrets create --value '1e "b\c" $@' shop/queue/password
	install_as queue nats
	install_as logs victorialogs '{"victorialogs": {"cluster_logs": true}}'
	start_client 'QUEUE_URL: queue, LOGS_URL: logs, METRICS_URL: metrics' "s1|$(private_ip s1)"
	needs_login http://logs:9428/select/logsql/query
	needs_login http://metrics:9090/api/v1/targets
	client 'exec 3<>/dev/tcp/queue/4222; printf "CONNECT {}\r\n" >&3; cat <&3' | grep 'Authorization Violation'
}

test_a_service_cannot_add_lines_by_syslog() {
	local address
	address=$(dcos marathon app show /shop/logs | jq -r '.tasks[0].ipAddresses[0].ipAddress')
	on s1 bash -c ": >/dev/tcp/$address/5514"
	needs_login "http://$address:9428/select/logsql/query"
	not client "timeout 2 bash -c ': >/dev/tcp/$address/5514'"
}

test_the_lines_of_a_task_arrive_also_from_a_time_without_the_collector() {
	say 'order 4711 failed'
	eventually 20 logs 'app_name:shop_client "order 4711"' '.[0]._msg == "order 4711 failed"'
	dcos marathon app stop --wait /shop/logs
	say meanwhile
	dcos marathon app start --wait /shop/logs
	eventually 20 logs 'app_name:shop_client meanwhile' 'length > 0'
}

test_prometheus_draws_the_nodes_and_the_apps() {
	local address login
	eventually 30 metrics 'count by (instance) (cpu_usage_idle)' 'length == 3'
	eventually 30 metrics 'rate(cpus_user_time_secs{task_name=~".*queue.*"}[2m] offset 15s)' 'length == 3'
	address=$(dcos marathon app show /shop/metrics | jq -r '.tasks[0] | "\(.host):\(.ports[0])"')
	login=admin:$(dcos security secrets get shop/metrics/password)
	nsenter --net --target "$(<"$SERVERS/s1.init")" python3 tests/lib/browser.py "http://$login@$address/consoles/index.html" size:1200x1100 \
		'wait:document.querySelectorAll("section:has(path + text ~ path):has(li)").length === 5' "shot:$WORK/graphs.png"
}

test_confirmed_messages_survive_the_loss_of_a_server() {
	eventually 20 queue create
	eventually 20 queue send 1 100
	server_cut s2
	eventually 30 has_orders 100
	eventually 30 queue send 101 200
	server s2
	eventually 60 is_replicated
	eventually 30 has_three_voters
	server_cut s3 # the member that came back is now needed
	eventually 30 queue send 201 300
	eventually 30 has_orders 300
	server s3
	eventually 60 is_replicated
}

test_an_update_of_the_queue_keeps_its_messages() {
	dcos package update --app-id /shop/queue --options '{"nats": {"image": "docker.io/library/'"$(dcos marathon app show /shop/queue | jq -r .container.docker.image)"'"}}' nats
	eventually 60 is_healthy queue
	eventually 30 has_orders 300
}

test_each_node_has_sent_lines_of_tasks_and_of_components() {
	eventually 20 logs 'app_name:shop_queue msg_id:stderr | uniq by (hostname)' 'length == 3'
	eventually 20 logs 'app_name:agent msg_id:log | uniq by (hostname)' 'length == 3'
}

test_logs_and_metrics_are_restored_from_a_backup() {
	local saved
	for package in queue logs metrics; do eventually 60 is_healthy $package; done
	eventually 30 metrics 'up == 1' 'length > 3'
	saved=$(date +%s)
	dcos backup create
	eventually 20 queue send 301 310
	say afterwards
	eventually 20 logs 'app_name:shop_client afterwards' 'length > 0'
	dcos task exec /shop/metrics rm -r /prometheus/wal /prometheus/chunks_head
	for package in logs metrics; do dcos backup restore --yes /shop/$package; done
	eventually 30 logs 'app_name:shop_client (4711 or afterwards)' 'map(._msg) | unique == ["order 4711 failed"]'
	eventually 30 metrics "up @ $saved" 'length > 3'
}

test_one_member_from_the_backup_catches_up() {
	dcos backup restore --yes "$(queue_volumes | sed -n 1p)"
	eventually 20 queue send 311 320
	eventually 30 is_replicated
	eventually 30 is_healthy queue
	eventually 30 has_orders 320
}

test_the_whole_queue_is_restored_while_it_is_stopped() {
	dcos marathon app stop --wait /shop/queue
	for volume in $(queue_volumes); do dcos backup restore --yes "$volume"; done
	dcos marathon app start --wait /shop/queue 3
	eventually 30 has_orders 300
	eventually 30 queue send 301 302
}

test_an_empty_member_takes_the_place_of_one_that_is_forgotten() {
	lost_volume() { queue_volumes UNREACHABLE | grep .; }
	eventually 20 queue create
	eventually 20 queue send 401 410
	eventually 20 queue read >"$WORK/orders"
	server_cut s3
	dcos volume remove --yes "$(eventually 30 lost_volume)"
	server s3
	eventually 60 is_healthy queue
	is_whole() { is_replicated || { queue forget && false; }; }
	eventually 20 not is_replicated
	eventually 80 is_whole # NATS takes minutes to call a member offline
	eventually 20 queue read | diff - "$WORK/orders"
}

run_tests
