#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# TOTP on three masters, with oathtool as the authenticator app.
export E2E_CPU_SHARES=3000 # each login hashes a password, and has 30 s
. tests/lib/e2e.sh
exec </dev/null

e2e_cluster=1
start_cluster --masters 3 --agents 0 --public-agents 0 >/dev/null
MASTERS=(192.168.65.90 192.168.65.91 192.168.65.92)
curl -fsS -o "$WORK/ca.crt" "http://${MASTERS[0]}/ca/dcos-ca.crt"

as_dev() {
	DCOS_URL=https://${MASTERS[0]} DCOS_SSL_VERIFY=$WORK/ca.crt DCOS_DIR=$WORK/dev \
		DCOS_USERNAME=dev DCOS_PASSWORD='a password' "$@"
}
login() { # MASTER CODE [PASSWORD]: prints "token" or the error's code
	curl -sS --cacert "$WORK/ca.crt" -H 'Content-Type: application/json' "https://${MASTERS[$1]}/acs/api/v1/auth/login" \
		-d "{\"uid\": \"dev\", \"password\": \"${3:-a password}\", \"code\": \"$2\"}" | jq -r '.code // keys[0]'
}
gives() { login "${@:2}" | grep -x "$1"; }
key() { grep -oP '^key +\K.*' "$WORK/enabled"; }
next_code() { oathtool --totp -b -N '30 seconds' "$(key)"; }
recovery() { grep -oP '^  \K[A-Z2-7-]{19}$' "$WORK/enabled" | sed -n "$1p"; }
enable_totp() {
	: >"$WORK/enabled"
	{
		eventually 20 key >/dev/null
		oathtool --totp -b "$(key)"
	} | as_dev dcos auth totp enable dev >"$WORK/enabled"
}

test_the_password_alone_opens_nothing() {
	dcos security enable strict
	dcos security org users create dev --password 'a password'
	refused 'does not fit' as_dev dcos auth totp enable dev <<<12345
	enable_totp
	gives ERR_CODE_REQUIRED 0 ''
	refused 'has a second factor' as_dev dcos marathon app list # by SCRAM
	for door in /acs/api/v1/users/dev :5000/v2/ '/git/shop.git/info/refs?service=git-receive-pack'; do
		curl -sS -o /dev/null -w '%{http_code}' --cacert "$WORK/ca.crt" -u 'dev:a password' \
			"https://${MASTERS[0]}$door" | grep -x 401
	done
	gives ERR_INVALID_CREDENTIALS 0 "$(recovery 1)" 'another password'
}

test_a_code_counts_once_across_the_masters() {
	for master in 1 2; do eventually 10 gives ERR_CODE_REQUIRED $master ''; done
	code=$(next_code)
	gives token 1 "$code"
	gives ERR_INVALID_CODE 2 "$code"
	gives token 2 "$(recovery 1)"
	gives ERR_INVALID_CODE 0 "$(recovery 1)"
}

test_wrong_codes_block_the_app_but_no_recovery_code() {
	for n in $(seq 10); do login $((n % 3)) wrong; done
	gives ERR_TOO_MANY_CODES 0 "$(next_code)"
	recovery 3 | DCOS_TOTP_CODE=$(recovery 2) as_dev dcos auth totp disable dev
	gives token 0 ''
}

test_only_an_administrator_removes_a_required_factor() {
	first=$(dcos auth totp require dev | tail -1)
	eventually 10 gives ERR_CODE_REQUIRED 0 ''
	DCOS_TOTP_CODE=$first enable_totp
	recovery 2 | DCOS_TOTP_CODE=$(recovery 1) refused 'administrator requires' as_dev dcos auth totp disable dev
	DCOS_TOTP_CODE=$(recovery 2) refused 'dcos:adminrouter:acs' as_dev dcos auth totp reset dev
	dcos auth totp reset dev
	eventually 10 gives token 0 ''
}

run_tests
