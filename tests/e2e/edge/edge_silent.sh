#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: 9,000 handshakes, and then more silence than Marathon-LB's defaults allow.
needs_static=1 # the sanitizers need more memory
. tests/lib/e2e.sh
. tests/lib/edge.sh
MEMORY_MB=256 # of a server's edge, and of the package's
REQUESTS=9000

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=photos.test -keyout - >"$WORK/pem" 2>/dev/null
python3 tests/data/edge-lb.py 62080 &
end_later
python3 tests/data/edge-app.py 31001 >"$WORK/app.log" &
end_later
eventually 20 applied 0 >/dev/null
eventually 20 up 31001
dcos-node lb --edge --ssl-certs "$WORK/pem" --memory ${MEMORY_MB}MB 2>"$WORK/edge.log" &
end_later
worker=$(eventually 10 pgrep -P $!)
feed "{\"rows\": [$(row a photos 31001 0 "$(label VHOST photos.test)$(label DEFAULTS caddy)")]}"

app_counts() { [ "$(grep -c "^$1 /silent" "$WORK/app.log")" = $REQUESTS ]; }

test_silent_requests_stay_open_and_fit_the_default_memory() {
	local peak_kb
	python3 tests/data/edge-crowd.py silent 443 $REQUESTS 35
	app_counts began
	peak_kb=$(awk '/^VmHWM/ { peak = $2 } /^RssFile/ { print peak - $2 }' "/proc/$worker/status")
	echo "peak: $peak_kb KB"
	[ "$peak_kb" -lt $((MEMORY_MB * 1024)) ]
	not grep 'memory is short' "$WORK/edge.log"
	eventually 20 app_counts left
}

run_tests
end_all
