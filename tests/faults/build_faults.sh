#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On three installed servers, the leader and then the builder's server lose power during a build.
# alone: it boots three machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/lib/builder.sh
. tests/production/outside.sh
. tests/production/team.sh
e2e_before_end() { outside_end; }

# The step waits until the world outside has a file of that name.
begin_build() { # GATE
	printf 'FROM scratch\nCOPY root /\nRUN echo %s && until wget -qO /gate http://gate.example.com:8000/%s; do sleep 1; done\nCMD ["sleep", "100000"]\n' \
		"$1" "$1" | type_in tee Dockerfile
	dcos compose up -d --build --builder cluster >"$WORK/said" 2>&1 &
	eventually 30 build_has_said "$1" || { cat "$WORK/said" && false; }
}

finish_build() { # GATE
	echo "$1" >"$WORK/gates/$1"
	wait $! || { cat "$WORK/said" && false; }
	[ "$(dcos compose exec web cat /gate </dev/null)" = "$1" ]
}

other_than() { printf 's%s\n' 1 2 3 | grep -vx -e "$1" -e "${2:-}" | sed -n 1p; }

test_three_servers_are_installed() {
	start_internet
	mkdir "$WORK/gates" "$WORK/shop"
	echo "$INTERNET gate.example.com" >"$WORK/hosts"
	kill -HUP "$(<"$WORK/names.pid")"
	daemon gates busybox httpd -f -p "$INTERNET:8000" -h "$WORK/gates"
	builder_image "$WORK/images"
	builder_root "$WORK/shop/root"
	echo 'services: {web: {build: ., init: true}}' >"$WORK/shop/compose.yaml"
	for host in s1 s2 s3; do
		server $host
		put $host "$WORK"/{shop,images,pebble.pem}
		on $host mv images /srv
	done
	on s1 dcos-node install server "${OWN_SERVICES[@]}" --role-flag agent.image-dir=/srv/images
	for host in s2 s3; do
		on s1 dcos-node install token server |
			on $host dcos-node install server --masters "$(private_ip s1)" --join - "${OWN_SERVICES[@]}" --role-flag agent.image-dir=/srv/images
	done
	echo s1 >"$WORK/terminal"
}

test_a_build_goes_on_when_the_leader_loses_power() {
	local first builder
	first=$(leader) builder=$(other_than "$first")
	other_than "$first" "$builder" >"$WORK/terminal"
	dcos compose builds settings nodes="$(private_ip "$builder")"
	begin_build one
	server_cut "$first"
	finish_build one
	dcos compose builds --json | jq -e 'map(.state) == ["succeeded"]'
	build_has_said one
	server_switch_on "$first"
	eventually 30 on "$first" dcos node list
}

test_a_build_begins_again_when_its_server_loses_power() {
	local builder
	dcos compose builds settings nodes=
	begin_build two
	grep 'Using cache' "$WORK/said"
	builder=$(newest_build .node | tr -d '"' | server_at)
	server_cut "$builder"
	finish_build two
	dcos compose builds --json | jq -e 'map(.state) == ["succeeded", "failed", "succeeded"] and .[1].node != .[2].node'
	dcos compose builds log 2 | grep -x two
}

run_tests
