#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge follows its executable under load: no request fails, open connections end in the old processes, and a version that does
# not start changes nothing.
. tests/lib/e2e.sh
. tests/lib/edge.sh

python3 tests/data/edge-lb.py 62080 &
helpers=$!
server 31001
helpers="$helpers $!"
eventually 20 applied 0 >/dev/null
eventually 20 up 31001
cp "$E2E_BIN" "$WORK/next"
printf '#!/bin/sh\nexit 1\n' >"$WORK/broken" && chmod +x "$WORK/broken"

activate() { ln -sfn "$1" "$WORK/new" && mv -T "$WORK/new" "$WORK/active"; }
listeners() { ss -Hltnp '( sport = 80 or sport = 9090 or sport = 10001 )' | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u; }
served_by() {                                # FILE WORKERS
	local pid
	[ "$(listeners | wc -l)" = "$2" ] || return 1
	for pid in $(listeners); do [ "/proc/$pid/exe" -ef "$1" ] || return 1; done
}
children() { [ "$(pgrep -c -P "$1")" = "$2" ]; }

for workers in 1 3; do
	export workers
	test_case "an upgrade, a broken version and a rollback with $workers workers" '
		activate "$E2E_BIN"
		dcos-node lb --edge --lb-url $LB --workers $workers --executable "$WORK/active" 2>"$WORK/edge.log" &
		edge=$!
		eventually 20 up 9090
		eventually 20 feed "{\"rows\": [$(row a a 31001 10001 "$(label VHOST a.example)"), $(row t t 31001 10002 "$(label MODE tcp)")]}"
		eventually 20 served_by "$E2E_BIN" $workers
		eventually 20 up 10002
		exec 7<>/dev/tcp/127.0.0.1/10002
		"$E2E_TOP/build/musl/e2e/drain_client" 127.0.0.1 10001 300 "$WORK/fresh.failed" 7>&- &
		fresh=$!
		"$E2E_TOP/build/musl/e2e/keepalive_client" 127.0.0.1 10001 500 20 / "$WORK/kept.failed" 7>&- &
		kept=$!
		activate "$WORK/next"
		eventually 20 served_by "$WORK/next" $workers
		activate "$WORK/broken"
		eventually 20 grep "the old one goes on" "$WORK/edge.log"
		served_by "$WORK/next" $workers
		activate "$E2E_BIN"
		eventually 20 served_by "$E2E_BIN" $workers
		printf "GET / HTTP/1.0\r\n\r\n" >&7
		timeout 10 grep -m1 "^HTTP/1.. 200" <&7
		exec 7>&-
		eventually 20 children $edge 1
		kill $fresh $kept
		wait $fresh $kept || true
		not grep . "$WORK/fresh.failed" "$WORK/kept.failed"
		crashed=$(listeners | tail -1)
		kill -KILL "$crashed"
		eventually 20 not kill -0 "$crashed"
		eventually 20 served_by "$E2E_BIN" $workers
		kill $edge
		wait $edge
		[ -z "$(listeners)" ]
	'
done
# shellcheck disable=SC2086
kill $helpers
