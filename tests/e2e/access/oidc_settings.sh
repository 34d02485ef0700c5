#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands that change an OpenID Connect provider. Logins through a provider are in access.sh.
. tests/lib/e2e.sh

oidc() { dcos security cluster oidc "$@"; }

test_case 'modify keeps the settings that it is not given' '
	start_cluster --agents 0 --public-agents 0
	dcos security enable permissive --password secret-admin
	curl -sSf -o "$WORK/ca.pem" http://192.168.65.90/ca/dcos-ca.crt
	issuer=https://127.0.0.1:8999
	oidc add sso -d Ours -i $issuer -b https://dcos.example --client-id dcos -c old --ca-certs "$WORK/ca.pem"
	oidc show sso | jq -e "select(.ca_certs)" >"$WORK/before"
	oidc modify sso -i $issuer --client-id dcos -c new
	oidc show sso | jq . | diff "$WORK/before" -
	oidc modify sso -d Theirs </dev/null
	oidc show sso | jq . | diff <(jq ".description = \"Theirs\"" "$WORK/before") -
'
e2e_cluster=1

test_case 'modify does not create a provider' '
	not oidc modify other -i https://127.0.0.1:8999 --client-id dcos -c new
	oidc show | jq -e "keys == [\"sso\"]"
'
