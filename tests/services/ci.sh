#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gitea as an artifact repository, and Buildbot, which builds its commits.
# shellcheck disable=SC2016  # the client's shell expands these
. tests/lib/e2e.sh
. tests/services/lib.sh
e2e_cluster=1

buildbot() { client 'curl -sSf -m 20 "${CI_URL}api/v2/$0"' "$1"; }
results_are() { buildbot builds | jq -e "[.builds[].results] == $1"; } # 0: passed, 2: failed
push_answer() { client 'cd app; echo "echo $0" >answer.in; git add .; git commit -qm "Answer $0"; git push "${GIT_URL}gitea-admin/app" HEAD' "$1"; }
installs_greeter() { client 'cd "$(mktemp -d)"; npm install --prefix . --cache cache @shop/greeter; node -p "require(\"@shop/greeter\")"' | grep -x hello; }

test_npm_publishes_a_package_and_installs_it_again() {
	start_with_images 1
	install_as gitea gitea '{"gitea": {"private": true}}' | grep shop/gitea-url
	dcos security secrets create --value 'a: "b\c" @%41' shop/buildbot/password
	install_as buildbot buildbot
	start_client 'GIT_URL: gitea, CI_URL: buildbot'
	client 'login=${GIT_URL#*//} registry=//${GIT_URL#*@}api/packages/gitea-admin/npm/
		npm config set audit=false update-notifier=false "registry=http:$registry" "$registry:_auth=$(printf %s "${login%@*}" | base64)"
		mkdir greeter; cd greeter
		echo "{\"name\": \"@shop/greeter\", \"version\": \"1.0.0\"}" >package.json
		echo "module.exports = \"hello\"" >index.js
		npm publish'
	needs_login http://gitea:3000/api/packages/gitea-admin/npm/@shop%2Fgreeter
	installs_greeter
}

test_commits_of_a_private_repository_are_built_and_tested() {
	refused 'works only in a group' dcos package install --yes --app-id /worker buildbot-worker
	client 'curl -sSf --json "{\"name\": \"app\", \"private\": true}" "${GIT_URL}api/v1/user/repos"
		git init -qb main app; cd app; git config user.name test; git config user.email test@example.com
		echo "answer: answer.in; install \$< \$@" >Makefile
		echo "make && sh answer | grep -x 42" >ci.sh'
	push_answer 1
	token=$(dcos task exec /shop/gitea su git -c 'gitea admin user generate-access-token -u gitea-admin --scopes read:repository --raw')
	dcos security secrets create --value "http://gitea-admin:$token@shopgitea.marathon.l4lb.thisdcos.directory:3000/" shop/git-reader
	dcos package update --app-id /shop/buildbot --options '{"buildbot": {"repositories": "gitea-admin/app", "poll_seconds": 2}}' buildbot
	eventually 60 is_healthy buildbot
	install_as worker buildbot-worker
	eventually 20 dcos task exec /shop/buildbot git -C /data/git-gitea-admin_app show-ref
	push_answer 42
	eventually 30 results_are '[0]'
	push_answer 43
	eventually 30 results_are '[0, 2]'
}

test_buildbot_shows_nothing_without_its_password_and_no_password_in_a_log() {
	for path in '' api/v2/builds sse/listen ws; do needs_login "http://buildbot:8010/$path"; done
	client 'curl -sSf -H "Origin: http://localhost:8010" "${CI_URL}api/v2/builders"' # as through a forwarded port
	for step in git test; do buildbot "builds/1/steps/$step/logs/stdio/raw"; done >"$WORK/logs"
	grep 'install answer.in' "$WORK/logs"
	not grep -F -e "$(dcos security secrets get shop/git-reader | grep -oE '[0-9a-f]{40}')" -e %41 -e %2541 "$WORK/logs"
	key=$(dcos security secrets get shop/buildbot-key)
	not grep -F "$key" "$WORK/logs"
	needs_login "http://admin:$key@buildbot:8010/"
	dcos task exec /shop/worker cat /proc/self/environ >"$WORK/environment"
	grep -aqF "$key" "$WORK/environment"
	not grep -aF -e %41 -e %2541 "$WORK/environment"
}

test_a_backup_brings_back_packages_and_builds() {
	dcos backup create
	push_answer 44
	eventually 30 results_are '[0, 2, 2]'
	client 'curl -sSf -X DELETE "${GIT_URL}api/v1/packages/gitea-admin/npm/%40shop%2Fgreeter/1.0.0"'
	refused 404 installs_greeter
	dcos backup restore --yes /shop/gitea
	dcos backup restore --yes /shop/buildbot
	eventually 60 results_are '[0, 2]'
	eventually 30 is_healthy gitea
	installs_greeter
	client 'git -C app reset --hard HEAD~'
	push_answer 42
	eventually 60 results_are '[0, 2, 0]'
}

test_old_logs_are_deleted_and_their_results_stay() {
	has_no_log() { buildbot builds/1/steps/test/logs | jq -e '.logs[0].type == "d"'; }
	not has_no_log
	dcos package update --app-id /shop/buildbot --options '{"buildbot": {"log_days": 0.00005}}' buildbot
	eventually 60 has_no_log
	results_are '[0, 2, 0]'
}

run_tests
