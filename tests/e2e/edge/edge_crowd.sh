#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An edge with an eighth of the package's memory, and an eighth of the visitors that it must bear.
needs_static=1 # the sanitizers need more
. tests/lib/e2e.sh
. tests/lib/edge.sh
MEMORY_MB=32

crowd() { python3 tests/data/edge-crowd.py "$@"; }
stayed_within_its_memory() {
	local peak_kb
	peak_kb=$(awk '/^VmHWM/ { peak = $2 } /^RssFile/ { print peak - $2 }' "/proc/$worker/status")
	echo "peak: $peak_kb KB"
	[ "$peak_kb" -lt $((MEMORY_MB * 1024)) ]
	eventually 10 get -f -H 'Host: photos.test' http://127.0.0.1/
}

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=photos.test -keyout - >"$WORK/pem" 2>/dev/null
python3 tests/data/edge-lb.py 62080 &
end_later
python3 tests/data/edge-crowd.py site 31001 &
end_later
eventually 20 applied 0 >/dev/null
eventually 20 up 31001
echo "memory = ${MEMORY_MB}MB" >"$WORK/edge.conf"
dcos-node lb --edge --ssl-certs "$WORK/pem" --config "$WORK/edge.conf" 2>"$WORK/edge.log" &
end_later
worker=$(eventually 10 pgrep -P $!)
feed "{\"rows\": [$(row a photos 31001 10001 "$(label VHOST photos.test)")]}"

test_slow_visitors_of_a_gallery_are_all_served() {
	crowd h2 443 125 1024 4
	stayed_within_its_memory
}

test_slow_downloads_are_all_served() {
	crowd h1 443 1125 4096 2
	stayed_within_its_memory
}

test_more_input_than_fits_is_refused() {
	crowd heads 80 1000
	stayed_within_its_memory
}

test_readiness_fails_during_a_drain_while_sites_are_served() {
	expect 200 GET http://127.0.0.1/_dcos/ready
	feed '{"draining": true}'
	expect 503 GET http://127.0.0.1/_dcos/ready
	expect 503 GET http://127.0.0.1:9090/_dcos/ready
	get -f -H 'Host: photos.test' http://127.0.0.1/
	feed '{}'
	expect 200 GET http://127.0.0.1:9090/_dcos/ready
}

test_changed_flags_take_effect_and_wrong_ones_do_no_harm() {
	old_client() { get -fk --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-SHA --http1.1 -H 'Host: photos.test' https://127.0.0.1/; }
	exec 7<>/dev/tcp/127.0.0.1/10001
	not old_client
	echo 'tls-old-client = maybe' >"$WORK/edge.conf"
	eventually 10 grep 'the old one goes on' "$WORK/edge.log"
	echo 'tls-old-clients = true' >"$WORK/edge.conf"
	eventually 10 old_client
	printf 'GET / HTTP/1.0\r\n\r\n' >&7
	timeout 10 grep -m1 '^HTTP/1.. 200' <&7
}

run_tests
end_all
