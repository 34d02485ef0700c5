#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The shop runs on machines that release 8d0dbe67 ($RELEASED) has installed. They are upgraded, rebooted and reverted under the observers of year.sh.
# s1 is the master, s2 and s3 are agents, s4 and s5 public agents.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/steps.sh

install_old() { # SERVER WORD...
	SERVER_BIN=$RELEASED rent "$1"
	on "$1" sh -ec 'ufw allow from 10.9.0.0/24; ufw allow in on ucr-br0; ufw default allow routed'
	on "$1" dcos-node install "${@:2}" --ip "$(private_ip "$1")"
}

join_old() { # SERVER FLAG...
	on s1 dcos-node install token agent >"$WORK/token"
	install_old "$1" agent --masters "$(private_ip s1)" --join - --role-flag "agent.registry-mirror=http://$INTERNET:5000" "${@:2}" <"$WORK/token"
}

# A task keeps the release's supervisor, which drops unsent bytes with the container. So this shop waits until its client closes.
close_lingeringly() {
	type_in sed -i '/await writer.drain()/a\        writer.write_eof()\n        await asyncio.wait_for(reader.read(), 30)' app/web.py
}

start_shop_without_compose() {
	tar -cC tests/production/released_shop . | type_in tar -x
	dcos security secrets create shop/db-password --value made-up
	dcos security secrets create shop/settings --text-file settings.json
	dcos package install postgresql --options database.json --yes --wait
	type_in dcos-node image build --from python:3.13-slim -t master.mesos:5000/shop/app:1 app
	type_in dcos-node image push master.mesos:5000/shop/app:1
	dcos job add jobs/migrate.json
	dcos job add jobs/report.json
	dcos job run shop.migrate --wait
	dcos apply -f services --wait
}

step_install_the_release() {
	local host
	echo s1 >"$WORK/terminal"
	install_old s1 master
	for host in s2 s3; do join_old $host; done
	for host in s4 s5; do
		join_old $host --public
		on $host ufw allow 80,443/tcp
	done
	site_points_to s4 s5
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$SITE" -addext "subjectAltName=DNS:$SITE" \
		-keyout "$WORK/site.key" -out "$WORK/authority.pem"
	cat "$WORK/site.key" "$WORK/authority.pem" | jq -Rs '{"marathon-lb": {instances: 2, "ssl-cert": .}}' >"$WORK/edge.json"
	put s1 "$WORK/edge.json"
	dcos package install marathon-lb --options /root/edge.json --yes
	close_lingeringly
	start_shop_without_compose
	eventually 30 apps_are_whole
	for host in s4 s5; do eventually 10 serves_the_site $host; done
	touch "$WORK/open"
	nothing_failed
}

step_upgrade_to_this_build() {
	local host before
	before=$(web_tasks)
	for host in s1 s2 s3 s4 s5; do
		put $host "$E2E_BIN"
		on $host dcos-node upgrade ./dcos-node
		on $host cmp dcos-node /opt/mesosphere/bin/dcos-node
	done
	[ "$(web_tasks)" = "$before" ]
	nothing_failed
}

step_reboot_the_database() {
	reboot_in_order "$(server_of /shop/db)"
	no_request_failed
	database_was_shut_down_cleanly
}

step_revert() {
	local host before
	before=$(web_tasks)
	for host in s5 s4 s3 s2 s1; do
		on $host dcos-node upgrade --revert
		on $host cmp - /opt/mesosphere/bin/dcos-node <"$RELEASED"
	done
	eventually 10 apps_are_whole
	[ "$(web_tasks)" = "$before" ]
	dcos marathon app restart --wait /shop/worker
	nothing_failed
}

step_upgrade_again() {
	step_upgrade_to_this_build
	dcos alert add "http://$INTERNET:9099/pager"
}

has_booted_since() { sleep 1; boot_id "$1" | grep -vx "$2"; }

# The terminal is on the master, and ends with it.
step_reboot_the_rest() {
	local host before hosts addresses=()
	hosts=$(printf 's%s\n' 1 2 3 4 5 | grep -vx "$(server_of /shop/db)")
	for host in $hosts; do
		addresses+=("$(private_ip "$host")")
		before[${host#s}]=$(boot_id "$host")
	done
	dcos node reboot "${addresses[@]}" --yes
	for host in $hosts; do eventually 100 has_booted_since "$host" "${before[${host#s}]}"; done
	eventually 30 apps_are_whole
	dcos node reboot status --wait
	# The shop has left one of its two agents, and instances do not move back by themselves.
	eventually 30 pager_has 'site-on-one-node /shop/web'
	dcos node rebalance /shop/web
	eventually 30 all_alerts_have_ended
	eventually 30 apps_are_whole
	nothing_failed
	alerts | not grep -P '^firing (?!site-on-one-node)'
}

test_case 'the outside world' outside_start
for each in install_the_release upgrade_to_this_build reboot_the_database revert upgrade_again reboot_the_rest; do
	[ "$e2e_failed" != 0 ] || step "$each"
done
outside_end
