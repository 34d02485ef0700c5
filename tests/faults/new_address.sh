#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node gets a new address while its containers run.
# alone: it boots two machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
e2e_before_end() { outside_end; }

fetches() { dcos compose exec -T "$1" python3 -c "import urllib.request as r; r.urlopen('$2', timeout=3)"; } # SERVICE URL

test_services_on_two_nodes_reach_each_other() {
	start_internet
	start_mirror
	rent s1
	rent s2
	echo s1 >"$WORK/terminal"
	on s1 dcos-node install server "${OWN_SERVICES[@]}"
	on s1 dcos-node install token agent |
		on s2 dcos-node install agent --masters "$(private_ip s1)" --join - --registry-mirror "http://$INTERNET:5000"
	type_in tee compose.yaml <<-END
		x-web: &web {image: "python:3.13-slim", command: python3 -m http.server, stop_signal: SIGINT}
		services:
		  near: {<<: *web, deploy: {placement: {constraints: ["node.hostname == 10.9.0.11"]}}}
		  far: {<<: *web, deploy: {placement: {constraints: ["node.hostname != 10.9.0.11"]}}}
	END
	dcos compose up -d
	eventually 10 fetches near http://far:8000
}

test_they_reach_each_other_and_the_outside_after_a_new_address() {
	near=$(dcos compose ps -q near)
	server_readdress s2 private 10.9.0.22
	on s2 sh -ec 'ip address flush eth1; ip address add 10.9.0.22/24 dev eth1'
	on s2 dcos-node install
	eventually 20 fetches near http://far:8000
	eventually 5 fetches far http://near:8000
	fetches far "http://$INTERNET:5000/v2/"
	[ "$(dcos compose ps -q near)" = "$near" ]
	all_is_well
}

run_tests
