#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Receivers hear once of each failed release, and on request of each good one.
# deep: a new leader is quiet for a while
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null

HOOKS=http://192.168.65.1:8900 got=$WORK/got
mkdir "$got"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py 192.168.65.1 "$got" 2>"$WORK/receivers.log" &
receivers=$!
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=forge -addext subjectAltName=IP:192.168.65.1 \
	-keyout "$WORK/forge.key" -out "$WORK/forge.pem" 2>/dev/null
git init -q --bare -b trunk "$WORK/team/shop.git"
echo made-up >"$WORK/token"
env -C "$WORK" python3 "$PWD/tests/lib/forge.py" 192.168.65.1 3000 2>"$WORK/forge.log" &
forge=$!
e2e_before_end() { kill $receivers $forge; }

announced() { jq -r '.alerts[] | select(.status == "announced") | "\(.code) \(.object) \(.cause)"' "$got/$1"; } # HOOK
heard() { [ "$(announced "$1" | cut -d' ' -f1,2 | sort | xargs)" = "$2" ]; }                                   # HOOK CODES-AND-OBJECTS

test_releases_are_announced() {
	push_box
	dcos security enable strict --password secret-admin
	eventually 20 curl -sSf $HOOKS/up
	refused 'names no chat' dcos alert add --format telegram $HOOKS/bot1/sendMessage
	dcos alert add --format telegram "$HOOKS/bot1/sendMessage?chat_id=-42"
	dcos alert add $HOOKS/usual --name usual
	dcos alert add $HOOKS/all --name all --releases --group /shop
	project shop <<<"services: {web: {image: $BOX, init: true, restart: always, command: \"\${RUN:-sleep 1000}\"}}"
	git init -q
	git add .
	git -c user.name=Developer -c user.email=developer@example.com commit -qm First
	up
	dcos compose clone shop staging
	RUN='cat /typo' not up
	eventually 60 heard all 'release-deployed /shop/releases/1 release-failed /shop/releases/2'
	eventually 30 heard usual 'release-failed /shop/releases/2'
	announced usual | grep "release 2 of shop by admin, commit $(git rev-parse --short=8 HEAD), has failed, and the services are as before: .*web"
	eventually 30 jq -se 'any(.chat_id == "-42" and (.text | contains("release 2 of shop")))' "$got/sendMessage?chat_id=-42"
	dcos status --json | jq -e 'all(.code | startswith("release-") | not)'
}

test_a_restart_repeats_none() {
	stop_cluster
	start_cluster --agents 1 --public-agents 0
	cd "$WORK/shop"
	RUN='sleep 999' eventually 60 up
	eventually 120 grep -F /shop/releases/3 "$got/all"
	heard all 'release-deployed /shop/releases/1 release-deployed /shop/releases/3 release-failed /shop/releases/2'
}

failed_commits() { jq -r '.alerts[] | select(.code == "commit-failed").cause' "$got/usual" | grep .; }

test_a_followed_commit_alerts_once() {
	site_repository site
	push "$WORK/team/shop.git" main:trunk
	dcos compose follow https://192.168.65.1:3000/team/shop --forge github --poll 1s --allow /box \
		--ca-file ../forge.pem --token-file ../token
	sed -i 's/exec httpd -f/exit 1/; s/"true"/"false"/' compose.yaml
	commit
	push "$WORK/team/shop.git" main:trunk
	eventually 60 grep -F /site/releases/2 "$got/usual"
	{ dcos status --json || true; } | grep commit-failed
	echo 'servcies: {}' >>compose.yaml
	commit
	push "$WORK/team/shop.git" main:trunk
	[ "$(eventually 60 failed_commits)" = "the newest commit, $(git rev-parse --short=8 HEAD), could not be deployed" ]
}

run_tests
