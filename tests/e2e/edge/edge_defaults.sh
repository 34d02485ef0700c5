#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the label DEFAULTS changes (dist/docs/edge-defaults.md), beside an app that lacks it.
. tests/lib/e2e.sh
. tests/lib/edge.sh

CADDY=$(label VHOST new.test)$(label DEFAULTS caddy)
site() { feed "{\"rows\": [$(row new new "${PORT:-31001}" 0 "$CADDY${1-}" "${2-}")]}"; }
stand_in() { # EXPECTED
	feed "{\"rows\": [{\"key\": \"/new\", \"row\": {\"app_id\": \"/new\", \"opening\": $1, \"ports\": [{\"service_port\": 0}],
		\"labels\": [{\"key\": \"HAPROXY_GROUP\", \"value\": \"external\"}$CADDY]}}]}"
}
ask() { # STATUS PATH [OPTION...]: the answer is in $WORK/head and $WORK/body
	[ "$(get -k -H "Host: ${NAME:-new.test}" -D "$WORK/head" -o "$WORK/body" -w '%{http_code}' "${@:3}" \
		"${SCHEME:-http}://127.0.0.1$2")" = "$1" ]
}
app_saw() { tr -d '\r' <"$WORK/body" | grep -xF "$1"; }
app_said() { grep -xF "$1" "$WORK/app.log"; }
forget() { : >"$WORK/app.log"; }
told() { get "$LB/posted/traffic" | jq -sc '[.[][] | select(.task)]'; }
has_told() { [ "$(told)" = "$1" ]; }
requests() { get http://127.0.0.1:9090/metrics | awk '/^haproxy_backend_http_requests_total.*new_/ { print $2 }'; }

python3 tests/data/edge-lb.py 62080 &
end_later
for port in 31001 31002; do
	(cd "$WORK" && exec python3 "$E2E_TOP/tests/data/edge-app.py" $port >>app.log) &
	end_later
	eventually 20 up $port
done
eventually 20 applied 0 >/dev/null
echo '{"certificates": [], "thumbprint": "print"}' >"$WORK/bundle"
dcos-node lb --edge --server-timeout 1secs --bundle-file "$WORK/bundle" 2>"$WORK/edge.log" &
end_later
feed "{\"rows\": [$(row old old 31001 0 "$(label VHOST old.test)")]}"

test_a_slow_answer_is_not_cut() {
	site
	ask 200 /sleep/2
	NAME=old.test ask 504 /silent
	site "$(label BACKEND_HEAD 'timeout server 1s')"
	ask 504 /silent
}

test_a_copy_does_not_send_visitors_to_its_original() {
	feed "{\"rows\": [$(row copy copy 31001 0 "$(label VHOST copy.test)$(label COPY_OF a.test,new.test)")]}"
	NAME=copy.test eventually 5 ask 200 /
	NAME=copy.test eventually 5 ask 409 /loop
	grep 'This site is a copy' "$WORK/body"
	not grep -i ^location "$WORK/head"
	NAME=old.test eventually 5 ask 308 /loop
}

test_the_app_learns_who_asked_for_what_and_a_visitor_can_claim_only_https() {
	local claims=(-H 'X-Forwarded-For: 192.0.2.7' -H 'X-Real-IP: forged' -H 'X-Forwarded-Host: forged' -H 'X-Forwarded-Proto: https')
	site
	NAME=new.test:80 ask 200 / "${claims[@]}"
	[ "$(grep -i '^x-' "$WORK/body" | tr -d '\r' | sort | xargs)" = \
		'X-Forwarded-For: 127.0.0.1 X-Forwarded-Host: new.test:80 X-Forwarded-Port: 443 X-Forwarded-Proto: https X-Real-IP: 127.0.0.1' ]
	ask 200 /
	app_saw 'X-Forwarded-Proto: http'
	SCHEME=https ask 200 /
	app_saw 'X-Forwarded-Proto: https'
	site "$(label TRUSTED_PROXIES 127.0.0.1)"
	ask 200 / "${claims[@]}"
	[ "$(grep -i '^x-' "$WORK/body" | tr -d '\r' | sort | xargs)" = \
		'X-Forwarded-For: 192.0.2.7, 127.0.0.1 X-Forwarded-Host: new.test X-Forwarded-Port: 443 X-Forwarded-Proto: https X-Real-IP: 192.0.2.7' ]
	NAME=old.test ask 200 /
	[ "$(grep -i '^x-' "$WORK/body" | tr -d '\r' | xargs)" = 'X-Forwarded-For: 127.0.0.1 X-Forwarded-Port: 80' ]
}

test_a_cdn_that_nobody_has_named_does_not_loop() {
	site "$(label REDIRECT_TO_HTTPS true)"
	ask 301 /
	ask 200 / -H 'X-Forwarded-Proto: https' -H 'X-Forwarded-For: 192.0.2.7'
	app_saw 'X-Forwarded-Proto: https'
	app_saw 'X-Forwarded-For: 127.0.0.1'
}

test_the_redirect_to_https_keeps_the_method() {
	site "$(label REDIRECT_TO_HTTPS true)"
	ask 301 /
	ask 308 / -d order=1
	get -kL -d order=1 --connect-to ::127.0.0.1: http://new.test/ | grep '^order=1'
	feed "{\"rows\": [$(row hsts hsts 31001 0 "$(label VHOST secure.test)$(label REDIRECT_TO_HTTPS true)")]}"
	NAME=secure.test ask 301 / -d order=1
}

test_any_method_passes() {
	site
	for method in QUERY BAN FROBNICATE GETS PLAY "$(printf 'M%.0s' {1..31})"; do
		for protocol in --http1.1 --http2-prior-knowledge; do
			ask 200 / -X "$method" $protocol
			app_saw "$method / HTTP/1.1"
		done
	done
	ask 400 / -X "$(printf 'M%.0s' {1..32})"
	ask 400 / -X 'GE(T'
	ask 501 / -X trace
	exec 7<>/dev/tcp/127.0.0.1/80
	for piece in FR OB ' / HTTP/1.0\r\nHost: new.test\r\n\r\n'; do
		printf %b "$piece" >&7
		sleep 0.1
	done
	timeout 10 grep '^FROB / ' <&7
}

test_the_app_learns_that_a_client_has_left() {
	site
	for path in /events /silent; do
		forget
		curl -sN -H 'Host: new.test' "http://127.0.0.1$path" &
		eventually 10 app_said "began $path"
		kill $!
		eventually 10 app_said "left $path"
	done
}

test_a_name_without_a_certificate_gets_a_temporary_one() {
	for version in 1.2 1.3; do
		[ "$(get -k --tls-max $version --connect-to ::127.0.0.1: https://first.test/.well-known/acme-challenge/token)" = token.print ]
	done
	refused 'certificate' get --connect-to ::127.0.0.1: https://first.test/
}

test_the_master_hears_of_requests_on_an_old_instance_but_not_of_streams() {
	site
	forget
	curl -sN -H 'Host: new.test' http://127.0.0.1/events &
	end_later
	ask 200 /wait -m 60 &
	eventually 10 app_said 'began /events'
	eventually 10 app_said 'began /wait'
	site '' ', "draining": true'
	eventually 10 has_told '[{"task":"f/new","busy":true}]'
	touch "$WORK/go"
	wait $!
	eventually 10 has_told '[{"task":"f/new","busy":true},{"task":"f/new","busy":false}]'
}

replace() { # the old instance is gone, and a request waits in the background
	local before
	stand_in true
	site
	site '' ', "draining": true'
	feed '{"gone": ["f/new"]}'
	before=$(requests)
	ask "$@" -m 60 &
	has_come() { [ "$(requests)" -gt "$before" ]; }
	eventually 10 has_come
}

test_requests_wait_for_a_successor() {
	for protocol in --http1.1 --http2-prior-knowledge; do
		replace 200 / -d order=1 $protocol
		PORT=31002 site
		wait $!
		app_saw 'order=1port 31002'
	done
}

test_a_request_that_has_waited_meets_the_restrictions_of_the_successor() {
	replace 403 /
	site "$(label BACKEND_NETWORK_ALLOWED_ACL 192.0.2.7)"
	wait $!
}

test_requests_do_not_wait_for_an_app_that_is_stopped_or_has_crashed() {
	replace 503 /
	stand_in false
	wait $!
	stand_in true
	site
	feed '{"gone": ["f/new"]}'
	ask 503 /
}

# The hashes have the forms of htpasswd -B, -s and -m; the password is `secret`.
test_several_users_have_passwords_and_those_of_traefik_cover_no_other_app() {
	local users='anna:$2y$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a,ben:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ='
	users+=',dora:$apr1$abcdefgh$h9FWgUz3n9YxylKLlR5SQ/'
	feed "{\"rows\": [$(row door door 31001 0 "$(label VHOST door.test)$(label DEFAULTS traefik)$(label AUTH "Door:$users")"),
		$(row hook hook 31002 0 "$(label VHOST door.test)$(label PATH /hook)")]}"
	for user in anna ben dora; do
		NAME=door.test ask 200 / -u $user:secret
		NAME=door.test ask 401 / -u $user:wrong
	done
	NAME=door.test ask 401 / -u carl:secret
	NAME=door.test ask 200 /hook
}

test_regular_expressions_redirect_with_the_statuses_of_traefik() {
	site "$(label REDIRECT_REGEX '^http://new.test/old/(.*) https://new.test/new/${1} permanent\n/draft$ /today')"
	ask 301 '/old/a?b'
	grep -F 'Location: https://new.test/new/a?b' "$WORK/head"
	ask 308 /old/a -d x
	ask 302 /draft
	grep -F 'Location: http://new.test/today' "$WORK/head"
	ask 307 /draft -d x
	ask 200 /other
	site "$(label REDIRECT_REGEX '( /')"
	ask 503 /other
}

test_a_rewritten_path_reaches_the_app_but_no_guarded_page() {
	feed "{\"rows\": [$(row office office 31002 0 "$(label VHOST new.test)$(label PATH /admin)$(label BACKEND_NETWORK_ALLOWED_ACL 192.0.2.7)")]}"
	site "$(label REWRITE_PATH '^/en(.*) $1')"
	ask 200 '/en/cart?item=/en'
	app_saw 'GET /cart?item=/en HTTP/1.1'
	app_saw 'X-Replaced-Path: /en/cart'
	ask 200 /en
	app_saw 'GET / HTTP/1.1'
	ask 200 /cart -H 'X-Replaced-Path: forged'
	not grep forged "$WORK/body"
	ask 403 /admin
	for path in /en/admin /enadmin /en/%61dmin /en//admin /en./admin; do
		ask 400 $path --path-as-is
	done
	feed '{"gone": ["f/office"]}'
}

logged() { get "$LB/posted/logs/edge-requests" | grep -E "$1"; }
counted() { get "$LB/posted/traffic" | jq -se --arg why "$2" "any(.[][]; .status == $1 and (.failure | contains(\$why)))"; }

test_each_failure_has_a_reason() {
	site
	ask 502 /close
	ask 502 /junk
	not get -H 'Host: new.test' http://127.0.0.1/cut
	NAME=old.test ask 504 /silent
	NAME=nobody.test ask 503 /
	PORT=31009 site
	ask 503 /
	site '' ', "healthy": false'
	ask 503 /
	eventually 10 logged '^app=/new .* status=503 .* failure="every instance is starting, unhealthy'
	logged '^app=/new client=127.0.0.1 request="GET new.test/close" status=502 .* failure="the instance closed the connection'
	logged '/junk" status=502 .* failure="the instance.s answer is not valid HTTP'
	logged '/cut" status=200 .* failure="the instance broke off'
	logged '^app=/old .* status=504 .* failure=.*timeout server'
	logged '^app=- .*nobody.test.* failure="No running service has this name'
	logged 'failure="no instance accepts the connection.* detail="connect to 127.0.0.1:31009: Connection refused'
	eventually 10 counted 503 'no instance accepts'
}

test_an_app_that_redirects_https_to_itself_is_told_so() {
	site
	SCHEME=https ask 308 /loop
	eventually 10 logged '/loop" status=308 .* failure=.*TLS_PASSTHROUGH'
}

test_requests_are_logged_for_apps_that_ask() {
	site
	ask 200 /private
	site "$(label ACCESS_LOG true)"
	ask 200 /public -A 'a "browser"'
	eventually 10 logged '^app=/new client=127.0.0.1 request="GET new.test/public" status=200 .* agent="a ."browser.""$'
	not logged /private
}

test_PROXY_lines_count_only_from_named_senders() {
	local row
	row=$(row proxied proxied 31001 10001 "$(label MODE http)$(label BIND_OPTIONS accept-proxy)")
	feed "{\"rows\": [$row]}"
	get --haproxy-protocol http://127.0.0.1:10001/ | grep '^X-Forwarded-For: 0.0.0.0'
	feed '{"trustedProxies": "10.0.0.0/8,127.0.0.0/8"}'
	get --haproxy-protocol http://127.0.0.1:10001/ | grep '^X-Forwarded-For: 127.0.0.1'
}

run_tests
end_all
