#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An edge that starts with templates of Marathon-LB in its environment.
. tests/lib/e2e.sh
. tests/lib/edge.sh
export DCOS_EDGE_WORKERS=2

python3 tests/data/edge-lb.py 62080 &
lb=$!
server 31001
app=$!
eventually 20 applied 0 >/dev/null
eventually 20 up 31001
HAPROXY_HTTP_FRONTEND_HEAD='frontend x\n  http-request set-src hdr(X-Forwarded-For)' \
	dcos-node lb --edge --group external --lb-url $LB 2>"$WORK/edge.log" &
edge=$!

test_case 'with set-src, only ports without allowed networks are exposed' '
	feed "{\"rows\": [$(row a a 31001 10001 "$(label VHOST a.example)"),
		$(row b b 31001 10002 "$(label VHOST b.example)$(label BACKEND_NETWORK_ALLOWED_ACL 127.0.0.0/8)")]}"
	[ "$(get -H "Host: a.example" http://127.0.0.1/)" = 31001 ]
	[ "$(get -o /dev/null -w "%{http_code}" -H "Host: b.example" http://127.0.0.1/)" = 503 ]
	not up 10002
	grep "app=/b .*set-src" "$WORK/edge.log"
'

kill $edge
wait $edge
kill $lb $app
