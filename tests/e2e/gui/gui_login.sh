#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Logging in through an OpenID Connect provider in a browser, and making a tenant there: tests/gui/login.mjs
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core; then
	echo "skip gui_login: npm cannot fetch playwright-core"
	exit 0
fi
. tests/lib/e2e.sh

openssl genrsa -out "$WORK/provider.key" 2048
test_case 'a closed cluster with a provider and its user' '
	start_cluster --agents 0 --public-agents 0
	dcos security enable permissive
	dcos security cluster oidc add company --description "Our company" --client-id dcos \
		--client-secret s3cret --issuer http://192.168.65.1:8999 --base-url https://192.168.65.90
	dcos security org users create --provider company eve@example.com
	dcos security org groups add-user superusers eve@example.com
'
e2e_cluster=1
python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/provider.key" &
provider=$!
test_case 'the provider answers' 'eventually 10 curl -sSf http://192.168.65.1:8999/keys'
JOURNEYS=gui_login node tests/gui/login.mjs https://192.168.65.90 || e2e_failed=$((e2e_failed + 1))
kill $provider
