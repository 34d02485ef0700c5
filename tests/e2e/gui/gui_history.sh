#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it checks each view in three looks; observe/project_history.sh checks the figures
# Finding out in the page what has happened: tests/gui/history.mjs. E2E_KEEP=1 keeps the pictures.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

deploy_shop() {
	project shop <<'END'
services:
  db: {image: $BOX, init: true, volumes: ["data:/data"]}
  proxy: {image: $BOX, init: true, scale: 0, expose: [443], x-dcos: {domain: own.test, edge: {TLS_PASSTHROUGH: true}}}
  report: {image: $BOX, init: true, x-dcos: {schedule: "0 3 29 2 *"}}
  web:
    image: $BOX
    init: true
    command: sh -c 'echo version 1; exec httpd -f -h /bin'
    environment: {WORD: hush 1}
    volumes: ["./app:/code:ro"]
    depends_on: [db]
    expose: [80]
    x-dcos: {domain: shop.test}
volumes: {data: }
END
	mkdir app
	printf 'import shop\nprice = 1\n' >app/web.py
	up
	sed -i s/1/2/ app/web.py
	sed -i 's/version 1/version 2/; s/hush 1/hush 2/' compose.yaml
	up
	echo 'a long passphrase' >"$WORK/pass"
	dcos backup create --store "a1:$WORK/backups" --passphrase-file "$WORK/pass"
}

test_case 'a project with two releases and a visitor' '
	start_cluster --agents 1 --public-agents 1
	push_box
	dcos package install --yes --wait marathon-lb
	dcos security enable strict --password secret-admin
	deploy_shop
	eventually 20 curl -fsS -o /dev/null -H "Host: shop.test" http://192.168.65.60/busybox
'
e2e_cluster=1
JOURNEYS=gui_history node tests/gui/history.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
