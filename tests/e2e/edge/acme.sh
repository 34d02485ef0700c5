#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Admin Router gets a certificate of a public authority: Pebble, which Let's Encrypt tests clients with. It refuses one nonce in five, and does not
# get through to port 80, so that the names are proved at port 443 (tls-alpn-01). The edge is tested with port 80: edge_acme.sh.
. tests/lib/e2e.sh

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=pebble -addext subjectAltName=IP:192.168.65.1 \
	-keyout "$WORK/pebble.key" -out "$WORK/pebble.pem" 2>"$WORK/openssl"
jq -n --arg work "$WORK" '{pebble: {listenAddress: "0.0.0.0:14000", managementListenAddress: "0.0.0.0:15000", httpPort: 81, tlsPort: 443,
	certificate: ($work + "/pebble.pem"), privateKey: ($work + "/pebble.key")}}' >"$WORK/pebble.json"
pebble-challtestsrv -defaultIPv4 192.168.65.90 -defaultIPv6 '' -dns01 127.0.0.1:8053 -http01 '' -https01 '' -tlsalpn01 '' \
	-management 127.0.0.1:8055 >"$WORK/names.log" 2>&1 9>&- &
names=$!
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=20 pebble -config "$WORK/pebble.json" -dnsserver 127.0.0.1:8053 >"$WORK/pebble.log" 2>&1 9>&- &
pebble=$!

test_case 'a master gets a certificate for its names' '
	eventually 20 curl -sSf --cacert "$WORK/pebble.pem" --connect-to ::127.0.0.1: https://192.168.65.1:14000/dir
	start_cluster --agents 0 --public-agents 0 --role-flag master.acme-names=dcos.example,www.dcos.example \
		--role-flag master.acme-directory=https://192.168.65.1:14000/dir --role-flag master.acme-ca="$WORK/pebble.pem" \
		--role-flag master.acme-contact=admin@dcos.example
	curl -sSf --cacert "$WORK/pebble.pem" https://192.168.65.1:15000/roots/0 >"$WORK/root.pem"
	by_name() { curl -sSf --cacert "$WORK/root.pem" --resolve "$1:443:192.168.65.90" "https://$1/dcos-metadata/dcos-version.json"; }
	eventually 120 by_name dcos.example
	by_name www.dcos.example
'
e2e_cluster=1

test_case 'clients that ask for another name get the certificate of the cluster' '
	curl -sSf http://192.168.65.90/ca/dcos-ca.crt >"$WORK/ca.pem"
	curl -sSf --cacert "$WORK/ca.pem" https://192.168.65.90/dcos-metadata/dcos-version.json
'

test_case 'the proof is given for tokens alone' '
	curl -sSf http://192.168.65.90/.well-known/acme-challenge/abc-_1 | grep -x "abc-_1\.[A-Za-z0-9_-]*"
	[ "$(curl -sS -o "$WORK/body" -w "%{http_code}" "http://192.168.65.90/.well-known/acme-challenge/a.b%0a")" = 422 ]
'
kill $pebble $names

echo "192.168.65.90 dcos.example" >"$WORK/hosts"
outside() {                                  # CA COMMAND…: on a machine that knows the name and trusts this authority
	DCOS_DIR=$WORK/outside unshare -m sh -c 'mount --bind "$WORK/hosts" /etc/hosts &&
		mount --bind "$0" /etc/ssl/certs/ca-certificates.crt && exec "$@"' "$@" </dev/null
}
by_address() { outside "$1" dcos config set core.dcos_url https://192.168.65.90 && outside "$1" dcos marathon about; }

test_case 'dcos sets up a cluster that has a public certificate, and verifies its masters by address too' '
	not outside "$WORK/pebble.pem" dcos cluster setup --yes https://dcos.example 2>"$WORK/said"
	grep -e --ca-certs "$WORK/said"
	outside "$WORK/root.pem" dcos cluster setup https://dcos.example
	outside "$WORK/root.pem" dcos marathon about
	by_address "$WORK/root.pem"
	outside "$WORK/pebble.pem" dcos cluster setup --ca-certs "$WORK/root.pem" https://dcos.example
	by_address "$WORK/pebble.pem"
	outside "$WORK/pebble.pem" dcos cluster setup --insecure https://dcos.example
	[ "$(outside "$WORK/pebble.pem" dcos config show core.ssl_verify)" = false ]
'

test_case 'a given certificate serves its names, and that of the cluster the others' '
	restart_with() {                     # NAMES
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=own \
			-addext "subjectAltName=$1" -keyout "$WORK/own.key" -out "$WORK/own.pem"
		dcos-node down --state-dir "$WORK/state"
		start_cluster --agents 0 --public-agents 0 --role-flag master.tls-cert="$WORK/own.pem" \
			--role-flag master.tls-key="$WORK/own.key"
	}
	verifies() { curl -sSf --cacert "$WORK/$1" --connect-to ::192.168.65.90: "https://$2/dcos-metadata/dcos-version.json"; }
	restart_with DNS:own.example
	verifies own.pem own.example
	verifies ca.pem 192.168.65.90
	verifies ca.pem master.mesos
	restart_with DNS:leader.mesos,IP:192.168.65.90
	verifies own.pem 192.168.65.90
	verifies own.pem leader.mesos
	verifies ca.pem master.mesos
'

test_case 'a given chain is served whole, also if its authority has name constraints' '
	certify() {                          # NAME [FLAG…]
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj "/CN=$1" \
			-keyout "$WORK/$1.key" -out "$WORK/$1.pem" "${@:2}"
	}
	certify top
	certify middle -CA "$WORK/top.pem" -CAkey "$WORK/top.key" -addext "nameConstraints=critical,permitted;DNS:.example"
	certify own -CA "$WORK/middle.pem" -CAkey "$WORK/middle.key" -addext subjectAltName=DNS:own.example
	cat "$WORK/middle.pem" >>"$WORK/own.pem"
	dcos-node down --state-dir "$WORK/state"
	start_cluster --agents 0 --public-agents 0 --role-flag master.tls-cert="$WORK/own.pem" \
		--role-flag master.tls-key="$WORK/own.key"
	curl -sSf --cacert "$WORK/top.pem" --connect-to ::192.168.65.90: https://own.example/dcos-metadata/dcos-version.json
'
