#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A push loses nothing that was supplied beside git.
# deep: many pushes and builds; git_follow.sh has a push
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" >/dev/null
push_box >/dev/null 2>&1
export GIT_SSL_CAINFO=$WORK/ca.crt
curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
QUICK="image: '$BOX', stop_signal: SIGKILL, healthcheck: {test: 'true'}"

connect() { # [FLAG...]
	git init -q -b main
	git remote add dcos "$(dcos compose -p "${PWD##*/}" remote "$@")"
}
ship() { commit && push dcos main; }
paste_remedy() { eval "$(said "$1" | grep -o "\`[^\`]*$1[^\`]*\`" | sed -n '1s/`//gp')"; } # WORDS of the command

test_a_push_keeps_the_files_profiles_and_variables_of_up() {
	project shop <<<"services: {web: {$QUICK, environment: [KEY, DEBUG], volumes: ['./settings:/settings:ro']}}"
	echo 'services: {web: {environment: {MODE: debug}}}' >compose.override.yaml
	echo "services: {web: {environment: {MODE: live}}, worker: {$QUICK, profiles: [jobs]}}" >prod.yaml
	printf '%s\n' KEY=example DEBUG=1 >.env
	echo KEY=live | tee .env.prod settings
	printf '%s\n' .env.prod settings >.gitignore
	up -f compose.yaml -f prod.yaml --env-file .env.prod --profile jobs
	connect
	refused 'took from its env file: KEY' ship
	paste_remedy 'env set'
	paste_remedy 'git add'
	ship
	ship
	said 'last release: --file=compose.yaml --file=prod.yaml --profile=jobs'
	said 'Nothing to change'
	[ "$(inside web env | grep -E '^(KEY|MODE|DEBUG)=' | sort | xargs)" = 'KEY=live MODE=live' ]
	git rm -q prod.yaml
	refused 'deployed with prod.yaml' ship
	dcos compose remote -f ''
	ship
	inside web env | grep -x MODE=debug
}

test_an_inherited_profile_starts_new_services_and_repeats_no_seed() {
	project seeded <<-END
		x-app: &app {$QUICK, environment: [KEY], volumes: ['./page:/page:ro', 'data:/data']}
		volumes: {data: }
		services:
		  web: *app
		  seed: {<<: *app, profiles: [all], expose: [80], healthcheck: {disable: true}, command: "sh -c 'echo sample >>/data/rows'"}
	END
	echo one >page
	dcos compose --profile all up -d
	eventually 10 eval 'dcos compose ps -a seed | grep -i exited'
	connect
	echo '  worker: {<<: *app, profiles: [all]}' >>compose.yaml
	echo two >page
	ship
	said 'seed is not run again'
	dcos compose env set KEY=new
	dcos compose -p seeded rm -f seed
	ship
	said 'seed is not run again'
	[ "$(inside worker cat /data/rows)" = sample ]
	dcos compose -p seeded down
	ship
	said 'seed is not run again'
	[ "$(inside web cat /data/rows)" = sample ]
}

test_a_committed_value_replaces_only_a_committed_one() {
	project keys <<<"services: {web: {$QUICK, environment: [KEY]}}"
	echo KEY=live >.env
	up
	connect
	echo KEY=example >.env
	refused 'env file: KEY' ship
	push -o force dcos main
	echo KEY=next >.env
	ship
	inside web env | grep -x KEY=next
}

test_a_push_names_the_uncommitted_changes_that_it_replaces() {
	project hotfix <<<"services: {web: {$QUICK, environment: [KEY], volumes: ['./page:/page']}}"
	echo one | tee page README
	echo KEY=example >.env
	connect
	ship
	dcos compose strict on
	echo fixed | tee page README
	echo KEY=live >.env
	up
	dcos compose releases | grep -E '^1 +push '
	dcos compose releases | grep -E '^2 .* up .*with uncommitted changes'
	dcos compose env set KEY=new
	refused 'web with uncommitted changes, and this release replaces them: page; to' push dcos main
	echo better >page
	up
	git checkout README .env
	sed -i 's/KEY/KEY, MORE=1/' compose.yaml
	ship
	not said uncommitted
	dcos compose rollback --code-only 1 2>&1 | tee "$WORK/said"
	said "the project's files at /page return"
	inside web cat /page | grep -x one
}

test_a_push_names_files_from_outside_of_git() {
	mkdir -p "$WORK/copy/hotfix"
	cd "$WORK/copy/hotfix"
	cp ../../hotfix/{compose.yaml,.env} .
	echo copied >page
	echo 'gitdir: none' >.git # hides the checkout in which this test runs
	up
	cd "$WORK/hotfix"
	refused 'files outside of git' ship
	push -o force dcos main
	revise last
	push dcos main
	said '~ file /page *$'
}

test_up_runs_no_program_that_a_checkout_names() {
	cd "$WORK/hotfix"
	echo lost >page
	git config core.fsmonitor 'touch ran'
	up --dry-run
	echo 'page filter=own' >.gitattributes
	git config filter.own.clean 'touch ran'
	up --dry-run
	[ ! -e ran ]
}

has_domain() { dcos marathon app show "/site/$1" | jq -e '.labels.HAPROXY_0_VHOST == "site.example.com"'; }
test_a_domain_outlasts_down_and_a_new_name_of_its_service() {
	project site <<<"services: {web: {$QUICK, command: httpd -f, expose: [80]}}"
	connect --domain site.example.com
	ship
	dcos compose down
	dcos compose env set WORD=one
	ship
	has_domain web
	sed -i s/web:/app:/ compose.yaml
	refused 'leads to the service web' ship
	paste_remedy 'remote --domain'
	ship
	has_domain app
}

test_a_service_writes_to_its_pushed_directory() {
	project photos <<<"services: {web: {$QUICK, user: '1000', volumes: ['./uploads:/uploads']}}"
	mkdir -p uploads/small
	touch uploads/small/.gitkeep
	connect
	ship
	inside web sh -c 'echo >/uploads/new && echo >/uploads/small/new'
}

test_a_lone_Dockerfile_keeps_its_database_by_the_printed_commands() {
	mkdir -p "$WORK/notes/storage"
	cd "$WORK/notes"
	export COMPOSE_PROJECT_NAME=notes
	touch storage/.keep
	echo code >config.ru
	printf '%s\n' "FROM $BOX" 'WORKDIR /rails' 'COPY . .' 'STOPSIGNAL SIGKILL' 'CMD ["httpd", "-f"]' >Dockerfile
	connect
	ship
	inside web sh -c 'echo SQLite format 3 >/rails/storage/rows'
	echo 'ENV V=2' >>Dockerfile
	refused 'would discard the database /rails/storage/rows' ship
	eval "$(grep -m1 -oP '`\Kdcos compose [^`]*written keep[^`]*' "$WORK/said")"
	ship
	inside web cat /rails/storage/rows | grep SQLite
	inside web sh -c 'echo SQLite format 3 >/rails/beside'
	echo 'ENV V=3' >>Dockerfile
	refused 'would discard the database /rails/beside' ship
	dcos compose remote --volume ''
	ship
	inside web cat /rails/storage/rows | grep SQLite
}

run_tests
