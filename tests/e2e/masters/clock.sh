#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The time of day jumps by a month on a master and on an agent: nothing has to be started again, and root goes on without a login.
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}     # the same executable, but its time of day is off as /run/clock-offset says: tests/lib/clock_main.c
. tests/lib/e2e.sh
. tests/lib/machines.sh

machines_start
machine m1 10.9.0.1
machine a1 10.9.0.2
processes() { for m in m1 a1; do on $m dcos-node services | awk '{ print $1, $3 }'; done; }
task() { on a1 pgrep -fx "sleep 4711"; }

test_case 'a cluster with an app' '
	on m1 "$E2E_BIN" install master --security permissive
	on m1 dcos-node install token agent | on a1 "$E2E_BIN" install agent --masters 10.9.0.1 --join -
	on m1 dcos marathon app add <<<"{\"id\": \"/sleep\", \"cmd\": \"exec sleep 4711\", \"cpus\": 0.1, \"mem\": 32}"
	eventually 60 task
'

test_case 'after a month a new key signs, nobody is logged out, a task has a new identity, and lasting tokens outlive the old key' '
	acs=http://10.9.0.1/acs/api/v1
	set_days() { for m in m1 a1; do on $m sh -c "echo $(($1 * 86400)) >/run/next-offset && mv /run/next-offset /run/clock-offset"; done; }
	login() { curl -fsS -m 30 -H "Content-Type: application/json" -d "{\"uid\": \"eve\", \"password\": \"secret\"}" $acs/auth/login | jq -er .token; }
	identity() { on m1 dcos task exec proof cat id.pem token </dev/null; }
	on m1 dcos security org users create --password secret eve
	on m1 dcos marathon app add --wait <<-END
		{"id": "/proof", "cmd": "exec sleep 4712", "cpus": 0.1, "mem": 32,
		 "secrets": {"c": {"source": "identity:certificate"}, "t": {"source": "identity:token"}},
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "id.pem", "secret": "c"}, {"containerPath": "token", "secret": "t"}]}}
	END
	identity >"$WORK/first"
	openssl genrsa -out "$WORK/robot.pem" 2048
	openssl rsa -in "$WORK/robot.pem" -pubout | on m1 dcos security org service-accounts create -p /dev/stdin robot
	base64url() { base64 -w0 | tr +/ -_ | tr -d =; }
	proof=$(printf "{\"alg\":\"RS256\"}" | base64url).$(printf "{\"uid\":\"robot\"}" | base64url)
	proof=$proof.$(printf %s "$proof" | openssl dgst -sha256 -sign "$WORK/robot.pem" | base64url)
	for until in 0 $(($(date +%s) + 365 * 86400)); do
		curl -fsS -m 60 -d "{\"uid\": \"robot\", \"token\": \"$proof\", \"exp\": $until}" $acs/auth/login | jq -er .token
	done >"$WORK/lasting"
	set_days 29
	old=$(login)
	set_days 31
	rotated() { new=$(login) && [ "${new%%.*}" != "${old%%.*}" ]; }          # the header names the key
	eventually 60 rotated
	for token in "$old" "$(login)"; do curl -fsS -m 30 -H "Authorization: token=$token" $acs/users/eve; done
	renewed() { identity >"$WORK/next" && openssl x509 -in "$WORK/next" -noout -checkend $((29 * 86400)) && [ "$(tail -1 "$WORK/next")" != "$(tail -1 "$WORK/first")" ]; }
	eventually 60 renewed
	kid() { jq -Rr "split(\".\")[0] | @base64d | fromjson | .kid" <<<"$1"; }
	curl -fsS -m 30 $acs/auth/jwks | jq -e ".keys[0].kid == \"$(kid "$(login)")\""
	set_days 61
	removed() { curl -fsS -m 30 $acs/auth/jwks | jq -e "all(.keys[]; .kid != \"$(kid "$old")\")"; }
	eventually 60 removed
	while read -r token; do curl -fsS -m 30 -H "Authorization: token=$token" $acs/users/robot; done <"$WORK/lasting"
	set_days 0
	eventually 60 on m1 dcos marathon app remove --force /proof
'

test_case 'the clock jumps ahead and back, on one machine, then on the other' '
	before=$(processes)
	running=$(task)
	for jump in "m1 2592000" "a1 2592000" "m1 0" "a1 0"; do
		on "${jump% *}" sh -c "echo ${jump#* } >/run/clock-offset"
		works() { on m1 dcos-node kv put jumped "$jump" </dev/null && on m1 dcos node </dev/null | grep 10.9.0.2; }
		eventually 60 works
	done
	[ "$before" = "$(processes)" ]
	[ "$running" = "$(task)" ]
'
machines_end
