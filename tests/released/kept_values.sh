#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server of the previous release ($RELEASED), in a cluster that is as old as the first releases. The upgrade stores the
# defaults that were in force as settings, and their remedies end them.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null
e2e_before_end() { servers_end; }

dcos() { on s1 dcos "$@"; }
blog() { on s1 sh -c 'cd blog && exec dcos compose "$@"' - "$@"; }
tasks() { dcos task --json | jq -c 'map(.id) | sort'; }
web() { dcos marathon app show /blog/web | jq -e "$1"; }
site_answers() { curl -fsS -m 5 -H 'Host: blog.example.com' "http://$(public_ip s1)/"; }
reaches_node() { blog exec -T web nc -w 2 "$(private_ip s1)" 5051; }
problems() { dcos status --json | jq -r '.[] | select(.severity != "notice") | "\(.code) \(.object)"' | sort; }
problems_are() { diff <(problems) <(printf '%s\n' "$@" | sort | sed '/^$/d'); }
user_of_new_task() {
	dcos marathon app add --wait >&2 <<<'{"id": "/who", "cmd": "id -un; exec sleep 1000", "cpus": 0.01}'
	dcos task log who
	dcos marathon app remove --wait /who >&2
}

# The first releases made random ids, so this copy of the release does that too.
make_release() {
	python3 - "$RELEASED" "$WORK/release" <<-'END'
		import sys
		program, with_level = open(sys.argv[1], "rb").read(), b"%c%03x-8dc0-5dc0\0"
		assert program.count(with_level) == 1
		open(sys.argv[2], "wb").write(program.replace(with_level, b"4c1d-9e55-0a6b\0\0\0"))
	END
	chmod +x "$WORK/release"
}

make_blog() {
	local applet
	mkdir -p "$WORK"/box/{bin,www} "$WORK/blog"
	cp /bin/busybox "$WORK/box/bin"
	for applet in sh httpd nc; do ln -s busybox "$WORK/box/bin/$applet"; done
	echo page >"$WORK/box/www/index.html"
	printf '%s\n' 'FROM master.mesos:5000/box:1' 'EXPOSE 3000' >"$WORK/blog/Dockerfile"
	cat >"$WORK/blog/compose.yaml" <<-'END'
		services:
		  web:
		    image: master.mesos:5000/box:1
		    command: httpd -f -h /www
		    init: true
		    restart: always
		    environment: [WORD]
		    x-dcos: {domain: blog.example.com, edge: {ACME: false}}
	END
	printf '%s\n' 'services: {web: {image: !reset null, build: .}}' >"$WORK/blog/built.yaml"
	put s1 "$WORK/box" "$WORK/blog"
}
plan_of_build() { blog -f compose.yaml -f built.yaml up --dry-run 2>&1; }

timers_wait() {
	{ dcos status --json || true; } | jq -r '.[] | select(.code == "safeguards-waiting").cause' |
		grep "begin at 20.*Z: backups, proofs, wal, probe, rebalancing"
}

test_the_release_runs_a_project_with_the_old_defaults() {
	servers_start
	make_release
	SERVER_BIN=$WORK/release server s1
	on s1 dcos-node install server
	eventually 10 on s1 grep -x '.\{14\}4c1d-.*' /var/lib/dcos/cluster-id
	make_blog
	on s1 dcos-node image build -t master.mesos:5000/box:1 --push box
	dcos volume create /blog/early
	blog up --wait
	eventually 10 site_answers
	reaches_node
	[ "$(user_of_new_task)" = root ]
	# As version 0.5.0 gave it to the sites of strict projects.
	dcos marathon app add --wait <<-'END'
		{"id": "/checked", "args": ["httpd", "-f", "-h", "/www"], "cpus": 0.01, "networks": [{"mode": "container/bridge"}],
		 "container": {"type": "MESOS", "docker": {"image": "master.mesos:5000/box:1"}}, "taskKillGracePeriodSeconds": 0,
		 "healthChecks": [{"protocol": "COMMAND", "command": {"argv": ["dcos-builtin-tool", "front-page", "80", "a.example.com"]}}]}
	END
	eventually 20 problems_are ''
}

test_the_dry_run_lists_the_changes_and_changes_nothing() {
	put s1 "$E2E_BIN"
	on s1 ./dcos-node upgrade --dry-run | tee "$WORK/said"
	grep 'The project blog' "$WORK/said"
	grep -A1 "Marathon-LB's paths" "$WORK/said" | grep 'defaults reset DEFAULTS'
	grep 'defaults reset reach' "$WORK/said"
	grep 'pids_limit: -1' "$WORK/said"
	grep -- --host-ports-from "$WORK/said"
	not grep -e BACKEND_TLS -e 'A push' "$WORK/said"
	on s1 cmp /opt/mesosphere/bin/dcos-node /usr/local/bin/dcos-node
	not on s1 test -e /var/lib/dcos/level
}

test_the_upgrade_and_a_revert_restart_no_task() {
	local before
	before=$(tasks)
	on s1 dcos-node upgrade ./dcos-node
	on s1 dcos-node upgrade --dry-run | grep 'changes no behaviour'
	eventually 20 timers_wait
	blog strict | grep 'is strict'
	on s1 dcos-node upgrade --revert
	blog up --dry-run | tee "$WORK/said"
	not grep -e DEFAULTS -e reach "$WORK/said"
	on s1 dcos-node upgrade ./dcos-node
	eventually 10 site_answers
	[ "$(tasks)" = "$before" ]
}

test_the_old_values_last_through_releases() {
	local before
	before=$(tasks)
	blog defaults list | tee "$WORK/said"
	[ "$(awk 'NR > 1 { print $1 }' "$WORK/said" | xargs)" = 'DEFAULTS port reach' ]
	blog up --wait
	[ "$(tasks)" = "$before" ]
	blog down
	blog up --wait
	blog env set WORD=new
	web '.labels | has("HAPROXY_0_DEFAULTS") | not'
	eventually 10 site_answers
	reaches_node
	plan_of_build | grep 'leads to 80'
	[ "$(user_of_new_task)" = root ]
}

test_the_health_check_of_0_5_0_is_gone() {
	dcos marathon app show /checked | jq -e '.healthChecks == []'
	dcos marathon app restart --wait /checked
}

test_a_new_project_with_early_data_gets_the_usual_defaults() {
	dcos volume create /fresh/early
	on s1 sh -c 'sed s/blog.example/fresh.example/ blog/compose.yaml | dcos compose -p fresh -f - up --wait'
	dcos marathon app show /fresh/web | jq -e '.labels.HAPROXY_0_DEFAULTS == "caddy" and (.networks[0].labels | has("reach"))'
	dcos compose -p fresh defaults list | grep 'no defaults'
}

test_a_refused_reset_keeps_the_default() {
	dcos marathon app update --wait /blog/web backoffSeconds=2
	refused 'would lose that change' blog defaults reset reach
	blog defaults reset --dry-run --force reach | grep 'outside,published,group'
	blog defaults list | grep '^reach'
	blog up --wait --force
}

test_status_names_the_unsafe_values_and_their_remedies_end_them() {
	local ip remedy
	ip=$(private_ip s1)
	eventually 20 problems_are 'reach-wide /blog' "flag-unsafe "{agent.default-user,agent.host-ports-from,dns.clients}"@$ip" \
		"flag-unsafe "{lb.trusted-proxies,master.tls-old-clients}"@$ip"
	dcos status || true
	dcos status --json | jq -r '.[] | select(.severity != "notice").remedies[0].steps[0].run' >"$WORK/remedies"
	while read -r remedy; do on s1 sh -c "$remedy" </dev/null; done <"$WORK/remedies"
	eventually 20 problems_are ''
	not reaches_node
	eventually 10 site_answers
	[ "$(user_of_new_task)" = nobody ]
}

test_a_reset_deploys_the_usual_value() {
	refused 'is no default' blog defaults reset edge
	blog defaults reset DEFAULTS port
	web '.labels.HAPROXY_0_DEFAULTS == "caddy"'
	eventually 10 site_answers
	plan_of_build | grep 'port 3000, the EXPOSE'
	server_reboot s1
	eventually 30 blog defaults list | grep 'no defaults'
	eventually 20 problems_are ''
}

test_the_timers_begin_when_their_day_has_passed() {
	is_scheduled() { dcos backup schedule --json | jq -e .schedule.by_default; }
	timers_wait
	not is_scheduled
	curl -sSk --fail-with-body -X PUT -H "Authorization: token=$(on s1 sh -c 'cat /run/dcos/login/*')" \
		-d '{"base": "on", "timers": 1}' "https://$(public_ip s1)/kv/v1/keys/dcos/projects/safeguards-base"
	eventually 30 is_scheduled
	not timers_wait
	dcos backup create
	blog probe | grep 'is probed'
}

run_tests
