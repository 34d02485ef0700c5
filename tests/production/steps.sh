# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The steps of year.sh. Each ends with a healthy cluster, so that any other can follow.

start_stranger_task() {
	jq -n --rawfile program tests/production/stranger.py '{id: "/guest", cpus: 0.1, mem: 128, container: {docker: {image: "python:3.13-slim"}},
		args: ["python3", "-c", $program, "http://\(env.INTERNET):9099/stranger"]}' | dcos marathon app add
	eventually 20 grep -m1 "stranger's task" "$WORK/observers.log"
}

step_install() {
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install 'Start the database' 'Start the shop'
	eventually 10 shop /
	touch "$WORK/open"
	dcos task exec shop/db psql -U postgres -c "CREATE TABLE pictures AS SELECT n, repeat(md5(n::text), 60) FROM generate_series(1, 100000) n"
	start_stranger_task
	nothing_failed
	[ "$(certificates_ordered)" = 1 ]
}

database_was_shut_down_cleanly() {
	dcos task log --lines 1000 shop/db stderr >"$WORK/database.log"
	grep 'database system was shut down at' "$WORK/database.log"
	not grep 'not properly shut down' "$WORK/database.log"
}

step_reboot() {
	on s1 systemctl enable --now docker
	nothing_failed
	server_reboot s1
	outage_is_over
	all_is_well
	database_was_shut_down_cleanly
	[ "$(certificates_ordered)" = 1 ]
}

step_grow() {
	add_server s2
	add_server s3
	edit_web '.instances = 2'
	dcos apply -f services --wait
	all_is_well
	nothing_failed
	[ "$(certificates_ordered)" = 1 ]
}

step_release() {
	follow_tutorial 'Ship a version'
	shop / | grep 'version 2'
	nothing_failed
}

fails_twice() { # CAUSE COMMAND...
	for _ in first repeated; do
		not "${@:2}" >"$WORK/said" 2>&1
		cat "$WORK/said"
		grep -Eiq "$1" "$WORK/said"
	done
}

ship_bad() { # CHANGE CAUSE
	type_in sh -c 'jq "$0" services/web.json >bad.json' "$1"
	fails_twice "$2" dcos apply -f bad.json --name services --wait
	dcos marathon app rollback /shop/web --wait
}

step_bad_releases() {
	local before
	before=$(web_tasks)
	ship_bad '.args = ["python3", "/wbe.py"]' 'No such file'
	ship_bad '.env.BIND = "127.0.0.1"' 'loopback|127.0.0.1'
	ship_bad '.container.docker.image += "7"' 'app:17'
	fails_twice 'Name or service not known' dcos job run shop.migrate --wait --env PGHOST=nowhere.example
	dcos job run shop.migrate --wait
	[ "$(web_tasks)" = "$before" ]
	all_is_well
	nothing_failed
}

boot_id() { on "$1" cat /proc/sys/kernel/random/boot_id; }

reboot_in_order() { # SERVER
	local before
	leave "$1"
	before=$(boot_id "$1")
	dcos node reboot "$(private_ip "$1")" --yes --wait
	[ "$(boot_id "$1")" != "$before" ]
	apps_are_whole
}

step_drain() {
	local host database
	database=$(server_of /shop/db)
	for host in $(others "$database"); do reboot_in_order "$host"; done
	nothing_failed
	reboot_in_order "$database"
	no_request_failed
	database_was_shut_down_cleanly
	pager_is_silent
}

step_upgrade() {
	local host before
	before=$(web_tasks)
	cat "$E2E_BIN" - <<<next >"$WORK/next"
	chmod +x "$WORK/next"
	for host in $(servers); do
		put "$host" "$WORK/next"
		on "$host" dcos-node upgrade next
		on "$host" cmp next /opt/mesosphere/bin/dcos-node
	done
	for host in $(servers); do
		on "$host" dcos-node upgrade --revert
		on "$host" cmp - /opt/mesosphere/bin/dcos-node <"$E2E_BIN"
	done
	[ "$(web_tasks)" = "$before" ]
	nothing_failed
	pager_is_silent
}

step_power() {
	local host start
	host=$(web_server_without_database)
	leave "$host"
	start=$EPOCHSECONDS
	server_cut "$host"
	eventually 30 web_runs_without "$host"
	time_is 'tasks replaced' $((EPOCHSECONDS - start)) 90
	time_is 'requests failed' "$(seen visitor "(map(select(.error).start) | max // $start) - $start | floor")" 5
	start=$EPOCHSECONDS
	server "$host"
	all_is_well
	shop_works
	none_failed 'visitor|download|buyer' ".start > $start"
}

web_server_without_database() {
	dcos marathon task list --json /shop/web | jq -r '.[].host' | grep -vx "$(private_ip "$(server_of /shop/db)")" | server_at
}

web_runs_without() { # SERVER
	dcos marathon task list --json /shop/web |
		jq -e --arg gone "$(private_ip "$1")" 'map(select(.host != $gone and .healthCheckResults[0].alive)) | length == 2'
}
