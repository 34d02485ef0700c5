#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Access control as people and programs meet it: a cluster is closed while it runs, who may do what, and how one gets in and out.
# Guesses are refused only if they come faster than one in 5 s, and a slow processor needs 2 s for each hash.
export E2E_CPU_SHARES=8000
. tests/lib/e2e.sh
. tests/lib/driver.sh
export leader=192.168.65.90:5050
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

front=http://192.168.65.90
login() {                                    # UID PASSWORD: a token
	curl -sS -m 30 -H "Content-Type: application/json" -d "{\"uid\": \"$1\", \"password\": \"$2\"}" "$front/acs/api/v1/auth/login" | jq -er .token
}
answers() {                                  # STATUS PATH [CURL FLAG...]
	local got status=$1 path=$2
	shift 2
	case $path in http*) ;; *) path=$front$path ;; esac
	got=$(curl -sS -m 30 -o "$WORK/body" -D "$WORK/head" -w "%{http_code}" "$@" "$path") || return 1
	[ "$got" = "$status" ] || { echo "$path answered $got, expected $status"; head -c 2000 "$WORK/body"; return 1; }
}
as() {                                       # TOKEN STATUS PATH [CURL FLAG...]
	local token=$1
	shift
	answers "$@" -H "Authorization: token=$token"
}
org() { dcos security org "$@"; }
follow() {                                   # NAME URL: without a login; $WORK/NAME.ended appears at the end
	{ curl -sSN -H "Accept: text/event-stream" -D "$WORK/$1.head" -o /dev/null "$2" || true; touch "$WORK/$1.ended"; } &
	eventually 10 grep -q " 200" "$WORK/$1.head"
}

test_case 'an open cluster is closed while it runs, and the command that closes it says how to log in' '
	start_cluster --agents 1 --public-agents 0
	[ "$(dcos security status)" = disabled ]
	eventually 10 grep "WARN .*the cluster is open" "$WORK/state/m1/master.log"
	warned() { dcos-node status --state-dir "$WORK/state" >"$WORK/status" && grep "no login is required" "$WORK/status"; }
	eventually 10 warned
	answers 200 /service/marathon/v2/apps
	follow front $front/service/marathon/v2/events
	follow inner $front:8080/v2/events
	dcos security enable permissive >"$WORK/enabled"
	eventually 10 test -e "$WORK/front.ended"
	cat "$WORK/enabled"
	sed -n "s/^Log in as .admin. with the password //p" "$WORK/enabled" >"$WORK/password"
	[ -s "$WORK/password" ]
	[ "$(dcos security status)" = permissive ]
	answers 401 /service/marathon/v2/apps
	answers 401 /metadata
	grep "audit result=deny uid=.anonymous. action=.GET. object=./metadata. rid=.login." "$WORK/state/m1/master.log"
	answers 401 /acs/api/v1
	grep -i "^WWW-Authenticate: acsjwt" "$WORK/head"
	dcos marathon app list
'
e2e_cluster=1

test_case 'one logs in by password, and out for good' '
	not login admin wrong
	not login nobody wrong
	answers 400 /acs/api/v1/auth/login -H "Content-Type: application/json" -d "{\"uid\": \"\", \"password\": \"x\"}"
	grep "enter your name" "$WORK/body"
	token=$(login admin "$(cat "$WORK/password")")
	as "$token" 200 /mesos/state
	as "$token" 200 /metadata
	grep "audit result=allow uid=.admin. action=.GET. object=./metadata. .* srcip=192.168.65.1 srcport=[1-9]" "$WORK/state/m1/master.log"
	not grep "audit .* rid=.public" "$WORK/state/m1/master.log"
	answers 200 /mesos/state -H "Authorization: Bearer $token"
	answers 200 /mesos/state -H "Cookie: dcos-acs-auth-cookie=$token"
	answers 401 /mesos/state -H "Cookie: dcos-acs-auth-cookie=$token" -H "Authorization: token=x"
	encode() { printf "%s" "$1" | base64 -w 0 | tr "+/" "-_" | tr -d "="; }
	as "$(encode "{\"alg\":\"none\"}").$(encode "{\"uid\":\"admin\"}")." 401 /mesos/state
	answers 200 /acs/api/v1/auth/login -H "Cookie: dcos-acs-auth-cookie=given" -H "Content-Type: application/json" \
		-d "{\"uid\": \"admin\", \"password\": \"$(cat "$WORK/password")\"}"
	grep "^Set-Cookie: dcos-acs-auth-cookie=eyJ" "$WORK/head"      # a new one, whatever the browser had been given before
	not grep "; Secure" "$WORK/head"
	answers 200 /acs/api/v1/auth/logout -H "X-Forwarded-Proto: https"
	[ "$(grep -c "^Set-Cookie: .*; Secure" "$WORK/head")" = 2 ]
	as "$token" 200 /acs/api/v1/auth/logout
	eventually 5 as "$token" 401 /mesos/state
	dcos auth logout
	dcos marathon app list
	dcos auth login --username admin --password-file "$WORK/password" | grep "Login successful!"
	dcos marathon app list
'

test_case 'a user may do what is granted, below its resource and not beside it' '
	org users create --password secret-bob bob
	org groups create dev
	org groups add-user dev bob
	org groups grant dev dcos:adminrouter:service:marathon full
	org groups grant dev dcos:service:marathon:marathon:services:/dev full
	bob=$(login bob secret-bob)
	eventually 2 as "$bob" 404 /service/marathon/v2/apps//dev/web
	as "$bob" 403 /service/marathon/v2/apps//dev2/web
	as "$bob" 403 /service/marathon/v2/apps//dev%2f..%2fprod
	as "$bob" 403 /service/marathon/v2/apps//dev/../prod --path-as-is
	as "$bob" 403 /service/marathon/v2/apps//dev%252f..%252fprod
	as "$bob" 403 /mesos/flags
	as "$bob" 403 /acs/api/v1/users
	as "$bob" 200 /acs/api/v1/users/bob
	grep "^Cache-Control: no-cache, no-store" "$WORK/head"
	dcos security why bob GET /service/marathon/v2/apps//dev/web | tee "$WORK/why"
	grep -x allowed "$WORK/why"
	grep "services:/dev/web read: granted to the group .dev. on .*services:/dev$" "$WORK/why"
	dcos security why bob GET /mesos/flags | tee "$WORK/why"
	grep -x denied "$WORK/why"
	grep "dcos:mesos:master:flags read: nothing that covers it is granted" "$WORK/why"
	dcos security why bob GET /cache/master/flags | grep -x denied
	dcos security why bob GET /service
	dcos security why bob GET /service/kafka/v1/plans | tee "$WORK/why"
	grep -x denied "$WORK/why"
	grep "dcos:adminrouter:service:kafka full: nothing" "$WORK/why"
	grep "audit result=deny uid=\"bob\" action=\"GET\" object=\"/flags\"" "$WORK/state/m1/master.log"
	grep "Z INFO  master: audit result=allow uid=\"bob\" .*/dev/web\" permission=read authorizer=marathon srcip=192" "$WORK/state/m1/master.log"
	as "$bob" 403 "/acs/api/v1/users/long$(printf %03000d 0)"
	eventually 5 grep "audit result=deny uid=.bob.*/users/long0*\"\.\.\. rid=.* srcip=192.* reason=" "$WORK/state/m1/master.log"
	org groups revoke dev dcos:service:marathon:marathon:services:/dev full
	eventually 1 as "$bob" 403 /service/marathon/v2/apps//dev/web
	org users delete bob
	eventually 1 as "$bob" 401 /service/marathon/v2/apps//dev/web
'

test_case 'the resources of components are granted without creating them; keys do not lead to secrets' '
	org users create --password secret-kim kim
	admin=$(login admin "$(cat "$WORK/password")") kim=$(login kim secret-kim)
	as "$admin" 200 /acs/api/v1/acls/dcos:superuser
	as "$admin" 200 /acs/api/v1/acls/dcos:superuser/permissions
	jq -e ".users == [] and [.groups[] | .gid, .actions[].name] == [\"superusers\", \"full\"]" "$WORK/body"
	as "$admin" 200 /acs/api/v1/acls
	jq -e "any(.array[]; .rid == \"dcos:superuser\")" "$WORK/body"
	as "$admin" 400 /acs/api/v1/acls/dcos:superusr/users/kim/full -X PUT
	as "$admin" 400 /acs/api/v1/acls/dcos:superuser/users/nobody/full -X PUT
	as "$admin" 204 /acs/api/v1/acls/dcos:adminrouter:ops:kv/users/kim/full -X PUT
	eventually 2 as "$kim" 201 /kv/v1/keys/dcos2/color -X PUT -d blue
	dcos security secrets create --value s3cret kept
	for at in $front $front:5050; do
		as "$kim" 403 $at/kv/v1/keys/dcos/secrets/default/kept -X DELETE
		as "$kim" 403 $at/kv/v1/call -d "{\"change\": {\"ops\": [{\"key\": \"a\", \"text\": \"\"}, {\"key\": \"dcos/quotas/a\", \"text\": \"{}\"}]}}"
	done
	dcos security why kim PUT /kv/v1/keys/dcos2/color | grep -x allowed
	dcos security why kim GET /kv/v1/keys/dcos/quotas/a | grep -x allowed
	dcos security why kim DELETE /kv/v1/keys/dcos/quotas/a | tee "$WORK/why"
	grep -x denied "$WORK/why"
	grep "dcos:superuser full: nothing" "$WORK/why"

	# Neither a program without a login nor an agent changes what the masters keep there.
	kv() { dcos-node kv "$2" --state-dir "$WORK/state/$1" --masters 192.168.65.90 "${@:3}"; }
	for prefix in $(grep -rhoP "#define \w+ +\"\Kdcos/\w+/" roles | sort -u) dcos/mine/; do
		case $prefix in
		dcos/registry/ | dcos/mine/)
			answers 201 "$front:5050/kv/v1/keys/${prefix}x" -X PUT -d x
			kv a1 delete "${prefix}x" ;;
		*)
			answers 401 "$front:5050/kv/v1/keys/${prefix}x" -X PUT -d x
			answers 401 $front:5050/kv/v1/call -d "{\"change\": {\"ops\": [{\"key\": \"${prefix}x\", \"text\": \"\"}]}}"
			kv a1 put "${prefix}x" x 2>&1 | grep "only masters may change"
			kv m1 put --if-absent "${prefix}x" x
			kv m1 delete "${prefix}x" ;;
		esac
	done
	kv a1 delete dcos/secrets/default/kept 2>&1 | grep "only masters may change"
	as "$admin" 204 /acs/api/v1/acls/dcos:superuser/users/kim/full -X PUT
	eventually 2 as "$kim" 200 /kv/v1/keys/dcos/secrets/default/kept -X DELETE
	org users delete kim
'

test_case 'the users of a group have its apps to themselves' '
	org users create --password secret-dev dev
	org users grant dev dcos:adminrouter:service:marathon full
	org users grant dev dcos:service:marathon:marathon:services:/dev full
	dcos marathon app add <<<"{\"id\": \"/prod/web\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	dev=$(login dev secret-dev)
	dev() { DCOS_ACS_TOKEN=$dev dcos "$@"; }
	eventually 5 dev marathon app add <<<"{\"id\": \"/dev/web\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	not dev marathon app add <<<"{\"id\": \"/prod/other\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	not dev marathon app remove /prod/web
	[ "$(dev marathon app list --json | jq -r ".[].id")" = /dev/web ]
	as "$dev" 200 /service/marathon/v2/groups
	not grep prod "$WORK/body"
	as "$dev" 200 /service/marathon/v2/tasks
	not grep prod "$WORK/body"
	curl -sSN -H "Authorization: token=$dev" "$front/dcos/v1/live" >"$WORK/live" &
	eventually 10 grep "event: end" "$WORK/live" >/dev/null
	kill $!
	grep -q "\"/dev/web\"" "$WORK/live"
	not grep -e prod -e "\"agent:" "$WORK/live"
	DCOS_DIR=$WORK/dev-home dcos cluster setup --username dev --password secret-dev "$front"
	org users grant dev dcos:adminrouter:ops:mesos full
	eventually 5 as "$dev" 200 "/dcos/v1/explain?id=dev/web"
	as "$dev" 404 "/dcos/v1/explain?id=prod/web"
	dev marathon app remove /dev/web --force
	dcos marathon app remove /prod/web --force
'

test_case 'root of a master goes on when its login has ended' '
	org users update --password "$(cat "$WORK/password")" admin
	eventually 2 answers 401 /service/marathon/v2/apps -H "Authorization: token=$(dcos config show core.dcos_acs_token)"
	dcos marathon app list
	not dcos config show core.dcos_acs_token
'

test_case 'a service account logs in with its key' '
	seq 2000 >"$WORK/private.pem"
	org service-accounts keypair "$WORK/private.pem" "$WORK/public.pem"
	[ "$(stat -c %a "$WORK/private.pem")" = 600 ]
	org service-accounts create -p "$WORK/public.pem" -d "a program" robot
	service_token() {                    # CLAIMS
		python3 - "$WORK/private.pem" "$1" <<-END
			import base64, subprocess, sys
			b = lambda x: base64.urlsafe_b64encode(x).rstrip(b"=")
			part = b(b"{\"alg\":\"RS256\",\"typ\":\"JWT\"}") + b"." + b(sys.argv[2].encode())
			sign = subprocess.run(["openssl", "dgst", "-sha256", "-sign", sys.argv[1]], input=part, capture_output=True, check=True).stdout
			print((part + b"." + b(sign)).decode())
		END
	}
	robot() { answers "$1" /acs/api/v1/auth/login -H "Content-Type: application/json" -d "{\"uid\": \"robot\", \"token\": \"$(service_token "$2")\"${3:+, \"exp\": $3}}"; }
	robot 200 "{\"uid\": \"robot\", \"exp\": $(($(date +%s) + 60))}"
	robot 401 "{\"uid\": \"robot\", \"exp\": $(($(date +%s) - 60))}"
	robot 200 "{\"uid\": \"robot\"}" "$(($(date +%s) + 60)).25"
	robot 401 "{\"uid\": \"admin\"}"
	robot 400 "{\"uid\": \"robot\"}" "$(date +%s)000"
	answers 200 /acs/api/v1/auth/login -d "{\"uid\": \"admin\", \"password\": \"$(cat "$WORK/password")\", \"exp\": 0}"
	jq -e ".token | split(\".\")[1] | @base64d | fromjson | .exp > now" "$WORK/body"
	openssl pkcs8 -topk8 -nocrypt -in "$WORK/private.pem" | cmp - "$WORK/private.pem"      # the SDK reads only PKCS #8
	openssl rsa -traditional -in "$WORK/private.pem" -out "$WORK/pkcs1.pem"
	dcos security secrets create-sa-secret --strict "$WORK/pkcs1.pem" robot robot/login
	dcos security secrets get robot/login | jq -j .private_key | cmp - "$WORK/private.pem"
	dcos security secrets get robot/login | jq -e ".uid == \"robot\" and .scheme == \"RS256\" and (.login_endpoint | startswith(\"https:\"))"
'

test_case 'scripts for DC/OS Enterprise find accounts by id, and may grant to Marathon' '
	dcos security --version | grep -x "1\.[0-9]*\.[0-9]*"
	org service-accounts show --json | jq -e "keys == [\"robot\"] and .robot.is_service"
	org users show -j | jq -e ".admin.is_service == false"
	org groups show superusers -j | jq -e "keys == [\"superusers\"]"
	not org users show nobody
	admin=$(login admin "$(cat "$WORK/password")")
	as "$admin" 204 /acs/api/v1/acls/dcos:mesos:master:task:user:root/users/dcos_marathon/create -X PUT
	as "$admin" 400 /acs/api/v1/acls/dcos:mesos:master:task:user:root/users/nobody/create -X PUT
	org users grant robot dcos:service:marathon:marathon:services:zoo read 2>&1 | grep "did you mean .*:/zoo?"
'

test_case 'a page of another site cannot use the cookie of somebody who is logged in' '
	token=$(login admin "$(cat "$WORK/password")")
	put=(-X PUT -H "Content-Type: application/json" -d "{\"description\": \"x\"}" -H "Cookie: dcos-acs-auth-cookie=$token")
	answers 403 /acs/api/v1/groups/forged "${put[@]}" -H "Sec-Fetch-Site: cross-site"
	cookie=(-H "Cookie: dcos-acs-auth-cookie=$token")
	answers 403 "/mesos/state?jsonp=f" "${cookie[@]}" -H "Sec-Fetch-Site: same-site" -H "Sec-Fetch-Dest: script"
	answers 403 "/mesos/state?jsonp=f" "${cookie[@]}" -H "Sec-Fetch-Site: same-site" -H "Sec-Fetch-Mode: no-cors"
	answers 403 /mesos/state "${cookie[@]}" -H "Origin: http://shop.example" -H "Upgrade: websocket"
	answers 403 /acs/api/v1/groups/forged "${put[@]}" -H "Origin: http://evil.example"
	answers 403 /acs/api/v1/auth/login -H "Origin: http://evil.example" -H "Content-Type: text/plain" -d "{\"uid\": \"admin\", \"password\": \"x\"}"
	answers 201 /acs/api/v1/groups/wanted "${put[@]}" -H "Origin: $front"
	answers 200 /login
	grep -i "^Content-Security-Policy:.*frame-ancestors .none." "$WORK/head"
'

test_case 'a password does not leave the client, which finds out a server that does not know it either' '
	answers 401 /acs/api/v1/auth/login -X POST -H "Authorization: SCRAM-SHA-256 data=$(printf "n,,n=admin,r=abc" | base64)"
	grep -i "^WWW-Authenticate: SCRAM-SHA-256 sid=[0-9a-f]*, data=" "$WORK/head"
	grep "action=other-login" "$WORK/state/m1/master.log"
	known() { sed -n "s/.*data=//p" "$WORK/head" | tr -d "\r" | base64 -d | sed "s/.*,s=/s=/"; }
	answers 401 /acs/api/v1/auth/login -X POST -H "Authorization: SCRAM-SHA-256 data=$(printf "n,,n=nobody,r=abc" | base64)"
	first=$(known)
	answers 401 /acs/api/v1/auth/login -X POST -H "Authorization: SCRAM-SHA-256 data=$(printf "n,,n=nobody,r=abc" | base64)"
	[ "$first" = "$(known)" ]
'

test_case 'dcos does not send the password because a load balancer answers with an error' '
	python3 -c "
from http.server import *
class Balancer(BaseHTTPRequestHandler):      # answers POST with 501
	def do_GET(self): self.send_error(401)
	do_HEAD = do_GET
HTTPServer((\"192.168.65.1\", 8998), Balancer).serve_forever()" 2>"$WORK/balancer.log" &
	balancer=$!
	trap "kill $balancer" EXIT
	eventually 10 curl -sS -o /dev/null http://192.168.65.1:8998/
	DCOS_URL=http://192.168.65.1:8998 not dcos auth login --username admin --password-file "$WORK/password"
	[ "$(grep -c "POST /acs/api/v1/auth/login" "$WORK/balancer.log")" = 1 ]
'

test_case 'people log in by a provider of OpenID Connect, in a browser and by its token' '
	issuer=http://192.168.65.1:8999
	python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/private.pem" &
	provider=$!
	trap "kill $provider" EXIT
	eventually 10 curl -sSf $issuer/keys
	admin=$(login admin "$(cat "$WORK/password")")
	json_put=(-X PUT -H "Content-Type: application/json")
	dcos security cluster oidc add test -i $issuer -b $front --client-id dcos -c s3cret |
		grep "$front/acs/api/v1/auth/oidc/callback"
	dcos security cluster oidc show -j | jq -e ".test == \"test\""
	as "$admin" 200 /acs/api/v1/auth/oidc/providers/test
	not grep s3cret "$WORK/body"
	# The logins below need the fields that these changes leave out or empty.
	patch() { as "$admin" "$1" "/acs/api/v1/auth/oidc/providers/$2" -X PATCH -H "Content-Type: application/json" -d "$3"; }
	patch 204 test "{\"description\": \"Ours\", \"issuer\": \"\", \"base_url\": \"\", \"client_id\": \"\", \"client_secret\": \"\"}"
	as "$admin" 200 /acs/api/v1/auth/oidc/providers/test
	json ".description == \"Ours\" and .issuer == \"$issuer\""
	patch 204 test "{\"client_secret\": \"s3cret\"}"
	patch 204 test "{\"description\": \"test\", \"client_secret\": \"\"}"
	patch 400 none "{\"description\": \"None\"}"
	by_token() { answers "$1" /acs/api/v1/auth/login -H "Content-Type: application/json" -d "{\"token\": \"$(curl -sS "$issuer/token?$2")\"}"; }
	by_token 401 ""
	grep "users create --provider test" "$WORK/body"
	not org users create --provider none eve@example.com
	org users create --provider test eve@example.com
	as "$admin" 201 /acs/api/v1/users/lydia "${json_put[@]}" -d "{\"provider_type\": \"ldap\"}"
	as "$admin" 400 /acs/api/v1/users/max "${json_put[@]}" -d "{\"password\": \"secret-max\", \"provider_id\": \"x\"}"
	as "$admin" 404 /acs/api/v1
	by_token 200 ""
	by_token 200 "exp=9223372036854775807"              # would overflow as microseconds
	by_token 401 "exp=-10000000000000"
	by_token 401 "aud=other"
	by_token 401 "email=admin"
	start="/acs/api/v1/auth/login?oidc-provider=test"
	answers 403 "$start&target=/mesos/state" -L -c "$WORK/jar" -b "$WORK/jar"
	grep dcos-acs-auth-cookie "$WORK/jar"
	answers 200 "$start&target=//evil.example/" -L -c "$WORK/jar" -b "$WORK/jar"
	answers 401 "$start" -L
	# The URL of a callback is not enough: the code of this provider is the nonce.
	callback=$(curl -sS -w "%{redirect_url}" "$(curl -sS -o /dev/null -c "$WORK/jar" -w "%{redirect_url}" "$front$start")")
	answers 401 "$callback" -b "dcos-oidc-state=$(sed "s/.*code=//; s/&.*//" <<<"$callback")"
	answers 401 "$callback&iss=https%3A%2F%2Fother.example" -b "$WORK/jar"
	answers 303 "$callback&iss=$(jq -rn --arg issuer "$issuer" "\$issuer | @uri")" -b "$WORK/jar"
	in_browser() {                       # STATUS KIND OF PROVIDER
		curl -sSf "$issuer/like?$2"
		answers "$1" "$start&target=/metadata" -L -c "$WORK/jar" -b "$WORK/jar"
	}
	in_browser 401 email_verified=false
	in_browser 200 email_verified=null                  # no such claim
	by_token 401 ""
	in_browser 200 auth=client_secret_basic
	both=offers=%5B%22client_secret_basic%22,%22client_secret_post%22%5D
	in_browser 200 "$both"
	in_browser 200 "$both&auth=client_secret_basic"
	dcos security cluster oidc modify test -i $issuer -b $front --client-id dcos -c wrong
	in_browser 502 "$both"
	grep invalid_client "$WORK/body"
	dcos security cluster oidc modify test -i $issuer -b $front --client-id dcos -c s3cret

	# Commands send their user to start_flow_url, which ends with a page that shows the token.
	answers 200 /acs/api/v1/auth/providers
	link=$front$(jq -r .test.config.start_flow_url "$WORK/body")
	answers 200 "$link" -L -c "$WORK/jar" -b "$WORK/jar"
	eve=$(sed -n "s|.*<pre>\(.*\)</pre>.*|\1|p" "$WORK/body")
	as "$eve" 200 /acs/api/v1/users/eve@example.com
	as_eve() { DCOS_DIR=$WORK/eve dcos "$@"; }
	as_eve cluster setup $front --provider test <<<"$eve" 2>&1 | grep -F "$link"
	[ "$(as_eve config show core.dcos_acs_token)" = "$eve" ]
	not as_eve auth login --provider test <<<wrong
	as_eve auth login --provider none 2>&1 | grep "unknown provider"

	# With a password, she could log in after the provider has removed her.
	as "$eve" 400 /acs/api/v1/users/eve@example.com -X PATCH -H "Content-Type: application/json" \
		-d "{\"password\": \"secret-eve\"}"
	not login eve@example.com secret-eve
'

test_case 'Admin Router has TLS: browsers are sent there, and the dcos command verifies it' '
	curl -sS -o "$WORK/ca.pem" $front/ca/dcos-ca.crt
	tls="--cacert $WORK/ca.pem"
	answers 401 https://192.168.65.90/mesos/state $tls
	grep -i "^Strict-Transport-Security: max-age=" "$WORK/head"
	answers 200 https://leader.mesos/login $tls --resolve leader.mesos:443:192.168.65.90
	answers 307 "/login?redirect=/x" -H "Accept: text/html,*/*"
	grep "^Location: https://192.168.65.90/login?redirect=/x" "$WORK/head"
	answers 200 /login -H "Accept: text/html,*/*" -H "X-Forwarded-Proto: https"
	wanted=$(openssl x509 -in "$WORK/ca.pem" -noout -fingerprint -sha256 | cut -d= -f2)
	export DCOS_DIR=$WORK/other
	not dcos cluster setup https://192.168.65.90 --username admin --password-file "$WORK/password" </dev/null
	dcos cluster setup https://192.168.65.90 --username admin --password-file "$WORK/password" --yes | grep "$wanted"
	dcos marathon app list
	openssl x509 -in "$WORK/ca.pem" | cmp - "$(dcos config show core.ssl_verify)"
	openssl req -x509 -newkey rsa:2048 -nodes -keyout "$WORK/fake.key" -out "$WORK/fake.pem" -days 1 -subj /CN=fake 2>"$WORK/openssl"
	cp "$WORK/fake.pem" "$(dcos config show core.ssl_verify)"
	not dcos marathon app list
'

test_case 'services get certificates of an authority of their own, which makes no nodes' '
	unset DCOS_DIR
	dcos security cluster ca cacert >"$WORK/services.pem"
	dcos security cluster ca newcert --cn web --host web.example,10.0.0.1 >"$WORK/web.pem"
	openssl verify -CAfile "$WORK/services.pem" -verify_hostname web.example "$WORK/web.pem"
	openssl verify -CAfile "$WORK/ca.pem" -untrusted "$WORK/web.pem" "$WORK/web.pem"
	openssl x509 -in "$WORK/ca.pem" >"$WORK/root.pem"
	not openssl verify -CAfile "$WORK/root.pem" -untrusted "$WORK/web.pem" "$WORK/web.pem"
	if [ -x "$(command -v keytool)" ]; then
		keytool -importcert -noprompt -file "$WORK/ca.pem" -keystore "$WORK/trust.jks" -storepass changeit
		java tests/lib/Trusts.java "$WORK/trust.jks" "$WORK/web.pem"
	fi
	dcos security cluster ca newcert --cn web --key-algo rsa --key-size 2048 --json | jq -r .private_key | openssl rsa -noout -check
	dcos security cluster ca newcert --cn shop --host shop.example --name-c DE --name-o Shop -p server >"$WORK/shop.pem"
	openssl x509 -in "$WORK/shop.pem" -noout -subject | grep "C *= *DE.*O *= *Shop.*CN *= *shop"
	admin=$(login admin "$(cat "$WORK/password")")
	listed() { as "$admin" "$1" /ca/api/v2/certificates -H "Content-Type: application/json" -d "$2"; }
	listed 200 {}
	jq -e "[.result[].subject.common_name] | sort == [\"shop\", \"web\", \"web\"]" "$WORK/body"
	serial=$(python3 -c "print(0x$(openssl x509 -in "$WORK/shop.pem" -noout -serial | cut -d= -f2))")
	listed 200 "{\"serial\": \"$serial\"}"
	jq -e ".result | length == 1 and (.[0] | .status == \"good\" and .sans == [\"shop.example\"] and .subject.country == \"DE\")" "$WORK/body"
	jq -j ".result[0].pem" "$WORK/body" | cmp - <(openssl x509 -in "$WORK/shop.pem")
	listed 200 "{\"authority_key_id\": \"00:11\"}"
	jq -e ".result == []" "$WORK/body"
	listed 400 "{\"serial\": \"x\"}"
	has_sum() {                          # FIELD NAME PROGRAM
		sum=$(jq -r ".result.$1" "$WORK/body" | sed "/-----END/q" | grep -v -e ----- | base64 -d | $3 | cut -d" " -f1)
		[ "$(jq -r ".result.sums.$1[\"$2\"]" "$WORK/body")" = "${sum^^}" ]
	}
	as "$admin" 200 /ca/api/v2/newkey -d "{\"CN\": \"web\"}"
	has_sum certificate_request md5 md5sum
	has_sum certificate_request sha-1 sha1sum
	as "$admin" 200 /ca/api/v2/newcert -d "{\"CN\": \"web\"}"
	has_sum certificate sha-1 sha1sum
	as "$admin" 200 /ca/api/v2/newcert -d "{\"request\": {\"CN\": \"web\", \"hosts\": [\"web.example\"]}}"
	jq -r .result.certificate "$WORK/body" | openssl x509 -noout -ext subjectAltName | grep DNS:web.example
'

test_case 'a certificate has the whole subject of its request' '
	subject=/DC=com/DC=example/OU=a/OU=b/businessCategory=c/CN=web
	openssl req -new -key "$WORK/private.pem" -subj $subject -out "$WORK/request.pem"
	dcos security cluster ca sign --csr "$WORK/request.pem" | openssl x509 -noout -subject -nameopt compat | grep -x "subject=$subject"
	admin=$(login admin "$(cat "$WORK/password")")
	signs() { as "$admin" "$1" /ca/api/v2/sign -d "$(jq -Rs "{certificate_request: .} + ${2:-null}" "$WORK/request.pem")"; }
	signs 200 "{subject: {CN: \"shop\", names: [{O: \"Shop\"}]}}"
	jq -r .result.certificate "$WORK/body" | openssl x509 -noout -subject -nameopt compat | grep -x "subject=/O=Shop/OU=a/CN=shop"
	openssl req -new -key "$WORK/private.pem" -subj /CN=web -sha512 -addext extendedKeyUsage=critical,serverAuth -out "$WORK/request.pem"
	signs 200
	openssl req -in "$WORK/request.pem" -outform der | LC_ALL=C sed s/web/www/ | openssl req -inform der -out "$WORK/changed.pem"
	mv "$WORK/changed.pem" "$WORK/request.pem"
	signs 400
	grep "not signed with its own key" "$WORK/body"
'

test_case 'a task has both authorities in its sandbox' '
	echo "{\"id\": \"trusting\", \"cpus\": 0.01, \"mem\": 32, \"user\": \"nobody\",
	       \"cmd\": \"touch .ssl/own && cat .ssl/ca-bundle.crt; exec sleep 1000\"}" | dcos marathon app add --wait
	has_both() { dcos task log --lines 100 trusting | diff - "$WORK/ca.pem"; }
	eventually 10 has_both
	dcos marathon app remove trusting
'

test_case 'the limits of a password count characters, not bytes' '
	not dcos security org users create --password äöüß short
	long=$(printf "ä%.0s" $(seq 1024))
	not dcos security org users create --password "${long}a" long
	dcos security org users create --password "$long" long
	login long "$long"
'

# Ten guesses are free and one more every five seconds, so twenty pass only if they take 50 seconds.
test_case 'guessing is slowed for the guesser' '
	start=$SECONDS
	for i in $(seq 20); do
		status=$(curl -sS -o /dev/null -w "%{http_code}" -H "Content-Type: application/json" -d "{\"uid\": \"victim\", \"password\": \"$i\"}" $front/acs/api/v1/auth/login)
		[ "$status" != 429 ] || break
	done
	[ "$status" = 429 ] || [ $((SECONDS - start)) -ge 50 ]
	is_told() { dcos auth login --username victim --password guess 2>&1 | grep "Too many failed logins"; }
	eventually 30 is_told
	login admin "$(cat "$WORK/password")"
'

test_case 'a guesser who fills the queue of logins keeps nobody else waiting' '
	dev=$(ip -j route get 192.168.65.90 | jq -r ".[0].dev")
	ip addr add 192.168.65.4/32 dev "$dev"
	guesses=()
	for i in $(seq 130); do
		guesses+=(--next -sk --interface 192.168.65.4 -o /dev/null -w "%{stderr}%{http_code}\n" -H "Content-Type: application/json"
			-H "X-Forwarded-Proto: https" -d "{\"uid\": \"guess$i\", \"password\": \"x\"}" "$front/acs/api/v1/auth/login")
	done
	curl --parallel --parallel-immediate --parallel-max 130 --no-progress-meter "${guesses[@]:1}" 2>"$WORK/guesses" &
	guesser=$!
	eventually 20 grep -x 503 "$WORK/guesses"
	login admin "$(cat "$WORK/password")"
	answered=$(grep -cx 401 "$WORK/guesses" || true)
	kill $guesser
	wait $guesser || true
	ip addr del 192.168.65.4/32 dev "$dev"
	[ "$answered" -lt 50 ]
'

test_case 'unfinished logins keep nobody out, and nothing that began with an old password outlasts a new one' '
	dev=$(ip -j route get 192.168.65.90 | jq -r ".[0].dev")
	ip addr add 192.168.65.4/32 dev "$dev"
	python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/private.pem" &
	trap "kill $!; ip addr del 192.168.65.4/32 dev $dev" EXIT
	eventually 10 curl -sSf http://192.168.65.1:8999/keys
	org users create --password first-one carol
	python3 tests/lib/logins.py 192.168.65.90 192.168.65.4 "$(login admin "$(cat "$WORK/password")")"
'

# The requests and the plugin's environment are those of dcos-cli 1.2.0, in its order.
test_case 'the dcos of DC/OS sets the cluster up, logs in and runs its commands' '
	url=https://192.168.65.90 ca=$WORK/original.crt json="Content-Type: application/json"
	answers 200 $url/ca/dcos-ca.crt --insecure
	cp "$WORK/body" "$ca"
	asks() { answers "$1" "$url$2" --http1.1 --compressed --cacert "$ca" "${@:3}"; }
	asks 200 / --head
	asks 401 /pkgpanda/active.buildinfo.full.json --head
	grep -i "^WWW-Authenticate: acsjwt" "$WORK/head"
	asks 200 /acs/api/v1/auth/providers
	json ".[\"dcos-users\"] | .[\"authentication-type\"] == \"dcos-uid-password\" and
		.[\"client-method\"] == \"dcos-usercredential-post-receive-authtoken\""
	asks 200 "$(jq -r ".[\"dcos-users\"].config.start_flow_url" "$WORK/body")" -H "$json" \
		-d "{\"uid\":\"admin\",\"password\":\"$(cat "$WORK/password")\"}"
	token=$(jq -er .token "$WORK/body")
	knows() { asks 200 "$@" -H "Authorization: token=$token"; }
	knows /metadata
	json ".CLUSTER_ID | length == 36"
	knows /mesos/state-summary
	json ".cluster == \"dcos\""
	knows /dcos-metadata/dcos-version.json
	json ".[\"dcos-variant\"] == \"open\""
	type="application/vnd.dcos.package.describe-%s+json;charset=utf-8;version=%s"
	knows /package/describe -d "{\"packageName\":\"dcos-core-cli\"}" \
		-H "Content-Type: $(printf "$type" request v1)" -H "Accept: $(printf "$type" response v3)"
	json ".package.resource.cli.binaries.linux[\"x86-64\"].url == \"$url/package/dcos-core-cli.zip\""
	knows /package/dcos-core-cli.zip
	python3 -m zipfile -e "$WORK/body" "$WORK/core"
	chmod +x "$WORK/core/bin/dcos"
	plugin() {
		env DCOS_CLI_EXECUTABLE_PATH=/usr/bin/dcos DCOS_URL=$url DCOS_ACS_TOKEN="$token" "$@" \
			"$WORK/core/bin/dcos" marathon app list
	}
	plugin DCOS_TLS_CA_PATH="$ca"
	plugin DCOS_TLS_INSECURE=1
	not plugin DCOS_TLS_CA_PATH="$WORK/fake.pem"
	not plugin                                   # the CAs of the system
'

test_case 'permissive mode keeps programs inside working, strict mode does not' '
	answers 200 $front:8080/v2/apps
	answers 200 $front:5050/state
	not answers 200 $front:8443/ping
	test ! -e "$WORK/inner.ended"
	driver anyone --ip 192.168.65.1 --timeout 0
	heard anyone ".event == \"registered\""
	PYTHONPATH=tests/zookeeper python3 - <<-END
		import raw, subprocess
		c, other = raw.Connection("192.168.65.90"), raw.Connection("192.168.65.90")
		c.connect(), other.connect()
		other.call("create", "/brief", b"", raw.OPEN, raw.EPHEMERAL)
		c.call("exists", "/brief", True)
		subprocess.run("dcos security enable strict".split(), check=True)
		other.call("closeSession")
		try:
		    exit(f"a watch without a login got {c.next()}")
		except raw.Closed:
		    pass
	END
	eventually 10 test -e "$WORK/inner.ended"
	heard anyone ".event == \"error\" and (.message | test(\"strict mode\"))"
	vanish anyone || true
	eventually 2 answers 401 $front:8080/v2/apps
	answers 401 $front:5050/state
	answers 200 $front:5050/health
	admin=$(login admin "$(cat "$WORK/password")")
	as "$admin" 200 $front:5050/state
	jq -e "any(.frameworks[]; .name == \"anyone\" and (.connected | not))" "$WORK/body"
	for place in 8443/v2/apps 9443/v1/jobs; do
		secure=("https://marathon.mesos:$place" --cacert "$WORK/ca.pem" --connect-to ::192.168.65.90:)
		answers 401 "${secure[@]}"
		as "$admin" 200 "${secure[@]}"
	done
	dcos marathon app list
'

test_case 'in strict mode every port wants a login, and the nodes still work together' '
	admin=$(login admin "$(cat "$WORK/password")")
	for port in 5000/v2/ 1050/v2/component 61091/metrics 8181/exhibitor/v1/cluster/status 62080/v1/vips 8123/v1/version; do
		eventually 20 answers 401 $front:$port
		as "$admin" 200 $front:$port
	done
	answers 200 /exhibitor/exhibitor/v1/cluster/status
	answers 401 $front:5000/v2/
	grep -i "^WWW-Authenticate: Basic realm=" "$WORK/head"
	answers 200 $front:5000/v2/ -u "admin:$admin"
	answers 401 $front:5000/v2/ -u "admin:$(cat "$WORK/password")"
	answers 401 $front:5000/v2/ -H "Authorization: token=node.1.x.y"
	agent=http://192.168.65.111:61001
	for path in /pkgpanda/active/ /system/health/v1; do
		eventually 5 answers 401 $agent$path
		as "$admin" 200 $agent$path
	done
	as "$admin" 200 "/system/health/v1/nodes?cache=0"
	jq -e "[.nodes[].health] == [0, 0]" "$WORK/body"
'

test_case 'in strict mode plain HTTP is for the nodes and for --plain-http' '
	admin=$(login admin "$(cat "$WORK/password")")
	ip addr add 192.168.65.2/32 dev "$(ip -j route get 192.168.65.90 | jq -r ".[0].dev")"
	outside=(--interface 192.168.65.2)
	for place in / /mesos/state :5050/state :8080/v2/apps :9000/v1/jobs :5000/v2/; do
		as "$admin" 307 $front$place "${outside[@]}"
		grep "^Location: https://192.168.65.90$place" "$WORK/head"
		as "$admin" 200 https://192.168.65.90$place "${outside[@]}" --cacert "$WORK/ca.pem"
	done
	for place in /ca/dcos-ca.crt :5050/health :8080/ping; do answers 200 $front$place "${outside[@]}"; done
	dcos marathon app add --wait <<<"{\"id\": \"/insider\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	for place in /metadata :8080/v2/apps :5000/v2/; do
		[ "$(dcos task exec insider curl -sS -o /dev/null -w "%{http_code}" $front$place)" = 401 ]
	done
	not dcos-node master --plain-http nowhere 2>"$WORK/refused"
	grep -e "--plain-http: expected an address" "$WORK/refused"
'

test_case 'in strict mode images are pushed with a token, and agents run them' '
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1 3
	push() { skopeo --insecure-policy copy --dest-tls-verify=false "$@" "oci:$WORK/small:example/small:1" docker://192.168.65.90:5000/example/small:1; }
	not push
	push --dest-creds "admin:$(login admin "$(cat "$WORK/password")")"
	dcos marathon app add --wait <<-END
		{"id": "/own", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 100000",
		 "container": {"type": "DOCKER", "docker": {"image": "registry.component.thisdcos.directory:5000/example/small:1"}}}
	END
	dcos marathon app remove --force /own
'

test_case 'in strict mode ZooKeeper wants a token' '
	admin=$(login admin "$(cat "$WORK/password")")
	org users create --password secret-zoe zoe
	PYTHONPATH=tests/zookeeper TOKEN=$admin ZOE=$(login zoe secret-zoe) python3 - <<-END
		import os, raw
		def ask(auth, op, *values):
		    c = raw.Connection("192.168.65.90")
		    c.connect()
		    if auth:
		        c.ask("auth", 0, "digest", auth.encode())
		        c.next()
		    c.ask(op, *values)
		    return raw.ERRORS.get(c.next()[2], "ok")
		admin, zoe = "admin:" + os.environ["TOKEN"], "zoe:" + os.environ["ZOE"]
		own = [(raw.ALL, ("auth", ""))]
		assert ask(None, "getChildren", "/", False) == "NoAuth"
		assert ask("admin:wrong", "getChildren", "/", False) == "NoAuth"
		assert ask("bob:" + os.environ["TOKEN"], "getChildren", "/", False) == "NoAuth"
		assert ask(zoe, "getChildren", "/", False) == "NoAuth"
		assert ask(admin, "getChildren", "/", False) == "ok"
		assert ask(admin, "create", "/hers", b"x", own, raw.PERSISTENT) == "ok"
		assert ask(admin, "getData", "/hers", False) == "ok"
	END
	for action in getChildren create; do
		grep "audit result=allow uid=\"admin\" action=\"$action\" object=\"/.* rid=\"dcos:zookeeper\" " "$WORK/state/m1/master.log"
	done
'

test_case 'a connection to ZooKeeper ends with its login' '
	TOKEN=$(login admin "$(cat "$WORK/password")") WORK=$WORK python3 tests/data/zookeeper_logins.py
'

# A second log role rotates the master's log each second, through a link.
test_case 'the audit lines of a busy master survive rotations, each once' '
	mkdir "$WORK/busy"
	ln "$WORK/state/m1/master.log" "$WORK/busy/master.log"
	token=$(login admin "$(cat "$WORK/password")")
	dcos-node log --state-dir "$WORK/busy" --ip 127.0.0.1 --node n \
		--rotate-bytes=64KB --rotate-files=100 --rotate-every=1secs >"$WORK/busy.out" 2>&1 & role=$!
	trap "kill $role; wait $role" EXIT
	sent=0 deadline=$((SECONDS + 60))
	until [ -e "$WORK/busy/master.log.4" ]; do
		[ $SECONDS -lt $deadline ]
		curl -sS -m 30 -H "Authorization: token=$token" "$front/acs/api/v1/users/busy-[$((sent + 1))-$((sent + 2000))]" >/dev/null
		sent=$((sent + 2000))
	done
	numbers() { cat "$WORK"/busy/master.log* | sed -n "s|.* audit .*/users/busy-\([0-9]*\).* reason=.*|\1|p" | sort -n; }
	whole() { cmp <(numbers) <(seq $sent); }
	eventually 10 whole
'

test_case 'a closed cluster starts again, and dcos follows it to HTTPS' '
	dcos-node down --state-dir "$WORK/state"
	unset DCOS_PLAIN_HTTP
	http_proxy=http://192.168.65.1:8999 no_proxy=192.168.65.90 \
		start_cluster --agents 1 --public-agents 0 --role-flag master.https-only=true --role-flag master.audit=all
	eventually 10 grep "INFO .*audit result=allow .*action=\"agent-register\" .*authorizer=rpc" "$WORK/state/m1/master.log"
	answers 401 https://192.168.65.90/metadata --cacert "$WORK/ca.pem"
	answers 307 /metadata
	answers 307 /acs/api/v1/auth/login -d {}
	grep "^Location: https://192.168.65.90/acs/api/v1/auth/login" "$WORK/head"
	answers 200 /ca/dcos-ca.crt
	answers 200 /.well-known/acme-challenge/x
	dcos marathon app list
	[ "$(dcos config show core.dcos_url)" = https://192.168.65.90 ]
	cmp "$(dcos config show core.ssl_verify)" "$WORK/root.pem"
	eventually 30 dcos task exec insider true
	dcos task log insider
	dcos marathon app remove --force insider

	export DCOS_DIR=$WORK/moved
	dcos cluster setup $front --username admin --password-file "$WORK/password" --yes | grep fingerprint
	[ "$(dcos config show core.dcos_url)" = https://192.168.65.90 ]
	dcos config set core.dcos_url $front
	dcos auth login --username admin --password-file "$WORK/password"
	not grep "action=password-login" <(tail -5 "$WORK/state/m1/master.log")
'

test_case 'with --audit=all, public paths and each operation of ZooKeeper have a line' '
	grep "audit result=allow uid=.anonymous. action=.GET. object=./ca/dcos-ca.crt. rid=.public" "$WORK/state/m1/master.log"
	PYTHONPATH=tests/zookeeper TOKEN=$(DCOS_DIR=$WORK/moved dcos config show core.dcos_acs_token) python3 - <<-END
		import os, raw
		c = raw.Connection("192.168.65.90")
		c.connect()
		c.ask("auth", 0, "digest", ("admin:" + os.environ["TOKEN"]).encode())
		c.next()
		for i in range(3):
		    c.ask("exists", "/mesos/audited", False)
		    c.next()
	END
	[ "$(grep -c "audit result=allow .*action=.exists. object=./mesos/audited" "$WORK/state/m1/master.log")" = 3 ]
'

test_case 'with --https-only, programs are redirected in permissive mode too' '
	dcos security enable permissive
	answers 200 $front:8080/v2/apps
	answers 307 /metadata
'

# Only the proxy, which is the provider itself, knows the name of this one.
test_case 'the master reaches a provider of OpenID Connect through its proxy' '
	python3 tests/lib/oidc_provider.py 192.168.65.1 8999 "$WORK/private.pem" http://login.invalid &
	trap "kill $!" EXIT
	eventually 10 curl -sSf http://192.168.65.1:8999/keys
	dcos security cluster oidc add far -i http://login.invalid -b $front --client-id dcos -c s3cret
	curl -sS --cacert "$WORK/ca.pem" -D - "https://192.168.65.90/acs/api/v1/auth/login?oidc-provider=far" |
		grep -i "^Location: http://login.invalid/authorize"
'

test_case 'an opened cluster wants no login' '
	dcos security disable
	eventually 2 answers 200 /mesos/state
	eventually 5 answers 200 $front:5000/v2/
'

test_case 'root can act as soon as the cluster is closed again' '
	for round in 1 2 3 4 5; do
		answers 204 /dcos/v1/security -X PUT -H "Content-Type: application/json" -d "{\"mode\": \"permissive\"}"
		set -- /run/dcos/login/*
		[ -s "$1" ]
		as "$(<"$1")" 204 https://192.168.65.90/dcos/v1/security --cacert "$WORK/ca.pem" -X PUT \
			-H "Content-Type: application/json" -d "{\"mode\": \"disabled\"}"
	done
'
