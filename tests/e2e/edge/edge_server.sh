#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it installs a server, and runs nginx, Express, Rack and plain Node behind its edge.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh

in_site() { on s1 env -C frameworks DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" "$@"; }
visit() { curl -sS -m 60 --cacert "$WORK/authority.pem" --resolve "$SITE:443:$(public_ip s1)" "${@:2}" "https://$SITE$1"; }
answers() { [ "$(visit "$1" -f)" = "$2" ]; }
logs_have() { in_site dcos compose logs "$1" | grep -E "$2"; }

update_under_load() { # SERVICE SECONDS: two POSTs a second, which take that long
	local posts=()
	: >"$WORK/answers"
	in_site "${1^^}=two" timeout 400 dcos compose up -d "$1" &
	local update=$!
	while kill -0 $update 2>/dev/null; do
		visit "/$1?seconds=$2" -f -d order=1 >>"$WORK/answers" 2>&1 &
		posts+=($!)
		sleep 0.5
	done
	wait $update
	visit "/$1" -f >>"$WORK/answers"
	wait "${posts[@]}" || true # the answers say more
	[ "$(sort -u "$WORK/answers" | xargs)" = 'one two' ] || { sort "$WORK/answers" | uniq -c && false; }
}

test_a_project_is_up() {
	start_internet
	start_mirror
	skopeo copy --quiet --dest-tls-verify=false oci:build/deps/servers/frameworks:1 "docker://$INTERNET:5000/library/frameworks:1"
	rent s1
	site_points_to s1
	on s1 dcos-node install server --acme-contact you@example.com --role-flag edge.trace-headers=true "${OWN_SERVICES[@]}"
	put s1 tests/data/frameworks
	in_site timeout 400 dcos compose up -d
	eventually 30 visit / -f
}

test_nginx_express_and_rack_see_the_visitor_and_https() {
	answers / "nginx $INTERNET https $SITE"
	answers /express "express $INTERNET https $SITE"
	eventually 10 answers /rack "rack $INTERNET https $SITE"
	answers /racket "nginx $INTERNET https $SITE"
	[ "$(visit /express -H 'X-Forwarded-For: 192.0.2.7')" = "express $INTERNET https $SITE" ]
}

test_an_update_fails_no_request_of_four_seconds() {
	update_under_load beside 4
}

test_nor_does_an_update_that_stops_first_and_starts_slowly() {
	update_under_load alone 1
}

test_a_failure_and_its_reason_are_in_the_logs_and_in_explain() {
	in_site timeout 120 dcos compose logs -f --tail 0 beside >"$WORK/followed" &
	is_followed() { visit /beside/hello -f && grep '^beside (edge) .*/beside/hello" status=200' "$WORK/followed"; }
	eventually 10 is_followed
	[ "$(visit /beside/crash -d x -o /dev/null -w '%{http_code}')" = 502 ]
	eventually 10 grep 'status=502 .* failure="the instance closed the connection' "$WORK/followed"
	logs_have beside 'POST shop.example.com/beside/crash" status=502'
	not logs_have express crash
	curl -sS -o /dev/null -H 'Host: nobody.example.com' "http://$(public_ip s1)/"
	unknown_is_found() { on s1 dcos log search --component edge-requests | grep 'app=- .*nobody.example.com'; }
	eventually 10 unknown_is_found
	explained() { on s1 dcos explain "$@" | grep 'the instance closed the connection'; }
	eventually 10 explained /frameworks/beside
	explained /frameworks
	explained /frameworks/beside --json
	explained /frameworks/beside --since 1h
}

test_a_request_can_be_traced() {
	local id
	id=$(visit / -i | sed -n 's/^traceresponse: 00-\([0-9a-f]*\)-.*/\1/p')
	is_traced() { on s1 dcos log trace "$id" | grep -F 'GET / '; }
	eventually 10 is_traced
	on s1 dcos log trace | grep -F 'POST /beside'
}

test_the_habits_of_dcos_work_or_get_an_answer() {
	on s1 dcos package install --yes marathon-lb | grep 'has an edge already'
	on s1 dcos marathon app list --json | jq -e 'all(.id != "/marathon-lb")'
	jq -n '{id: "old", cpus: 0.01, mem: 64, labels: {HAPROXY_GROUP: "external"}, networks: [{mode: "container/bridge"}],
		cmd: "exec python3 -m http.server 80", container: {docker: {image: "python:3.13-slim"},
		portMappings: [{containerPort: 80, hostPort: 0, servicePort: 10010}]}}' |
		on s1 dcos marathon app add --wait 2>&1 | grep 'service port 10010' >"$WORK/said"
	on s1 sh -ec "$(cut -d '`' -f 2,4 --output-delimiter ';' "$WORK/said")"
	eventually 10 curl -sSf -m 5 -o /dev/null "http://$(public_ip s1):10010/"
	curl -sSk -o /dev/null -w '%{redirect_url}' -H "Authorization: token=$(on s1 sh -c 'cat /run/dcos/login/*')" \
		"https://$(public_ip s1)/marathon/" | grep -xF "https://$(public_ip s1)/#/services"
}

test_the_page_can_be_limited_to_some_networks() {
	local page
	page=https://$(public_ip s1)/dcos-metadata/dcos-version.json
	refused 'runs with its former settings' on s1 dcos-node install --role-flag master.allowed-networks=office
	on s1 grep 'must be none, or networks' /var/lib/dcos/master.log
	on s1 dcos-node install --role-flag master.allowed-networks=192.0.2.0/24
	CURL_FLAGS=-k eventually 10 expect 403 GET "$page"
	grep "$INTERNET is not among" "$WORK/body"
	visit / -f
	eventually 10 in_site dcos compose exec -T express node -e \
		"fetch('http://master.mesos/dcos-metadata/dcos-version.json', {redirect: 'manual'}).then(a => process.exit(+(a.status == 403)))"
	on s1 dcos-node install --role-flag "master.allowed-networks=192.0.2.0/24,$INTERNET"
	CURL_FLAGS=-k eventually 10 expect 200 GET "$page"
}

run_tests
outside_end
