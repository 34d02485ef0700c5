#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge treats unusual answers of servers as HAProxy or nginx does, and a browser and grpcurl work through it.
. tests/lib/bench.sh
. tests/lib/proxies.sh
grpcurl=$PEERS/grpcurl/bin/grpcurl
if [ -z "${E2E_INSIDE:-}" ]; then
	fetch_proxies || { echo "skip edge_peers: Debian does not give the programs now"; exit 0; }
	[ -e "$grpcurl" ] || MAMBA_ROOT_PREFIX=$PEERS/.mamba timeout 100 micromamba create -y -q -p "$PEERS/grpcurl" -c conda-forge --override-channels grpcurl >&2
fi
. tests/lib/e2e.sh
. tests/lib/edge.sh

openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=grpc.example -addext subjectAltName=DNS:grpc.example \
	-keyout "$WORK/key" -out "$WORK/crt" 2>"$WORK/openssl.log"
cat "$WORK/crt" "$WORK/key" >"$WORK/pem"
python3 tests/data/edge-lb.py 62080 &
python3 tests/data/odd-answers.py 31001 &
python3 -m http.server 31002 --bind 127.0.0.1 --directory "$WORK/www" >"$WORK/www.log" 2>&1 &
/usr/bin/python3 tests/data/grpc-peer.py server 31009 &
dcos-node lb --edge --group external --lb-url $LB --ssl-certs "$WORK/pem" 2>"$WORK/edge.log" &
start_haproxy 'listen odd
	bind 127.0.0.1:8081
	server a 127.0.0.1:31001'
start_nginx front 'server { listen 127.0.0.1:8082; location / { proxy_pass http://127.0.0.1:31001; proxy_http_version 1.1; } }'
eventually 20 applied 0 >/dev/null

outcome() {                                  # PORT NAME: status and body, or "failed" if the client can tell that the answer is no good
	local status
	: >"$WORK/body"
	status=$(curl -s -m 20 -o "$WORK/body" -w '%{http_code}' "http://127.0.0.1:$1/$2") && [ "$status" != 502 ] || { echo failed; return; }
	echo "$status:$(cat "$WORK/body")"
}

test_case 'unusual answers end as with HAProxy or as with nginx' '
	feed "{\"rows\": [$(row o odd 31001 10001 "$(label MODE http)")]}"
	for port in 10001 8081 8082; do eventually 20 get -f http://127.0.0.1:$port/plain; done
	for answer in $(python3 tests/data/odd-answers.py); do
		echo "$answer|$(outcome 10001 $answer)|$(outcome 8081 $answer)|$(outcome 8082 $answer)"
	done >"$WORK/outcomes"
	# Only the edge refuses "Content-Length: 2, 2", as RFC 9110 8.6 allows.
	awk -F"|" "\$2 != \$3 && \$2 != \$4 { print \$1, \$2 }" "$WORK/outcomes" | diff - <(echo length-list failed)
'

mkdir "$WORK/www"
cat >"$WORK/www/index.html" <<'END'
<script src="large.js"></script>
<script>document.write('loaded ', large.length, ' by ', performance.getEntriesByType('navigation')[0].nextHopProtocol)</script>
END
printf 'const large = "%s";\n' "$(head -c 1000000 /dev/zero | tr '\0' x)" >"$WORK/www/large.js"

test_case 'a browser follows the redirect to HTTPS and loads a page by HTTP/2' '
	feed "{\"rows\": [$(row w www 31002 10002 "$(label VHOST www.example)$(label REDIRECT_TO_HTTPS true)")]}"
	eventually 20 up 31002
	timeout 200 chromium --headless --no-sandbox --disable-gpu --disable-background-networking --ignore-certificate-errors \
		--host-resolver-rules="MAP www.example 127.0.0.1, MAP * ~NOTFOUND" --dump-dom http://www.example/ | grep "loaded 1000000 by h2"
'

cat >"$WORK/test.proto" <<'END'
syntax = "proto3";
message Text { string text = 1; }
service test {
  rpc Echo(Text) returns (Text);
  rpc Fail(Text) returns (Text);
  rpc Talk(stream Text) returns (stream Text);
}
END
call() { "$grpcurl" -max-time 60 -import-path "$WORK" -proto test.proto -d @ "$@"; }
calls() {                                    # FLAG... ADDRESS
	[ "$(jq -n '{text: ("x" * 1000000)}' | call "$@" test/Echo | jq '.text | length')" = 1000000 ]
	[ "$(jq -n '{text: ("one", "two")}' | call "$@" test/Talk | jq -j .text)" = ONETWO ]
	echo '{}' | not call -v "$@" test/Fail >"$WORK/failure" 2>&1
	grep 'Code: NotFound' "$WORK/failure"
	grep 'x-why: because' "$WORK/failure"
}
if [ -e "$grpcurl" ]; then
	test_case 'grpcurl, in clear text and by TLS: large messages, streams, errors with trailers' '
		feed "{\"rows\": [$(row g g 31009 10009 "$(label BACKEND_PROTO h2)$(label VHOST grpc.example)")]}"
		eventually 20 eval "echo {} | call -plaintext 127.0.0.1:10009 test/Echo"
		calls -plaintext 127.0.0.1:10009
		calls -cacert "$WORK/crt" -authority grpc.example 127.0.0.1:443
	'
else
	echo "skip edge_peers: conda-forge does not give grpcurl now"
fi
jobs -p | xargs kill
wait
