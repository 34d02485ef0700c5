#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Logins through a provider of OpenID Connect that also serves other applications.
. tests/lib/e2e.sh

export front=http://192.168.65.90 issuer=http://192.168.65.1:8999
by_token() {                                 # STATUS CLAIMS
	curl -sSf "$issuer/like?$2"
	expect "$1" POST $front/acs/api/v1/auth/login "{\"token\": \"$(curl -sSf $issuer/token)\"}"
}
in_browser() {                               # STATUS TEXT [NAME=JSON]...
	local status=$1 text=$2 one like=()
	for one in "${@:3}"; do like+=(--data-urlencode "$one"); done
	curl -sSf -G "${like[@]}" $issuer/like
	rm -f "$WORK/jar"
	curl -sS -m 30 -L -c "$WORK/jar" -b "$WORK/jar" -w '\n%{http_code}\n' \
		"$front/acs/api/v1/auth/login?oidc-provider=${through:-test}&target=/metadata" | tee "$WORK/page"
	[ "$(tail -1 "$WORK/page")" = "$status" ] && grep -qF "$text" "$WORK/page"
}
userinfo() { echo "info={\"sub\": \"$1\", \"email\": \"eve@example.com\", \"email_verified\": $2}"; }
provide() {
	python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/key.pem" &
	provider=$!
	trap 'kill $provider; wait $provider || true' EXIT
	eventually 10 curl -sSf $issuer/keys
}

test_case 'a cluster with a provider and one of its users' '
	start_cluster --agents 0 --public-agents 0
	openssl genrsa -out "$WORK/key.pem" 2048
	dcos security cluster oidc add test -i $issuer -b $front --client-id dcos -c s3cret
	dcos security org users create --provider test eve@example.com
	dcos security enable permissive
'
e2e_cluster=1

# Keycloak adds each client in which the user has a role to the audience of all access tokens.
test_case 'a token that another application got does not log its user in' '
	provide
	audience=aud=%5B%22dcos%22,%22account%22%5D
	by_token 200 "$audience&azp=%22dcos%22"
	by_token 401 "$audience&azp=%22wiki%22"
'

# Terraform's dcos_security_org_external_user gives the id.
test_case 'the provider of a user may be named by its id' '
	provide
	for id in test other; do
		CURL_FLAGS="--oauth2-bearer $(dcos config show core.dcos_acs_token)" expect 201 PUT \
			$front/acs/api/v1/users/$id@example.com "{\"provider_type\": \"oidc\", \"provider_id\": \"$id\"}"
	done
	in_browser 200 CLUSTER_ID "email=\"test@example.com\""
	in_browser 401 other@example.com "email=\"other@example.com\""
'

# Okta refuses a client_id in the form as a second credential.
test_case 'a client that authenticates by the header is not named in the form' '
	provide
	curl -sSf "$issuer/like?auth=client_secret_basic"
	curl -sSf -m 30 -L -c "$WORK/jar" -b "$WORK/jar" "$front/acs/api/v1/auth/login?oidc-provider=test&target=/metadata"
'

test_case 'the header follows if the form is refused as by Glewlwyd' '
	provide
	in_browser 200 CLUSTER_ID auth=client_secret_basic "offers=[\"client_secret_basic\", \"client_secret_post\"]" \
		"wrong_client=[403, \"unauthorized_client\"]"
'

test_case 'UserInfo gives the address that an ID token lacks, if it is about the same user' '
	provide
	in_browser 200 CLUSTER_ID email=null email_verified=null "$(userinfo 1 true)"
	in_browser 401 "no e-mail address" "sub=\"3\"" email=null email_verified=null "$(userinfo 2 true)"
	in_browser 502 "HTTP 401" email=null email_verified=null
'

# Okta's ID tokens in the code flow have the address without email_verified.
test_case 'an address is refused if only UserInfo says that it is not verified' '
	provide
	in_browser 401 "has not verified" email_verified=null "$(userinfo 1 false)"
	in_browser 200 CLUSTER_ID email_verified=null "$(userinfo 1 true)"
	in_browser 200 CLUSTER_ID email_verified=null
'

test_case 'a refusal by the provider and a wrong issuer are named' '
	provide
	in_browser 401 "refused the login: access_denied, Not assigned" \
		"refusal={\"error\": \"access_denied\", \"error_description\": \"Not assigned\"}"
	dcos security cluster oidc add slash -i $issuer/ -b $front --client-id dcos -c s3cret
	through=slash in_browser 502 "calls itself"
'
