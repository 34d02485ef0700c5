#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge, which notes each request for the history and the verdict, in turns with that of 0.5.0.
export RELEASED=${RELEASED:-$HOME/.cache/dcos-node/released/9fdf9178/dcos-node}
[ -x "$RELEASED" ] || { echo "$RELEASED is missing; make test-released builds it" >&2 && exit 1; }
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer backend nginx || exit
. tests/lib/e2e.sh

REQUESTS=20000 URL='http://127.0.0.1:8080/shop/orders/4711?page=2'
ROWS='{"rows": [{"key": "f/1", "row": {"task_id": "1", "app_id": "/shop/web", "agent_ip": "127.0.0.1", "state": 1,
	"ports": [{"number": 31001, "service_port": 8080}],
	"labels": [{"key": "HAPROXY_GROUP", "value": "external"}, {"key": "HAPROXY_0_MODE", "value": "http"}]}}]}'
cpu_ns() { cut -d' ' -f1 "/proc/$1/schedstat"; }
serves() { curl -sf -d "$ROWS" http://127.0.0.1:62080/feed && curl -sf "$URL"; }

round() { # EXECUTABLE: prints the requests for each second of the worker's CPU time
	local worker before
	"$1" lb --edge --group external --lb-url http://127.0.0.1:62080 >"$WORK/edge.log" 2>&1 &
	eventually 20 serves >/dev/null || return
	worker=$(pgrep -P $!)
	before=$(cpu_ns "$worker")
	h2load --h1 -c 32 -n $REQUESTS "$URL" | grep "$REQUESTS 2xx" >/dev/null || return
	echo $((REQUESTS * 1000000000 / ($(cpu_ns "$worker") - before)))
	kill $!
	wait $! || true
}

mkdir -p /var/lib/nginx
echo "user root; daemon off; pid $WORK/nginx.pid; events {}
	http { access_log off; keepalive_requests 1000000; server { listen 127.0.0.1:31001; return 200 hello; } }" >"$WORK/nginx.conf"
"$PEERS/backend/usr/sbin/nginx" -e "$WORK/nginx.log" -c "$WORK/nginx.conf" &
python3 tests/data/edge-lb.py 62080 &
e2e_before_end() { jobs -p | xargs kill; }
for _ in $(seq "${ROUNDS:-11}"); do
	round "$E2E_BIN" >>"$WORK/ours" && round "$RELEASED" >>"$WORK/released" || exit
done
figure 'history: requests of the edge per second of CPU' "$(median <"$WORK/ours")" 1/s 0.5.0 "$(median <"$WORK/released")" '>= 0.98 x'
