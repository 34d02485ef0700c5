#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `git push` to a strict cluster of three masters: failures, limits, previews, and a change of leader.
# deep: git_follow.sh has a push, and the same deployment
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
builder_image "$WORK/images"
start_cluster --masters 3 --agents 1 --public-agents 0 --role-flag "agent.image-dir=$WORK/images" >/dev/null
push_box >/dev/null 2>&1
export GIT_SSL_CAINFO=$WORK/ca.crt
curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt

master_ip() { # whether it leads
	curl -fsS http://192.168.65.90/exhibitor/exhibitor/v1/cluster/status | jq -er "map(select(.isLeader == $1))[0].hostname"
}
newest() { dcos compose releases --json | jq -e "${@:2}" ".[-1] | $1"; }
refused_push() { # WORDS: commits the changes, and takes them back
	commit
	refused "$1" push dcos main
	git reset -q --hard HEAD^
}
override() { echo "services: {web: {$1}}" >compose.override.yaml; }
commit_of_tree() { git commit-tree -p HEAD -m Odd "$(git mktree)"; }

test_a_push_through_a_follower_makes_the_first_release() {
	site_repository shop
	dcos security enable strict
	dcos compose remote --domain shop.example.com | grep '^https://.*/git/shop.git$'
	dcos compose env set KEY=live
	dcos compose token create laptop --allow /box >"$WORK/token"
	git remote add dcos "https://git:$(<"$WORK/token")@$(master_ip false)/git/shop.git"
	GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=http.version GIT_CONFIG_VALUE_0=HTTP/2 push dcos main
	said 'remote: This is release 2 of shop'
	said 'is at .*shop.example.com'
	shows shop 'one live'
	newest '.commit == $head and .message == "Say one" and .user == "laptop@shop.deploy"' --arg head "$(git rev-parse HEAD)"
	push dcos main
	said 'Everything up-to-date'
}

test_a_broken_commit_fails_the_push_and_changes_nothing() {
	cd "$WORK/shop"
	override 'imgae: x'
	refused_push 'compose.override.yaml:1'
	override 'command: cat /no-code, healthcheck: {test: "false"}, volumes: !reset []'
	refused_push 'remote rejected'
	said no-code
	git rm -q compose.yaml
	refused_push 'no compose.yaml or Dockerfile'
	eventually 10 shows shop 'one live'
	revise two
	push dcos main
	refused non-fast-forward push dcos HEAD^:main
	dcos compose rollback 2
	push dcos main
	shows shop 'two live'
}

test_only_a_token_of_the_project_may_push_and_only_its_branch() {
	cd "$WORK/shop"
	refused 'no valid deploy token' push https://git:wrong@192.168.65.90/git/shop.git main
	refused 403 push "https://git:$(<"$WORK/token")@192.168.65.90/git/other.git" main
	DCOS_ACS_TOKEN=$(<"$WORK/token") refused 'cannot change these settings' dcos compose remote --branch x
	refused 'only main is deployed' push dcos main:topic
	refused 'only main is deployed' push dcos HEAD^:refs/heads/master
	printf 0000 | gzip | curl -fsS --cacert "$GIT_SSL_CAINFO" --data-binary @- -H 'Content-Encoding: gzip' \
		-H 'Content-Type: application/x-git-receive-pack-request' "$(git remote get-url dcos)/git-receive-pack"
	refused 'only branches' push dcos main:refs/tags/v1
	refused 'this branch is production' push dcos :main
	refused 'only takes pushes' git fetch dcos
}

test_a_commit_reaches_no_file_of_the_master_and_not_the_token() {
	cd "$WORK/shop"
	echo WORD=outside >/etc/outside.env
	override 'env_file: /etc/outside.env'
	refused_push 'No such file'
	override 'env_file: ../../../../../../../../../../../../etc/outside.env'
	refused_push 'No such file'
	ln -s /etc link
	override 'env_file: link/outside.env'
	refused_push 'No such file'
	override 'privileged: true'
	refused_push dcos:host
	override 'environment: ["WORD=${DCOS_ACS_TOKEN:?is hidden}"]'
	refused_push 'is hidden'
	refused 'invalid path' push dcos "$(printf '040000 tree %s\t..\n' "$(git rev-parse 'HEAD^{tree}')" | commit_of_tree):refs/heads/main"
}

test_what_is_too_large_is_refused() {
	local blob
	git clone -q "$WORK/shop" "$WORK/large"
	cd "$WORK/large"
	git remote add dcos "$(git -C ../shop remote get-url dcos)"
	blob=$(head -c 1M /dev/zero | git hash-object -w --stdin)
	refused 'or 512 MB' push dcos "$(seq -f "100644 blob $blob	%g" 513 | commit_of_tree):refs/heads/main"
	git config core.compression 0
	truncate -s 257M video
	refused_push 413
}

test_an_author_and_a_message_stay_text_from_a_shallow_clone() {
	cd "$WORK/shop"
	head -c 3M /dev/urandom >photo # git then sends chunks
	echo three >page
	GIT_AUTHOR_NAME='$(id) %s' commit $'--force \e[2J"${KEY}"'
	git clone -q --depth 1 "file://$PWD" ../shallow
	git -C ../shallow push --force "$(git remote get-url dcos)" main
	newest '.author == "$(id) %s" and .message == "--force ?[2J\"${KEY}\""'
}

test_a_change_by_hand_is_replaced_on_request() {
	cd "$WORK/shop"
	dcos marathon app update --wait /shop/web mem=77
	revise four
	push -o force dcos main
	dcos marathon app show /shop/web | jq -e '.mem != 77'
}

test_a_branch_gets_a_preview_without_the_secrets_of_production() {
	local branch='Fix/$(id);"<b>' limited
	cd "$WORK/shop"
	dcos compose previews on preview.example.com --allow /box --max 1 -e 'WORD=a$b"c'
	revise draft
	refused 'made with --previews' push dcos main:topic
	limited=$(dcos compose token create outsider --previews --allow /box)
	git remote set-url dcos "https://git:$limited@$(master_ip false)/git/shop.git"
	push dcos main:topic
	refused 'made without --previews' push dcos main
	DCOS_ACS_TOKEN=$limited refused 'not authorized' dcos compose env list --values
	dcos compose token list | grep 'outsider.*only /shop-previews'
	push dcos --delete topic
	git remote set-url dcos "https://git:$(dcos compose token create branches --allow /box,/shop-previews)@$(master_ip false)/git/shop.git"
	push dcos main:topic
	said 'is at .*topic.preview.example.com'
	shows shop-previews/topic 'draft a$b"c'
	shows shop 'four live'
	DCOS_ACS_TOKEN=$(<"$WORK/token") refused 'not authorized' dcos compose previews remove topic
	override 'image: "master.mesos:5000/shop-previews/other/web"'
	commit
	refused dcos:registry:/shop-previews/other push dcos main:topic
	git reset -q --hard HEAD^
	refused 'as many previews as it may' push dcos "main:$branch"
	push dcos --delete topic
	previews_left_nothing

	dcos compose previews on --inherit KEY --unset WORD --per-week 2
	push dcos "main:$branch"
	shows "$(dcos compose previews list --json | jq -r '.[0].project[1:]')" 'draft live'
	dcos compose previews list | grep -F "$branch"
	dcos compose previews remove "$branch"
	refused "week's share" push dcos main:third
	override 'imgae: x'
	commit
	refused imgae push dcos main:topic
	git reset -q --hard HEAD^
	dcos compose previews off
	previews_left_nothing
	dcos compose token list --all --json | jq -e 'all(.project == "/shop")'
}

test_production_interrupts_the_build_of_a_preview_which_then_continues() {
	local pusher
	cd "$WORK/shop"
	of_preview() { DCOS_COMPOSE_GROUP=/shop-previews COMPOSE_PROJECT_NAME=slow "$@"; }
	dcos compose previews on preview.example.com --allow /box
	git checkout -q -b slow
	override 'build: ., image: !reset '
	printf 'FROM %s\nRUN echo pausing && sleep 1000\n' "$BOX" >Dockerfile
	commit
	git push dcos slow >"$WORK/slow" 2>&1 &
	pusher=$!
	eventually 30 of_preview build_has_said pausing
	git checkout -q main
	revise urgent
	push dcos main
	shows shop 'urgent live'
	eventually 20 of_preview newest_build '.number == 2 and .state == "running"'
	grep 'Production goes first' "$WORK/slow"
	dcos compose previews off
	not wait $pusher
}

test_submodules_and_LFS_are_refused_by_name_unless_they_are_not_needed() {
	cd "$WORK/shop"
	mkdir theme
	git update-index --add --cacheinfo "160000,$(git rev-parse HEAD),theme"
	printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 1\n' 0 >logo.psd
	echo '*.psd filter=lfs' >.gitattributes
	commit
	refused 'theme is a submodule' push dcos main
	echo 'theme export-ignore' >>.gitattributes
	commit
	refused 'logo.psd is in Git LFS' push dcos main
	echo '*.psd export-ignore' >>.gitattributes
	commit
	push dcos main
	curl -sS --cacert "$GIT_SSL_CAINFO" -d '{}' "$(git remote get-url dcos)/info/lfs/objects/batch" | grep 'no files of Git LFS'
}

test_a_lone_Dockerfile_becomes_a_service_with_the_stored_variables() {
	git init -q -b main "$WORK/notes"
	cd "$WORK/notes"
	builder_root root
	printf '%s\r\n' 'FROM scratch' 'COPY root page /' 'EXPOSE 8000' 'CMD httpd -f -p $PORT' >Dockerfile
	revise one
	dcos compose remote --domain notes.example.com | grep '/git/notes.git$'
	dcos compose -p notes env set WORD=stored
	push "https://git:$(dcos compose -p notes token create laptop)@$(master_ip false)/git/notes.git" main
	shows notes 'one stored'
	dcos compose -p notes exec web wget -qO- http://127.0.0.1:8000/page | grep one
}

test_a_push_does_not_lose_the_variables_of_an_ignored_env_file() {
	site_repository board
	echo .env >.gitignore
	echo KEY=secret >.env
	up
	dcos compose remote
	git remote add dcos "https://git:$(dcos compose token create laptop --allow /box)@$(master_ip false)/git/board.git"
	revise two
	refused 'run `dcos compose -p board env set --env-file .env`' push dcos main
	dcos compose -p board env set --env-file .env
	push dcos main
	shows board 'two secret'
	dcos compose down -v --purge
}

test_many_pushes_leave_few_files() {
	cd "$WORK/shop"
	for _ in {1..25}; do
		head -c 1M /dev/urandom >photo
		git rm -q compose.yaml
		refused_push 'no compose.yaml'
	done
	push dcos main
	[ "$(find "$WORK/state" -path '*/git/*.pack' | wc -l)" -le 22 ]
	eventually 10 not compgen -G "$WORK/state/*/git/*/work"
}

test_pushes_go_on_when_the_leader_is_lost_during_one() {
	local pusher leader
	cd "$WORK/shop"
	override 'healthcheck: {test: test -e /tmp/go, interval: 1s, retries: 1000}'
	revise five
	git push dcos main >"$WORK/first" 2>&1 &
	pusher=$!
	eventually 20 shows shop 'five live'
	leader=$(dirname "$WORK"/state/*/git)
	dcos-node down --state-dir "$WORK/state" --node "${leader##*/}"
	not wait $pusher
	eventually 20 git_state '.deployments[0] | .state == "deploying" and .release > 0'
	eventually 20 inside web sh -c ': >/tmp/go'
	eventually 20 git_state '.deployments[0] | .state == "succeeded" and .deployed == .commit'
	rm compose.override.yaml
	revise six
	push dcos main
	shows shop 'six live'
}

test_a_purged_project_is_forgotten() {
	cd "$WORK/shop"
	dcos compose previews on preview.example.com --allow /box
	push dcos main:topic
	dcos compose down -v --purge
	eventually 20 refused 'is not deployed from git' dcos compose follow
	previews_left_nothing
}

run_tests
