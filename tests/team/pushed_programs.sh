#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The Django stack and a Node app are pushed with a default token, changed by a second push, and keep their data.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null
export GIT_SSL_CAINFO=$WORK/ca.crt
e2e_cluster=1
SITE=shop.example.com SCHEME=https

publish() { skopeo copy --quiet --dest-tls-verify=false "oci:build/deps/servers/${1##*/}:1" "docker://192.168.65.90:5000/$1:1"; }
connect() { # FLAG...
	local name=${PWD##*/}
	git init -q -b main
	echo .env >.gitignore
	dcos compose -p "$name" remote "$@"
	git remote add dcos "https://git:$(dcos compose -p "$name" token create laptop)@192.168.65.90/git/$name.git"
}
ship() { commit && push dcos main; }
paste_remedies() { eval "$(said '^remote:' | grep -o "\`dcos compose -p [^\`]*\`" | tr -d '`')"; }
browse() { # PATH [FLAG...]
	curl -ksS --fail-with-body -m 120 --connect-to ::192.168.65.60: -b "$WORK/cookies" -c "$WORK/cookies" "${@:2}" "$SCHEME://$SITE$1"
}
says() { browse / | grep -x "$1"; }

test_the_cluster_has_the_base_images() {
	local image
	builder_image "$WORK/images"
	start_cluster --agents 1 --public-agents 1 --image-dir "$WORK/images" --upstream 127.0.0.1:5399 \
		--role-flag agent.registry-mirror=http://127.0.0.1:5999 --role-flag master.acme-directory=https://127.0.0.1:14000/dir
	dcos package install --yes --wait marathon-lb
	for image in shop/base/{django,postgres,redis,traefik} counter/base/node-red; do publish "$image"; done
	curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
	dcos security enable strict
}

test_a_Node_app_with_a_file_for_development() {
	SITE=counter.example.com SCHEME=http
	project counter <<<'services: {app: {build: ., command: npm run dev, ports: ["3000:3000", "9229:9229"], volumes: [".:/app", "data:/data"]}}
volumes: {data: }'
	printf '%s\n' 'FROM master.mesos:5000/counter/base/node-red:1' 'USER 0' 'COPY . /app' 'ENTRYPOINT []' 'CMD ["node", "/app/app.js"]' >Dockerfile
	cat >app.js <<'END'
const fs = require('fs');
require('express')()
  .post('/:name', (request, answer) => fs.writeFile('/data/' + request.params.name, '', () => answer.end()))
  .get('/', (request, answer) => answer.send(['first', process.env.WORD, ...fs.readdirSync('/data')].join(' ')))
  .listen(3000);
process.on('SIGTERM', () => process.exit());
END
	connect --domain $SITE
	dcos compose env set WORD=stored
	refused 'mounts its source' ship
	said 'command +npm run dev'
	paste_remedies
	dcos compose remote --set app.command=
	ship
	eventually 20 says 'first stored'
	browse /row -d ''
	sed -i s/first/second/ app.js
	ship
	eventually 20 says 'second stored row'
	dcos compose down
}

test_Django_with_Celery_behind_its_own_Traefik() {
	. tests/applications/django/user.sh
	cp -r tests/applications/django/project "$WORK/shop"
	cp -r tests/applications/images/django/app "$WORK/shop"
	cd "$WORK/shop"
	printf '%s\n' 'FROM master.mesos:5000/shop/base/django:1' 'COPY app /app' >Dockerfile
	sed -i -E 's|image: (\w+):1|image: master.mesos:5000/shop/base/\1:1|; s|image: .*/django:1|build: .\n    image: notes|' compose.yaml
	sed -i 's|203.0.113.1|127.0.0.1|' traefik/traefik.yml
	cp "$GIT_SSL_CAINFO" traefik/pebble.pem
	sed -i 's/timeout 30/timeout 600/' app/entrypoint # a busy machine needs longer for initdb
	connect --domain $SITE
	refused 'stand-in .env' ship
	paste_remedies
	ship
	app_set_up
	eventually 40 says Notes
	app_write row
	sed -i 's/"Notes"/"New notes"/' app/urls.py
	ship
	eventually 40 says 'New notes'
	app_read | grep -x row
}

run_tests
