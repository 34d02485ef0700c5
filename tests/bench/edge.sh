#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The edge beside HAProxy and nginx, one process each, in turns: requests for a small answer over kept connections, both sides.
# CPU is that of the proxy's process for one request, as the kernel counts it. Then what an idle connection of a client costs.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer edge wrk haproxy nginx nginx-common libopentracing-c-wrapper0 libopentracing1 libluajit-5.1-2 libluajit-5.1-common liblua5.3-0 libsystemd0 libpcre2-8-0 || exit
[ -n "${E2E_INSIDE:-}" ] || conda_peer nginx || exit
. tests/lib/e2e.sh

P=$PEERS/edge ROUNDS=${ROUNDS:-5} SECONDS_EACH=${SECONDS_EACH:-3} CONNECTIONS=${CONNECTIONS:-32}
export LD_LIBRARY_PATH=$P/usr/lib/x86_64-linux-gnu:$P/lib/x86_64-linux-gnu
nginx() { "$PEERS/nginx/sbin/nginx" -p "$WORK" -e "$WORK/$1.err" -c "$WORK/$1.conf" >"$WORK/$1.log" 2>&1 & }
cpu_us() { awk -v hz="$(getconf CLK_TCK)" '{ print ($14 + $15) * 1000000 / hz }' "/proc/$1/stat"; }
rss_kb() { awk '/^VmRSS/ { print $2 }' "/proc/$1/status"; }
answers() { curl -sf -o "$WORK/body" "http://127.0.0.1:$1/"; }

common='user root; worker_processes 1; daemon off; pid PID; events { worker_connections 4000; }'
http='access_log off; keepalive_requests 1000000000; keepalive_timeout 300; client_body_temp_path T; proxy_temp_path T;
	fastcgi_temp_path T; uwsgi_temp_path T; scgi_temp_path T;'
conf() { printf '%s\nhttp { %s %s }\n' "${common/PID/$WORK/$1.pid}" "${http//T/$WORK/tmp}" "$2" >"$WORK/$1.conf"; }
conf servers "server { listen 127.0.0.1:31001; listen 127.0.0.1:31002; location / { return 200 $(printf 'x%.0s' {1..100}); } }"
conf front 'upstream b { server 127.0.0.1:31001; server 127.0.0.1:31002; keepalive 128; keepalive_requests 1000000000; }
	server { listen 127.0.0.1:8082; location / { proxy_pass http://b; proxy_http_version 1.1; proxy_set_header Connection "";
	proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Port $server_port; } }'
cat >"$WORK/haproxy.cfg" <<-END
	global
	  maxconn 5000
	  nbthread 1
	defaults
	  mode http
	  timeout connect 3s
	  timeout client 30s
	  timeout server 30s
	  option forwardfor
	  http-reuse always
	frontend f
	  bind 127.0.0.1:8081
	  http-request set-header X-Forwarded-Port %[dst_port]
	  default_backend b
	backend b
	  balance roundrobin
	  server a 127.0.0.1:31001
	  server b 127.0.0.1:31002
END

nginx servers
nginx front
"$P/usr/sbin/haproxy" -f "$WORK/haproxy.cfg" >"$WORK/haproxy.log" 2>&1 &
haproxy_pid=$!
python3 tests/data/edge-lb.py 62080 &
feed_pid=$!
dcos-node lb --edge --group external --lb-url http://127.0.0.1:62080 2>"$WORK/edge.log" &
edge_pid=$(eventually 10 pgrep -P $!)        # its worker
fed() {
	local rows='' i
	for i in 1 2; do
		rows="$rows${rows:+,}{\"key\": \"f/$i\", \"row\": {\"task_id\": \"$i\", \"app_id\": \"/b\", \"agent_ip\": \"127.0.0.1\", \"state\": 1,
			\"ports\": [{\"number\": 3100$i, \"service_port\": 8080}], \"labels\": [{\"key\": \"HAPROXY_GROUP\", \"value\": \"external\"},
			{\"key\": \"HAPROXY_0_MODE\", \"value\": \"http\"}]}}"
	done
	curl -sf -o "$WORK/body" -d "{\"rows\": [$rows]}" http://127.0.0.1:62080/feed
}
eventually 20 fed || exit
for port in 31001 31002 8080 8081 8082; do eventually 20 answers $port || { e2e_report "port $port answers" "$WORK/body"; exit; }; done
nginx_pid=$(pgrep -P "$(cat "$WORK/front.pid")")

round() {                                    # WHO PID PORT: a line "requests/s p99-us cpu-us"
	local before
	before=$(cpu_us "$2")
	"$P/usr/bin/wrk" -t1 -c"$CONNECTIONS" -d"$SECONDS_EACH" --latency "http://127.0.0.1:$3/" >"$WORK/wrk"
	awk -v cpu="$(($(cpu_us "$2") - before))" '
		/Non-2xx|Socket errors/ { bad = 1 }
		/99%/ { p99 = $2; f = p99 ~ /us$/ ? 1 : p99 ~ /ms$/ ? 1000 : 1000000 }
		/requests in/ { n = $1 }
		/^Requests\/sec/ && n > 0 && !bad { printf "%d %d %.1f\n", $2, p99 * f, cpu / n; good = 1 }
		END { exit !good }' "$WORK/wrk" >>"$WORK/$1.rounds" || e2e_report "$1 answers every request" "$WORK/wrk" >&2
}
for _ in $(seq "$ROUNDS"); do
	round edge $edge_pid 8080
	round haproxy $haproxy_pid 8081
	round nginx "$nginx_pid" 8082
done
of() { awk -v n="$2" '{ print $n }' "$WORK/$1.rounds" | median; }
for who in haproxy nginx; do
	figure 'edge: requests' "$(of edge 1)" 1/s $who "$(of $who 1)" '>= 1 x'
	figure 'edge: p99 of a request, each at its own highest rate' "$(of edge 2)" us $who "$(of $who 2)" '<= 1 x'
	figure 'edge: CPU of a request' "$(of edge 3)" us $who "$(of $who 3)" '<= 18'
done

before=$(rss_kb $edge_pid)
cat >"$WORK/idle.py" <<-END
	import socket, sys
	held = []
	for i in range(2000):
	    s = socket.create_connection(("127.0.0.1", 8080))
	    s.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
	    s.recv(4096)
	    held.append(s)
	print("ready", flush=True)
	sys.stdin.read()
END
coproc IDLE { python3 "$WORK/idle.py"; }
read -r _ <&"${IDLE[0]}"
figure 'edge: memory of an idle connection' "$((($(rss_kb $edge_pid) - before) * 1024 / 2000))" B - - '<= 8192'
kill $edge_pid $haproxy_pid "$(cat "$WORK/front.pid")" "$(cat "$WORK/servers.pid")" $feed_pid "$IDLE_PID" 2>/dev/null
wait
