#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Marathon-LB's package on a public agent, and an app it exposes: no request is lost while the app is restarted and scaled and while
# the roles of the edge's node and the masters are killed.
needs_static=1
. tests/lib/e2e.sh
export PEER=$E2E_TOP/build/musl/e2e/edge_peer PUBLIC=192.168.65.60

settled() { [ "$(dcos marathon deployment list --json | jq length)" = 0 ]; }
exposed() { [ "$(curl -sS -m 3 "http://$PUBLIC:10010/endpoint0" | jq -r .result)" = "all is well" ]; }
pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq -r ".processes[] | select(.node == \"$1\" and .role == \"$2\" and .state == \"ready\") | .pid"; }
kill_role() {                                # NODE ROLE: with SIGKILL, until another one is ready
	local old
	old=$(pid_of "$1" "$2")
	kill -9 "$old"
	another() { local new; new=$(pid_of "$1" "$2"); [ -n "$new" ] && [ "$new" != "$old" ]; }
	eventually 20 another "$1" "$2"
}

certificate() {                              # NAME...: new ones with their keys in $WORK/pem, to be verified by $WORK/NAME.crt
	local name
	for name; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/$name.key" -out "$WORK/$name.crt" -days 2 -subj "/CN=$name" 2>/dev/null
		# A key may come before or after its certificate.
		if [ "$name" = "$1" ]; then cat "$WORK/$name".{key,crt}; else cat "$WORK/$name".{crt,key}; fi
	done >"$WORK/pem"
}
by_tls() { curl -sS -m 3 --cacert "$WORK/$1.crt" --resolve "$1:443:$PUBLIC" "https://$1/endpoint0"; }

test_case 'the edge runs on the public agent and exposes the app' '
	start_cluster --agents 1 --public-agents 1
	certificate sise.example.com other.example.com
	dcos security secrets create --file "$WORK/pem" edge-certificates
	echo "{\"marathon-lb\": {\"cpus\": 1.1, \"trace-requests\": true, \"ssl-cert-secret\": \"edge-certificates\"}}" >"$WORK/options.json"
	dcos package install --yes --options "$WORK/options.json" marathon-lb
	dcos marathon app add tests/data/example-service-external.json
	eventually 30 exposed
	eventually 40 settled
	curl -sS -H "Host: sise.example.com" "http://$PUBLIC/endpoint0" | grep "all is well"
	curl -sS "http://$PUBLIC:9090/haproxy?stats;csv" | grep "^sise_10010,BACKEND,"
	curl -sS "http://$PUBLIC:9090/metrics" | grep -x "haproxy_process_nbproc $(($(nproc) > 1 ? 2 : 1))"
'
e2e_cluster=1

test_case 'closed connections to servers do not block the ports of the public agent' '
	[ "$(nsenter -n -t "$(pid_of p1 lb)" cat /proc/sys/net/ipv4/tcp_tw_reuse)" = 1 ]
'

test_case 'netcheck knows the ports of a local cluster, with and without its directory' '
	dcos-node netcheck --state-dir "$WORK/state" | grep "ok  *ports  *in use by this node.s roles"
	dcos-node netcheck --state-dir "$WORK/nowhere" | grep "ok  *ports  *in use by a cluster on this machine"
'

test_case 'its certificates come from a secret, whose new value is used without a restart' '
	by_tls sise.example.com | grep "all is well"
	by_tls other.example.com | grep "503"                         # no app has that name
	certificate new.example.com sise.example.com
	dcos security secrets update --file "$WORK/pem" edge-certificates
	eventually 30 by_tls sise.example.com
	by_tls new.example.com
	[ "$(dcos task --json | jq "map(select(.name == \"marathon-lb\")) | length")" = 1 ]
'

test_case 'where a request spent its time, by the id that the client was told' '
	curl -sS -D "$WORK/head" -H "Host: sise.example.com" "http://$PUBLIC/endpoint0?traced"
	id=$(sed -n "s/^traceresponse: 00-\([0-9a-f]*\)-.*/\1/p" "$WORK/head")
	traced() { dcos log trace "$id" | grep -E "$1"; }
	eventually 20 traced "marathon-lb[^ ]* +sise\.[^ ]* at 192.168.65.111:[0-9]+ answered 200 after [0-9]+ ms"
	traced "\"GET /endpoint0.traced HTTP/1.1\" came from 192.168.65.1:"
	dcos log trace | grep -F "$id"
	dcos log trace "00-${id^^}-0123456789abcdef-01" | tail -1 | grep "the request ended after"
	dcos log trace "$(sed -n "s/^traceresponse://p" "$WORK/head")" | grep "the request ended after"
	not dcos log trace 00000000000000000000000000000001
'

cat >"$WORK/mute.py" <<'END'
import os, socket
server = socket.create_server(("", int(os.environ["PORT0"])))
while True:
    with server.accept()[0] as client:
        client.recv(4096)
END
test_case 'a trace tells an error of the edge from the answer of a task' '
	jq -n --arg cmd "exec /usr/bin/python3 $WORK/mute.py" "{id: \"mute\", cpus: 0.01, mem: 32, cmd: \$cmd,
		portDefinitions: [{port: 10090}], labels: {HAPROXY_GROUP: \"external\", HAPROXY_0_VHOST: \"mute\"}}" | dcos marathon app add
	failed() { curl -sS -m 5 -D "$WORK/head" -H "Host: mute" "http://$PUBLIC/" | grep "502"; }
	eventually 30 failed
	header=$(sed -n "s/^traceresponse: \([0-9a-f-]*\).*/\1/p" "$WORK/head")
	traced() { dcos log trace "${header:?}" | grep -E "no answer from mute\..*; answered 502 itself"; }
	eventually 20 traced
	dcos log search "$header" | grep -E "/-1/[0-9]+ 502 [0-9]+ - - SH-- "
	dcos marathon app remove --force mute
'

test_case 'labels of a pod count the endpoints of all its containers, labels of a container its own' '
	box() { echo "{\"name\": \"$1\", \"image\": {\"id\": \"mhausenblas/simpleservice:0.3.0\"}, \"resources\": {\"cpus\": 0.1, \"mem\": 32},
		\"environment\": {\"SIMPLE_SERVICE_VERSION\": \"$1\"}, \"endpoints\": [{\"name\": \"$1\", \"hostPort\": 0}]${2-}}"; }
	dcos marathon pod add <<<"{\"id\": \"/pair\", \"labels\": {\"HAPROXY_GROUP\": \"external\", \"HAPROXY_1_VHOST\": \"second.example.com\"},
		\"containers\": [$(box one ", \"labels\": {\"HAPROXY_0_VHOST\": \"first.example.com\"}"), $(box two)]}"
	answers() { [ "$(curl -sS -m 3 -H "Host: $1.example.com" "http://$PUBLIC/endpoint0" | jq -r .version)" = "$2" ]; }
	eventually 30 answers first one
	eventually 20 answers second two
	eventually 10 dcos marathon pod remove pair
	eventually 40 settled
'

test_case 'a health check by HTTP makes a port without a virtual host http' '
	jq ".id = \"/plain\" | .instances = 1 | .labels = {HAPROXY_GROUP: \"external\"} | .portDefinitions = [{port: 10012}] |
		.healthChecks = [{protocol: \"HTTP\", path: \"/endpoint0\", intervalSeconds: 1}]" \
		"$E2E_TOP/tests/data/example-service-external.json" >"$WORK/plain.json"
	dcos marathon app add "$WORK/plain.json"
	is_http() { curl -sS "http://$PUBLIC:9090/_haproxy_getconfig" | grep -A2 "^backend plain_10012" | grep "mode http"; }
	eventually 40 is_http
	dcos marathon app remove plain
	eventually 40 settled
'

test_case 'no request is lost in restarts and scalings, and when roles are killed' '
	"$PEER" client $PUBLIC:10010 1000 25 12 GET /endpoint0 >"$WORK/client" 2>"$WORK/client.err" &
	client=$!
	change() { dcos marathon app "$@"; eventually 20 settled; }
	change restart sise
	kill_role p1 lb
	change update sise instances=1
	kill_role p1 agent
	change update sise instances=3
	kill_role m1 master
	change restart sise
	wait $client || { cat "$WORK/client" "$WORK/client.err"; false; }
	[ "$(awk "{ print \$2 }" "$WORK/client")" -gt 1000 ]          # a busy machine answers fewer
'

shop_app() { # ID LABELS: it answers /admin with its id
	jq -n --arg id "$1" --argjson labels "$2" '{id: $id, cpus: 0.01, mem: 32, portDefinitions: [{port: 0}],
		cmd: "echo \($id) >admin && exec busybox httpd -f -p $PORT0",
		labels: ({HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "shop.example.com"} + $labels)}' | dcos marathon app add
}
admin_page() { # WORDS [ADDRESS]: they are in the answer to a client with that address
	curl -sS -i -m 3 --interface "${2:-192.168.65.1}" -H "Host: shop.example.com" "http://$PUBLIC/admin" | grep "$1"
}
admin_page_inside() { nsenter -n -t "$(pid_of p1 lb)" bash -c "$(declare -f admin_page); admin_page '$1' $PUBLIC"; }
admin_is_closed() {
	admin_page "^HTTP/1.1 403" && admin_page_inside "^HTTP/1.1 503" &&
		curl -sS -i -m 3 --path-as-is -H "Host: shop.example.com" "http://$PUBLIC//admin" | grep "^HTTP/1.1 400"
}
edge_task() { dcos task --json | jq -r '.[] | select(.name == "marathon-lb") | .id' | grep .; }
edge_is_not() { local now; now=$(edge_task) && [[ $now != *$1* ]]; }

test_case 'an app without tasks keeps its path and its guard until it is removed' '
	guarded=$(jq -n --arg ip "$PUBLIC" "{HAPROXY_0_PATH: \"/admin\", HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL: \$ip}")
	shop_app front {}
	eventually 40 admin_page ^front
	coloured=$(jq ". + {HAPROXY_DEPLOYMENT_GROUP: \"office\"}" <<<"$guarded")
	shop_app office "$coloured"
	eventually 40 admin_page_inside ^office
	eventually 40 settled
	dcos marathon app stop office
	eventually 40 settled
	admin_is_closed

	kill_role m1 master
	old_edge=$(eventually 40 edge_task)
	eventually 40 dcos marathon task kill "$old_edge"
	eventually 60 edge_is_not "$old_edge"
	eventually 60 admin_is_closed

	shop_app canary "$(jq ". + {HAPROXY_0_CANARY: \"1\"}" <<<"$guarded")"
	eventually 40 admin_page_inside ^canary
	admin_page_inside ^canary
	admin_page "^HTTP/1.1 403"
	dcos marathon app remove --force canary
	shop_app successor "$guarded"
	eventually 40 admin_page_inside ^successor
	dcos marathon app remove --force successor
	shop_app green "$coloured"
	eventually 40 admin_page_inside ^green
	dcos marathon app remove --force green
	eventually 40 admin_is_closed
	dcos marathon app remove office
	eventually 40 admin_page ^front
'

office_pod() { # INSTANCES
	jq -n --arg ip $PUBLIC --argjson n "$1" '{id: "/office", scaling: {kind: "fixed", instances: $n},
		labels: {HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "shop.example.com", HAPROXY_0_PATH: "/admin",
			HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL: $ip},
		containers: [{name: "web", resources: {cpus: 0.01, mem: 32}, endpoints: [{name: "http", hostPort: 0}],
			exec: {command: {shell: "echo office >admin && exec busybox httpd -f -p $ENDPOINT_HTTP"}}}]}'
}

test_case 'so does a pod' '
	office_pod 1 | dcos marathon pod add
	eventually 40 admin_page_inside ^office
	eventually 40 settled
	office_pod 0 | dcos marathon pod update office
	eventually 40 settled
	admin_is_closed
	dcos marathon pod remove office
	eventually 40 admin_page ^front
'
