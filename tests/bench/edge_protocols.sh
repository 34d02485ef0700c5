#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge beside HAProxy and nginx, one process each, in turns, for HTTP/1, HTTP/2 and HTTP/1 over TLS, with 1 and 1,000 virtual hosts.
# h2load asks one of them for a small answer over kept connections; the servers speak HTTP/1. CPU is the proxy's for one request,
# and includes 32 handshakes in each round with TLS.
. tests/lib/bench.sh
. tests/lib/proxies.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_proxies || exit
. tests/lib/e2e.sh
. tests/lib/edge.sh

ROUNDS=${ROUNDS:-3} SECONDS_EACH=${SECONDS_EACH:-3}
declare -A pid port=(
	[edge.HTTP1]=80      [edge.HTTP2]=80      [edge.TLS]=443
	[haproxy.HTTP1]=8081 [haproxy.HTTP2]=8081 [haproxy.TLS]=8441
	[nginx.HTTP1]=8082   [nginx.HTTP2]=8083   [nginx.TLS]=8442
)
declare -A flags=([HTTP1]='--h1 -c 32' [HTTP2]='-c 4 -m 8' [TLS]='--h1 -c 32 --tls13-ciphers TLS_AES_128_GCM_SHA256')

start_edge() {                               # APPS
	for i in $(seq "$1"); do row "t$i" "app$i" 31001 0 "$(label VHOST "app$i.example")"; done | jq -s '{rows: .}' >"$WORK/rows"
	dcos-node lb --edge --workers 1 --group external --lb-url $LB --ssl-certs "$WORK/pem" 2>"$WORK/edge.log" &
	pid[edge]=$(eventually 10 pgrep -P $!)       # its worker
	feed "@$WORK/rows"
}

start_others() {                             # APPS; HAProxy finds hosts in a map, as with Marathon-LB's --haproxy-map
	seq "$1" | sed 's/.*/app&.example app&/' >"$WORK/hosts.map"
	start_haproxy "frontend f
		bind 127.0.0.1:8081
		bind 127.0.0.1:8441 ssl crt $WORK/pem
		http-request set-header X-Forwarded-Port %[dst_port]
		use_backend %[req.hdr(host),lower,map($WORK/hosts.map)]
		$(seq "$1" | sed 's/.*/backend app&\n server a 127.0.0.1:31001/')"
	pid[haproxy]=$!
	start_nginx front "ssl_certificate $WORK/pem; ssl_certificate_key $WORK/pem; ssl_protocols TLSv1.3; proxy_http_version 1.1;
		proxy_set_header Connection ''; proxy_set_header X-Forwarded-For \$remote_addr; proxy_set_header X-Forwarded-Port \$server_port;
		$(for i in $(seq "$1"); do
			echo "upstream app$i { server 127.0.0.1:31001; keepalive 128; keepalive_requests 1000000000; }
			server { listen 127.0.0.1:8082; listen 127.0.0.1:8083 http2; listen 127.0.0.1:8442 ssl; server_name app$i.example;
				location / { proxy_pass http://app$i; } }"
		done)"
	pid[nginx]=$!
}

cpu_ns() { cut -d' ' -f1 "/proc/$1/schedstat"; }

round() {                                    # APPS PROTOCOL WHO: a line "requests/s p99-us cpu-us", if all answers were 2xx
	local before cpu scheme=http
	[ "$2" != TLS ] || scheme=https
	rm -f "$WORK/times"
	before=$(cpu_ns "${pid[$3]}")
	# shellcheck disable=SC2086
	timeout $((SECONDS_EACH + 30)) h2load ${flags[$2]} -D "$SECONDS_EACH" -H ":authority: app$1.example" --log-file "$WORK/times" \
		"$scheme://127.0.0.1:${port[$3.$2]}/" >"$WORK/h2load"
	cpu=$(($(cpu_ns "${pid[$3]}") - before))
	awk -v cpu=$cpu -v p99="$(cut -f3 "$WORK/times" | percentile 99)" '
		/^finished in/ { rate = $4 }
		/^requests:.* 0 failed, 0 errored/ { n = $8 }
		/^status codes: .* 0 3xx, 0 4xx, 0 5xx/ && n > 0 { printf "%d %d %.1f\n", rate, p99, cpu / n / 1000; good = 1 }
		END { exit !good }' "$WORK/h2load" >>"$WORK/$1.$2.$3" || e2e_report "$3 answers by $2" "$WORK/h2load" >&2
}

compare() {                                  # APPS PROTOCOL
	local who what="edge, ${2/HTTP/HTTP/}, $1 apps"
	for _ in $(seq "$ROUNDS"); do
		for who in edge haproxy nginx; do round "$1" "$2" $who; done
	done
	for who in haproxy nginx; do
		figure "$what: requests" "$(of "$1.$2.edge" 1)" 1/s $who "$(of "$1.$2.$who" 1)" '>= 1 x'
		figure "$what: p99" "$(of "$1.$2.edge" 2)" us $who "$(of "$1.$2.$who" 2)" '<= 1 x'
		figure "$what: CPU of a request" "$(of "$1.$2.edge" 3)" us $who "$(of "$1.$2.$who" 3)" '<= 1 x'
	done
}
of() { cut -d' ' -f"$2" "$WORK/$1" | median; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=example -keyout "$WORK/key" -out "$WORK/crt" 2>"$WORK/openssl.log"
cat "$WORK/crt" "$WORK/key" >"$WORK/pem"
start_nginx servers "server { listen 127.0.0.1:31001; location / { return 200 $(printf 'x%.0s' {1..100}); } }"
servers=$!
python3 tests/data/edge-lb.py 62080 &
lb=$!
eventually 20 applied 0 >&2
for apps in ${APPS:-1 1000}; do
	start_edge "$apps" >&2
	start_others "$apps"
	for who in edge haproxy nginx; do eventually 20 curl -sSf -o "$WORK/body" -H "Host: app$apps.example" "http://127.0.0.1:${port[$who.HTTP1]}/" >&2; done
	for protocol in HTTP1 HTTP2 TLS; do compare "$apps" $protocol; done
	kill "${pid[@]}"
	wait "${pid[@]}"
done
kill $servers $lb
wait
