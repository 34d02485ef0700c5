#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tutorial's shop, built on servers where no Docker runs: first by `git push`, then from a real Gitea.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/push_step.sh
exec </dev/null

GITEA=https://$INTERNET:3000
REPOSITORY=repos/team/shop
PREVIEW=topic.preview.example.com
e2e_before_end() { outside_end; }

# Gitea refuses to be root. In its own user namespace it is not, and still owns its files.
AS_GITEA=(unshare --map-user=nobody env USER=nobody "SSL_CERT_FILE=$HOME/dcos-ca.pem"
	"$E2E_TOP/build/deps/gitea/bin/gitea" --work-path "$WORK/gitea" --config "$WORK/gitea/app.ini")

start_gitea() {
	local user
	mkdir "$WORK/gitea"
	cat >"$WORK/gitea/app.ini" <<END
[server]
PROTOCOL = https
ROOT_URL = $GITEA/
CERT_FILE = $WORK/pebble.pem
KEY_FILE = $WORK/pebble.key
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[webhook]
ALLOWED_HOST_LIST = 203.0.113.0/24
[cron.update_checker]
ENABLED = false
END
	daemon gitea "${AS_GITEA[@]}" web
	eventually 30 curl -sSf --cacert "$WORK/pebble.pem" $GITEA/api/healthz
	for user in team guest; do
		"${AS_GITEA[@]}" admin user create --username $user --password made-up-word --email $user@example.com --must-change-password=false
	done
}

api() { # METHOD PATH [JSON]
	curl -sS --fail-with-body --cacert "$WORK/pebble.pem" -u "${WHO:-team}:made-up-word" -X "$1" ${3:+--json "$3"} "$GITEA/api/v1/$2"
}
has_status() { api GET "$REPOSITORY/commits/$(git rev-parse HEAD)/status" | jq -e "any(.statuses[]?; .context == \"$1\" and .status == \"$2\")"; }
visit() { curl -sSf -m 20 --cacert "$WORK/authority.pem" --resolve "$1:443:$(public_ip "$(<"$WORK/terminal")")" "https://$1/" | grep "version $2"; }
build_is_running() { dcos compose builds log | grep -x pausing; }

test_a_push_puts_a_multi_stage_build_and_PostgreSQL_on_HTTPS() {
	start_internet
	start_mirror
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install
	use_mirrored_builder
	cp -r dist/examples/shop "$WORK"
	cd "$WORK/shop"
	git init -q -b main
	cat >Dockerfile <<'END'
FROM python:3.13-slim AS compiled
COPY app /app
RUN python3 -m compileall -q /app
FROM python:3.13-slim
COPY --from=compiled /app /app
COPY page /
END
	cat >compose.override.yaml <<'END'
services:
  web:
    build: .
    image: !reset
    command: sh -c 'VERSION=$$(cat /page) exec python3 web.py'
    volumes: !override ["./settings.json:/etc/shop/settings.json:ro"]
  db: {deploy: !reset }
END
	add_remote shop s1
	dcos compose env set DOMAIN=$SITE PGPASSWORD=made-up
	revise one
	on s1 mv /usr/bin/git /usr/bin/no-git
	refused 'apt install git' push dcos main
	on s1 mv /usr/bin/no-git /usr/bin/git
	push dcos main
	eventually 20 visit $SITE one
}

test_a_commit_that_does_not_build_changes_nothing() {
	local before
	cd "$WORK/shop"
	before=$(web_tasks)
	echo 'def (' >app/broken.py
	revise broken
	refused SyntaxError push dcos main
	git reset -q --hard HEAD^
	[ "$(web_tasks)" = "$before" ]
	visit $SITE one
}

test_the_webhook_of_a_private_repository_deploys_a_commit() {
	cd "$WORK/shop"
	start_gitea
	api POST user/repos '{"name": "shop", "private": true}'
	git config "http.$GITEA.sslCAInfo" "$WORK/pebble.pem"
	git remote add origin "https://team:made-up-word@$INTERNET:3000/team/shop"
	push origin main
	api POST users/team/tokens '{"name": "dcos", "scopes": ["write:repository"]}' | jq -r .sha1 |
		dcos compose follow $GITEA/team/shop --forge gitea --token-file - --ca-file /root/pebble.pem --poll 1day
	api POST $REPOSITORY/hooks "$(git_state --arg at "https://$(public_ip s1)" '{type: "gitea", active: true,
		events: ["push", "pull_request"], config: {content_type: "json", url: ($at + .webhook.path), secret: .webhook.secret}}')"
	revise two
	push origin main
	eventually 60 has_status dcos/shop success
	visit $SITE two
}

test_a_pull_request_has_a_preview_until_it_is_merged_and_a_fork_has_none() {
	cd "$WORK/shop"
	SITE="$SITE $PREVIEW" site_points_to s1
	dcos compose previews on preview.example.com -e PGPASSWORD=test --inherit DOMAIN
	api PUT $REPOSITORY/collaborators/guest '{"permission": "read"}'
	WHO=guest api POST $REPOSITORY/forks '{}'
	revise draft
	push origin main:topic main:foreign
	push "https://guest:made-up-word@$INTERNET:3000/guest/shop" main:foreign
	WHO=guest eventually 10 api POST $REPOSITORY/pulls '{"title": "Foreign", "base": "main", "head": "guest:foreign"}'
	eventually 10 api POST $REPOSITORY/pulls '{"title": "Topic", "base": "main", "head": "topic"}'
	eventually 60 has_status dcos/shop/preview success
	eventually 20 visit $PREVIEW draft
	revise three
	push origin main:topic
	eventually 60 has_status dcos/shop/preview success
	visit $PREVIEW three
	visit $SITE two
	previews_are topic:succeeded

	eventually 10 api POST $REPOSITORY/pulls/2/merge '{"Do": "merge"}'
	eventually 60 visit $SITE three
	eventually 60 previews_are ''
	previews_left_nothing
	git pull -q origin main
}

test_a_new_leader_deploys_the_commit_whose_build_lost_the_old_one() {
	local old
	add_server s2
	add_server s3
	cd "$WORK/shop"
	old=$(leader)
	leave "$old"
	echo 'RUN echo pausing && sleep 20' >>Dockerfile
	revise four
	push origin main
	eventually 60 build_is_running
	on "$old" systemctl mask --runtime dcos-mesos-master
	on "$old" systemctl kill -s KILL dcos-mesos-master
	eventually 60 has_status dcos/shop success
	visit $SITE four
}

run_tests
