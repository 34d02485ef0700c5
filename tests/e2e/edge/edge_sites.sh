#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The labels of dist/docs/sites.md, and the lines of HAProxy templates that stand for them.
. tests/lib/e2e.sh
. tests/lib/edge.sh

site() { feed "{\"rows\": [$(row s site "${PORT:-31001}" 10001 "$(label VHOST site.test,www.site.test)$1")]}"; }
ask() { # STATUS PATH [OPTION...]: the answer is in $WORK/head and $WORK/body
	[ "$(get -H "Host: ${NAME:-site.test}" -D "$WORK/head" -o "$WORK/body" -w '%{http_code}' "${@:3}" "http://127.0.0.1$2")" = "$1" ]
}
answer_has() { grep -iF "$1" "$WORK/head"; }
app_saw() { grep -iF "$1" "$WORK/body"; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site.test -keyout - >"$WORK/pem" 2>/dev/null
python3 tests/data/edge-lb.py 62080 &
end_later
python3 tests/data/edge-site.py 31001 2>"$WORK/plain.log" &
end_later
python3 tests/data/edge-site.py 31002 "$WORK/pem" 2>"$WORK/tls.log" &
end_later
eventually 20 applied 0 >/dev/null
eventually 20 up 31001
eventually 20 get -k https://127.0.0.1:31002/ >/dev/null
dcos-node lb --edge 2>"$WORK/edge.log" &
end_later

test_text_is_compressed_for_clients_that_accept_it() {
	site "$(label GZIP true)"
	for protocol in --http1.1 --http2-prior-knowledge; do
		ask 200 /numbers $protocol -H 'Accept-Encoding: br, gzip;q=0.5'
		gunzip <"$WORK/body" | cmp - <(seq 100000)
		[ "$(stat -c %s "$WORK/body")" -lt 300000 ]
		answer_has 'ETag: "one-gz"'
	done
	ask 200 / -H 'If-Match: "one-gz", "two"'
	app_saw 'If-Match: "one", "two"'
	ask 200 /numbers -H 'Accept-Encoding: gzip;q=0'
	seq 100000 | cmp - "$WORK/body"
	answer_has 'Vary: Accept-Encoding'
	ask 200 /png --compressed
	not answer_has gzip
}

test_labels_and_templates_change_header_fields_alike() {
	local labels template='  http-request del-header X-User\n  http-request set-header X-Real-IP %[src]\n'
	template+='  rspidel ^Server:.*\n  http-response set-header X-Policy \"a b\"\n'
	labels=$(label REQUEST_HEADERS '-X-User\r\nX-Real-IP: %[src]\r\n')$(label RESPONSE_HEADERS '-Server\nX-Policy: a b')
	for rules in "$labels" "$(label BACKEND_HTTP_OPTIONS "$template")"; do
		site "$rules"
		ask 200 / -H 'X-User: forged' -H 'x_user: forged' -H 'X-Real-IP: forged' -H 'Connection: X-Real-IP'
		not app_saw forged
		app_saw 'X-Real-IP: 127.0.0.1'
		answer_has 'X-Policy: a b'
		not answer_has Server:
	done
}

test_a_protection_that_cannot_be_applied_closes_the_site() {
	for rules in "$(label REQUEST_HEADERS 'X-User')" "$(label REQUEST_HEADERS '-Content-Length')" "$(label MAX_BODY much)" \
		"$(label BACKEND_HTTP_OPTIONS 'reqidel ^X-Auth-.*')" "$(label FORWARD_AUTH http://127.0.0.1:31001/)" \
		"$(label TLS_PASSTHROUGH true)$(label FORWARD_AUTH /login)"; do
		site "$rules"
		ask 503 /
		not up 10001
	done
}

test_other_names_redirect_to_the_canonical_one() {
	site "$(label CANONICAL_HOST site.test)"
	NAME=www.site.test ask 301 '/a?b'
	answer_has 'Location: http://site.test/a?b'
	NAME=www.site.test ask 308 / -d x
	ask 200 /
}

test_templates_redirect_too() {
	for condition in 'if {{ hdr(host) -i www.site.test }}' 'unless {{ hdr(host) -i site.test }}'; do
		site "$(label BACKEND_HTTP_OPTIONS "  http-request redirect prefix http://site.test code 301 $condition")"
		NAME=www.site.test ask 301 /a
		answer_has 'Location: http://site.test/a'
		ask 200 /
	done
	site "$(label BACKEND_HTTP_OPTIONS '  redirect scheme https if !{{ ssl_fc }}')$(label TRUSTED_PROXIES 127.0.0.1)"
	ask 301 / -H 'X-Forwarded-For: 192.0.2.7'
}

test_an_app_is_verified_by_its_CA() {
	by_ca() { label BACKEND_CA "$(openssl x509 | sed -z 's/\n/\\n/g')"; }
	PORT=31002 site "$(openssl req -x509 -key "$WORK/pem" -subj /CN=other | by_ca)"
	ask 503 /
	feed '{"gone": ["f/s"]}'
	PORT=31002 site "$(by_ca <"$WORK/pem")"
	ask 200 /
}

test_UTF8_in_a_target_and_many_fields_in_an_answer_pass() {
	site ''
	ask 200 / --request-target '/?q=café'
	eventually 5 grep -F '/?q=caf%C3%A9 ' "$WORK/plain.log"
	ask 200 /cookies/396
	ask 502 /cookies/397
}

test_an_event_stream_may_be_silent_beyond_the_servers_timeout() {
	dcos-node lb --edge --bind-addr 127.0.0.1 --http-port 81 --stats-port 82 --app-id-port 83 --server-timeout 1secs &
	end_later
	eventually 10 get -f -H 'Host: site.test' http://127.0.0.1:81/events
	kill $!
	wait $!
}

test_an_app_may_speak_TLS_or_end_it_itself() {
	PORT=31002 site "$(label BACKEND_TLS true)"
	ask 200 /numbers
	seq 100000 | cmp - "$WORK/body"
	PORT=31002 site "$(label BACKEND_SERVER_OPTIONS '  server {serverName} {host_ipv4}:{port} ssl verify none\n')"
	get -f http://127.0.0.1:10001/
	PORT=31002 site "$(label TLS_PASSTHROUGH true)"
	get -fI --cacert "$WORK/pem" --resolve site.test:443:127.0.0.1 -X GET https://site.test/
	ask 301 /
}

test_a_body_is_limited_with_and_without_a_length() {
	site "$(label MAX_BODY 1KB)"
	ask 200 / -d "$(printf %1024s x)"
	ask 413 / -d "$(printf %1025s x)"
	ask 413 / -d "$(printf %1025s x)" -H 'Transfer-Encoding: chunked'
}

test_another_app_admits_requests() {
	site "$(label FORWARD_AUTH /login:/verify)$(label FORWARD_AUTH_HEADERS 'X-User, X-Groups')"
	ask 503 / -b session=good
	feed "{\"rows\": [$(row l login 31001 0 "$(label MODE http)")]}"
	ask 302 '/a?b'
	answer_has 'Location: /login?to=http://site.test/a?b'
	expect 302 GET http://127.0.0.1:10001/
	ask 200 / -b session=good -H 'X-User: forged' -H 'X-Groups: forged' -d body
	app_saw 'X-User: member'
	not app_saw forged
	answer_has 'Set-Cookie: session=fresh'
	answer_has 'Cache-Control: private'
}

test_a_site_has_its_own_pages() {
	site "$(label MAINTENANCE true)$(label MAINTENANCE_PAGE '<p>Back at 5')$(label RESPONSE_HEADERS 'X-Policy: a')"
	ask 503 /
	answer_has X-Policy
	grep -x '<p>Back at 5' "$WORK/body"
	PORT=31009 site "$(label ERROR_PAGE '<p>Sorry')"
	ask 503 /
	grep -x '<p>Sorry' "$WORK/body"
	feed '{"gone": ["f/s"]}'
	ask 503 /
	grep -x '<p>Sorry' "$WORK/body"
}

test_only_trusted_proxies_speak_for_a_visitor() {
	site "$(label TRUSTED_PROXIES none)"
	ask 200 / -H 'X-Forwarded-For: forged' -H 'X-Forwarded-Proto: forged' -H 'Forwarded: forged'
	not app_saw forged
	site "$(label TRUSTED_PROXIES 127.0.0.1)$(label BACKEND_NETWORK_ALLOWED_ACL 192.0.2.7)$(label REDIRECT_TO_HTTPS true)"
	ask 200 / -H 'X-Forwarded-For: 192.0.2.7' -H 'X-Forwarded-Proto: https'
	app_saw 'X-Forwarded-For: 192.0.2.7, 127.0.0.1'
	app_saw 'X-Forwarded-Port: 443'
	ask 301 / -H 'X-Forwarded-For: 192.0.2.7' -H 'X-Forwarded-Proto: http'
	ask 403 / -H 'X-Forwarded-For: 192.0.2.7, 192.0.2.8'
	ask 403 / -H 'X-Forwarded-For: 192.0.2.7' --interface 127.0.0.2
}

test_no_spelling_of_a_path_passes_its_guard() {
	feed "{\"rows\": [$(row g guarded 31001 10009 "$(label VHOST site.test)$(label PATH /admin)$(label BACKEND_NETWORK_ALLOWED_ACL 192.0.2.7)")]}"
	site ''
	for protocol in --http1.1 --http2-prior-knowledge; do
		ask 403 /admin/ $protocol
		for path in //admin/ /%61dmin/ /x/../admin/ /x%2F..%2Fadmin '/x/..;/admin' '/\admin' /ADMIN; do
			ask 400 "$path" $protocol --path-as-is
		done
		ask 200 "/a//b%2Fc/../d$protocol" $protocol --path-as-is
		eventually 5 grep -F "GET /a//b%2Fc/../d$protocol " "$WORK/plain.log"
	done
	ask 400 / --request-target http://site.test/./admin
	feed '{"gone": ["f/g"]}'
	ask 200 //admin/
}

test_a_PROXY_line_counts_only_from_a_named_sender() {
	local behind
	behind=$(label BIND_OPTIONS accept-proxy)$(label TRUSTED_PROXIES 127.0.0.2)
	claim_from() { # SENDER: its line names 192.0.2.7
		python3 -c 'import socket, sys
s = socket.create_connection(("127.0.0.1", 10001), 10, (sys.argv[1], 0))
s.sendall(b"PROXY TCP4 192.0.2.7 127.0.0.1 5555 80\r\nGET / HTTP/1.0\r\n\r\n")
print(s.makefile().read())' "$1"
	}
	site "$behind"
	claim_from 127.0.0.2 | grep 'X-Forwarded-For: 192.0.2.7'
	claim_from 127.0.0.3 | grep 'X-Forwarded-For: 0.0.0.0'
	grep 'PROXY line ignored.* sender=127.0.0.3' "$WORK/edge.log"
	site "$behind$(label BACKEND_NETWORK_ALLOWED_ACL '192.0.2.7 127.0.0.3')"
	claim_from 127.0.0.2 | grep '^HTTP/1.1 200'
	claim_from 127.0.0.3 | grep '^HTTP/1.1 403'
	site "$(label BIND_OPTIONS accept-proxy)$(label TRUSTED_PROXIES none)"
	claim_from 127.0.0.2 | grep 'X-Forwarded-For: 0.0.0.0'
}

run_tests
end_all
