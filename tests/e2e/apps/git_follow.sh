#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Following a private repository, on stand-ins for GitHub and GitLab (tests/lib/forge.py).
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
HERE=192.168.65.1
URL=https://$HERE:3000/team/shop
HOOK=/dcos/v1/git/hooks/shop
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$HERE -addext subjectAltName=IP:$HERE \
	-keyout "$WORK/forge.key" -out "$WORK/forge.pem" 2>/dev/null
git init -q --bare -b trunk "$WORK/team/shop.git"
printf 'made-up\r\n' >"$WORK/token"
env -C "$WORK" python3 "$PWD/tests/lib/forge.py" $HERE 3000 2>"$WORK/forge.log" &
forge=$!
e2e_before_end() { kill $forge; }

secret() { git_state -r .webhook.secret; }
github_calls() { # STATUS SECRET
	local body='{"ref": "refs/heads/other", "after": "not believed"}'
	CURL_FLAGS="-H X-Hub-Signature-256:sha256=$(printf %s "$body" | openssl sha256 -r -hmac "$2" | cut -c-64)" \
		expect "$1" POST $HOOK "$body"
}
gitlab_calls() { CURL_FLAGS="-H X-Gitlab-Token:$2" expect "$1" POST $HOOK '{}'; }
has_status() { grep -Fx "$(git rev-parse HEAD) $1" "$WORK/statuses"; }
is_idle() { git_state '.checking == false'; }
has_problem() { { dcos status --json || true; } | grep "$1"; }

test_a_private_repository_is_deployed_with_its_token() {
	site_repository shop
	git remote add origin "$WORK/team/shop.git"
	push origin main:trunk
	eventually 10 curl -sS --cacert ../forge.pem $URL
	refused 'without a login' dcos compose follow "https://user:word@$HERE:3000/team/shop"
	refused certificate dcos compose follow $URL --forge github --poll 1day --domain shop.example.com
	refused 'no valid token' dcos compose follow --ca-file ../forge.pem
	dcos compose follow --token-file ../token 2>&1 | tee "$WORK/said"
	said 'This is release 1 of shop'
	shows shop one
	has_status 'dcos/shop pending'
	has_status 'dcos/shop success'
	dcos compose follow --json | not grep -e made-up -e eyJ
	refused 'push there' push "$(dcos compose remote)" main
}

test_a_signed_webhook_deploys_the_newest_commit() {
	cd "$WORK/shop"
	eventually 10 is_idle
	revise two
	push origin main:trunk
	github_calls 403 wrong
	gitlab_calls 403 "$(secret)"
	is_idle
	github_calls 202 "$(secret)"
	revise three
	push origin main:trunk
	github_calls 202 "$(secret)"
	eventually 20 has_status 'dcos/shop success'
	shows shop three
}

test_a_pull_request_gets_a_preview_and_a_fork_does_not() {
	cd "$WORK/shop"
	revise draft
	push origin main:topic main:same-name-in-a-fork
	printf 'same-name-in-a-fork 2\ntopic 1\n' >../pulls
	dcos compose previews on preview.example.com
	previews_are topic:succeeded
	has_status 'dcos/shop/preview success https://topic.preview.example.com/'
	shows shop-previews/topic draft
}

test_production_does_not_wait_for_a_preview() {
	cd "$WORK/shop"
	git checkout -q -b slow
	echo 'services: {web: {healthcheck: {test: test -e /tmp/go, interval: 1s, retries: 1000}}}' >compose.override.yaml
	revise slow
	push origin slow:topic
	github_calls 202 "$(secret)"
	eventually 20 shows shop-previews/topic slow
	git checkout -q main
	revise three
	push origin main:trunk
	github_calls 202 "$(secret)"
	eventually 10 has_status 'dcos/shop success'
	previews_are topic:deploying
	dcos compose --group shop-previews -p topic exec web sh -c ': >/tmp/go'
	eventually 20 previews_are topic:succeeded
	revise draft
}

test_GitLab_is_told_of_a_failure_that_polling_has_found() {
	cd "$WORK/shop"
	dcos compose follow --forge gitlab --poll 1s
	previews_are topic:succeeded
	gitlab_calls 403 wrong
	gitlab_calls 202 "$(secret)"
	echo 'servcies: {}' >>compose.yaml
	commit
	push origin main:trunk
	eventually 20 has_status 'dcos/shop failed'
	has_status 'dcos/shop running'
	git checkout HEAD^ compose.yaml
	dcos compose follow | grep servcies
	eventually 10 has_problem commit-failed
	shows shop three
}

test_a_preview_outlasts_an_outage_of_the_forge_and_ends_with_its_request() {
	cd "$WORK/shop"
	rm ../pulls
	eventually 10 refused 'cannot list the pull requests' dcos compose follow
	previews_are topic:succeeded
	: >../pulls
	eventually 20 previews_are ''
	previews_left_nothing
}

test_a_revoked_deploy_token_is_named_and_replaced() {
	cd "$WORK/shop"
	dcos compose token revoke "$(dcos compose token list | grep -om1 '^follow-....')"
	eventually 10 refused 'was revoked' dcos compose follow
	commit
	push origin main:trunk
	dcos compose follow --retry
	shows shop draft
	dcos compose unfollow
	dcos compose token list | not grep follow-
	commit
	push "$(dcos compose remote)" main:trunk
	said 'This is release'
}

run_tests
