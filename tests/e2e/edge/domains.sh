#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three masters, each with an edge on its ports 80 and 443, as on servers. The leader orders
# certificates from Pebble, which wants an external account. The edges' apps come from a mock of lb.
. tests/lib/e2e.sh
. tests/lib/edge.sh
. tests/lib/pebble.sh
. tests/lib/quorum.sh
export DCOS_URL=http://10.9.0.3:61080
HERE=10.9.0.100
EAB_KEY=$(head -c 33 /dev/urandom | basenc --base64url)

start_master() { # M [FLAG...]
	master_start "$1" --edge-dir "/run/edge-$1" --adminrouter-port 61080 --adminrouter-tls-port 61443 \
		--acme-directory "https://$HERE:14001/dir" --acme-dns-hook "$WORK/hook" "${@:2}"
}
start_edge() { # M
	ip netns exec "$1" dcos-node lb --edge --master-dir "/run/edge-$1" --unprivileged \
		--internal-addr 127.0.0.1 >>"$WORK/edge-$1.log" 2>&1 &
	echo $! >"$WORK/edge-$1.pid"
	end_later
}
end_process() { # NAME
	kill "$(cat "$WORK/$1.pid")"
	eventually 10 not kill -0 "$(cat "$WORK/$1.pid")" >/dev/null
}
tell_edge() { ip netns exec "$1" curl -sSf -d "$2" "$LB/feed"; }
define() { # APP HOSTS [LABELS]
	expect 201 POST /marathon/v2/apps "$(jq -n --arg id "$1" --arg hosts "$2" "{\$id, cmd: \"true\", instances: 0,
		ports: [0], labels: {HAPROXY_GROUP: \"external\", HAPROXY_0_VHOST: \$hosts, ${3-}}}")"
}
visit() { curl -sSf -m 5 --cacert "${CA:-$WORK/root.pem}" --resolve "$2:443:10.9.0.${1#m}" "https://$2${3-/}"; }
domain() { dcos domain list --json | jq -e --arg name "$1" ".[] | select(.name == \$name) | $2"; }
handshake() { # M NAME [OPTION...]
	printf 'GET / HTTP/1.0\r\nHost: %s\r\n\r\n' "$2" |
		openssl s_client -connect "10.9.0.${1#m}:443" -servername "$2" -ign_eof "${@:3}" 2>&1
}
served() { handshake m1 "$1" | openssl x509 -noout "${@:2}"; }
url_hex() { tr -d ' :\n' | basenc -d --base16 | basenc --base64url | tr -d '=\n'; }

quorum_net
echo "10.9.0.2 shop.example www.shop.example dcos.example lost.example" >>/etc/hosts
pebble_start $HERE 10.9.0.2 "{\"externalAccountBindingRequired\": true, \"externalAccountMACKeys\": {\"team\": \"$EAB_KEY\"}}"
: >"$WORK/revoked"
python3 tests/data/acme-advice.py 14001 "$WORK" 2>"$WORK/advice.log" &
end_later
cat >"$WORK/hook" <<END
#!/bin/sh
echo "\$1 \$2" >>"$WORK/hook.log"
[ "\$2" != _acme-challenge.foreign.example. ] || { echo "no such zone" >&2; exit 1; }
[ "\$1" = cleanup ] || curl -sSf -d "{\"host\": \"\$2\", \"value\": \"\$3\"}" http://$HERE:8055/set-txt
END
chmod +x "$WORK/hook"

test_three_servers_start() {
	start_master m1 --acme-contact admin@shop.example --acme-ca "$WORK/pebble.pem"
	eventually 20 quorum_leader
	for m in m2 m3; do
		eventually 5 dcos-node master token --state-dir "$WORK/m1" >"$WORK/$m.token"
		start_master $m --join "$WORK/$m.token" 10.9.0.1
	done
	for m in m1 m2 m3; do
		ip netns exec $m python3 tests/data/edge-lb.py 62080 &
		end_later
		ip netns exec $m "$PEER" server 31001 &
		end_later
		eventually 10 tell_edge $m "{\"rows\": [$(row a shop 31001 10001 "$(label VHOST 'shop.example,*.shop.example,dcos.example,own.example')")]}"
		start_edge $m
		eventually 10 curl -sSf "http://10.9.0.${m#m}/_dcos/ready"
	done
	eventually 30 quorum_whole
}

test_an_address_leads_to_Admin_Router_and_nothing_else_is_open() {
	eventually 10 curl -sSf -o "$WORK/ca.pem" http://10.9.0.2/ca/dcos-ca.crt
	curl -sSf --cacert "$WORK/ca.pem" https://10.9.0.2/metadata | jq -e '.PUBLIC_IPV4 == "10.9.0.2"'
	CURL_FLAGS="-H Host:unknown.example" expect 503 GET http://10.9.0.2/
	CURL_FLAGS="-k -H Host:shop.example" expect 421 GET https://10.9.0.2/
	for port in 9090 9091 10001; do
		not curl -sS -m 5 "http://10.9.0.2:$port/"
		ip netns exec m2 curl -sS -m 5 "http://127.0.0.1:$port/"
	done
}

test_no_label_takes_the_port_of_a_component() {
	tell_edge m2 "{\"rows\": [$(row t taker 31001 5051 "$(label BIND_ADDR '*')"), $(row p public 31001 10002 "$(label BIND_ADDR '*')")]}"
	eventually 10 curl -sSf -m 5 http://10.9.0.2:10002/
	not curl -sS -m 5 http://10.9.0.2:5051/
	grep 'port 5051 is reserved' "$WORK/edge-m2.log"
}

test_the_edge_may_only_bind_ports() {
	local status
	status=/proc/$(cat "$WORK/edge-m1.pid")/status
	grep -P '^Uid:(\t61080){4}$' "$status"
	[ "$(grep -cP '^Cap...:\t0+400$' "$status")" = 5 ]
	grep -P '^Seccomp:\t2$' "$status"
	ip netns exec m1 curl -sSf http://127.0.0.1:9090/metrics
	ip netns exec m1 setpriv --reuid 65534 curl -sS http://127.0.0.1:9090/metrics | grep 'only root'
	not setpriv --reuid 65534 --regid 65534 --clear-groups cat /run/edge-m1/bundle.json
}

test_the_git_remote_is_the_public_address() {
	dcos compose -p notes remote | grep -Ex 'https://10\.9\.0\.[0-9]+/git/notes.git'
}

test_a_refusal_is_shown_and_new_settings_mend_it() {
	define /shop shop.example,www.shop.example
	eventually 10 domain www.shop.example '.state == "failed" and (.failure | test("external ?account"; "i"))'
	dcos domain list
	expect 422 PATCH /dcos/v1/domains/settings '{"contact": "nobody"}'
	echo "$EAB_KEY" >"$WORK/eab"
	dcos domain enable --eab-key-id team --eab-key-file "$WORK/eab" --cluster-names dcos.example
	for m in m1 m2 m3; do
		[ "$(eventually 10 visit $m shop.example)" = 31001 ]
		eventually 10 visit $m www.shop.example
		eventually 10 visit $m dcos.example /metadata | jq -e .CLUSTER_ID
	done
	[ "$(dcos compose -p notes remote)" = https://dcos.example/git/notes.git ]
	dcos domain list | grep -E '^shop.example +/shop +valid +20[0-9-]{8} '
}

test_20_restarts_of_three_edges_and_one_of_all_masters_order_nothing() {
	for round in $(seq 20); do
		for m in m1 m2 m3; do
			end_process edge-$m
			start_edge $m
			[ "$round" != 10 ] || end_process $m
			[ "$round" != 12 ] || start_master $m
		done
		for m in m1 m2 m3; do
			eventually 10 visit $m shop.example
		done
	done
	eventually 20 domain shop.example '.state == "valid"'
	[ "$(pebble_orders)" = 3 ]
}

test_keys_are_stored_encrypted() {
	local line
	line=$(jq -r '.certificates[0]' /run/edge-m1/bundle.json | grep -A1 'BEGIN.*PRIVATE KEY' | tail -1)
	[ ${#line} = 64 ]
	not grep -rlF -e "$line" -e "$EAB_KEY" "$WORK/m1/master"
}

test_a_session_resumes_at_another_edge() {
	handshake m1 shop.example -sess_out "$WORK/session" | grep '^New, TLSv1.3, Cipher is TLS_AES_..._GCM'
	handshake m2 shop.example -sess_in "$WORK/session" | grep '^Reused, TLSv1.3'
	handshake m1 shop.example -tls1_2 -sess_out "$WORK/session" | grep '^New, .*ECDHE-ECDSA-AES128-GCM'
	handshake m1 shop.example -tls1_2 -sess_in "$WORK/session" | grep '^Reused, TLSv1.2'
	not handshake m1 shop.example -tls1_2 -cipher ECDHE-ECDSA-AES128-SHA
	not handshake m1 dcos.example -tls1_2 -cipher ECDHE-ECDSA-AES128-SHA
}

test_a_new_leader_follows_the_authoritys_advice_to_renew() {
	local serial leader
	serial=$(served shop.example -serial | cut -d= -f2 | sed 's/^[89A-F]/00&/')
	printf %s.%s "$(served shop.example -ext authorityKeyIdentifier | tail -1 | url_hex)" "$(url_hex <<<"$serial")" >"$WORK/revoked"
	leader=$(quorum_leader)
	end_process "$leader"
	start_master "$leader"
	eventually 20 domain shop.example '.renews < "2021"'
	domain www.shop.example '.renews > "2021"'
	dcos domain renew shop.example # by itself, it waits until the certificate is an hour old
	eventually 10 domain shop.example '.renews > "2021"'
	[ "$(pebble_orders)" = 4 ]
}

test_an_own_certificate_wins_and_saves_the_order() {
	openssl req -x509 -newkey rsa:2048 -nodes -days 9 -subj /CN=own.example -keyout "$WORK/own.key" \
		-addext subjectAltName=DNS:own.example,DNS:shop.example -out "$WORK/own.crt"
	not dcos domain certificate add "$WORK/own.crt" 2>&1 | grep 'key is missing'
	not dcos domain certificate add "$WORK/own.crt" "$WORK/pebble.key" 2>&1 | grep pair
	sed -i 's/$/\r/' "$WORK/own.key"
	dcos domain certificate add "$WORK/own.key" "$WORK/own.crt"
	define /own own.example
	define /quiet quiet.example 'HAPROXY_0_ACME: "false"'
	CA=$WORK/own.crt eventually 10 visit m3 shop.example
	domain own.example '.source == "own"'
	domain quiet.example '.state == "none"'
	expect 200 DELETE '/marathon/v2/apps/own?force=true'
	dcos domain certificate list | grep own.example,shop.example
	dcos domain certificate remove own.example
	eventually 10 visit m3 shop.example
	[ "$(pebble_orders)" = 4 ]
}

test_a_wildcard_is_verified_through_the_hook() {
	define /tenants '*.shop.example,*.foreign.example'
	eventually 10 visit m2 anyone.shop.example
	eventually 10 grep -x 'cleanup _acme-challenge.shop.example.' "$WORK/hook.log"
	eventually 10 domain '*.foreign.example' '.failure | test("no such zone")'
}

test_a_name_that_leads_elsewhere_is_a_problem_until_it_is_mended() {
	reported() { curl -sSf "$DCOS_URL/dcos/v1/problems" | grep 'domain renew lost.example'; }
	pebble_names add-a "{\"host\": \"lost.example\", \"addresses\": [\"$HERE\"]}"
	define /lost lost.example
	eventually 10 domain lost.example '.failure | test("connection refused")'
	eventually 10 reported
	pebble_names clear-a '{"host": "lost.example"}'
	dcos domain renew lost.example
	eventually 10 domain lost.example '.state == "valid" and .failure == null'
}

test_a_closed_cluster_sends_browsers_to_port_443() {
	redirected() { [ "$(curl -sS -H 'Accept: text/html' -o "$WORK/body" -w '%{redirect_url}' http://10.9.0.2/)" = https://10.9.0.2/ ]; }
	DCOS_SSL_VERIFY=$WORK/ca.pem dcos security enable permissive
	eventually 10 redirected
	CURL_FLAGS="-k -H Host:shop.example" expect 421 GET https://10.9.0.2/
	CURL_FLAGS=-k expect 401 GET https://10.9.0.2/dcos/v1/domains
}

test_Admin_Router_works_without_the_edge() {
	for m in m1 m2 m3; do
		end_process edge-$m
	done
	curl -sSf --cacert "$WORK/ca.pem" https://10.9.0.2:61443/ca/dcos-ca.crt
}

run_tests
end_all
pebble_stop
quorum_end >/dev/null
