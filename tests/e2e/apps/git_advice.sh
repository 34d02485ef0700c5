#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A push's one command loses nothing, a push that ships no code fails, and a site's port is found.
# deep: several builds; the unit tests of compose/review have the rules
# shellcheck disable=SC2016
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
QUICK="stop_signal: SIGKILL, healthcheck: {test: 'true'}"

connect() { # [FLAG...]: also writes a Dockerfile
	printf '%s\n' "FROM $BOX" 'COPY page /srv/' 'WORKDIR /srv' 'CMD ["httpd", "-f"]' >Dockerfile
	git init -q -b main
	revise one
	git remote add dcos "$(dcos compose remote "$@")"
}
paste_advice() { eval "$(said 'To make them' | cut -d'`' -f2)"; }
site_port() { dcos marathon app show "/${PWD##*/}/web" | jq -e ".container.portMappings[0].containerPort == $1"; }

test_a_push_that_ships_no_code_fails_until_the_advice_builds_it() {
	project wiki <<<"{services: {web: {image: '$BOX', $QUICK, volumes: ['files:/files']}}, volumes: {files: }}"
	sed -i "s|$BOX|master.mesos:5000/wiki-app:1|" compose.yaml
	dcos-node image build -t master.mesos:5000/wiki-app:1 --cmd '["sleep", "1000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"
	connect
	push dcos main
	said 'no image has the code'
	inside web sh -c 'echo signed >/files/lease'
	echo Guide >README.md
	commit
	push dcos main
	revise two
	refused 'changes code, but nothing that runs' push dcos main
	dcos compose remote --images published
	push dcos main
	not said Warning.*code
	dcos compose remote --images built
	revise three
	refused 'changes code, but nothing that runs' push dcos main
	paste_advice
	push dcos main
	inside web sh -c 'echo $(cat /srv/page /files/lease)' | grep -x 'three signed'
	dcos compose down
}

test_the_pages_button_removes_a_mounted_source_and_keeps_the_uploads() {
	project album <<END
services:
  web: {build: ., image: album, $QUICK, expose: [80], volumes: ['.:/srv']}
  worker: {image: album, $QUICK, command: sleep 1000, volumes: ['.:/srv']}
END
	echo /uploads/ >.gitignore
	head -c 3M /dev/zero >large
	connect
	refused 'worker mounts its source' push dcos main
	expect 200 PUT /dcos/v1/git/projects/album "$(git_state .advice.settings)"
	git_state '.advice == null'
	push dcos main
	not said 'To make them'
	inside web sh -c 'echo holiday >uploads/photo'
	revise two
	push dcos main
	inside worker sh -c 'echo $(cat page uploads/photo)' | grep -x 'two holiday'
	dcos compose down
}

test_a_built_database_is_no_site() {
	project rows <<<'services: {db: {build: ., ports: ["5432:5432"]}}'
	connect --domain rows.example.com
	echo 'FROM postgres:17' >Dockerfile
	commit
	refused 'has only databases' push -o dry-run dcos main
}

test_a_file_with_only_a_database_gets_the_application() {
	project ledger <<<'services: {db: {image: "postgres:17", ports: ["5432:5432"]}}'
	connect --domain web=ledger.example.com
	refused 'has only databases' push -o dry-run dcos main
	paste_advice
	refused 'builds and starts nothing' push -o dry-run dcos main
	said 'New service db'
	said 'site +ledger.example.com to port 80'
	not said 'Error|To make them'
}

test_an_empty_compose_file_is_passed_over() {
	project notes <<<'# to do'
	connect
	mkdir docker
	touch docker/compose.prod.yaml docker/Dockerfile.test
	git mv Dockerfile docker
	commit
	refused 'compose.yaml is empty' push -o dry-run dcos main
	said 'remote --dockerfile docker/Dockerfile( --set .*)?`'
	paste_advice
	refused 'builds and starts nothing' push -o dry-run dcos main
	not said 'Error|To make them'
}

test_a_directory_called_env_does_not_fail_a_dry_run() {
	project venv <<<"services: {web: {build: ., $QUICK, environment: ['WORD=\${WORD:?}']}}"
	mkdir .env
	touch .env/pyvenv.cfg
	connect --generate WORD
	refused 'builds and starts nothing' push -o dry-run dcos main
	not said 'Error|stand-in'
}

test_a_pulled_images_only_port_is_its_sites() {
	skopeo --insecure-policy copy -q --src-tls-verify=false docker://192.168.65.90:5000/box:1 "dir:$WORK/ghost"
	cd "$WORK/ghost"
	jq '.config.ExposedPorts = {"2368/tcp": {}}' "$(jq -r '.config.digest[7:]' manifest.json)" >config
	jq ".config += {digest: \"sha256:$(sha256sum <config | cut -c-64)\", size: $(wc -c <config)}" manifest.json >manifest
	mv manifest manifest.json
	mv config "$(sha256sum <config | cut -c-64)"
	skopeo --insecure-policy copy -q --dest-tls-verify=false dir:. docker://192.168.65.90:5000/ghost:1
	project blog <<<'services: {web: {image: "master.mesos:5000/ghost:1", stop_signal: SIGKILL, command: httpd -f -p 2368, environment: [WORD], x-dcos: file.example.com}}'
	up --domain blog.example.com
	said 'file.example.com is not used, because .* was given the name'
	site_port 2368
	dcos compose env set WORD=new
	site_port 2368
	up --domain web=
	not said 'is not used'
	site_port 2368
	dcos compose down
}

test_a_guessed_port_fails_early_and_a_declared_one_waits() {
	project guess <<<"services: {web: {image: '$BOX', stop_signal: SIGKILL, command: httpd -f -p 2368, x-dcos: guess.example.com}}"
	refused 'does not come up' up
	said 'has failed.*listens only on port 2368, and answers HTTP'
	sed -i 's/x-dcos/expose: [2368], &/' compose.yaml
	up
	site_port 2368
	dcos compose down
	sed -i 's/expose: .2368./expose: [80]/' compose.yaml
	refused 'did not finish in time' up --wait-timeout 16s
	said 'listens only on port 2368'
	dcos compose down
}

run_tests
