#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three servers that the previous release ($RELEASED) has installed run the protected shop, a project from git, and a project
# whose data came before its first release. Under the observers of year.sh they are upgraded, reverted, and upgraded again.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/steps.sh
. tests/production/push_step.sh

all_tasks() { dcos task --json | jq -c 'map(.id | select(test("^(shop|notes|blog)_"))) | sort'; }
old_dcos() { type_in ../old/dcos "$@"; }

# A site whose page /word has the variable WORD.
site_file() { # NAME [VOLUME]
	cat <<-END
		services:
		  web:
		    image: python:3.13-slim
		    command: sh -c 'mkdir -p /pages; cd /pages; echo \$\$WORD >word; exec python3 -m http.server 80'
		    stop_signal: SIGINT
		    restart: always
		    environment: [WORD]
		    healthcheck: {test: test -e /pages/word}
		    x-dcos: {domain: $1.example.com, edge: {ACME: false}}
	END
	[ -z "${2:-}" ] || printf '%s\n' "    volumes: ['$2:/pages']" "volumes: {$2: }"
}
site_says() { curl -fsSkL -m 10 --connect-to "::$(public_ip s3):" "http://$1.example.com/$2" | grep -x "$3"; } # NAME FILE LINE
sites_say() { site_says notes word "$1" && site_says blog word "$1" && site_says blog page imported; }
blog() { old_dcos compose -p blog "$@"; }

push_notes() { # WORD
	site_file notes | sed "s/\[WORD\]/[WORD=$1]/" >"$WORK/notes/compose.yaml"
	(cd "$WORK/notes" && commit && push dcos main)
}

step_install_the_release() {
	SERVER_BIN=$RELEASED step_install
	SERVER_BIN=$RELEASED step_grow
	all_run "$RELEASED"
	on s1 install -D /opt/mesosphere/bin/dcos-node old/dcos
	dcos compose protect --yes
	git init -q -b main "$WORK/notes"
	(cd "$WORK/notes" && add_remote notes s2)
	push_notes first
	echo imported >"$WORK/page"
	tar -cC "$WORK" page | dcos volume import /blog/pages -
	blog env set WORD=first
	site_file blog pages | blog -f - up -d
	dcos marathon app show /blog/web | jq -e '.labels | has("HAPROXY_0_DEFAULTS") | not' # as before 0.4.0
	eventually 10 sites_say first
	all_is_well
	outage_is_over
}

switch_to() { # EXECUTABLE COMMAND...
	local before
	before=$(all_tasks)
	"${@:2}"
	all_run "$1"
	all_is_well
	[ "$(all_tasks)" = "$before" ]
	sites_say first
	nothing_failed
	pager_is_silent
}

step_upgrade_with_the_old_command() {
	put s1 "$E2E_BIN"
	switch_to "$E2E_BIN" on s1 dcos-node upgrade ./dcos-node --all
}

step_revert() { switch_to "$RELEASED" on s2 dcos-node upgrade --all --revert; }

step_upgrade_again() { step_upgrade_with_the_old_command; }

step_release_each_project() {
	push_notes second
	blog env set WORD=second
	site_file blog pages | dcos compose -p blog -f - up -d
	eventually 10 sites_say second
	step_release
}

# The CI job of the previous release's manual, whose smoke test fails.
step_deploy_with_the_old_client() {
	local before
	before=$(blog releases --json | jq -e '.[] | select(.current).number')
	site_file blog pages | sed 's/\[WORD\]/[WORD=third]/' | blog -f - up --build --wait --wait-timeout 10m
	eventually 10 site_says blog word third
	blog rollback "$before"
	eventually 10 sites_say second
	blog ps | grep web
	old_dcos status
	nothing_failed
}

# A script stands for a release from before the previous one. tests/released/saved_states.sh opens the states of such releases.
step_skip_releases() {
	local host starts=()
	printf '#!/bin/sh\nif [ "$1" = --version ]; then echo dcos-node 0.4.0; else echo 5; fi\n' >"$WORK/ancient"
	for host in $(servers); do
		put "$host" "$E2E_BIN" "$WORK/ancient"
		on "$host" dcos-node services stop </dev/null
		on "$host" sh -c 'cd /opt/mesosphere && install -D /root/ancient packages/dcos-node--0.4.0-0/bin/dcos-node &&
			ln -sfn ../packages/dcos-node--0.4.0-0 active/dcos-node'
	done
	for host in $(servers); do
		on "$host" ./dcos-node upgrade 2>&1 | grep 'The services stay stopped'
		not on "$host" dcos-node services status
	done
	for host in $(servers); do
		on "$host" dcos-node services start &
		starts+=($!)
	done
	for host in "${starts[@]}"; do wait "$host"; done
	all_run "$E2E_BIN"
	all_is_well
	eventually 10 sites_say second
	refused 'older than the previous release' on s1 dcos-node upgrade --revert
	outage_is_over
}

test_case 'the outside world' outside_start
for each in install_the_release upgrade_with_the_old_command revert upgrade_again release_each_project deploy_with_the_old_client \
	skip_releases; do
	[ "$e2e_failed" != 0 ] || step "$each"
done
outside_end
