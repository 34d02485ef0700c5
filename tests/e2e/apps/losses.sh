#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The one rule for losses: what a script must confirm, and what it need not.
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
dcos safeguards on --yes strict >/dev/null
IDLE="image: '$BOX', scale: 0"

test_a_variable_goes_with_its_line_but_not_with_its_file() {
	project mail <<<"services: {web: {$IDLE, environment: [KEY, WORD], env_file: [{path: live.env, required: false}]}}"
	printf '%s\n' KEY=one WORD=two >.env
	printf '%s\n' TOKEN=three SPARE=four >live.env
	up
	sed -i /WORD/d .env
	sed -i /SPARE/d live.env
	up
	cp -r . ../checkout
	cd ../checkout
	mv live.env away
	refused 'to go on, add --yes' up -p mail
	said 'web would lose TOKEN, because live.env is missing'
	mv away live.env
	rm .env
	refused 'took from .env: KEY;' up -p mail
	sed -i 's/KEY, //' compose.yaml
	up -p mail
}

test_a_key_of_the_shell_does_not_vanish() {
	project shell <<<"services: {web: {$IDLE, environment: [KEY, 'MODE=\${MODE:-plain}']}}"
	KEY=one MODE=debug up
	KEY=one up
	refused 'or its shell: KEY;' up
	up --yes
}

test_another_application_does_not_get_the_data_of_the_first() {
	site() { echo "{services: {web: {image: '$BOX', command: httpd -f, stop_signal: SIGKILL, expose: [80], volumes: [${2:-}], x-dcos: {domain: [$1]}}}, volumes: {data: }}" >compose.yaml; }
	project docker </dev/null
	site first.test
	up
	site crm.test data:/data # without data, a domain may change
	up
	site 'crm.test, www.crm.test' data:/data
	up
	site wiki.test data:/data
	refused 'would lose all its domains: crm.test, www.crm.test' up
	jq -n --rawfile text compose.yaml '{name: "docker", source: {files: {"compose.yaml": $text}}}' >request
	expect 422 POST '/dcos/v1/compose/releases?dryRun=true' "$(<request)"
	json '.plan.lossItems | map([.kind, .subject]) == [["site", "crm.test, www.crm.test"]] and (.[0].remedy | contains("name:"))'
	up --yes
	dcos compose rollback
}

test_the_first_password_of_a_database_changes_only_with_consent() {
	project base <<END
services:
  db: {image: '$BOX', stop_signal: SIGKILL, environment: [POSTGRES_PASSWORD], volumes: ['rows:/var/lib/mysql']}
volumes: {rows: }
END
	echo POSTGRES_PASSWORD=first >.env
	up
	dcos compose env set POSTGRES_PASSWORD=first
	refused 'db was created with another POSTGRES_PASSWORD' dcos compose env set POSTGRES_PASSWORD=second
	dcos compose strict off
	dcos compose env set POSTGRES_PASSWORD=second 2>&1 | grep 'Warning: the database db was created'
	dcos compose strict on
	dcos compose rollback --with-variables
	dcos compose down -v
}

test_a_push_deletes_a_service_or_a_variable_without_a_flag() {
	project team <<END
services:
  web: {$IDLE, environment: [KEY]}
  files: {$IDLE, expose: [80], volumes: ['data:/data'], x-dcos: files.test}
  wiki: {$IDLE, expose: [80], volumes: ['./pages:/pages'], x-dcos: team.test}
  blog: {$IDLE, expose: [80], x-dcos: blog.test}
volumes: {data: }
END
	git init -q -b main
	git remote add dcos http://192.168.65.90/git/team.git
	dcos compose remote
	dcos compose env set KEY=stored
	commit
	push dcos main
	sed -i '/files:/d; s/, environment: .KEY.//' compose.yaml
	commit
	push dcos main
	said 'no service would answer at files.test'
	sed -i 's/wiki:\(.*\), x-dcos: team.test/renamed:\1/' compose.yaml
	commit
	refused 'push with -o yes' push dcos main
}

run_tests
