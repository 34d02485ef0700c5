#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it hashes many passwords; second_factor.sh has the ordinary ways
# A login without the password cannot enrol a second factor, even by setting a new password.
. tests/lib/e2e.sh
exec </dev/null

e2e_cluster=1
start_cluster --masters 3 --agents 0 --public-agents 0 >/dev/null
curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt
follower=$(dcos-node status --json --state-dir "$WORK/state" | jq -r '[.masters[].ip] - [.leader] | first')
API=https://$follower/acs/api/v1 SECRET=$(printf %040d 7)
export CURL_FLAGS="--cacert $WORK/ca.crt -H @$WORK/header"

log_in() { # PASSWORD
	: >"$WORK/header"
	eventually 10 expect 200 POST "$API/auth/login" "{\"uid\": \"dev\", \"password\": \"$1\"}"
	jq -r '"Authorization: token=" + .token' "$WORK/body" >"$WORK/header"
}

enrol() { # STATUS PASSWORD
	log_in "$2"
	expect "$1" PUT "$API/users/dev/totp" "{\"password\": \"$2\", \"secret\": \"$SECRET\", \"code\": \"$(oathtool --totp "$SECRET")\"}"
}

test_a_password_that_was_set_without_the_old_one_does_not_enrol() {
	dcos security enable strict
	dcos security org users create dev --password first
	log_in first
	expect 204 PATCH "$API/users/dev" '{"password": "second"}'
	enrol 409 second
	expect 204 PATCH "$API/users/dev" '{"password": "third", "current_password": "second"}'
	enrol 409 third
	json '.code == "ERR_UNCONFIRMED_PASSWORD"'
}

test_a_reset_and_then_a_change_with_the_old_password_do() {
	dcos security org users update dev --password fourth
	log_in fourth
	expect 400 PATCH "$API/users/dev" '{"password": "fifth", "current_password": "wrong"}'
	expect 204 PATCH "$API/users/dev" '{"password": "fifth", "current_password": "fourth"}'
	enrol 200 fifth
}

run_tests
