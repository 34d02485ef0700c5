#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Who is at the other end: `dcos` verifies its cluster, and the cluster a provider's people.
. tests/lib/e2e.sh

master=192.168.65.90 issuer=http://192.168.65.1:8999
e2e_cluster=1
start_cluster --agents 0 --public-agents 0 >/dev/null
openssl genrsa -out "$WORK/key.pem" 2048 2>/dev/null
python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/key.pem" &
provider=$!
curl -sSf -o "$WORK/ca.pem" http://$master/ca/dcos-ca.crt

org() { dcos security org "$@"; }
oidc() { dcos security cluster oidc "$@"; }
set_up() { dcos cluster setup --username admin --password secret-admin "$@" </dev/null; }

logs_in() { # STATUS SUBJECT ADDRESS [GROUPS]
	curl -sSf -G --data-urlencode "sub=\"$2\"" --data-urlencode "email=\"$3\"" \
		--data-urlencode "groups=${4:-null}" -d email_verified=null $issuer/like
	rm -f "$WORK/jar"
	CURL_FLAGS="-L -c $WORK/jar -b $WORK/jar" expect "$1" GET \
		"http://$master/acs/api/v1/auth/login?oidc-provider=sso&target=${target:-/metadata}"
}

test_DCOS_URL_is_verified_unless_told_otherwise() {
	export DCOS_DIR=$WORK/ci DCOS_URL=https://$master
	not dcos marathon about 2>"$WORK/said"
	grep DCOS_SSL_VERIFY "$WORK/said"
	DCOS_SSL_VERIFY=$WORK/ca.pem dcos marathon about
	DCOS_SSL_VERIFY=False dcos marathon about
}

test_a_url_that_is_changed_to_https_is_verified() {
	export DCOS_DIR=$WORK/edited
	dcos cluster setup http://$master
	dcos config set core.dcos_url https://$master
	not dcos marathon about
}

test_a_setup_without_the_setting_is_verified() {
	export DCOS_DIR=$WORK/earlier
	mkdir -p "$DCOS_DIR/clusters/one"
	printf '[core]\ndcos_url = "https://%s"\n' $master >"$DCOS_DIR/clusters/one/dcos.toml"
	not dcos marathon about
	dcos config set core.ssl_verify false
	dcos marathon about
}

test_the_registry_verifies_under_its_names() {
	for host in master.mesos registry.component.thisdcos.directory; do
		curl -sSf --cacert "$WORK/ca.pem" --resolve "$host:5000:$master" "https://$host:5000/v2/"
	done
}

test_DCOS_URL_uses_the_login_and_authority_of_its_own_cluster_only() {
	dcos security enable permissive --password secret-admin
	export DCOS_DIR=$WORK/script DCOS_URL=https://$master/
	set_up --no-check $DCOS_URL
	grep "BEGIN CERTIFICATE" "$(dcos config show core.ssl_verify)"
	dcos marathon about
	DCOS_URL=$master dcos marathon about
	echo "$master other.example" >>/etc/hosts
	DCOS_URL=http://other.example not dcos marathon about 2>"$WORK/said"
	grep "auth login" "$WORK/said"
}

test_a_user_belongs_to_the_account_that_came_first() {
	eventually 10 curl -sSf $issuer/keys
	oidc add sso -i $issuer -b http://$master --client-id dcos -c s3cret
	org users create --provider sso boss@example.com
	logs_in 200 first Boss@Example.com
	logs_in 401 second boss@example.com
	grep "oidc unbind" "$WORK/body"
	target=/acs/api/v1/users/boss@example.com logs_in 200 first married@example.com
}

test_unbinding_or_deleting_frees_the_user() {
	oidc unbind boss@example.com
	logs_in 200 second boss@example.com
	logs_in 401 first married@example.com
	org users delete boss@example.com
	org users create --provider sso boss@example.com
	logs_in 200 third boss@example.com
}

test_people_of_a_domain_get_a_user_and_the_groups_of_their_claim() {
	oidc modify sso --create-users example.com --groups-claim groups </dev/null
	org groups create shop_ops@sso
	org groups grant shop_ops@sso dcos:adminrouter:ops:mesos full
	logs_in 401 guest ann@notexample.com
	target=/mesos/state logs_in 200 ann ann@example.com '["/shop/ops", "other"]'
	target=/mesos/state logs_in 403 ann ann@example.com '["superusers"]'
}

run_tests
kill $provider
wait $provider || true
