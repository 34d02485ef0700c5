#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The records of a deployment agree with what runs, also if its token or its pusher goes away meanwhile.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null
e2e_cluster=1
BOX=master.mesos:5000/shop/box:1
export GIT_SSL_CAINFO=$WORK/ca.crt

has_begun() { dcos compose logs web | grep -w "$1"; }
runs() { inside web sh -c 'echo $WORD'; }
is_calm() {
	dcos marathon deployment list --json | jq -e 'length == 0' &&
		dcos compose releases --json | jq -e 'all(.ended)'
}
version() { # WORD: it becomes healthy with the file gate/WORD, and crashes with gate/WORD.fails
	cd "$WORK/shop"
	cat >compose.yaml <<END
services:
  web:
    image: $BOX
    init: true
    command: sh -c 'echo \$\$WORD; until test -e /gate/\$\$WORD.fails; do sleep 0.3; done; exit 1'
    environment: [WORD=$1]
    healthcheck: {test: 'test -e /gate/\$\$WORD', retries: 500, interval: 1s}
    volumes: ["$WORK/gate:/gate:ro"]
END
}

test_a_project_runs() {
	start_cluster --agents 1 --public-agents 0 --upstream 127.0.0.1:5399 \
		--role-flag agent.registry-mirror=http://127.0.0.1:5999 --role-flag master.acme-directory=https://127.0.0.1:14000/dir
	push_box
	curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt
	dcos security enable strict
	mkdir -m 777 "$WORK"/{gate,shop}
	touch "$WORK"/gate/{first,older}
	version first
	up
}

test_a_release_that_was_rolled_back_is_not_the_current_one() {
	version bad
	token=$(dcos compose token create ci --allow dcos:host:files)
	DCOS_ACS_TOKEN=$token DCOS_URL=https://192.168.65.90 DCOS_SSL_VERIFY=$WORK/ca.crt DCOS_DIR=$WORK/ci \
		timeout 100 dcos compose up -d >/dev/null 2>&1 &
	eventually 10 has_begun bad
	dcos compose token revoke ci
	not wait $!
	touch "$WORK/gate/bad.fails"
	eventually 10 is_calm
	[ "$(runs)" = first ]
	dcos compose releases --json | jq -e '.[0].current and .[1].state == "rolled-back"'
}

test_the_cause_of_a_rollback_outlasts_the_leader() {
	explains() { dcos explain /shop/web | grep 'rolls a deployment back: new instance .* status 1'; }
	restart_role m1 master
	eventually 10 explains
}

test_an_older_commit_needs_force_after_an_interrupted_push() {
	version older
	git init -q -b main
	dcos compose remote
	git remote add dcos "https://git:$(dcos compose token create laptop --allow dcos:host:files)@192.168.65.90/git/shop.git"
	commit
	push -o force dcos main
	version newer
	commit
	setsid git push dcos main >/dev/null 2>&1 &
	eventually 10 has_begun newer
	kill -- -$!
	eventually 10 git_state '.deployments[0] | .state == "deploying" and .release == 4'
	# Until the master has seen the pusher leave, it shows the branch as it was before that push.
	shows_no_branch() { push --dry-run dcos HEAD^:refs/heads/main && said 'new branch'; }
	eventually 10 shows_no_branch
	refused 'the newer commit' push dcos HEAD^:refs/heads/main
	touch "$WORK/gate/newer"
	eventually 10 is_calm
	git_state '.deployments[0] | .state == "succeeded" and .deployed == .commit'
	refused non-fast-forward push dcos HEAD^:refs/heads/main
	[ "$(runs)" = newer ]
}

run_tests
