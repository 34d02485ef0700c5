#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos security tenant`: all that a tenant's definition can ask of a machine, and what its tasks reach.
. tests/lib/e2e.sh
. tests/lib/group_networks.sh

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 --role-flag agent.cgroups-enable-cfs=false \
	--role-flag agent.registry-mirror=http://127.0.0.1:1 >/dev/null
OUTSIDE=192.168.65.1:7500 LINK_LOCAL=169.254.77.7:7500 # both are a server of this test

org() { dcos security org "$@"; }
bob() { DCOS_DIR=$WORK/bob dcos "$@"; }
eve() { DCOS_DIR=$WORK/eve dcos "$@"; }
ask() { # USER PATH [CURL-FLAG...]
	curl -sS -m 30 --cacert "$WORK/state/m1/identity/ca.pem" -H "Authorization: token=$("$1" config show core.dcos_acs_token)" \
		"https://192.168.65.90/$2" "${@:3}"
}
says() { { "${@:2}" 2>&1 || true; } | grep -- "$1"; }
app() { # ID [FIELDS]
	jq -n --arg cmd "$teller" 'def docker(f): {container: {docker: ({image: "i"} + f)}};
		def parameter(k; v): docker({parameters: [{key: k, value: v}]});
		def container(f): {container: ({type: "MESOS"} + f)};
		def port(f): container({portMappings: [{containerPort: 7000} + f]});
		def volume(f): container({volumes: [{containerPath: "v", mode: "RO"} + f]});
		def reach(r): {networks: [{name: "/shop/default", labels: {reach: r}}]};
		def edge(f): {labels: ({HAPROXY_GROUP: "external"} + f)};'"
		{id: \"$1\", cmd: \$cmd, cpus: 0.05, mem: 32} + ${2:-null}"
}
job() { jq -n "{id: \"$1\", run: ({cmd: \"exec sleep 1000\", cpus: 0.05, mem: 32, disk: 0} + ${2:-null})}"; }
pod() {
	jq -n "{id: \"$1\", containers: [{name: \"c\", resources: {cpus: 0.05, mem: 32},
		exec: {command: {shell: \"exec sleep 1000\"}}}]} + ${2:-null}"
}
notices_are() {
	dcos status --json >"$WORK/body"
	json "map(select(.code | endswith(\"unconfined\")) | .object) | sort == $1"
}

test_a_group_keeps_what_it_runs_and_the_doctor_says_how_to_confine_it() {
	says 'enable strict' dcos security tenant create /bank
	dcos security enable strict
	org users create --password secret-eve eve
	org users grant eve /bank full
	app /bank/db 'edge({HAPROXY_0_VHOST: "bank.example"}) + {user: "nobody"}' | dcos marathon app add --wait
	app /bank/inner '{instances: 0, networks: [{name: "/bank/a", labels: {reach: "none"}}]}' | dcos marathon app add --wait
	eventually 5 says 'tenant create /bank' dcos node doctor
	says 'in use already' dcos security tenant create /bank
	dcos security tenant create /bank --mem 512
	dcos marathon app update --wait /bank/inner instances=0
	eventually 5 notices_are '["/bank/db", "/bank/inner"]'
	echo '{"labels": {"DCOS_TENANT_LIMITS": "true"}}' | dcos marathon app update /bank/inner
	dcos marathon app update --wait /bank/db instances=1
	dcos marathon app show /bank/db | jq -e '.networks == [{mode: "host"}]'
	dcos status --json | jq '.[] | select(.object == "/bank/db" and .code == "app-unconfined") | {networks: (.remedy | sub(".* to "; "") | fromjson)}' |
		dcos marathon app update --wait /bank/db
	eventually 5 notices_are '[]'
}

test_one_command_lets_a_team_run_apps_pods_and_jobs_that_find_each_other() {
	org users create --password secret-bob bob
	not dcos security tenant create /a.b
	says 'users create nobody' dcos security tenant create /shop nobody
	dcos security tenant create /shop2
	dcos security tenant create /shop bob
	dcos security tenant create /shop bob --mem 1024
	bob cluster setup --no-check --username bob --password secret-bob https://192.168.65.90
	bob security secrets create --value x shop/password
	app /shop/db '{networks: [{mode: "container/bridge"}]} + port({hostPort: 0, labels: {VIP_0: "/shop/db:80"}})' |
		bob marathon app add --wait
	app /shop/web | bob marathon app add --wait
	pod /shop/pod | bob marathon pod add
	job shop.batch | bob job add /dev/stdin
	bob job run shop.batch
	for task in shop_web shop_pod shop_batch; do eventually 5 asks $task db:7000 ^/shop/db; done
	asks shop_web shopdb.marathon.l4lb.thisdcos.directory:80 ^/shop/db
	bob marathon app rebalance /shop/web
}

# The refusal names the grant, and that grant is enough.
test_all_that_reaches_further_needs_its_own_permission() {
	while read -r need fields; do
		echo "$need: $fields"
		app /shop/try "{instances: 0} + $fields" >"$WORK/try.json"
		says "grant bob dcos:$need " bob marathon app add "$WORK/try.json"
		org users grant bob "dcos:$need" full
		bob marathon app add "$WORK/try.json"
		org users revoke bob "dcos:$need" full
		dcos marathon app remove --force --wait /shop/try
	done <<-'END'
		host:reach:host               {networks: [{mode: "host"}]}
		host:reach:host               docker({network: "HOST"})
		host:reach:shared             {networks: [{name: "dcos"}]}
		host:reach:shared             {ipAddress: {networkName: "dcos6"}}
		host:reach:cluster            reach("outside,cluster")
		host:reach:link-local         reach("link-local")
		host:network:/bank/default    {networks: [{name: "/bank/default"}]}
		host:public                   {acceptedResourceRoles: ["slave_public"]}
		host:public                   edge({HAPROXY_0_BIND_ADDR: "*"})
		host:share:/bank/db           edge({HAPROXY_0_FORWARD_AUTH: "/bank/db:/verify"})
		host:share:virtual-host-192.168.65.90 edge({HAPROXY_0_VHOST: "192.168.65.90"})
		host:port:0                   port({hostPort: 0})
		host:port:80                  port({hostPort: 80})
		host:port:8000                {requirePorts: true, portDefinitions: [{port: 8000}]}
		host:port:2222                port({publish: ["2222"]})
		host:port:5432                edge({HAPROXY_0_PORT: "5432"})
		host:share:virtual-host-bank.example edge({HAPROXY_0_VHOST: "bank.example"})
		host:share:virtual-IP-bankapi port({labels: {VIP_0: "/bank/api:80"}})
		host:share:virtual-IP-bankapi port({labels: {VIP_0: "bankapi:80"}})
		host:share:virtual-IP-shop2db port({labels: {VIP_0: "/shop/2db:80"}})
		host:names                    port({labels: {VIP_0: "192.0.2.1:80"}})
		host:names                    {labels: {DCOS_SERVICE_NAME: "bank"}}
		host:zookeeper                {labels: {DCOS_COMMONS_API_VERSION: "v1"}}
		host:user:root                {user: "root"}
		host:privileged               docker({privileged: true})
		host:privileged               parameter("cap-add"; "NET_RAW")
		host:privileged               parameter("device"; "/dev/null")
		host:privileged               parameter("pid"; "host")
		host:privileged               parameter("oom-score-adj"; "-500")
		host:privileged               container({linuxInfo: {seccomp: {unconfined: true}}})
		host:volume:/bank/data        volume({external: {provider: "dcos", name: "/bank/data"}})
		host:files                    volume({hostPath: "/srv"})
		host:files                    parameter("volume"; "/srv:/v")
		host:files                    {fetch: [{uri: "file:///srv/a"}]}
		host:files                    edge({HAPROXY_0_SSL_CERT: "/srv/a.pem"})
		host:resources                {resourceLimits: {mem: "unlimited"}}
		host:resources                {everyNode: true}
		host:gpus                     {gpus: 1}
		registry:/bank/app            docker({image: "master.mesos:5000/bank/app:1"})
	END
	pod /shop/try '{networks: [{mode: "host"}]}' | says dcos:host:reach:host bob marathon pod add
	job shop.try '{networks: [{mode: "host"}]}' | says dcos:host:reach:host bob job add /dev/stdin
	app /shop/try '{instances: 0, labels: {DCOS_TENANT_LIMITS: "false"}} +
		volume({external: {provider: "dcos", name: "/shop/other/data"}})' | bob marathon app add
	bob marathon app show /shop/try | jq -e '.labels.DCOS_TENANT_LIMITS == "true"'
}

test_tasks_and_their_downloads_reach_the_outside_but_not_the_cluster() {
	ip address add "${LINK_LOCAL%:*}/32" dev lo
	in_node a1 ip route add "${LINK_LOCAL%:*}" via "${OUTSIDE%:*}"
	mkdir "$WORK/site"
	echo served >"$WORK/site/file"
	python3 -m http.server -d "$WORK/site" "${OUTSIDE#*:}" >/dev/null 2>&1 &
	server=$!
	eventually 5 bob task exec shop_web curl -fsS -m 3 "http://$OUTSIDE/file"
	app /shop/cloud "reach(\"link-local\") + {fetch: [{uri: \"http://$LINK_LOCAL/file\"}]}" | dcos marathon app add --wait
	dcos task exec shop_cloud curl -fsS -m 9 "http://$LINK_LOCAL/file"
	is_kept_from shop_web "$LINK_LOCAL" "$(ip_of /bank/db):7000" 192.168.65.111:5051 192.168.65.90:2181 198.51.100.1:7500
	app /shop/get "{fetch: [{uri: \"http://$OUTSIDE/file\"}]}" | bob marathon app add --wait
	for to in "$LINK_LOCAL" "$(ip_of /bank/db):7000" 192.168.65.90:5050; do
		echo "{\"fetch\": [{\"uri\": \"http://$to/file\"}]}" | bob marathon app update --force /shop/get
		eventually 5 says "$to.*beyond the reach" bob marathon app show /shop/get
	done
	kill $server
	ip address del "${LINK_LOCAL%:*}/32" dev lo
	dcos marathon app remove --force /shop/get
	dcos marathon app remove /shop/cloud
}

test_one_quota_counts_everything_and_both_commands_show_it() {
	bob security org quotas show --json | jq -e 'map([.group, .mem, .cpus]) == [["/shop", 1024, 2]]'
	bob quota get shop --json | jq -e '.consumed | .mem == 160 and .instances == 4' # with the run
	bob quota list | grep '^/shop .* of 1 GiB'
	app /shop/big '{resourceLimits: {mem: 900}}' | says 'quota of group /shop' bob marathon app add
	app /shop/big '{disk: 30000}' | says 'quota of group /shop' bob marathon app add
	not bob quota update shop --mem 2048
	dcos quota update shop --mem 2048
	app /shop/big '{resourceLimits: {mem: 900}}' | bob marathon app add
	dcos security tenant list | grep '^/shop .* 1060 of 2048'
}

test_a_team_sees_and_creates_only_its_own_networks() {
	bob network create /shop/back
	bob network list --json | jq -e 'map(select(.created).name) == map(.name) and length == 2'
	for verb in create show remove; do says 'grant bob ' bob network $verb /bank/default; done
}

push() { # IMAGE: 2 MB of its own
	mkdir -p "$WORK/image"
	head -c 2000000 /dev/urandom >"$WORK/image/start"
	dcos-node image build -t "192.168.65.90:5000/$1" --cmd '["/start"]' "$WORK/image"
	DCOS_DIR=$WORK/bob dcos-node image push "192.168.65.90:5000/$1"
}
test_images_count_until_they_are_removed() {
	dcos security tenant create /shop --images 5
	push shop/app:1
	push shop/app:1
	says 'is 5 MB of images' push shop/app:2
	bob quota get shop | grep '^images .*80.00%'
	app /shop/own '{instances: 0} + docker({image: "master.mesos:5000/shop/app:1"})' | bob marathon app add
	says 'in use by apps' bob image remove shop/app:1
	bob image remove "$(bob image list | grep -o '^shop/app@[^ ]*')"
	push shop/app:2
	ask bob v2/shop/app/manifests/2 | jq '.layers[0].size = 1' >"$WORK/manifest"
	ask bob v2/shop/app/manifests/3 -T "$WORK/manifest" | grep SIZE_INVALID
	ask bob v2/shop/app/manifests/2 >"$WORK/manifest"
	jq --arg sum "$(sha256sum <"$WORK/manifest")" --argjson size "$(wc -c <"$WORK/manifest")" '{schemaVersion,
		mediaType: "application/vnd.oci.image.index.v1+json", manifests: [{mediaType, $size, digest: "sha256:\($sum[:64])"}]}' \
		"$WORK/manifest" >"$WORK/index"
	ask bob v2/shop/app/manifests/all -fT "$WORK/index"
	says 'is a part of shop/app:all' bob image remove shop/app:2
	ask bob v2/shop/app/manifests/same -fT "$WORK/manifest"
	says 'are one image' bob image remove shop/app:2
	eve cluster setup --no-check --username eve --password secret-eve https://192.168.65.90
	eve image list --json | jq -e '. == []'
}

test_a_package_is_confined_like_any_app() {
	bob package install --yes --app-id /shop/cache redis
	bob network show /shop/default | grep '^/shop/cache .* outside'
	dcos marathon app remove --force /shop/cache
}

serve_tls() { # NAME PEM-FILE [LABELS]
	# shellcheck disable=SC2016
	jq -n --arg name "$1" --rawfile pem "$2" --argjson more "${3:-null}" '{id: $name, cpus: 0.05, mem: 32, env: {PEM: $pem},
		cmd: "echo \"$PEM\" >pem; exec openssl s_server -www -cert pem -accept $PORT0",
		labels: ({DCOS_SERVICE_NAME: $name, DCOS_SERVICE_SCHEME: "https", DCOS_SERVICE_PORT_INDEX: "0"} + $more)}' |
		dcos marathon app add
	org users grant bob "dcos:adminrouter:service:$1" full
}
test_a_visitors_token_goes_only_to_a_verified_service() {
	dcos security cluster ca newcert --cn web --host web.example >"$WORK/signed.pem"
	openssl req -x509 -key "$WORK/signed.pem" -subj /CN=web >"$WORK/self.pem"
	openssl pkey -in "$WORK/signed.pem" >>"$WORK/self.pem"
	serve_tls signed "$WORK/signed.pem"
	serve_tls self "$WORK/self.pem"
	serve_tls excused "$WORK/self.pem" '{"DCOS_SERVICE_TLS_VERIFY": "false"}'
	eventually 5 says s_server ask bob service/signed/
	eventually 5 says 'not accepted.*DCOS_SERVICE_TLS_VERIFY' ask bob service/self/
	eventually 5 says s_server ask bob service/excused/
}

framework() { # NAME URL
	jq -n --arg name "$1" --arg webui_url "$2" '{type: "SUBSCRIBE", subscribe: {framework_info: {user: "nobody", $name, $webui_url}}}' |
		curl -sSN -m 120 --cacert "$WORK/state/m1/identity/ca.pem" -H "Authorization: token=$(eve config show core.dcos_acs_token)" \
			--json @- https://192.168.65.90:5050/api/v1/scheduler &
}
test_the_page_of_a_framework_needs_a_certificate_for_its_host() {
	org groups add-user superusers eve
	dcos security cluster ca newcert --cn page --host 192.168.65.111 >"$WORK/page.pem"
	serve_tls page "$WORK/page.pem"
	eventually 5 says s_server ask bob service/page/
	schedulers=()
	for id in page signed; do
		framework "of-$id" "https://192.168.65.111:$(dcos marathon app show $id | jq '.tasks[0].ports[0]')"
		schedulers+=($!)
	done
	eventually 5 says s_server ask eve service/of-page/
	eventually 5 says 'not accepted' ask eve service/of-signed/
	kill "${schedulers[@]}"
}

test_a_host_stays_with_its_group_when_the_app_is_removed() {
	site='{instances: 0} + edge({HAPROXY_0_VHOST: "bank.example"})'
	app /site "$site" | says "go to the tenant's app /bank/db" dcos marathon app add
	app /site "$site * edge({HAPROXY_0_PATH: \"/a\"})" | says "go to the tenant's app" dcos marathon app add
	dcos marathon app remove --wait /bank/db
	app /shop/site "$site" | says 'belongs to another app' bob marathon app add
	for _ in first again; do
		app /shop/site "${site/bank/shop}" | bob marathon app add --wait
		bob marathon app remove --wait /shop/site
	done
}

test_a_deleted_tenant_loses_its_grants_and_keeps_its_apps() {
	dcos security tenant delete /shop
	not bob marathon app show /shop/web
	asks shop_web db:7000 ^/shop/db
	says 'not a tenant' dcos security tenant delete /shop
}

run_tests
