#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Handshakes with a server whose authorities have critical name constraints. The rules are in tests/unit/net/tls/constraints.c.
. tests/lib/e2e.sh

certify() {                                  # NAME [FLAG…]
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj "/CN=$1" \
		-keyout "$WORK/$1.key" -out "$WORK/$1.pem" "${@:2}" 2>"$WORK/openssl"
}
certify top -addext "nameConstraints=critical,excluded;IP:127.0.0.2/255.255.255.255"
certify upper -CA "$WORK/top.pem" -CAkey "$WORK/top.key"
certify stranger
certify middle -CA "$WORK/upper.pem" -CAkey "$WORK/upper.key" -addext "nameConstraints=critical,permitted;IP:127.0.0.0/255.255.255.252"

# Prints what `dcos` says to a server with a certificate for ADDRESS, and the requests that arrive.
visit() {                                    # ADDRESS VERSION FLAG…
	certify own -CA "$WORK/middle.pem" -CAkey "$WORK/middle.key" -addext "subjectAltName=IP:$1${NAMES:-}"
	for issuer in ${ISSUERS:-middle upper}; do cat "$WORK/$issuer.pem"; done >>"$WORK/own.pem"
	python3 - "$WORK" "$@" <<-'PY'
		import http.server, os, ssl, subprocess, sys, threading
		work, address, version, *flags = sys.argv[1:]
		tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
		tls.load_cert_chain(work + "/own.pem", work + "/own.key")
		tls.maximum_version = ssl.TLSVersion[version]
		server = http.server.HTTPServer((address, 0), http.server.BaseHTTPRequestHandler)
		server.socket = tls.wrap_socket(server.socket, server_side=True)
		threading.Thread(target=server.serve_forever, daemon=True).start()
		subprocess.run(["dcos", "cluster", "setup", f"https://{address}:{server.server_port}", *flags],
		               env={**os.environ, "DCOS_DIR": work + "/dcos"}, timeout=30)
	PY
}

for version in TLSv1_2 TLSv1_3; do
	test_case "$version: a permitted address is reached, others only with --insecure" '
		visit 127.0.0.1 $version --ca-certs "$WORK/top.pem" >"$WORK/said" 2>&1
		grep "GET /" "$WORK/said"
		for address in 127.0.0.2 127.0.0.4; do
			visit $address $version --ca-certs "$WORK/top.pem" >"$WORK/said" 2>&1
			grep "name constraints" "$WORK/said"
		done
		visit 127.0.0.4 $version --insecure >"$WORK/said" 2>&1
		grep "GET /" "$WORK/said"
	'
	test_case "$version: issuers may come in any order, and their constraints still hold" '
		ISSUERS="stranger upper middle"
		visit 127.0.0.1 $version --ca-certs "$WORK/top.pem" 2>&1 | grep "GET /"
		for case in "127.0.0.2 top" "127.0.0.1 stranger"; do
			visit ${case% *} $version --ca-certs "$WORK/${case#* }.pem" >"$WORK/said" 2>&1
			grep "is not accepted" "$WORK/said"
			not grep "GET /" "$WORK/said"
		done
	'
	test_case "$version: a certificate that is too large is called so" '
		NAMES=$(printf ",DNS:host-%s.example.test" $(seq 1000))
		visit 127.0.0.1 $version --ca-certs "$WORK/top.pem" 2>&1 | grep "more than the 16 KB"
	'
done
