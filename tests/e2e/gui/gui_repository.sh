#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it builds images, and checks each view in three looks
# A project from a repository, in the page: tests/gui/repository.mjs. E2E_KEEP=1 keeps the pictures.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null
HERE=192.168.65.1

make_repository() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$HERE \
		-addext subjectAltName=IP:$HERE -keyout "$WORK/forge.key" -out "$WORK/forge.pem"
	echo made-up >"$WORK/token"
	git init -q --bare -b main "$WORK/team/shop.git"
	project blog <<'EOF'
services:
  web: {build: ., init: true, command: httpd -f, expose: [80], environment: [WORD], volumes: ["uploads:/uploads"]}
volumes: {uploads: }
EOF
	builder_root root
	printf 'FROM scratch\nCOPY root /\nCOPY page /page\n' >Dockerfile
	git init -q -b main
}

test_case 'a repository, and a cluster that needs a login' '
	builder_image "$WORK/images"
	start_cluster --agents 2 --public-agents 0 --image-dir "$WORK/images"
	dcos security enable strict --password secret-admin
	make_repository
'
e2e_cluster=1
env -C "$WORK" python3 "$PWD/tests/lib/forge.py" $HERE 3000 2>"$WORK/forge.log" &
forge=$!
e2e_before_end() { kill $forge; }
JOURNEYS=gui_repository node tests/gui/repository.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
