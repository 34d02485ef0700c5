# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Pebble, Let's Encrypt's test authority, with a name server of its own.

# pebble_start OWN-ADDRESS ADDRESS-OF-ALL-NAMES [MORE-SETTINGS-AS-JSON]
# Its directory is $PEBBLE, verified by $WORK/pebble.pem. Its certificates are by $WORK/root.pem.
pebble_start() {
	local more=${3:-null}
	PEBBLE=https://$1:14000/dir
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=pebble \
		-addext "subjectAltName=IP:$1" -keyout "$WORK/pebble.key" -out "$WORK/pebble.pem" 2>/dev/null
	jq -n --arg work "$WORK" --argjson more "$more" '{pebble: ({listenAddress: ":14000",
		managementListenAddress: ":15000", httpPort: 80, tlsPort: 443,
		certificate: ($work + "/pebble.pem"), privateKey: ($work + "/pebble.key")} + $more)}' >"$WORK/pebble.json"
	pebble-challtestsrv -defaultIPv4 "$2" -defaultIPv6 '' -dns01 127.0.0.1:8053 -http01 '' -https01 '' \
		-tlsalpn01 '' -management :8055 >"$WORK/names.log" 2>&1 9>&- &
	echo $! >>"$WORK/pebble.pids"
	PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 pebble -config "$WORK/pebble.json" -dnsserver 127.0.0.1:8053 \
		>"$WORK/pebble.log" 2>&1 9>&- &
	echo $! >>"$WORK/pebble.pids"
	eventually 20 curl -sSf -o "$WORK/root.pem" --cacert "$WORK/pebble.pem" "https://$1:15000/roots/0"
	eventually 20 curl -sSf -o "$WORK/directory" --cacert "$WORK/pebble.pem" "$PEBBLE"
}

pebble_orders() { grep -c 'Added order' "$WORK/pebble.log" || true; }
pebble_names() { curl -sSf -d "$2" "http://127.0.0.1:8055/$1"; } # ACTION JSON
pebble_stop() { xargs kill <"$WORK/pebble.pids"; }
