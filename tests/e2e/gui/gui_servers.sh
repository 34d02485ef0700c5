#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it installs three machines, and upgrades them
# Who may add and upgrade machines over HTTP; then tests/gui/servers.mjs does both in the page. E2E_KEEP=1 keeps the pictures.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null
servers_start
PAGE=https://$(public_ip s1)
CHANGES=('POST upgrade' 'DELETE upgrade' 'POST invitations/server' 'POST invitations/agent' 'DELETE masters/s1')

log_in() { # USER
	CURL_FLAGS=-k expect 200 POST "$PAGE/acs/api/v1/auth/login" "{\"uid\": \"$1\", \"password\": \"secret-$1\"}"
	jq -r '"Authorization: token=" + .token' "$WORK/body" >"$WORK/$1.headers"
}
as() { CURL_FLAGS="-k -H @$WORK/$1.headers" expect "$2" "$3" "$PAGE/dcos/v1/$4" "${@:5}"; } # USER STATUS METHOD PATH [BODY]
machine_state() { on s1 sh -c 'ls -A /opt/mesosphere/packages; dcos-node master tokens'; }

test_without_logins_only_root_may() {
	for host in s1 s2 s3 s4; do server $host; done
	cat "$E2E_BIN" - <<<next >"$WORK/next"
	on s4 dcos-node install master --security disabled --ip "$(private_ip s4)"
	for change in "${CHANGES[@]}"; do
		refused 'This cluster has no logins' on s4 curl -sS --fail-with-body -X "${change% *}" "http://$(private_ip s4)/dcos/v1/${change#* }"
	done
	on s4 curl -sSf "http://$(private_ip s4)/dcos/v1/upgrade" | jq -e '.refusal | test("no logins")'
	server_cut s4
}

# The routes rest on this: they give a superuser nothing new.
test_a_superuser_is_root_on_a_server_already() {
	echo "admin:$(openssl passwd -6 secret-admin)" |
		on s1 dcos-node install server --superuser - --registry-mirror "http://$INTERNET:5000"
	log_in admin
	CURL_FLAGS="-k -H @$WORK/admin.headers"
	expect 201 POST "$PAGE/service/marathon/v2/apps" '{"id": "mark", "cmd": "id -u >home/mark; exec sleep 3000", "user": "root",
		"cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [{"hostPath": "/root", "containerPath": "home", "mode": "RW"}]}}'
	eventually 10 on s1 grep -x 0 /root/mark
	active=$(on s1 dcos-node pkgpanda active)
	expect 204 POST "$PAGE/pkgpanda/repository/$active" "{\"repository_url\": \"http://$(private_ip s1)\"}"
	expect 500 POST "$PAGE/pkgpanda/repository/$active" '{"repository_url": "typo"}'
	json '.error | startswith("invalid URL")'
	expect 204 PUT "$PAGE/pkgpanda/active/" "[\"$active\"]"
	eventually 10 on s1 grep 'is active already' /var/lib/dcos/pkgpanda.log
}

test_other_users_and_other_sites_are_refused() {
	machine_state >"$WORK/before"
	on s1 dcos security org users create --password secret-developer developer
	on s1 dcos security org users grant developer / full
	log_in developer
	: >"$WORK/nobody.headers"
	sed 's/^Authorization: token=/Origin: https:\/\/shop.example.test\nCookie: dcos-acs-auth-cookie=/' "$WORK/admin.headers" >"$WORK/site.headers"
	for change in "${CHANGES[@]}"; do
		as nobody 401 "${change% *}" "${change#* }"
		as site 403 "${change% *}" "${change#* }"
		as developer 403 "${change% *}" "${change#* }"
		json '.missing.resource == "dcos:superuser"'
	done
	as developer 403 GET upgrade
	machine_state | diff "$WORK/before" -
}

test_wrong_requests_change_nothing() {
	head -c 1M "$E2E_BIN" >"$WORK/half"
	truncate -s 64M "$WORK/large"
	for body in '' $'#!/bin/sh\ntouch /root/ran' @/bin/true "@$WORK/half" "@$WORK/large"; do
		as admin 422 POST upgrade "$body"
		json '.message | startswith("the file is not a dcos-node executable")'
	done
	on s1 test ! -e ran
	truncate -s +1 "$WORK/large"
	as admin 413 POST upgrade "@$WORK/large"
	as admin 422 DELETE upgrade
	json '.message == "10.9.0.11:5060: no upgrade is under way or has stopped"'
	as admin 409 DELETE masters/s1
	as admin 404 POST invitations/laptop
	as admin 200 GET upgrade
	json '. == {state: "none", nodes: [], finished: 0}'
	machine_state | diff "$WORK/before" -
}

run_tests
export -f on server_cgroups server_{cut,kill,drop_writes,mount,remount} eventually
JOURNEYS=gui_servers node tests/gui/servers.mjs "$PAGE" || e2e_failed=$((e2e_failed + 1))
servers_end
