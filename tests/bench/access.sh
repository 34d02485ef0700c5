#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Access control: what a decision costs, Admin Router beside nginx with the same routes in front of the same services, what a flood of wrong logins
# costs and delays, and whether the time of a refusal tells which users exist.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer edge wrk haproxy nginx nginx-common libopentracing-c-wrapper0 libopentracing1 libluajit-5.1-2 libluajit-5.1-common liblua5.3-0 libsystemd0 libpcre2-8-0 || exit
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

P=$PEERS/edge ROUNDS=${ROUNDS:-5} SECONDS_EACH=${SECONDS_EACH:-3} front=192.168.65.90
run() { LD_LIBRARY_PATH=$P/usr/lib/x86_64-linux-gnu:$P/lib/x86_64-linux-gnu "$@"; }
cpu_us() { awk -v hz="$(getconf CLK_TCK)" '{ print ($14 + $15) * 1000000 / hz }' "/proc/$1/stat"; }

start_cluster --agents 1 --public-agents 0 >&2 || exit
e2e_cluster=1
master=$(pids_of m1 | awk '$1 == "master" { print $2 }')
agent=$(curl -sS "http://$front/mesos/slaves" | jq -r ".slaves[0].id")

round() {                                    # NAME PID URL [WRK-FLAG…]: a line "requests/s cpu-us" of that process
	local name=$1 pid=$2 url=$3 before
	shift 3
	before=$(cpu_us "$pid")
	run "$P/usr/bin/wrk" -t1 -c16 -d"$SECONDS_EACH" "$@" "$url" >"$WORK/wrk" 2>&1
	awk -v cpu="$(($(cpu_us "$pid") - before))" '/Non-2xx|Socket errors/ { bad = 1 } /requests in/ { n = $1 }
		/^Requests\/sec/ { if (n > 0 && !bad) printf "%d %.2f\n", $2, cpu / n }' "$WORK/wrk" >>"$WORK/$name.rounds"
}
of() { awk -v n="$2" '{ print $n }' "$WORK/$1.rounds" | median; }

# ---- Admin Router beside nginx, in an open cluster ----

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=nginx -keyout "$WORK/key" -out "$WORK/cert" 2>/dev/null
cat >"$WORK/nginx.conf" <<-END
	worker_processes 1; daemon off; pid $WORK/nginx.pid; events { worker_connections 4000; }
	http { access_log off; keepalive_requests 1000000000; client_body_temp_path $WORK/t; proxy_temp_path $WORK/t; fastcgi_temp_path $WORK/t;
	  uwsgi_temp_path $WORK/t; scgi_temp_path $WORK/t;
	  upstream marathon { server $front:8080; keepalive 64; keepalive_requests 1000000000; }
	  upstream agent { server $(curl -sS "http://$front/mesos/slaves" | jq -r ".slaves[0].hostname"):5051; keepalive 64; keepalive_requests 1000000000; }
	  upstream agent_tls { server 192.168.65.111:5051; keepalive 64; keepalive_requests 1000000000; }
	  server { listen $front:8082; listen $front:8443 ssl; ssl_certificate $WORK/cert; ssl_certificate_key $WORK/key;
	    proxy_http_version 1.1; proxy_set_header Connection "";
	    location /service/marathon/ { proxy_pass http://marathon/; } location /agent/$agent/ { proxy_pass http://agent/; }
	    location /tls/ { proxy_pass https://agent_tls/; proxy_ssl_protocols TLSv1.3; proxy_ssl_verify on;
	      access_log $WORK/nginx.access; proxy_set_header Connection ""; proxy_set_header X-Real-IP \$remote_addr;
	      proxy_set_header X-Forwarded-For \$proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto \$scheme;
	      proxy_set_header X-Forwarded-Host \$host;
	      proxy_ssl_trusted_certificate $WORK/state/m1/identity/ca.pem; proxy_ssl_name registry.component.thisdcos.directory; } } }
END
# On the master's node, so that the packets of both take the same way.
run nsenter --net --target "$master" "$P/usr/sbin/nginx" -p "$WORK" -e "$WORK/nginx.err" -c "$WORK/nginx.conf" >"$WORK/nginx.log" 2>&1 &
eventually 20 curl -sfo "$WORK/body" "http://$front:8082/agent/$agent/version" || exit
nginx=$(pgrep -P "$(cat "$WORK/nginx.pid")")
for _ in $(seq "$ROUNDS"); do
	round plain "$master" "http://$front/service/marathon/v2/info"
	round nginx-plain "$nginx" "http://$front:8082/service/marathon/v2/info"
	round tls "$master" "https://$front/service/marathon/v2/info"
	round nginx-tls "$nginx" "https://$front:8443/service/marathon/v2/info"
	round agent "$master" "http://$front/agent/$agent/version"
	round nginx-agent "$nginx" "http://$front:8082/agent/$agent/version"
done
figure 'Admin Router: requests to Marathon' "$(of plain 1)" 1/s nginx "$(of nginx-plain 1)" '>= 1 x'
figure 'Admin Router: the same by TLS' "$(of tls 1)" 1/s nginx "$(of nginx-tls 1)" '>= 1 x'
figure 'Admin Router: requests to an agent' "$(of agent 1)" 1/s nginx "$(of nginx-agent 1)" '>= 1 x'

# ---- a decision ----

dcos security org users create --password secret-user user
dcos security org users grant user dcos:adminrouter:service:marathon full
dcos security org users grant user dcos:service:marathon:marathon:admin:config read
login() { curl -sS -H "Content-Type: application/json" -d '{"uid": "user", "password": "secret-user"}' "http://$front/acs/api/v1/auth/login" | jq -er .token; }
# The difference is no larger than the machine's drift in a minute, so it is taken in many short pairs.
for _ in $(seq $((ROUNDS * 5))); do
	dcos security disable >&2
	SECONDS_EACH=1 round open "$master" "http://$front/service/marathon/v2/info"
	dcos security enable strict >&2
	eventually 20 login >"$WORK/token"
	SECONDS_EACH=1 round closed "$master" "http://$front/service/marathon/v2/info" -H "Authorization: token=$(cat "$WORK/token")"
done
paste "$WORK"/{open,closed}.rounds | awk 'NF != 4 { exit 1 } { printf "%.1f\n", $4 - $2 }' >"$WORK/added" ||
	{ echo 'requests failed in a round' >&2; exit 1; }
echo "quartiles of the added CPU: $(percentile 25 <"$WORK/added") and $(percentile 75 <"$WORK/added") us" >&2
figure 'authorization: CPU added to a request' "$(median <"$WORK/added")" us 'a request without it' "$(of open 2)" '<= 5'

# ---- to an agent by TLS, as in strict mode; both log each request, but nginx checks no token ----

dcos security org groups add-user superusers user
token=(-H "Authorization: token=$(cat "$WORK/token")")
eventually 20 curl -sfo "$WORK/body" "${token[@]}" "http://$front/agent/$agent/version" || exit
for _ in $(seq "$ROUNDS"); do
	round agent-tls "$master" "http://$front/agent/$agent/version" "${token[@]}"
	round nginx-agent-tls "$nginx" "http://$front:8082/tls/version" "${token[@]}"
done
kill "$(cat "$WORK/nginx.pid")"
figure 'Admin Router: requests to an agent by TLS' "$(of agent-tls 1)" 1/s nginx "$(of nginx-agent-tls 1)" '>= 1 x'
figure 'Admin Router: CPU for one of them' "$(of agent-tls 2)" us nginx "$(of nginx-agent-tls 2)" '<= 1 x'

# ---- does the time of a refusal tell who exists? ----

refusal() { curl -sS -o "$WORK/body" -w '%{time_total}\n' -H "Content-Type: application/json" -d "{\"uid\": \"$1\", \"password\": \"wrong\"}" "http://$front/acs/api/v1/auth/login"; }
for i in $(seq 9); do                        # ten in a row would have to wait
	refusal user >>"$WORK/known"
	refusal "nobody" >>"$WORK/unknown"
done
ms() { awk '{ print $1 * 1000 }' "$WORK/$1" | median; }
figure 'login refused: a user that exists' "$(ms known)" ms 'one that does not' "$(ms unknown)" '0.9 to 1.1 x'

# ---- a flood of wrong logins, from a hundred addresses, as each of them is held up by itself ----

link=$(ip -o route get "$front" | sed 's/.* dev \([^ ]*\) .*/\1/')
for i in $(seq 100); do ip addr add "192.168.65.$((i + 130))/32" dev "$link"; done
cat >"$WORK/flood.py" <<-END
	import http.client, itertools, json, threading
	def go(n):
	    for i in itertools.count():
	        try:
	            c = http.client.HTTPConnection("$front", 80, timeout=60, source_address=("192.168.65.%d" % (131 + n), 0))
	            c.request("POST", "/acs/api/v1/auth/login", json.dumps({"uid": "u%d" % i, "password": "x"}), {"Content-Type": "application/json"})
	            c.getresponse().read()
	        except OSError:
	            pass
	for n in range(100):
	    threading.Thread(target=go, args=(n,)).start()
END
launch() {                                   # ms until an app with one task runs
	local from
	from=$(now_ms)
	dcos marathon app add --wait <<<"{\"id\": \"/$1\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.01, \"mem\": 32}" >&2
	echo $(($(now_ms) - from))
}
for i in $(seq "$ROUNDS"); do launch "before$i"; done >"$WORK/before"
python3 "$WORK/flood.py" &
flood=$!
sleep 2                                      # until all addresses are at it
cpu=$(cpu_us "$master") from=$(now_ms)
for i in $(seq "$ROUNDS"); do launch "during$i"; done >"$WORK/during"
sleep "$SECONDS_EACH"
figure 'a flood of wrong logins: cores of the master' \
	"$(awk -v us="$(($(cpu_us "$master") - cpu))" -v ms="$(($(now_ms) - from))" 'BEGIN { printf "%.2f", us / ms / 1000 }')" cores - - '<= 0.5'
figure 'a flood of wrong logins: an app starts' "$(median <"$WORK/during")" ms 'without it' "$(median <"$WORK/before")" '<= 1.2 x'
kill -9 $flood
