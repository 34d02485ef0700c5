#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# dist/docs/roles.md on three bare servers: one command on each.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/lib/builder.sh
. tests/production/outside.sh
exec </dev/null
e2e_before_end() { outside_end; }

section() { awk -v title="## $1" '/^## / { here = $0 == title } /^```/ { inside = /bash/; next } here && inside' dist/docs/roles.md | grep .; }
has_started() { on "$1" grep 'The roles run until' "$2"; } # SERVER LOG
site_answers() { curl -fsS -m 3 -H 'Host: sise.example.com' "http://$(public_ip s3)/endpoint0"; }
start() { # SERVER COMMAND
	on "$1" rm -f roles.log
	on "$1" setsid -f sh -c "exec >roles.log 2>&1; $2; echo status \$?"
	eventually 50 has_started "$1" roles.log
	on "$1" cat roles.log
}

test_the_master_prints_a_password_and_the_command_of_the_agents() {
	start_internet
	start_empty_mirror
	echo "$INTERNET mirror.example.com" >"$WORK/hosts"
	kill -HUP "$(<"$WORK/names.pid")"
	for host in s1 s2 s3; do server $host; done
	on s1 bash -ec "$(section 'On the master' | sed 's,--firewall,& --registry-mirror http://mirror.example.com:5000,')"
	eventually 50 has_started s1 master.log
	on s1 cat master.log | tee "$WORK/printed"
	grep "Log in as 'admin'" "$WORK/printed"
	grep 'must admit .* all ports from 10.9.0.0/24' "$WORK/printed"
	not grep 'no public address' "$WORK/printed"
	on s1 test ! -e /etc/systemd/system/dcos.target
}

test_agents_join_by_that_command_and_the_printed_rules() {
	local command
	command=$(grep 'dcos-node agent' "$WORK/printed" | sed 's/setsid -f //') # `start` does that
	start s2 "${command/ --firewall/}"
	on s2 ufw status | not grep 10.9.0.0
	on s2 bash -eo pipefail -c 'grep "^  ufw " roles.log | sh -e'
	start s3 "$command --public"
}

test_the_workshop_runs() {
	on s1 timeout 200 bash -eux -c "$(section 'Run a service')"
	eventually 20 site_answers
}

test_an_image_is_pulled_from_the_mirror_by_name() {
	builder_root "$WORK/box"
	MESOS_DOCKER_STORE_DIR=$WORK/store dcos-node image build -t box:1 "$WORK/box"
	MESOS_DOCKER_STORE_DIR=$WORK/store dcos-node image save -o "$WORK/box.tar" box:1
	skopeo copy --quiet --dest-tls-verify=false "docker-archive:$WORK/box.tar" "docker://$INTERNET:5000/library/box:1"
	on s1 dcos compose -p box -f - up --wait <<<'services: {box: {image: "box:1", init: true, command: sleep 1000}}'
	on s1 dcos status
}

test_a_stranger_gets_in_at_no_port_without_a_firewall() {
	for host in s1 s2 s3; do
		on $host ufw disable
		stranger_finds_nothing $host
	done
}

test_a_side_role_is_started_again() {
	on s2 kill -KILL "$(on s2 dcos-node services --json | jq '.[] | select(.role == "dns").pid')"
	is_back() { on s2 dcos-node services --json | jq -e '.[] | select(.role == "dns") | .ready and .restarts == 1'; }
	eventually 10 is_back
}

test_a_signal_stops_all_roles_and_the_next_start_needs_no_flags() {
	refused 'already run' on s3 dcos-node agent --all-roles
	refused 'role-flag agent.FLAG' on s3 dcos-node agent --all-roles --attributes rack:1
	on s3 kill "$(on s3 pgrep -f '^dcos-node agent --all-roles')"
	eventually 10 on s3 grep -x 'status 0' roles.log
	not on s3 pgrep -f '^dcos-node (agent|dns|log|services) '
	on s3 getent hosts mirror.example.com
	start s3 'dcos-node agent --all-roles'
	eventually 20 site_answers
}

test_an_upgrade_keeps_the_command_running() {
	on s3 sh -ec 'cp /usr/local/bin/dcos-node next; echo >>next; dcos-node upgrade ./next'
	on s3 pgrep -f '^dcos-node agent --all-roles'
	on s3 test ! -e /etc/systemd/system/dcos.target
	site_answers
}

test_a_reboot_is_refused_and_a_power_cut_leaves_outside_names() {
	on s1 dcos node reboot --yes 10.9.0.13
	eventually 10 on s1 sh -c 'dcos status | grep "would not start at boot"'
	server_cut s3
	server s3
	on s3 getent hosts mirror.example.com
}

test_install_hands_the_roles_to_systemd() {
	on s1 dcos-node install master
	on s1 systemctl is-active dcos-mesos-master
	not on s1 pgrep -f '^dcos-node master --all-roles'
	on s1 dcos marathon app show sise
	refused 'start at boot' on s1 dcos-node master --all-roles
}

test_uninstall_ends_the_command() {
	on s2 dcos-node uninstall --purge --yes
	eventually 10 on s2 grep -x 'status 0' roles.log
}

run_tests
