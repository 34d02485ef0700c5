#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# With the safeguards on, a first push is strict, and so is a push that accepts a loss.
# deep: it waits for the verdicts of failing releases
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
export GIT_SSL_CAINFO=$WORK/ca.crt
start_edge_cluster >/dev/null 2>&1
curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
dcos safeguards on --yes strict >/dev/null

connect() {
	git init -q -b main
	dcos compose remote
	git remote add dcos "https://git:$(dcos compose token create laptop --allow /box)@192.168.65.90/git/${PWD##*/}.git"
}
ship() { commit && push "$@" dcos main; }

test_a_first_push_with_settings_for_development_is_refused() {
	project notes <<<"services: {web: {image: '$BOX', stop_signal: SIGKILL, environment: [DEBUG=1]}}"
	sed s/DEBUG=1/DEBUG=0/ compose.yaml >compose.prod.yaml
	connect
	refused 'seems meant for production' ship
	not dcos marathon app show /notes/web
	eval "$(said 'To make them' | cut -d'`' -f2)"
	ship
	inside web env | grep -x DEBUG=0
}

test_a_push_that_accepts_a_loss_is_still_rolled_back() {
	site blog
	connect
	ship -o yes # the release of `up` has the commit of this checkout
	expect 201 POST /dcos/v1/compose/releases "$(sed 's/restart: always/&\n    mem_limit: 64m/' compose.yaml |
		jq -Rs '{name: "blog", edit: {"compose.yaml": .}}')"
	eventually 20 eval 'dcos compose releases --json | jq -e "all(.ended)"'
	echo STATUS=500 >.env
	refused 'push with -o yes' ship
	refused 'rolled back' ship -o yes
	eventually 10 answers blog /cgi-bin/page 200
}

test_a_forced_push_says_that_it_is_not_strict() {
	cd "$WORK/blog"
	ship -o force
	said 'a site that fails is not rolled back'
	eventually 10 answers blog /cgi-bin/page 500
}

run_tests
