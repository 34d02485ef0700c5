#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What TLS costs the edge, nginx, HAProxy and Caddy in CPU time, with an ECDSA certificate; and uploads from afar.
. tests/lib/bench.sh
. tests/lib/proxies.sh
[ -n "${E2E_INSIDE:-}" ] || { fetch_proxies && peer caddy caddy; } || exit
. tests/lib/e2e.sh
. tests/lib/edge.sh
VISITS=200
declare -A pid port=([edge]=443 [nginx]=8441 [haproxy]=8442 [caddy]=8443)

fetch() { curl -sSfk -o /dev/null -H 'Host: photos.test' "${@:3}" "https://127.0.0.1:$1$2"; }
visits() { node tests/data/edge-visits.mjs "$1" $VISITS "${@:2}"; }
download() { fetch "$1" /quarter --http1.1 --tls13-ciphers TLS_AES_128_GCM_SHA256 --ciphers ECDHE-ECDSA-AES128-GCM-SHA256 "${@:2}"; }
cpu_us() { awk '{ ns += $1 } END { printf "%d", ns / 1000 }' "/proc/$1"/task/*/schedstat; }

compare() { # WHAT UNIT DIVISOR AIM WORK [OPTION...]
	local who before
	rm -f "$WORK"/*.rounds
	for _ in $(seq "${ROUNDS:-3}"); do
		for who in "${!port[@]}"; do
			before=$(cpu_us "${pid[$who]}")
			"$5" "${port[$who]}" "${@:6}" >"$WORK/said" 2>&1 || e2e_report "$who: $1" "$WORK/said" >&2
			echo $((($(cpu_us "${pid[$who]}") - before) / $3)) >>"$WORK/$who.rounds"
		done
	done
	for who in nginx haproxy caddy; do
		figure "edge: CPU $1" "$(median <"$WORK/edge.rounds")" "$2" $who "$(median <"$WORK/$who.rounds")" "$4"
	done
}

upload() { for _ in 1 2 3; do fetch "$1" /0 "$2" -H Expect: -T "$WORK/video" -w '%{time_total}\n'; done | median; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=photos.test -keyout - >"$WORK/pem" 2>/dev/null
truncate -s 256M "$WORK/quarter"
truncate -s 20M "$WORK/video"
start_nginx site "server { listen 127.0.0.1:31001; root $WORK; sendfile on; location = / { return 200 ok; } }"
end_later
python3 tests/data/edge-lb.py 62080 &
end_later
dcos-node lb --edge --memory 256MB --ssl-certs "$WORK/pem" 2>"$WORK/edge.log" &
end_later
pid[edge]=$(eventually 10 pgrep -P $!)
start_nginx front "upstream site { server 127.0.0.1:31001; keepalive 16; }
	server { listen 127.0.0.1:8441 ssl; ssl_certificate $WORK/pem; ssl_certificate_key $WORK/pem; ssl_protocols TLSv1.2 TLSv1.3;
		location / { proxy_pass http://site; proxy_http_version 1.1; proxy_set_header Connection ''; proxy_max_temp_file_size 0; } }"
pid[nginx]=$!
start_haproxy "listen site
	bind 127.0.0.1:8442 ssl crt $WORK/pem
	server a 127.0.0.1:31001"
pid[haproxy]=$!
start_caddy 8443
pid[caddy]=$!
eventually 20 applied 0 >&2
feed "{\"rows\": [$(row a photos 31001 0 "$(label VHOST photos.test)")]}"
for each in "${port[@]}"; do eventually 20 fetch "$each" / >&2; done

compare 'of a new visitor' us $VISITS '<= 1 x' visits new X25519
compare 'of a returning visitor' us $VISITS '<= 1 x' visits returning X25519
# Caddy asks this visitor for another key exchange, which costs a round trip.
compare 'of a returning visitor who prefers P-384' us $VISITS '<= 1 x' visits returning P-384
compare 'per GiB, TLS 1.3' ms 250 '<= 1.2 x' download
compare 'per GiB, TLS 1.2' ms 250 '<= 1.2 x' download --tls-max 1.2

python3 tests/data/edge-crowd.py site 31002 &
end_later
feed "{\"rows\": [$(row a photos 31002 0 "$(label VHOST photos.test)")]}"
for mbits in 100 1000; do
	python3 tests/data/edge-crowd.py far $mbits 443 $mbits &
	end_later
	eventually 20 fetch $mbits / >&2
	figure "edge: 20 MB up by HTTP/2 at 100 ms, $mbits Mbit/s" "$(upload $mbits --http2)" s HTTP/1.1 "$(upload $mbits --http1.1)" '<= 1.2 x'
done
kill "${pid[@]}"
end_all
