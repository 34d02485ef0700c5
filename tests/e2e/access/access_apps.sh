#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Users of one group of apps have logs, files, metrics and a terminal of its tasks, and nothing of others', by the command and by the API.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

front=http://192.168.65.90
org() { dcos security org "$@"; }
login() {                                    # UID: a token
	curl -sS -m 30 -H "Content-Type: application/json" -d "{\"uid\": \"$1\", \"password\": \"secret-$1\"}" "$front/acs/api/v1/auth/login" | jq -er .token
}
as() {                                       # UID COMMAND…
	local uid=$1
	shift
	DCOS_ACS_TOKEN=$(cat "$WORK/token.$uid") "$@"
}
answers() {                                  # STATUS UID PATH [CURL FLAG…]
	local got want=$1 uid=$2 path=$3
	shift 3
	got=$(curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" -H "Authorization: token=$(cat "$WORK/token.$uid")" "$@" "$front$path") || return 1
	[ "$got" = "$want" ] || { echo "$uid: $path answered $got, expected $want"; head -c 2000 "$WORK/body"; return 1; }
}
greets() { as "$1" dcos task log "${@:3}" | grep -x "hello from $2"; }       # UID NAME TASK…
task() { dcos task --json | jq -er ".[] | select(.id | startswith(\"$1.\")) | .id"; }

cat >"$WORK/journalctl" <<'END'
#!/bin/sh
echo '{"__CURSOR":"1","MESSAGE":"of the machine"}'
END
test_case 'a group of apps is granted in one command' '
	install "$WORK/journalctl" "$WORK/bin"
	start_cluster --agents 1 --public-agents 0
	for app in shop/web shop2/web; do
		dcos marathon app add --wait <<<"{\"id\": \"/$app\", \"cmd\": \"echo hello from $app; exec sleep 100000\", \"user\": \"nobody\", \"cpus\": 0.1, \"mem\": 32}"
	done
	task shop_web >"$WORK/shop"
	task shop2_web >"$WORK/shop2"
	dcos security enable permissive >/dev/null
	for user in owner viewer classic guest; do
		org users create --password "secret-$user" "$user"
		login "$user" >"$WORK/token.$user"
	done
	org users grant owner /shop full
	org users grant viewer /shop read
	org users grant classic dcos:adminrouter:service:marathon full        # as the documentation of DC/OS has it
	org users grant classic dcos:adminrouter:ops:mesos full
	org users grant classic dcos:adminrouter:ops:slave full
	org users grant classic dcos:service:marathon:marathon:services:/shop read
	org users grant classic dcos:mesos:agent:sandbox:app_id:/shop read
	eventually 20 answers 200 owner /service/marathon/v2/apps//shop/web
	for role in agent log; do eventually 10 grep mode=permissive "$WORK/state/a1/$role.log"; done
'
e2e_cluster=1

own_apps() {
	shop=$(cat "$WORK/shop") shop2=$(cat "$WORK/shop2")
	agent=$(dcos task --json | jq -r ".[0].slave_id")
	framework=$(dcos task --json | jq -r ".[0].framework_id")
	file() { echo "/agent/$agent/files/$1?path=/frameworks/$framework/executors/$2/runs/latest/stdout"; }
	range() { echo "/system/v1/agent/$agent/logs/v1/range/framework/$framework/executor/$1/container/$(container "$1")"; }
	container() { dcos task --json "$1" | jq -r ".[0].statuses[-1].container_status.container_id.value"; }
	for user in owner viewer; do
		[ "$(as $user dcos task --json | jq -r ".[].id")" = "$shop" ]
		eventually 10 greets $user shop/web "$shop"
		as $user dcos task ls "$shop" | grep -w stdout
		as $user dcos task metrics summary "$shop" | grep GiB
		not as $user dcos task log "$shop2"
		answers 200 $user "$(file read "$shop")&offset=0"
		answers 403 $user "$(file read "$shop2")&offset=0"
		answers 403 $user "$(file read "$shop2")&path=/frameworks/$framework/executors/$shop/runs/latest/stdout"
		answers 404 $user "$(file read "$shop/../$shop2")"
		answers 200 $user "$(range "$shop")"
		answers 403 $user "$(range "$shop2")"
		answers 204 $user "$(range "$shop")?filter=_SYSTEMD_UNIT:ssh.service"
		answers 200 $user "/agent/$agent/files/debug"                    # the original `dcos task ls` begins here
		jq -e "length > 0 and all(contains(\"/$shop/\"))" "$WORK/body"
		answers 403 guest "/agent/$agent/files/debug"
		answers 403 $user "/agent/$agent/state"
		answers 403 $user "/agent/$agent/state" -H "Connection: keep-alive, DCOS-Limited"
		answers 403 $user "/agent/$agent/state" -H "Connection: Authorization" -H "Connection: dcos-limited"
		answers 403 $user "/agent/$agent%2fstate"
		answers 403 $user "/system/v1/agent/$agent/logs/v2/component"
		answers 403 $user "/mesos/master/slaves"
		answers 200 $user /mesos/master/state
		not grep shop2 "$WORK/body"
	done
	(cd "$WORK" && as owner dcos task download "$shop" stdout && grep "hello from shop/web" stdout && rm stdout)
	[ "$(as owner dcos task exec "$shop" echo inside)" = inside ]
	[ "$(echo typed | as owner dcos task exec -i "$shop" cat)" = typed ]
	not as viewer dcos task exec "$shop" echo inside
	as viewer dcos package search redis | grep -w redis
	as viewer dcos explain /shop/web | grep -F /shop/web
	as viewer dcos explain "$shop" | grep -F "$shop"
	as viewer dcos explain web | grep -F "app /shop/web"
	as viewer dcos explain /shop | grep "^/shop/web "
	not as viewer dcos explain /
	not as classic dcos explain /shop2
	not as viewer dcos explain /shop2/web
	not as viewer dcos explain "$shop2"
	not as owner dcos package repo remove Built-in 2>"$WORK/said"
	grep "Missing permission: dcos:registry:/dcos/packages update" "$WORK/said"
	dcos package repo list | grep Built-in
	searched() { as owner dcos log search "hello from" >"$WORK/found" && grep "hello from shop/web" "$WORK/found"; }
	eventually 10 searched
	not grep shop2 "$WORK/found"
	not as owner dcos log search --component master
	not as guest dcos log search hello
	as viewer dcos explain --since 1h >"$WORK/found"
	grep "deployment .* /shop/web" "$WORK/found"
	grep "$shop runs" "$WORK/found"
	not grep -v "shop[/_]web" "$WORK/found"
	[ -z "$(as viewer dcos explain --since 1h /shop2/web)" ]
	as classic dcos task log "$shop" | grep -x "hello from shop/web"
	answers 403 guest /mesos/master/state
	answers 403 guest "$(file read "$shop")"
}

test_case 'in permissive mode users of a group see its tasks alone' '
	own_apps
	answers 200 classic "$(file read "$shop2")&offset=0"                 # who may use the whole agent may, as in DC/OS
'

test_case 'the permission for metrics opens no logs, and that for logs no metrics' '
	agent=/system/v1/agent/$(dcos task --json | jq -r ".[0].slave_id")
	org users grant guest dcos:adminrouter:ops:system-metrics full
	eventually 20 answers 200 guest /system/v1/metrics/v0/node
	for node in /system/v1 /system/v1/leader/mesos "$agent"; do
		answers 404 guest "$node/metrics/v2/search/tasks"
		answers 404 guest "$node/metrics/system/health/v1/diagnostics"
	done
	answers 404 guest /system%2Fv1%2Fmetrics%2Fv0/a/b/v2/component
	answers 200 guest /system%2fv1/metrics/v0/node
	answers 200 guest /system/v1/logs/..%2Fmetrics/v0/node
	answers 200 guest / --request-target "$front/system/v1/metrics/v0/node"
	org users revoke guest dcos:adminrouter:ops:system-metrics full
	org users grant guest dcos:adminrouter:ops:system-logs full
	eventually 20 answers 200 guest /system/v1/master/192.168.65.90/logs/v2/component
	for node in /system/v1 /system/v1/master/192.168.65.90 "$agent"; do
		answers 404 guest "$node/logs/v0/node"
		answers 404 guest "$node/logs//v0/node"
		answers 404 guest "$node/logs/system/health/v1"
	done
	answers 403 guest /system/v1/master/192.168.65.90/checks/v1/clock
	org users revoke guest dcos:adminrouter:ops:system-logs full
'

test_case 'in strict mode, too' '
	dcos security enable strict
	eventually 20 answers 403 classic "/agent/$(dcos task --json | jq -r ".[0].slave_id")/state"
	own_apps
	answers 403 classic "$(file read "$shop2")&offset=0"
'

cat >"$WORK/own" <<END
#!/bin/sh
exec python3 $PWD/tests/lib/executor.py
END
test_case 'nobody else can speak as the executor of a pod or an app' '
	jq -n "{id: \"/bank/own\", cpus: 0.1, mem: 64, executor: \"./own\", cmd: \"x\", fetch: [{uri: \"file://$WORK/own\"}],
		env: {APP: \"1\"}}" | dcos marathon app add --wait --steady 0 --timeout 60
	jq -n "{id: \"/bank/pod\", containers: [{name: \"c\", exec: {command: {shell: \"sleep 1000\"}}, resources: {cpus: 0.1, mem: 32}}]}" |
		dcos marathon pod add
	eventually 30 task bank_pod
	own=$(task bank_own) pod=$(task bank_pod) framework=$(dcos task --json | jq -r ".[0].framework_id")
	agent() { curl -sS -m 5 -o "$WORK/body" -w "%{http_code}" --data-binary @- "${@:2}" "http://192.168.65.111:5051/$1"; }
	subscribe() {
		jq -n "{type: \"SUBSCRIBE\", subscribe: {}, framework_id: {value: \"$framework\"}, executor_id: {value: \"$1\"}}" |
			agent api/v1/executor -H "Content-Type: application/json" "${@:2}"
	}
	register() {
		python3 -c "import sys; sys.stdout.buffer.write(b\"\".join(bytes([8 * n + 2, len(id) + 2, 10, len(id)]) + id.encode()
			for n, id in enumerate(sys.argv[1:], 1)))" "$framework" "$1" |
			agent "slave(1)/mesos.internal.RegisterExecutorMessage" -H "Libprocess-From: other@192.168.65.1:9"
	}
	eventually 30 dcos task exec "$pod" true
	[ "$(subscribe "${pod%.c}")" = 400 ]
	[ "$(subscribe "$own")" = 401 ]
	[ "$(subscribe "$own" -H "Authorization: Bearer $(cat "$WORK/token.owner")")" = 401 ]
	for executor in "$own" "${pod%.c}"; do
		[ "$(register "$executor")" = 202 ]
		eventually 10 grep -r "executor is not known.*other@.*$executor" "$WORK" --include agent.log
	done
	dcos marathon group remove --force /bank
	gone() { not task bank_own && not task bank_pod; }
	eventually 30 gone
'

test_case 'users of a group follow its events, kill its tasks and end its deployments' '
	marathon=/service/marathon/v2
	as viewer dcos marathon pod list
	curl -sSN -D "$WORK/head" -H "Authorization: token=$(cat "$WORK/token.viewer")" -H "Accept: text/event-stream" "$front$marathon/events" >"$WORK/events" &
	listener=$!
	eventually 10 grep "200 OK" "$WORK/head"
	for group in shop2 shop; do
		dcos marathon app add <<<"{\"id\": \"/$group/huge\", \"cmd\": \"true\", \"cpus\": 1000, \"mem\": 32}" | sed "s/.* //" >"$WORK/plan.$group"
	done
	eventually 10 grep "deployment_info.*/shop/huge" "$WORK/events"
	kill $listener
	not grep shop2 "$WORK/events"
	answers 403 owner "$marathon/deployments/$(cat "$WORK/plan.shop2")?force=true" -X DELETE
	answers 403 viewer "$marathon/deployments/$(cat "$WORK/plan.shop")" -X DELETE
	answers 200 owner "$marathon/deployments/$(cat "$WORK/plan.shop")" -X DELETE
	dcos marathon app remove --force /shop2/huge
	kills() { answers "$1" owner "$marathon/tasks/delete" -H "Content-Type: application/json" -d "{\"ids\": [\"$2\"]}"; }
	kills 403 "$(cat "$WORK/shop2")"
	kills 200 "$(cat "$WORK/shop")"
	replaced() { task shop_web >"$WORK/next" && [ "$(wc -l <"$WORK/next")" = 1 ] && ! cmp -s "$WORK/next" "$WORK/shop"; }
	eventually 30 replaced
	mv "$WORK/next" "$WORK/shop"
'

test_case 'a PUT reveals nothing about a definition that the user may not read' '
	puts() { answers "$1" "$2" "/service/marathon/v2/$3" -X PUT -H "Content-Type: application/json" -d "$4"; }
	app=$(jq -nc "{id: \"/bank/db\", cmd: \"true\", instances: 0, secrets: {s: {source: \"bank/key\"}}, env: {HIDDEN: {secret: \"s\"}}}")
	pod=$(jq -nc "{id: \"/bank/hidden\", containers: [{name: \"c\", exec: {command: {shell: \"true\"}}, resources: {cpus: 1000, mem: 32}}]}")
	dcos marathon app add <<<"$app"
	dcos marathon pod add <<<"$pod"
	for query in "" "?dryRun=true"; do
		puts 403 owner "apps/bank/db$query" "$app"
		puts 403 owner "apps/bank/db$query" "{\"secrets\": {}}"
		puts 403 owner "apps$query" "[$app]"
		puts 403 owner "pods/bank/hidden$query" "$pod"
	done
	puts 403 owner "groups?partialUpdate=true&dryRun=true" "{\"apps\": [$app]}"
	puts 200 owner "groups/bank?dryRun=true" "{\"scaleBy\": 2}"
	not grep hidden "$WORK/body"
	puts 200 viewer "apps/shop/web?dryRun=true" {}
	puts 403 viewer apps/shop/web {}
	puts 200 owner apps/shop/web {}
	posts() { answers "$1" owner "/service/marathon/v2/$2" -H "Content-Type: application/json" -d "{\"id\": \"$3\"${4:-}}"; }
	posts 403 apps /bank/db ", \"cmd\": \"true\""
	posts 409 apps /shop/web ", \"cmd\": \"true\""
	posts 403 groups /bank
	posts 409 groups /shop
	dcos marathon app add <<<"{\"id\": \"/bank/late\", \"cmd\": \"true\", \"cpus\": 1000, \"upgradeStrategy\": {\"deadlineSeconds\": 1}, \"instances\": 0}" --wait
	plan=$(dcos marathon app update /bank/late instances=1 cmd=date | sed "s/.* //")
	rolled_back() { answers 200 owner "/service/marathon/v2/deployments/$plan" && json .rolledBack; }
	eventually 20 rolled_back
	not grep bank "$WORK/body"
	dcos marathon group remove --force /bank
'

test_case 'of a deployment that spans groups, a user sees only the own part' '
	marathon=/service/marathon/v2
	org users grant guest dcos:superuser full
	deploys() {                          # MEMBERS of both apps; prints the deployment
		answers 200 guest "$marathon/apps?force=true" -X PUT -d "$(jq -nc "[\"/shop/both\", \"/vault/both\"] |
			map({id: ., cmd: \"true\", cpus: 1000} + $1)")" && jq -er .deploymentId "$WORK/body"
	}
	eventually 10 deploys "{instances: 0}"
	plan=$(deploys "{instances: 1}")
	answers 200 owner "$marathon/deployments"
	jq -e "map(select(.id == \"$plan\"))[0] | .affectedApps == [\"/shop/both\"] and .currentActions[0].app == \"/shop/both\"" "$WORK/body"
	not grep vault "$WORK/body"
	answers 200 owner "$marathon/queue"
	jq -e "[.queue[].app.id] == [\"/shop/both\"]" "$WORK/body"
	curl -sN -m 60 -H "Authorization: token=$(cat "$WORK/token.owner")" "$front/dcos/v1/live" >"$WORK/rows" &
	listener=$!
	eventually 10 grep "affectedApps.*/shop/both" "$WORK/rows"
	kill $listener
	not grep vault "$WORK/rows"
	answers 403 owner "$marathon/deployments/$plan" -X DELETE
	not grep vault "$WORK/body"
	answers 403 owner "$marathon/groups/vault?dryRun=true" -X PUT -d "{\"apps\": []}"
	not grep both "$WORK/body"
	plan=$(deploys "{cmd: \"date\"} + if . == \"/vault/both\" then {upgradeStrategy: {deadlineSeconds: 1}} else {} end")
	rolled_back() { answers 200 "$1" "$marathon/deployments/$plan" && json .rolledBack; }
	eventually 20 rolled_back owner
	not grep vault "$WORK/body"
	rolled_back guest
	grep vault "$WORK/body"
	explained() { as owner dcos explain /shop/both | grep "rolls a deployment back" >"$WORK/found"; }
	eventually 10 explained
	not grep vault "$WORK/found"
	org users revoke guest dcos:superuser full
	dcos marathon app remove --force /shop/both
	dcos marathon group remove --force /vault
'

test_case 'a user who may read a job reads the logs and events of its runs, and of no app in its path' '
	org users create --password secret-clerk clerk
	login clerk >"$WORK/token.clerk"
	org users grant clerk dcos:adminrouter:service:metronome full
	org users grant clerk dcos:service:metronome:metronome:jobs:/shop read
	for job in shop.backup shop2.backup; do
		dcos job add <<<"{\"id\": \"$job\", \"run\": {\"cmd\": \"echo hello from $job\", \"cpus\": 0.01, \"mem\": 32, \"disk\": 0}}"
		dcos job run $job
	done
	ended() { as clerk dcos explain --since 1h >"$WORK/found" && grep "of job shop.backup ended" "$WORK/found"; }
	eventually 30 ended
	not grep -v "shop[._]backup" "$WORK/found"
	[ "$(as clerk dcos job list --json | jq -r ".[].id")" = shop.backup ]
	eventually 10 greets clerk shop.backup --completed shop_backup
	as clerk dcos log search "hello from" >"$WORK/found"
	grep shop.backup "$WORK/found"
	not grep -e shop2 -e shop/web "$WORK/found"
	not as clerk dcos task log "$(cat "$WORK/shop")"
	as clerk dcos explain shop.backup | grep "^job shop.backup: "
	not as clerk dcos explain shop2.backup
	not as clerk dcos explain /shop/web
	not as viewer dcos explain shop.backup
	run=$(dcos task --completed shop_backup --json | jq -r ".[0].id")
	as clerk dcos explain "$run"
	not as clerk dcos explain "$(cat "$WORK/shop")"
'

test_case 'images are of a group by their names' '
	image() { curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" -u "$1:$(cat "$WORK/token.$1")" -X "$2" "http://192.168.65.90:5000/v2/$3"; }
	gets() { [ "$(image "$2" "$3" "$4")" = "$1" ] || { echo "$2: $3 $4 did not answer $1"; cat "$WORK/body"; return 1; }; }
	# The registry decides by what its node has heard, which takes a moment.
	eventually 20 gets 403 guest GET shop/web/tags/list
	eventually 20 gets 202 owner POST shop/web/blobs/uploads/
	gets 403 viewer GET shop/web/tags/list
	gets 200 owner GET ""
	gets 404 owner GET shop/web/tags/list            # nothing was pushed yet
	gets 403 owner POST shop2/web/blobs/uploads/
	gets 403 owner GET shop2/web/tags/list
	gets 200 owner GET _catalog
	grep -Fx "{\"repositories\":[]}" "$WORK/body"
	gets 403 viewer POST shop/web/blobs/uploads/
	gets 403 guest GET shop/web/tags/list
	[ "$(curl -sS -o "$WORK/body" -w "%{http_code}" http://192.168.65.90:5000/v2/)" = 401 ]
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1 3
	org users create --password secret-chief chief
	org users grant chief dcos:superuser full
	login chief >"$WORK/token.chief"
	eventually 20 gets 200 chief GET _catalog
	for image in owner:shop chief:shop2; do
		skopeo --insecure-policy copy --dest-tls-verify=false --dest-creds "${image%:*}:$(cat "$WORK/token.${image%:*}")" \
			"oci:$WORK/small:example/small:1" "docker://192.168.65.90:5000/${image#*:}/web:1"
	done
	gets 200 chief GET _catalog
	grep -Fx "{\"repositories\":[\"shop/web\",\"shop2/web\"]}" "$WORK/body"
	gets 403 viewer GET shop/web/manifests/1
	org users grant viewer dcos:registry:/shop read
	eventually 20 answers 200 viewer /dcos/v1/registry/shop/web/manifests/1 -D "$WORK/head"
	grep -i "^Content-Security-Policy: sandbox" "$WORK/head"
	eventually 20 gets 200 viewer GET shop/web/tags/list
	gets 200 viewer GET _catalog
	grep -Fx "{\"repositories\":[\"shop/web\"]}" "$WORK/body"
	gets 200 viewer GET shop/web/manifests/1
	blob=$(jq -r .config.digest "$WORK/body")
	rm "$WORK/state/m1/registry/blobs/${blob#sha256:}"            # the agent has the other copy
	gets 200 viewer GET "shop/web/blobs/$blob"
	gets 403 guest GET "shop/web/blobs/$blob"
	mkdir "$WORK/box"
	dcos-node image build -t 192.168.65.90:5000/box --cmd "[\"/start\"]" "$WORK/box"
	dcos-node image push 192.168.65.90:5000/box                   # as who has logged in with dcos
	cp -r "$HOME/.dcos" "$WORK/root.dcos"
	sed -i /dcos_acs_token/d "$WORK"/root.dcos/clusters/*/dcos.toml
	DCOS_DIR=$WORK/root.dcos dcos-node image push 192.168.65.90:5000/box          # root of a master
	answers 200 viewer "/dcos/v1/registry/_catalog?n=1" -D "$WORK/head"           # between box and shop2/web
	grep -Fx "{\"repositories\":[\"shop/web\"]}" "$WORK/body"
	not grep -i ^Link: "$WORK/head"
	answers 200 chief "/dcos/v1/registry/_catalog?n=1" -D "$WORK/head"
	grep -F "</dcos/v1/registry/_catalog?n=1&last=box>" "$WORK/head"
'

test_case 'a service account sets the cluster up with its key, and pushes by any name of the registry' '
	org service-accounts keypair "$WORK/ci.key" "$WORK/ci.pub"
	not org service-accounts create -p "$WORK/ci.key" ci 2>"$WORK/said"
	grep "must be a public RSA key" "$WORK/said"
	not dcos security secrets create-sa-secret "$WORK/ci.pub" ci shop/ci
	org service-accounts create -p "$WORK/ci.pub" ci
	org users grant ci /shop full
	export DCOS_DIR=$WORK/ci.dcos
	dcos cluster setup https://192.168.65.90 --yes --username ci --private-key "$WORK/ci.key"
	echo "nameserver 192.168.65.1" >"$WORK/resolv.conf"
	push() {
		dcos-node image tag 192.168.65.90:5000/box "$1"
		unshare -m sh -c "mount --bind $WORK/resolv.conf /etc/resolv.conf && dcos-node image push $1"
	}
	eventually 10 push master.mesos:5000/shop/box
	push registry.component.thisdcos.directory:5000/shop/box
	not push master.mesos:5000/shop2/box 2>"$WORK/said"
	grep "403.*dcos:registry:/shop2/box update" "$WORK/said"
	not dcos security secrets list / 2>"$WORK/said"
	grep "Missing permission: dcos:secrets:list:default:/ read" "$WORK/said"
'

test_case 'the commands tell users, service accounts and unknown names apart' '
	org users create --password secret-carol carol
	org groups create crew
	org groups add-user crew ci
	org groups add-user crew carol
	[ "$(org groups members crew | xargs)" = "carol ci" ]
	org groups members crew --json | jq -e "[.array[].user.uid] == [\"carol\", \"ci\"]"
	not org service-accounts delete carol 2>"$WORK/said"
	grep "not a service account" "$WORK/said"
	org service-accounts delete ci
	[ "$(org groups members crew)" = carol ]
	not dcos security why ci GET /metadata 2>"$WORK/said"
	grep "there is no user" "$WORK/said"
'

test_case 'a group of apps may end with a slash, and a variable may hold the password' '
	org users grant carol /shop/ read
	org users revoke carol /shop read
	org users permissions carol | jq -e "all(.direct[]; .rid | contains(\"shop\") | not)"
	export DCOS_DIR=$WORK/carol.dcos
	WORD=secret-carol dcos cluster setup https://192.168.65.90 --yes --no-plugin --username carol --password-env WORD
	not dcos auth login --username carol --password-env WORD 2>"$WORK/said"
	grep "WORD is not set" "$WORK/said"
	WORD=secret-carol dcos auth login --username carol --password-env WORD
'

test_case 'a group has a quota: definitions that would exceed it are refused, and what there is can shrink' '
	dcos security org quotas set /shop --cpu 0.25 --instances 10
	dcos security org quotas show --json | jq -e ". == [{group: \"/shop\", cpus: 0.25, instances: 10}]"
	not as owner dcos marathon app update /shop/web instances=3 2>"$WORK/said"
	cat "$WORK/said"
	grep -F "the quota of group /shop is 0.25 cpus: 0.1 are taken, and this change would make it 0.3" "$WORK/said"
	not as owner dcos marathon group add <<<"{\"id\": \"/shop/dev\", \"apps\": [{\"id\": \"a\", \"cmd\": \"sleep 1\", \"cpus\": 0.01, \"mem\": 32, \"instances\": 10}]}"
	dcos explain /shop/web | grep "of its quota, group /shop has taken 0.1 of 0.25 cpus, 1 of 10 instances"
	not as owner dcos security org quotas delete /shop
	dcos security org quotas set /shop --instances 0
	as owner dcos marathon app update /shop/web cpus=0.05
	dcos security org quotas delete /shop
	not dcos security org quotas delete /shop
'

test_case 'a task proves by a certificate and a token which app it belongs to' '
	dcos marathon app add --wait <<-END
		{"id": "/shop/id", "cmd": "exec sleep 100000", "cpus": 0.1, "mem": 32, "labels": {"DCOS_SPACE": "/shop2"},
		 "secrets": {"c": {"source": "identity:certificate"}, "a": {"source": "identity:authority"}, "t": {"source": "identity:token"},
		             "m": {"source": "identity:metrics"}},
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "id.pem", "secret": "c"}, {"containerPath": "ca.pem", "secret": "a"},
		                                            {"containerPath": "token", "secret": "t"}, {"containerPath": "metrics", "secret": "m"}]}}
	END
	for file in id.pem ca.pem token; do dcos task exec shop_id cat $file >"$WORK/$file"; done
	openssl verify -CAfile "$WORK/ca.pem" -verify_hostname id.shop.marathon.mesos "$WORK/id.pem"
	openssl x509 -in "$WORK/id.pem" -noout -ext subjectAltName | grep "URI:spiffe://[-0-9a-f]*/shop/id\>"
	[ "$(openssl pkey -in "$WORK/id.pem" -pubout)" = "$(openssl x509 -in "$WORK/id.pem" -noout -pubkey)" ]
	curl -sS "$front/ca/services.crt" | cmp - "$WORK/ca.pem"
	curl -sS -o "$WORK/cacerts.jks" "$front/ca/cacerts.jks"
	[ ! -x "$(command -v keytool)" ] || keytool -list -keystore "$WORK/cacerts.jks" -storepass changeit | grep "contains 2 entries"
	python3 - "$WORK/token" <<-END
		import base64, json, sys, time
		claims = json.loads(base64.urlsafe_b64decode(open(sys.argv[1]).read().split(".")[1] + "=="))
		assert claims["sub"] == "/shop/id" and 0 < claims["exp"] - time.time() <= 86400 and "uid" not in claims, claims
	END
	cp "$WORK/token" "$WORK/token.task"
	answers 401 task /service/marathon/v2/apps
	answers 401 task /system/v1/metrics/v0/targets
	dcos task exec shop_id cat metrics >"$WORK/token.metrics"
	answers 200 metrics /system/v1/metrics/v0/targets
	scrape() { curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" -H "Authorization: Bearer $1" http://192.168.65.90:61091/metrics; }
	[ "$(scrape "$(cat "$WORK/token.metrics")")" = 200 ]
	[ "$(scrape "$(cat "$WORK/token.task")")" = 401 ]
	for path in /service/marathon/v2/apps /mesos/master/state /system/health/v1/report /acs/api/v1/users; do answers 401 metrics $path; done
	not as owner dcos marathon app update /shop/id instances=2 2>"$WORK/said"       # he could read what he may not
	grep "Missing permission: dcos:adminrouter:ops:system-metrics full" "$WORK/said"
	dcos marathon app remove --force /shop/id
'

test_case 'a refusal names the permission that is missing, and how it is granted' '
	shop=$(cat "$WORK/shop")
	not as guest dcos task log "$shop" 2>"$WORK/said"
	cat "$WORK/said"
	grep "You are not authorized to perform this operation. Missing permission: dcos:service:marathon:marathon:services read" "$WORK/said"
	not as viewer dcos marathon app remove /shop/web 2>"$WORK/said"
	cat "$WORK/said"
	grep "Missing permission: dcos:service:marathon:marathon:services:/shop/web delete" "$WORK/said"
	not as viewer dcos task exec shop_web true 2>"$WORK/exec"
	grep "^You are not authorized" "$WORK/exec"
	sed -n "s/.*An administrator can grant it: //p" "$WORK/said" >"$WORK/command"
	bash -ex "$WORK/command"
	answers 403 viewer "/service/marathon/v2/apps//shop2/web"
	jq -e ".missing == {resource: \"dcos:service:marathon:marathon:services:/shop2/web\", action: \"read\"}" "$WORK/body"
	eventually 20 as viewer dcos marathon app remove /shop/web
	dcos security why owner GET "/agent/x/files/read?path=/frameworks/f/executors/$shop/runs/latest/stdout" | grep -x allowed
	dcos security why owner GET "/agent/x/files/read?path=/frameworks/f/executors/$(cat "$WORK/shop2")/runs/latest/stdout" | tee "$WORK/why"
	grep -x denied "$WORK/why"
	grep "dcos:mesos:agent:sandbox:app_id:/shop2/web read" "$WORK/why"
	org users revoke owner /shop full
	eventually 20 answers 403 owner /mesos/master/state
	dcos marathon app remove --force /shop2/web
'
