#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge by hand: an lb that a test feeds, apps that do odd things. Virtual hosts, paths, ports, mode tcp, WebSocket, cookies,
# redirects, TLS, hostile HTTP; and no request lost while servers drain, refuse, break and come back.
. tests/lib/e2e.sh
. tests/lib/edge.sh
export DCOS_EDGE_WORKERS=3

edge() {
	dcos-node lb --edge --group external --lb-url $LB --request-timeout 4secs --server-timeout 4secs 2>>"$WORK/edge.log" &
	edge_pid=$!
}

python3 tests/data/edge-lb.py 62080 &
export lb_pid=$!
for port in 31001 31002 31003; do server $port; done
eventually 20 applied 0 >/dev/null
for port in 31001 31002 31003; do eventually 20 up $port; done
edge

test_case 'virtual hosts, paths and service ports' '
	feed "{\"rows\": [$(row a1 a 31001 10001 "$(label VHOST http://A.example)"), $(row a2 a 31002 10001 "$(label VHOST http://A.example)"),
		$(row b b 31003 10002 "$(label VHOST b.example,*.wild.example)$(label STRANGE x)"),
		$(row c c 31003 0 "$(label VHOST a.example)$(label PATH /special)")]}"
	[ "$(get http://127.0.0.1:10001/ http://127.0.0.1:10001/ | sort | paste -sd+)" = 31001+31002 ]
	[ "$(get -H "Host: a.EXAMPLE:80" http://127.0.0.1/ http://127.0.0.1/ | sort | paste -sd+)" = 31001+31002 ]
	[ "$(get -H "Host: b.example" http://127.0.0.1/)" = 31003 ]
	[ "$(get -H "Host: x.y.wild.example" http://127.0.0.1/)" = 31003 ]
	[ "$(get -H "Host: a.example" http://127.0.0.1/special/page)" = 31003 ]
	get -H "X-Marathon-App-Id: /A" http://127.0.0.1:9091/ | grep -x "3100[12]"
	[ "$(get -o /dev/null -w "%{http_code}" -H "Host: nobody" http://127.0.0.1/)" = 503 ]
	[ "$(get --request-target http://b.example/ http://127.0.0.1/)" = 31003 ]
	get --request-target http://b.example:8/head http://127.0.0.1/ | grep "^Host: b.example:8"
'

test_case 'a greater BACKEND_WEIGHT is looked at first' '
	heavy() { row h h 31001 10008 "$(label VHOST weight.example)$(label BACKEND_WEIGHT "$1")" ",\"app_version\":\"$2\""; }
	asked() { get -H "Host: weight.example" http://127.0.0.1/api; }
	feed "{\"rows\": [$(heavy 2 1), $(row p p 31002 10009 "$(label VHOST weight.example)$(label PATH /api)")]}"
	[ "$(asked)" = 31001 ]
	feed "{\"rows\": [$(heavy 0 2)]}"
	[ "$(asked)" = 31002 ]
	feed "{\"gone\": [\"f/h\", \"f/p\"]}"
'

test_case 'groups that arrive while a large table is built are applied in their order' '
	many() { jq -cn "{rows: [range(3000) as \$i | $(row mN mN "$1" 0 "$(label VHOST mN.example)") | tojson | gsub(\"mN\"; \"m\(\$i)\") | fromjson]}"; }
	many 31001 >"$WORK/first.json"
	many 31002 >"$WORK/second.json"
	get -d @"$WORK/first.json" $LB/feed --next -d @"$WORK/second.json" $LB/feed --next -d "{\"gone\": [\"f/m7\"]}" $LB/feed
	feed {}
	[ "$(get -H "Host: m2999.example" http://127.0.0.1/)" = 31002 ]
	[ "$(get -o /dev/null -w "%{http_code}" -H "Host: m7.example" http://127.0.0.1/)" = 503 ]
	feed "$(jq -c "{gone: [.rows[].key]}" "$WORK/first.json")"
	[ "$(get -o /dev/null -w "%{http_code}" -H "Host: m0.example" http://127.0.0.1/)" = 503 ]
'

test_case 'heads are sent on as Marathon-LB does it' '
	get -A x -H "Connection: x-secret" -H "X-Secret: 1" -H "X-Forwarded-Port: 1" -H "Keep-Alive: 5" http://127.0.0.1:10002/head >"$WORK/head"
	grep -xF "X-Forwarded-For: 127.0.0.1$(printf "\r")" "$WORK/head"
	grep -xF "X-Forwarded-Port: 10002$(printf "\r")" "$WORK/head"
	grep -xF "Host: 127.0.0.1:10002$(printf "\r")" "$WORK/head"
	not grep -i -e secret -e keep-alive -e "Port: 1.$" "$WORK/head"
'

test_case 'bodies of every kind, both ways' '
	head -c 3000000 /dev/zero | tr "\0" x >"$WORK/body.in"
	sum=$(get --data-binary @"$WORK/body.in" http://127.0.0.1:31003/echo)
	[ "$(get --data-binary @"$WORK/body.in" http://127.0.0.1:10002/echo)" = "$sum" ]
	[ "$(get -H "Transfer-Encoding: chunked" --data-binary @"$WORK/body.in" http://127.0.0.1:10002/echo)" = "$sum" ]
	[ "$(get -H "Expect: 100-continue" --data-binary @"$WORK/body.in" http://127.0.0.1:10002/echo)" = "$sum" ]
	[ "$(get -0 http://127.0.0.1:10002/chunked)" = "first second" ]
	[ "$(get http://127.0.0.1:10002/chunked)" = "first second" ]
	[ "$(get http://127.0.0.1:10002/old)" = "until the end" ]
	[ "$(get http://127.0.0.1:10002/big | wc -c)" = 8388608 ]
	[ "$(get --limit-rate 4M http://127.0.0.1:10002/big | wc -c)" = 8388608 ]
	get -I http://127.0.0.1:10002/ | grep -i "content-length: 6"
	[ "$(get -o /dev/null -w "%{http_code}" --data-binary @"$WORK/body.in" http://127.0.0.1:10002/early)" = 413 ]
	[ "$(get http://127.0.0.1:10002/torn 2>&1 >/dev/null | grep -c curl)" = 1 ]
	[ "$(get -o /dev/null -w "%{http_code}" http://127.0.0.1:10002/garbage)" = 502 ]
	[ "$(get -o /dev/null -w "%{http_code}" http://127.0.0.1:10002/silent)" = 504 ]
	[ "$(get -o /dev/null -w "%{http_code}" http://127.0.0.1:10002/drop)" = 502 ]
	feed "{\"rows\": [$(row refuses refuses 31998 10060 "$(label MODE http)")]}"
	[ "$(get -o /dev/null -w "%{http_code}" http://127.0.0.1:10060/)" = 503 ]
	for i in 1 2 3 4 5 6; do [ "$(get http://127.0.0.1:10001/drop-odd)" = 31002 ]; done
'

test_case 'a slow client gets the end of an answer that closes its connection' '
	unsent=/proc/sys/net/ipv4/tcp_notsent_lowat        # the end must wait in the edge, not in the kernel
	before=$(cat $unsent)
	trap "echo $before >$unsent" EXIT
	echo 4096 >$unsent
	[ "$(python3 tests/data/edge-slow-reader.py 10002)" = 8388608 ]
'

test_case 'a template gives an app its own timeout; one that restricts the whole edge stops it' '
	feed "{\"rows\": [$(row hasty hasty 31003 10961 "$(label MODE http)$(label BACKEND_HEAD "timeout server 100ms")")]}"
	[ "$(get -m 3.9 -o /dev/null -w "%{http_code}" http://127.0.0.1:10961/silent)" = 504 ]
	feed "{\"gone\": [\"f/hasty\"]}"
	not env HAPROXY_HTTP_FRONTEND_HEAD="frontend x\\n http-request deny if hidden" timeout 10 dcos-node lb --edge --lb-url $LB 2>"$WORK/refused"
	grep "variable HAPROXY_HTTP_FRONTEND_HEAD restricts access" "$WORK/refused"
	not grep hidden "$WORK/refused"
	mkdir -p "$WORK/sandbox/templates"
	echo "  tcp-request connection reject" >"$WORK/sandbox/templates/HAPROXY_HTTP_FRONTEND_HEAD"
	not env -C "$WORK/sandbox" timeout 10 dcos-node lb --edge --lb-url $LB 2>"$WORK/refused"
	grep "file templates/HAPROXY_HTTP_FRONTEND_HEAD restricts access" "$WORK/refused"
'

test_case 'interim answers, reasons and trailers are sent on; odd answers are taken as HAProxy takes them' '
	get -i --http1.1 http://127.0.0.1:10002/hints | tr -d "\r" >"$WORK/hints"
	printf "HTTP/1.1 103 Early Hints\nLink: </style.css>\n\nHTTP/1.1 200 Quite Fine\nContent-Length: 3\n\nok\n" | diff "$WORK/hints" -
	get --raw http://127.0.0.1:10002/chunked | tr -d "\r" | tail -3 >"$WORK/trailers"
	printf "0\nX-Sum: 12\n\n" | diff "$WORK/trailers" -
	printf "GET /only-hints HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" >"$WORK/ask"
	(exec 3<>/dev/tcp/127.0.0.1/10002; cat "$WORK/ask" >&3; head -c 2000000 <&3) | grep -c "^HTTP/1.1 502"
'

test_case 'WebSocket, mode tcp' '
	feed "{\"rows\": [$(row t t 31003 10003 "$(label MODE tcp)")]}"
	cat >"$WORK/ws.py" <<-END
		import socket
		s = socket.create_connection(("127.0.0.1", 10002))
		s.sendall(b"GET /ws HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nearly")
		got = b""
		while not got.endswith(b"early"):
		    piece = s.recv(1000)
		    assert piece, "closed after %r" % got
		    got += piece
		assert got.startswith(b"HTTP/1.1 101 ") and b"\r\nUpgrade: websocket\r\n" in got, got
		s.sendall(b"x" * 30000)
		n = 0
		while n < 30000:
		    piece = s.recv(65536)
		    assert piece, "closed after %d bytes" % n
		    n += len(piece)
		s.shutdown(socket.SHUT_WR)
		assert s.recv(10) == b""
		t = socket.create_connection(("127.0.0.1", 10003))
		t.sendall(b"GET /old HTTP/1.0\r\n\r\n")
		t.shutdown(socket.SHUT_WR)
		got = b""
		while piece := t.recv(1000):
		    got += piece
		assert got == b"HTTP/1.0 200 OK\r\n\r\nuntil the end\n", got
	END
	python3 "$WORK/ws.py"
'

test_case 'sticky cookies' '
	feed "{\"rows\": [$(row a1 a 31001 10001 "$(label STICKY true)$(label VHOST a.example)" ",\"app_version\":\"2\""),
		$(row a2 a 31002 10001 "$(label STICKY true)$(label VHOST a.example)" ",\"app_version\":\"2\"")]}"
	first=$(get -c "$WORK/jar" http://127.0.0.1:10001/)
	for i in 1 2 3 4; do [ "$(get -b "$WORK/jar" http://127.0.0.1:10001/)" = "$first" ]; done
	not grep -q mesosphere <(get -b "$WORK/jar" -i -b x=y http://127.0.0.1:10001/head)
	get -b "$WORK/jar" http://127.0.0.1:10001/head >"$WORK/shown"
	not grep mesosphere "$WORK/shown"
	get -i http://127.0.0.1:10001/ | grep -i "^set-cookie: mesosphere_server_id=[0-9a-f]\{10\}; path=/"
	printf "POST /ws HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nContent-Length: 4\r\n\r\nbody" >"$WORK/upgrade"
	timeout 10 bash -c "exec 3<>/dev/tcp/127.0.0.1/10001; cat $WORK/upgrade >&3; sed /^.$/q <&3" >"$WORK/upgraded"
	grep "^HTTP/1.1 101 " "$WORK/upgraded"
	grep "^Set-Cookie: mesosphere_server_id=" "$WORK/upgraded"
	# the server closes a reused connection
	[ "$(get -b "$WORK/jar" http://127.0.0.1:10001/{,first-only,first-only} | uniq)" = "$first" ]
'

test_case 'labels that clash: the older app wins and the newer is told' '
	feed "{\"rows\": [$(row o old 31001 10004 "$(label VHOST clash.example)" ",\"app_since_us\": 1"),
		$(row n new 31002 10004 "$(label VHOST clash.example)" ",\"app_since_us\": 2")]}"
	for i in 1 2 3; do
		[ "$(get http://127.0.0.1:10004/)" = 31001 ]
		[ "$(get -H "Host: clash.example" http://127.0.0.1/)" = 31001 ]
	done
	get http://127.0.0.1:9090/_haproxy_getconfig >"$WORK/config"
	grep "^# /new: port 10004 is taken by the older app /old" "$WORK/config"
	grep "^# /new: virtual host clash.example is taken by the older app /old" "$WORK/config"
	grep "^# /b: label HAPROXY_0_STRANGE is unknown" "$WORK/config"
	grep "an app does not get all it asks for app=/new" "$WORK/edge.log"
	feed "{\"gone\": [\"f/o\"]}"
	[ "$(get http://127.0.0.1:10004/)" = 31002 ]
'

test_case 'a deployment group with the name of another app shares nothing with it' '
	feed "{\"rows\": [$(row g1 shop 31001 10050 "$(label MODE http)"),
		$(row g2 shop-blue 31002 10051 ", {\"key\": \"HAPROXY_DEPLOYMENT_GROUP\", \"value\": \"shop\"}")]}"
	[ "$(get http://127.0.0.1:{10050,10051}/ | paste -sd+)" = 31001+31002 ]
	feed "{\"gone\": [\"f/g1\", \"f/g2\"]}"
'

test_case 'statistics' '
	[ "$(get -o "$WORK/health" -w "%{http_code}" http://127.0.0.1:9090/_haproxy_health_check)" = 200 ]
	get "http://127.0.0.1:9090/haproxy?stats;csv" | grep "^a_10001,127_0_0_1_31001,.*,UP,"
	has_rates() {
		get "http://127.0.0.1:10001/?[1-20]" >/dev/null
		get "http://127.0.0.1:9090/haproxy?stats;csv" | grep "^a_10001,FRONTEND," | cut -d, -f34,47 | grep -x "[1-9][0-9]*,[1-9][0-9]*"
	}
	eventually 20 has_rates
	get "http://127.0.0.1:9090/haproxy?stats" | grep -q "b_10002"
	get http://127.0.0.1:9090/_haproxy_getvhostmap | grep -xF "b.example b_10002"
	get http://127.0.0.1:9090/_haproxy_getappmap | grep -xF "/b b_10002"
	get http://127.0.0.1:9090/metrics | grep "^haproxy_server_up{backend=\"a_10001\",server=\"127_0_0_1_31001\",proxy=\"a_10001\"} 1"
	[ "$(get -f http://127.0.0.1:9090/_mlb_signal/hup)" = "Sent SIGHUP signal to marathon-lb" ]
	get -f -X POST http://127.0.0.1:9090/_mlb_signal/usr1
'

test_case 'who may use a port: addresses, passwords, rates' '
	hash=$(openssl passwd -6 -salt abc secret)
	feed "{\"rows\": [$(row s1 s 31001 10021 "$(label VHOST s.example)$(label AUTH "The shop:anna:$hash")"),
		$(row s2 net 31001 10022 "$(label MODE http)$(label BACKEND_NETWORK_ALLOWED_ACL "10.0.0.0/8 fd00::/8 127.0.0.2")"),
		$(row s3 nettcp 31001 10023 "$(label BACKEND_NETWORK_ALLOWED_ACL 127.0.0.2)"),
		$(row s4 rate 31001 10024 "$(label MODE http)$(label RATE_LIMIT 3)"),
		$(row s5 port 31001 10025 "$(label AUTH "The port:anna:$hash")"),
		$(row s7 secure 31001 0 "$(label VHOST secure.example)$(label REDIRECT_TO_HTTPS true)"),
		$(row s6 closed 31001 10026 "$(label AUTH "The port:anna:$hash")$(label MODE tcp)")]}"
	code() { get -o "$WORK/answer" -w "%{http_code}" "$@"; }
	[ "$(code http://127.0.0.1:10021/)" = 401 ]
	get -i -H "Host: s.example" http://127.0.0.1/ | grep -i "^www-authenticate: Basic realm=\"The shop\""
	[ "$(code -u anna:wrong http://127.0.0.1:10021/)" = 401 ]
	[ "$(code -u bert:secret http://127.0.0.1:10021/)" = 401 ]
	[ "$(code -u anna:secret http://127.0.0.1:10021/)" = 200 ]
	[ "$(get -u anna:secret -d body http://127.0.0.1:10021/echo http://127.0.0.1:10021/)" ]
	[ "$(code http://127.0.0.1:10025/) $(code -u anna:secret http://127.0.0.1:10025/)" = "401 200" ]
	not get http://127.0.0.1:10026/
	[ "$(code -H "Host: secure.example" http://127.0.0.1/)" = 200 ]            # no certificate yet: nothing answers on port 443
	[ "$(grep -c "REDIRECT_TO_HTTPS has no effect.*app=/secure " "$WORK/edge.log")" = 1 ]
	[ "$(code -H "Host: secure.example." http://127.0.0.1/) $(code -H "Host: s.example.:80" http://127.0.0.1/)" = "200 401" ]
	get http://127.0.0.1:9090/_haproxy_getconfig | grep "no redirect to https: this edge has no certificate"
	grep "app=/closed reason=port 0 is not exposed: label HAPROXY_0_AUTH needs mode http" "$WORK/edge.log"
	get http://127.0.0.1:9090/_haproxy_getconfig | grep "src 10.0.0.0/8 fd00::/8 127.0.0.2/32$"
	[ "$(code http://127.0.0.1:10022/)" = 403 ]
	[ "$(code --interface 127.0.0.2 http://127.0.0.1:10022/)" = 200 ]
	not get http://127.0.0.1:10023/
	[ "$(get --interface 127.0.0.2 http://127.0.0.1:10023/)" = 31001 ]
	nghttp -ns -m 9 http://127.0.0.1:10024/ >"$WORK/codes"            # all nine arrive in one write
	echo "$(grep -c " 200 .* /$" "$WORK/codes") $(grep -c " 429 .* /$" "$WORK/codes")" | grep -Ex "3 6|4 5"
'

test_case 'a password covers all apps on its host and path; a canary admits nobody whom its app refuses' '
	auth=$(label AUTH "Door:anna:$(openssl passwd -6 -salt abc secret)")
	canary=$(label CANARY 100)
	feed "{\"rows\": [$(row d1 door 31001 0 "$(label VHOST door.example)$auth"),
		$(row d2 door-api 31002 10027 "$(label VHOST door.example,open.example)$(label PATH /api)"),
		$(row d3 door-new 31003 0 "$(label VHOST door.example)$canary"),
		$(row d4 fence 31001 0 "$(label VHOST fence.example)$(label BACKEND_NETWORK_ALLOWED_ACL 127.0.0.2)"),
		$(row d5 fence-new 31003 0 "$(label VHOST fence.example)$canary")]}"
	at() { get -o "$WORK/answer" -w "%{http_code} " -H "Host: $1.example" "http://127.0.0.1$2" "${@:3}"; }
	echo "$(at door /api)$(at door /)$(at fence /)$(at door /api -u anna:wrong)" | grep -x "401 401 403 401 "
	get -i -H "Host: door.example" http://127.0.0.1/api | grep -i "^www-authenticate: Basic realm=\"Door\""
	at door /api -u anna:secret
	grep -x 31002 "$WORK/answer"
	at door / -u anna:secret
	grep -x 31003 "$WORK/answer"
	at fence / --interface 127.0.0.2
	grep -x 31003 "$WORK/answer"
	[ "$(at open /api)$(at door :10027/api)" = "200 200 " ]
	feed "{\"gone\": [\"f/d1\", \"f/d4\"]}"          # the protected apps crash
	echo "$(at door /)$(at fence /)" | grep -x "503 503 "
'

test_case 'a connection that NTLM has logged in is not reused; h2c is not offered to the app' '
	timeout 20 python3 -c "
import http.server as h
class Peer(h.BaseHTTPRequestHandler):
    protocol_version = \"HTTP/1.1\"
    def do_GET(self):
        self.wfile.write(b\"HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n%05d\n\" % self.client_address[1])
h.ThreadingHTTPServer((\"127.0.0.1\", 31034), Peer).serve_forever()" & listener=$!
	eventually 20 eval "ss -ltn | grep -q :31034"
	feed "{\"rows\": [$(row w windows 31034 10034 "$(label MODE http)")]}"
	connections() { get -H "Authorization: $1" http://127.0.0.1:10034/{a,b} | sort -u | wc -l; }
	[ "$(connections "Bearer x") $(connections "NTLM x") $(connections "Negotiate x")" = "1 2 2" ]
	kill $listener
	feed "{\"gone\": [\"f/w\"]}"
	get -H "Connection: Upgrade" -H "Upgrade: h2c, x" http://127.0.0.1:10002/head >"$WORK/head"
	not grep h2c "$WORK/head"
'

test_case 'an idle connection does not block a server that serves one at a time' '
	python3 tests/data/edge-closing.py 31036 single & listener=$!
	trap "kill $listener" EXIT
	eventually 20 eval "ss -ltn | grep -q :31036"
	feed "{\"rows\": [$(row single single 31036 10036 "$(label MODE http)$(label BACKEND_HEAD "timeout server 5m")")]}"
	for i in 1 2 3; do get -f -d x http://127.0.0.1:10036/keep; done
	feed "{\"gone\": [\"f/single\"]}"
'

test_case 'silence ends a request or a tunnel after its timeout, not after twice that' '
	times=$(label BACKEND_HEAD "timeout server 6s\\ntimeout tunnel 6s")
	feed "{\"rows\": [$(row mute1 mute1 31003 10037 "$(label MODE http)$times"), $(row mute2 mute2 31003 10038 "$(label MODE tcp)$times")]}"
	ended() { get -m 20 -o /dev/null -w "%{http_code} %{time_total}\n" "http://127.0.0.1:$1/silent" >"$WORK/$1" || true; grep -E "^$2 ([6-9]|1[01])\." "$WORK/$1"; }
	ended 10038 000 & tunnel=$!
	ended 10037 504
	wait $tunnel
	feed "{\"gone\": [\"f/mute1\", \"f/mute2\"]}"
'

test_case 'no upload is lost to a server that closes without saying so, or answers first; kept connections are reused' '
	python3 tests/data/edge-closing.py 31035 >"$WORK/accepted" & listener=$!
	eventually 20 eval "ss -ltn | grep -q :31035"
	feed "{\"rows\": [$(row x closing 31035 10035 "$(label MODE http)")]}"
	head -c 200000 /dev/zero >"$WORK/large"
	get -f --fail-early -d x "http://127.0.0.1:10035/close?[1-4]"
	get -f --fail-early -H Expect: -X PUT --data-binary @"$WORK/large" "http://127.0.0.1:10035/close?[1-4]"
	reused() { get -f --rate 10/s -d x "http://127.0.0.1:10035/keep?[1-8]" | sort | uniq -d | grep .; }
	eventually 20 reused
	timeout 20 python3 -c "
import http.client
c = http.client.HTTPConnection(\"127.0.0.1\", 10035)
for _ in 1, 2:
    c.request(\"POST\", \"/accept\", headers={\"Content-Length\": 3000000})
    c.getresponse().read()
    c.sock.sendall(bytes(3000000))"
	eventually 20 eval "grep -cx 3000000 \"\$WORK/accepted\" | grep -x 2"
	kill $listener
	feed "{\"gone\": [\"f/x\"]}"
'

test_case 'rare methods pass; a request without Host gets one; an early answer announces the close' '
	for method in LIST VERSION-CONTROL; do
		get -X $method http://127.0.0.1:10002/head | grep "^$method /head HTTP/1.1"
	done
	[ "$(get -X LIST -o /dev/null -w "%{http_code}" http://127.0.0.1:9090/metrics)" = 400 ]
	get -0 -H Host: http://127.0.0.1:10002/head | grep "^Host: 127.0.0.1:10002"
	get -i -H "Content-Length: 5" -X POST http://127.0.0.1:10002/early | grep "^Connection: close"
'

test_case 'apps below a path; the root of a host; PROXY protocol in and out' '
	feed "{\"rows\": [$(row p1 below 31003 10031 "$(label VHOST below.example)$(label HTTP_BACKEND_PROXYPASS_PATH /shop)$(label HTTP_BACKEND_REDIR /shop/)"),
		$(row p2 proxied 31003 10032 "$(label MODE http)$(label BIND_OPTIONS accept-proxy)$(label TRUSTED_PROXIES 127.0.0.1)"),
		$(row p3 sends 31033 10033 "$(label BACKEND_SEND_PROXY true)")]}"
	[ "$(get -H "Host: below.example" http://127.0.0.1/shop/)" = 31003 ]
	get -H "Host: below.example" http://127.0.0.1/shop/head | grep "^GET /head HTTP/1.1"
	get -i -H "Host: below.example" http://127.0.0.1/ | tr -d "\r" | grep -x "Location: /shop/"
	get --haproxy-protocol http://127.0.0.1:10032/head | grep "^X-Forwarded-For: 127.0.0.1"
	printf "PROXY TCP4 10.9.8.7 10.0.0.1 1234 80\r\nGET /head HTTP/1.0\r\n\r\n" | timeout 10 python3 -c "
import socket, sys
s = socket.create_connection((\"127.0.0.1\", 10032))
for byte in sys.stdin.buffer.read(): s.sendall(bytes([byte]))
while piece := s.recv(9999): sys.stdout.buffer.write(piece)" >"$WORK/head"
	grep "^X-Forwarded-For: 10.9.8.7" "$WORK/head"
	grep "^X-Forwarded-Port: 80.$" "$WORK/head"
	not get http://127.0.0.1:10032/
	timeout 20 python3 -c "
import socket
s = socket.create_server((\"127.0.0.1\", 31033))
c = s.accept()[0]
print(c.makefile().readline().strip())" >"$WORK/line" & listener=$!
	eventually 20 eval "ss -ltn | grep -q :31033"
	get -m 4 http://127.0.0.1:10033/ || true
	wait $listener
	grep "^PROXY TCP4 127.0.0.1 .* 10033$" "$WORK/line"
'

test_case 'a canary gets its share until it fails' '
	canary() { row k2 bird 31002 0 "$(label VHOST canary.example)$(label CANARY 50)" ",\"app_since_us\": 2, \"app_version\": \"$1\""; }
	feed "{\"rows\": [$(row k1 steady 31001 0 "$(label VHOST canary.example)" ",\"app_since_us\": 1"), $(canary 1)]}"
	get -H "Host: canary.example" "http://127.0.0.1/?[1-60]" | grep -o "[0-9]*" | sort | uniq -c >"$WORK/shares"
	awk "{ n++; if (\$1 < 5) exit 1 } END { exit n != 2 }" "$WORK/shares"         # one in 10^10 runs has fewer
	get -H "Host: canary.example" -H "Connection: close" $(yes http://127.0.0.1/error-even | head -120) >"$WORK/errors"
	get -H "Host: canary.example" "http://127.0.0.1/?[1-20]" | grep -o "[0-9]*" | sort -u | grep -x 31001
	[ "$(grep -c "a canary fails: all requests go to the older app again app=/bird" "$WORK/edge.log")" = 1 ]
	feed "{\"rows\": [$(canary 2)]}"
	served() { get -H "Host: canary.example" http://127.0.0.1/ | grep -x 31002; }
	eventually 20 served
'

test_case 'a sticky client stays with the canary or with the older app' '
	both=$(label VHOST stay.example)$(label STICKY true)
	feed "{\"rows\": [$(row k3 stay 31001 0 "$both" ",\"app_since_us\": 1"),
		$(row k4 stay-new 31002 0 "$both$(label CANARY 50)" ",\"app_since_us\": 2")]}"
	[ "$(get -c "$WORK/stay" -H "Host: stay.example" "http://127.0.0.1/?[1-30]" | uniq | wc -l)" = 1 ]
'

test_case 'redirects by any virtual host; the root with a query; HSTS behind another proxy' '
	feed "{\"rows\": [$(row m moved 31003 0 "$(label VHOST one.example,two.example)$(label USE_HSTS true)
		$(label HTTP_BACKEND_PROXYPASS_PATH /m)$(label HTTP_BACKEND_REVPROXY_PATH /m)$(label HTTP_BACKEND_REDIR /m/)")]}"
	two() { get -i -H "Host: two.example" "$@" | tr -d "\r"; }
	two http://127.0.0.1/m/moved | grep -x "Location: /m/new"
	two "http://127.0.0.1/?from=mail" | grep -x "Location: /m/"
	two -H "X-Forwarded-Proto: https" http://127.0.0.1/m/ | grep "^Strict-Transport-Security"
	two http://127.0.0.1/m/ >"$WORK/shown"
	not grep "^Strict-Transport-Security" "$WORK/shown"
'

test_case 'an edge without virtual hosts leaves their ports to apps' '
	dcos-node lb --edge --lb-url $LB --group bare --workers 1 --stats-port 9098 --dont-bind-http-https 2>"$WORK/bare.log" &
	bare=$!
	feed "{\"rows\": [$(row bare bare 31002 10052 "$(label GROUP bare)$(label PORT 443)")]}"
	eventually 10 up 443 || { kill $bare; false; }
	kill $bare
	wait $bare
'

test_case 'the workers count, limit and judge together' '
	metric() { get http://127.0.0.1:9090/metrics | awk -v name="$1" "index(\$1, name) == 1 { print \$2 }"; }
	apart() { get -H "Connection: close" "$@"; }                          # each request on a connection of its own
	eventually 20 eval "[ \$(ss -Hltn sport = 80 | wc -l) = $DCOS_EDGE_WORKERS ]"
	[ "$(metric haproxy_process_nbproc) $(metric haproxy_process_max_connections)" = "$DCOS_EDGE_WORKERS 9000" ]
	[ "$(get http://127.0.0.1:9090/_haproxy_getpids)" = '$edge_pid' ]
	feed "{\"rows\": [$(row w1 w 31001 10040 "$(label MODE http)"), $(row w2 w 31002 10040 "$(label MODE http)"),
		$(row l l 31003 10041 "$(label RATE_LIMIT 1)"),
		$(row d1 d 31003 10042 "$(label MODE http)"), $(row d2 d 31999 10042 "$(label MODE http)")]}"
	[ "$(apart "http://127.0.0.1:10040/?[1-40]" | uniq | wc -l)" = 40 ]   # strictly in turn
	[ "$(metric "haproxy_backend_http_requests_total{backend=\"w_10040")" = 40 ]
	get "http://127.0.0.1:9090/haproxy?stats;csv" | grep "^w_10040,127_0_0_1_31002,0,0,0,[12],,20,"
	began=$(date +%s%3N)
	admitted=$(apart "http://127.0.0.1:10041/?[1-30]" | grep -cx 31003)
	apart "http://127.0.0.1:10042/?[1-30]" >"$WORK/answers"
	seconds=$((($(date +%s%3N) - began) / 1000))
	[ "$admitted" -le $((2 + seconds)) ]
	[ "$(metric "haproxy_backend_connection_errors_total{backend=\"d_10042")" -le $((1 + seconds)) ]
'

test_case 'a second edge gets no port of the first, and replaces workers that are killed' '
	dcos-node lb --edge --lb-url $LB --stats-port 9099 2>"$WORK/second.log" &
	second=$!
	eventually 20 grep "a port is not served.*port=10040.*in use by another process" "$WORK/second.log"
	eventually 20 eval "get http://127.0.0.1:9099/metrics | grep -x \"dcos_edge_lb_connected 1\""
	[ "$(ss -Hltn sport = 10040 | wc -l)" = "$DCOS_EDGE_WORKERS" ]
	pgrep -P $second | xargs kill -9
	eventually 20 eval "[ \$(grep -c \"a worker has failed, and is replaced\" \"$WORK/second.log\") = 3 ]"
	eventually 20 up 9099
	kill $second
	wait $second
'

test_case 'the metrics of many apps arrive whole, in several parts' '
	many() { for i in {1..1000}; do "$1" "$i"; done | sed "\$ s/,\$//"; }
	one_row() { row "many$1" "many$1" 31001 0 ", {\"key\": \"HAPROXY_0_VHOST\", \"value\": \"many$1.example\"}"; echo ,; }
	one_key() { echo "\"f/many$1\","; }
	echo "{\"rows\": [$(many one_row)]}" >"$WORK/many.json"
	feed "@$WORK/many.json"
	get -D "$WORK/head" -o "$WORK/metrics" http://127.0.0.1:9090/metrics
	grep -i "^Transfer-Encoding: chunked" "$WORK/head"
	[ "$(grep -c "^haproxy_server_up{backend=.many" "$WORK/metrics")" = 1000 ]
	[ "$(grep -c "^haproxy_server_status{backend=.many" "$WORK/metrics")" = 3000 ]
	not get -m 0.3 --limit-rate 1k -o "$WORK/metrics" http://127.0.0.1:9090/metrics   # leaves in the middle
	feed "{\"gone\": [$(many one_key)]}"
'

test_case 'hostile HTTP is refused and reaches no server' '
	before=$(get http://127.0.0.1:31003/served)
	python3 tests/data/hostile-http.py 127.0.0.1 10002 /hostile /echo
	[ "$(get http://127.0.0.1:31003/served)" -le $((before + 6)) ]        # heads of the five malformed bodies, and this question
'

test_case 'more silent clients than there is room for keep nobody out' '
	python3 tests/data/silent-clients.py 127.0.0.1 10002 9500 >"$WORK/silent" &
	silent=$!
	eventually 30 grep there "$WORK/silent"
	for i in 1 2 3 4 5; do [ "$(get -m 4 http://127.0.0.1:10002/)" = 31003 ]; done
	kill $silent
'

test_case 'an unhealthy server gets nothing, a draining one ends what it has' '
	patient=$(label MODE http)$(label BACKEND_HEAD "timeout server 5m")
	feed "{\"rows\": [$(row u1 u 31001 10005 "$patient"), $(row u2 u 31002 10005 "$patient" ",\"healthy\": false")]}"
	for i in 1 2 3 4; do [ "$(get http://127.0.0.1:10005/)" = 31001 ]; done
	hold_servers 31001
	get http://127.0.0.1:10005/slow >"$WORK/slow" &
	slow=$!
	busy() { get "http://127.0.0.1:9090/haproxy?stats;csv" | grep -q "^u_10005,127_0_0_1_31001,0,0,1,"; }
	eventually 20 busy
	began=$(date +%s%3N)
	feed "{\"rows\": [$(row u1 u 31001 10005 "$patient" ",\"draining\": true"), $(row u2 u 31002 10005 "$patient" ",\"healthy\": true")]}"
	[ $(($(date +%s%3N) - began)) -ge 700 ]                               # "applied" waits for the request, up to DRAIN_US
	resume_servers
	wait $slow
	[ "$(cat "$WORK/slow")" = 31001 ]
	for i in 1 2 3; do [ "$(get http://127.0.0.1:10005/)" = 31002 ]; done
	get "http://127.0.0.1:9090/haproxy?stats;csv" | grep "^u_10005,127_0_0_1_31001,.*,MAINT,"
'

# New servers come, old ones drain, end at once when that is acknowledged; one is killed without a word in between.
rolling() {
	local old new i pid
	declare -A pid
	for i in 1 2; do server $((32000 + i)); pid[$((32000 + i))]=$!; eventually 20 up $((32000 + i)); done
	feed "{\"rows\": [$(row r1 r 32001 10006 "$(label MODE http)"), $(row r2 r 32002 10006 "$(label MODE http)")]}"
	eventually 20 up 10006
	"$PEER" client 10006 1000 50 7 >"$WORK/client" 2>"$WORK/client.err" &
	client=$!
	for i in 3 4 5 6 7 8; do
		old=$((32000 + i - 2)) new=$((32000 + i))
		server $new
		pid[$new]=$!
		eventually 20 up $new
		feed "{\"rows\": [$(row r$i r $new 10006 "$(label MODE http)")]}"
		if [ $i != 6 ]; then
			feed "{\"rows\": [$(row r$((i - 2)) r $old 10006 "$(label MODE http)" ",\"draining\": true")]}"
			kill "${pid[$old]}"
		else
			kill -9 "${pid[$old]}"                # nobody was told
		fi
		feed "{\"gone\": [\"f/r$((i - 2))\"]}"
	done
	wait $client || { cat "$WORK/client" "$WORK/client.err"; return 1; }
	cat "$WORK/client"
	kill "${pid[32007]}" "${pid[32008]}"
	awk '$2 < 1000 { print "too few requests"; exit 1 }' "$WORK/client"
}
test_case 'no request is lost while servers drain, end and are killed' 'rolling'

test_case 'the table stays in force while lb is away, and follows it again' '
	kill $lb_pid
	state() { get http://127.0.0.1:9090/metrics | grep -qx "dcos_edge_lb_connected $1"; }
	eventually 20 state 0
	[ "$(get http://127.0.0.1:10002/)" = 31003 ]
	python3 tests/data/edge-lb.py 62080 & end_later
	eventually 20 state 1
	feed "{\"rows\": [$(row z z 31003 10007 "$(label MODE http)$(label BACKEND_HEAD "timeout server 5m")")]}"
	[ "$(get http://127.0.0.1:10007/)" = 31003 ]
	not get -m 2 http://127.0.0.1:10002/                                  # the new lb knows of no other
'

test_case 'SIGTERM: requests under way end, and so does the edge' '
	hold_servers 31003
	get http://127.0.0.1:10007/slow >"$WORK/last" &
	slow=$!
	busy() { get "http://127.0.0.1:9090/haproxy?stats;csv" | grep -q "^z_10007,127_0_0_1_31003,0,0,1,"; }
	eventually 20 busy
	kill '$edge_pid'
	resume_servers
	wait $slow
	[ "$(cat "$WORK/last")" = 31003 ]
'
wait $edge_pid

test_case 'TLS by the certificate of the name; redirect to https; Marathon-LB spelling; clients by IPv6' '
	for name in default.example tls.example; do
		openssl req -x509 -newkey rsa:2048 -nodes -keyout "$WORK/$name.key" -out "$WORK/$name.crt" -days 2 -subj "/CN=$name" 2>/dev/null
		cat "$WORK/$name.crt" "$WORK/$name.key" >"$WORK/$name.pem"
	done
	HAPROXY_SSL_CERT=$(awk "{ printf \"%s\\\\n\", \$0 }" "$WORK/default.example.pem") HAPROXY_HEAD="stats auth a:b" HAPROXY_GLOBAL_DEFAULT_OPTIONS=redispatch \
		dcos-node marathon-lb sse -m http://leader.example:8080 --health-check --haproxy-map --group external --lb-url '$LB' \
		--ssl-certs "$WORK/tls.example.pem" --group-https-by-vhost --bind-addr :: 2>"$WORK/tls.log" & end_later
	eventually 20 up 10007
	grep "ignoring a flag .*--group-https-by-vhost" "$WORK/tls.log"
	eventually 20 grep "ignoring a setting .*variable=HAPROXY_GLOBAL_DEFAULT_OPTIONS$" "$WORK/tls.log"
	grep "the statistics port stays open .*variable=HAPROXY_HEAD " "$WORK/tls.log"
	not grep "variable=HAPROXY_SSL_CERT" "$WORK/tls.log"
	feed "{\"rows\": [$(row z z 31003 10007 "$(label VHOST tls.example)$(label REDIRECT_TO_HTTPS true)$(label USE_HSTS yes)" ",\"app_version\":\"2\"")]}"
	[ "$(get --cacert "$WORK/tls.example.crt" --resolve tls.example:443:127.0.0.1 https://tls.example/)" = 31003 ]
	get -k -i --resolve tls.example:443:127.0.0.1 https://tls.example/ | grep -i "^strict-transport-security"
	get -k --resolve tls.example:443:127.0.0.1 https://tls.example/head | grep -i "^x-forwarded-proto: https"
	get -v --cacert "$WORK/default.example.crt" --resolve default.example:443:127.0.0.1 https://default.example/ | grep "503"
	get -g "http://[::1]:10007/head" | grep -i "^x-forwarded-for: ::1"
	get http://127.0.0.1:10007/head | grep -i "^x-forwarded-for: 127.0.0.1"
	get -i -H "Host: tls.example" "http://127.0.0.1/a?b=c" | grep -xF "Location: https://tls.example/a?b=c$(printf "\r")"
	feed "{\"rows\": [$(row d1 door 31001 0 "$(label VHOST door.example)$(label REDIRECT_TO_HTTPS true)$(label AUTH "Door:anna:$(openssl passwd -6 x)")"),
		$(row d2 door-api 31002 0 "$(label VHOST door.example)$(label PATH /api)")], \"gone\": [\"f/d3\"]}"
	get -i -H "Host: door.example" http://127.0.0.1/api | grep "^Location: https://door.example/api"
'

test_case 'SSL_CERT may name the file that Marathon-LB makes of HAPROXY_SSL_CERT, or one with several certificates' '
	cat "$WORK/default.example.pem" "$WORK/tls.example.pem" >"$WORK/both.pem"
	feed "{\"rows\": [$(row v1 usual 31003 10061 "$(label SSL_CERT /etc/ssl/cert.pem)"),
		$(row v2 both 31003 10062 "$(label SSL_CERT "$WORK/both.pem")")]}"
	by_name() { get --cacert "$WORK/$1.crt" --resolve "$1:$2:127.0.0.1" "https://$1:$2/" | grep -x 31003; }
	eventually 10 by_name default.example 10061
	eventually 10 by_name default.example 10062
	by_name tls.example 10062
'

test_case 'changed certificate files are used for new connections, unless they are damaged; a port opens when its certificate comes' '
	feed "{\"rows\": [$(row own own 31003 10009 "$(label SSL_CERT "$WORK/own.pem")")]}"
	eventually 20 grep "certificate of a service.s port cannot be used.*own.pem" "$WORK/tls.log"
	own() { get --cacert "$WORK/default.example.crt" --resolve default.example:10009:127.0.0.1 https://default.example:10009/; }
	not own
	cat "$WORK/default.example.pem" >"$WORK/own.pem"
	head -c 300 "$WORK/default.example.pem" >"$WORK/tls.example.pem"
	eventually 20 own
	eventually 20 grep "changed certificates cannot be used" "$WORK/tls.log"
	get --cacert "$WORK/tls.example.crt" --resolve tls.example:443:127.0.0.1 https://tls.example/
	openssl req -x509 -key "$WORK/tls.example.key" -out "$WORK/new.crt" -days 2 -subj "/CN=new.example" 2>/dev/null
	cat "$WORK/tls.example.key" "$WORK/new.crt" "$WORK/default.example.key" "$WORK/default.example.crt" >"$WORK/tls.example.pem"     # keys first
	renewed() { get --cacert "$WORK/new.crt" --resolve new.example:443:127.0.0.1 https://new.example/ -o "$WORK/answer"; }
	eventually 20 renewed
	own
'
end_all
