#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Mesos' --acls, and DC/OS' permissions for single roles, users, principals, endpoints and jobs.
. tests/lib/e2e.sh
. tests/lib/driver.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

front=http://192.168.65.90
export leader=192.168.65.90:5050
org() { dcos security org "$@"; }
rights() { python3 tests/data/mesos_rights.py "$1"; }
answers() {                                  # STATUS PATH [CURL FLAG…], as the user "one"
	local got want=$1 path=$2
	shift 2
	got=$(curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" -H "Authorization: token=$(cat "$WORK/token")" "$@" "$front$path") || return 1
	[ "$got" = "$want" ] || { echo "$path answered $got, expected $want"; head -c 2000 "$WORK/body"; return 1; }
}
opens() {                                    # RESOURCE ACTION STATUS PATH [CURL FLAG…]: refused before the grant
	answers 403 "${@:4}" && org users grant one "$1" "$2" && eventually 10 answers "${@:3}"
}

for list in register_frameworks:roles run_tasks:users reserve_resources:roles unreserve_resources:reserver_principals \
	create_volumes:roles resize_volumes:roles destroy_volumes:creator_principals \
	teardown_frameworks:framework_principals update_weights:roles update_quotas:roles get_quotas:roles view_roles:roles view_flags:flags \
	access_mesos_logs:logs get_endpoints:paths get_maintenance_statuses:machines get_maintenance_schedules:machines view_frameworks:users view_tasks:users; do
	echo "{\"${list%:*}\": [{\"principals\": {\"values\": [\"ops\", \"svc\", \"reader\", \"one\"]}, \"${list#*:}\": {\"type\": \"ANY\"}}]}"
done | jq -s 'def dev(member; names): [{principals: {values: ["dev"]}, (member): {values: names}}];
	add | .permissive = false | .register_frameworks += dev("roles"; ["dev/%"]) | .run_tasks += dev("users"; ["nobody", "daemon"]) |
	.view_frameworks += dev("users"; ["nobody"]) | .view_tasks += dev("users"; ["nobody"])' >"$WORK/master.json"
jq -n 'def deny(user): [{principals: {type: "NONE"}, users: {values: [user]}}];
	{run_tasks: deny("daemon"), view_frameworks: deny("root"), view_executors: deny("root"), view_containers: deny("root"),
	 access_sandboxes: deny("root"), launch_nested_containers_as_user: deny("root")}' >"$WORK/agent.json"
printf "dev secret\nops secret\n" >"$WORK/credentials"

test_case 'a cluster with ACLs; faulty ones keep a master from starting' '
	not dcos-node master --state-dir "$WORK/faulty" --ip 127.0.0.1 --acls "{\"run_task\": []}" 2>"$WORK/said"
	grep "did you mean .run_tasks." "$WORK/said"
	start_cluster --agents 1 --public-agents 0 --role-flag "master.acls=file://$WORK/master.json" \
		--role-flag "master.credentials=$WORK/credentials" --role-flag "agent.acls=$WORK/agent.json" \
		--role-flag master.exhibitor-admin-password=secret
'
e2e_cluster=1

test_case 'ACLs limit the roles, users and reservations of frameworks' 'rights acls_for_frameworks'
test_case 'ACLs limit the calls and endpoints of operators' 'rights acls_for_operators'
test_case 'ACLs hide frameworks, tasks, events and sandboxes' 'rights acls_for_readers'

test_case 'in strict mode the grants for one role let a framework in, and limit it to that role, user and principal' '
	dcos security enable strict --password secret-admin
	dcos security enable >"$WORK/said"
	grep "every port requires a login" "$WORK/said"
	[ "$(dcos security status)" = strict ]
	for uid in svc reader one; do org users create -p "secret-$uid" "$uid"; done
	for rid in task:user:nobody {framework,reservation,volume}:role:svc-role; do org users grant svc "dcos:mesos:master:$rid" create; done
	for rid in {reservation,framework,volume}:principal:svc; do org users grant svc "dcos:mesos:master:$rid" delete; done
	for rid in {master,agent}:{framework:role:svc-role,task:app_id:/svc}; do org users grant reader "dcos:mesos:$rid" read; done
	rights grants_for_frameworks
	rights volumes_keep_their_owner
	rights subscriptions_end
'

test_case 'each permission of DC/OS opens its own endpoint' '
	DCOS_DIR=$WORK/one dcos cluster setup --username one --password secret-one "$front"
	DCOS_DIR=$WORK/one dcos config show core.dcos_acs_token >"$WORK/token"
	for service in marathon metronome; do org users grant one "dcos:adminrouter:service:$service" full; done
	admin=dcos:service:marathon:marathon:admin
	opens $admin:events read 405 /service/marathon/v2/events       # it wants another Accept
	opens $admin:leader read 200 /service/marathon/v2/leader
	answers 403 /service/marathon/v2/leader -X DELETE
	opens $admin:config read 200 /service/marathon/v2/info
	opens dcos:mesos:master:flags read 200 /mesos/flags
	opens dcos:mesos:master:endpoint:path:/metrics/snapshot read 200 /mesos/metrics/snapshot
	answers 403 /mesos/slaves
	opens dcos:mesos:master:log read 404 "/mesos/files/read?path=/none"
	opens dcos:mesos:master:weight:role:a update 200 /mesos/weights -X PUT -d "[{\"role\": \"a\", \"weight\": 2}]"
	answers 403 /mesos/weights -X PUT -d "[{\"role\": \"b\", \"weight\": 2}]"
	opens dcos:mesos:master:weight:role:a read 200 /mesos/weights
	jq -e "map(.role) == [\"a\"]" "$WORK/body"
	agent=/agent/$(dcos node --json | jq -r ".[0].id")
	opens dcos:mesos:agent:flags read 200 "$agent/flags"
	opens dcos:mesos:agent:log read 200 "$agent/files/read?path=/slave/log&offset=0"
	opens dcos:mesos:agent:endpoint:path:/files/debug read 200 "$agent/files/debug"
	opens dcos:adminrouter:ops:exhibitor full 200 /exhibitor/exhibitor/v1/cluster/list      # without its password
	curl -sSf -o "$WORK/ca.pem" "$front/ca/dcos-ca.crt"
	for url in 192.168.65.90:8181/exhibitor/v1/cluster/list 192.168.65.111:5051/flags; do
		front=https:// answers 200 $url --cacert "$WORK/ca.pem"
	done
	dcos security secrets create --value x shop/key
	opens dcos:secrets:list:default:/shop read 200 "/secrets/v1/secret/default/shop?list=true"
	opens dcos:secrets:default:shop/key read 200 /secrets/v1/secret/default/shop/key
'

test_case 'a group of jobs is granted by its name' '
	job() { echo "{\"id\": \"$1\", \"run\": {\"cmd\": \"true\", \"cpus\": 0.1, \"mem\": 32, \"disk\": 0}}"; }
	job dev2.other | dcos job add
	post=(/service/metronome/v1/jobs -H "Content-Type: application/json" -d)
	job dev.backup | DCOS_ACS_TOKEN=$(cat "$WORK/token") not dcos job add 2>"$WORK/said"
	grep "permission: [a-z:]*:jobs:/dev create.* grant one [a-z:]*:jobs:/dev create$" "$WORK/said"
	opens dcos:service:metronome:metronome:jobs:dev full 201 "${post[@]}" "$(job dev.backup)"
	answers 403 "${post[@]}" "$(job dev2.backup)"
	answers 200 /service/metronome/v1/jobs/dev.backup
	answers 403 /service/metronome/v1/jobs/dev2.other
	answers 200 /service/metronome/v1/jobs
	jq -e "map(.id) == [\"dev.backup\"]" "$WORK/body"
	job dev2.large | jq ".run.cpus = 1000" | dcos job add
	dcos job run dev2.large
	queued() { dcos job queue | grep dev2.large; }
	eventually 10 queued
	answers 403 /service/metronome/v1/jobs/dev2.large/runs
	answers 200 /service/metronome/v1/queue
	jq -e ". == []" "$WORK/body"
	dcos job remove --stop-current-job-runs dev2.large
'

test_case 'commands of the documentation of DC/OS work word for word' '
	cd "$WORK"
	org service-accounts keypair -l 2048 private.pem public.pem
	org service-accounts create -p public.pem -d "a program" robot
	org groups add_user superusers robot
	org users grant dcos_marathon dcos:mesos:master:task:user:root create
	[ "$(org users show svc one | jq -r ".[].uid" | xargs)" = "svc one" ]
	DCOS_DIR=$WORK/one dcos auth login --username=robot --private-key=private.pem
	DCOS_DIR=$WORK/one dcos security org groups del_user superusers robot
	not env DCOS_DIR="$WORK/one" dcos auth login --username=svc --private-key=private.pem
	dcos security cluster ca newkey --cn web --host a.example --host b.example --json | jq -r .certificate_request >web.csr
	dcos security cluster ca sign --csr web.csr | openssl x509 -noout -text | grep "a.example.*b.example"
	# As the DC/OS SDK asks: critical extensions, and a comma in the subject.
	openssl req -new -newkey rsa:2048 -nodes -keyout sdk.key -out sdk.csr -subj "/CN=node/O=Example, Inc" \
		-addext extendedKeyUsage=critical,clientAuth,serverAuth -addext subjectAltName=critical,DNS:node.example
	dcos security cluster ca sign --csr sdk.csr | openssl x509 -noout -text >sdk.txt
	grep "Subject:.*Example, Inc" sdk.txt
	grep DNS:node.example sdk.txt
	dcos security cluster ca profile | jq -e .expiry
	dcos security cluster secret-store show | grep -x "initialized: true"
	dcos security cluster secret-store seal-status -j default | jq -e ".sealed == false"
	not dcos security cluster secret-store status other
	says() { not dcos security "${@:2}" 2>said && grep "$1" said; }
	dcos security cluster secret-store unseal default KEY | grep -x "sealed: false"
	says "logs in with a key" org service-accounts create -s phrase robot2
	says "oidc add" cluster saml add --description x one
	org service-accounts create -p - robot2 <public.pem
'

pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq ".processes[] | select(.role == \"$1\") | .pid"; }
to_agent() { curl -sS -m 5 -o "$WORK/body" -w "%{http_code}" --data-binary @- "${@:2}" "http://192.168.65.111:5051/slave(1)/$1"; }
encoded() { PYTHONPATH=tests/lib python3 -B -c "import sys; from driver import name_of, pb; sys.stdout.buffer.write(pb($1))"; }
both_answer() {                              # WORD: the two executors of the driver "host"
	tell host message http "$1"
	tell host message libmesos "$1"
	said host ".data == \"echo $1\"" && said host ".data == \"heard $1\""
}
test_case 'in strict mode custom executors run, and those on HTTP hear only their scheduler' '
	driver host --ip 192.168.65.1 --credential ops:secret
	for executor in http:executor libmesos:driver_executor; do
		heard host ".event == \"offer\""
		: >"$WORK/host"
		tell host host "${executor%:*}" "PYTHONDONTWRITEBYTECODE=1 exec /usr/bin/python3 $PWD/tests/lib/${executor#*:}.py"
		heard host ".task == \"${executor%:*}\" and .state == \"TASK_RUNNING\" and .acknowledged"
	done
	dcos task --json | jq -r ".[] | select(.id == \"http\") | .framework_id" >"$WORK/framework"
	encoded "(1, name_of(\"x\")), (2, name_of(\"$(cat "$WORK/framework")\")), (3, name_of(\"http\")), (4, \"forged\")" |
		to_agent mesos.internal.FrameworkToExecutorMessage -H "Libprocess-From: other@192.168.65.1:9" | grep 202
	eventually 20 both_answer hello
	not said host ".data == \"echo forged\""
'

test_case 'they outlast their agent, which lets nobody take their place before it has the policy' '
	master=$(pid_of master) agent=$(pid_of agent)
	kill -STOP "$master" "$agent"
	rm -r "$(tr "\0" "\n" <"/proc/$agent/cmdline" | sed -n "s/^--state-dir=//p")/view"
	kill -9 "$agent"
	subscribes() {
		jq -n "{type: \"SUBSCRIBE\", subscribe: {}, framework_id: {value: \"$(cat "$WORK/framework")\"}, executor_id: {value: \"http\"}}" |
			to_agent api/v1/executor -H "Content-Type: application/json" >"$WORK/status" || grep 200 "$WORK/status"
	}
	eventually 20 subscribes || true
	kill -CONT "$master"
	grep -x 503 "$WORK/status"
	eventually 30 both_answer again
	for task in http libmesos; do
		tell host kill $task
		heard host ".task == \"$task\" and .state == \"TASK_KILLED\" and .acknowledged"
	done
	tell host stop
'

test_case 'a driver other than libmesos gets offers with a pid, and nobody at another address speaks for it' '
	driver other --old --ip 192.168.65.1 --credential ops:secret
	heard other ".event == \"offer\""
	tell other host echoes "PYTHONDONTWRITEBYTECODE=1 exec /usr/bin/python3 $PWD/tests/lib/executor.py"
	heard other ".task == \"echoes\" and .state == \"TASK_RUNNING\" and .acknowledged"
	pid=$(curl -sS -u ops:secret "http://$leader/frameworks" | jq -er ".frameworks[] | select(.name == \"other\") | .pid")
	dev=$(ip -j route get 192.168.65.90 | jq -r ".[0].dev")
	ip addr add 192.168.65.3/32 dev "$dev"
	encoded "(1, name_of(\"$(id_of other)\"))" | curl -sSf -m 5 --interface 192.168.65.3 --data-binary @- \
		-H "Libprocess-From: $pid" "http://$leader/master/mesos.internal.UnregisterFrameworkMessage"
	ip addr del 192.168.65.3/32 dev "$dev"
	tell other message echoes hello
	heard other ".data == \"echo hello\""
	said other ".event == \"offer\" and .pid == \"master@$leader\""
	org users grant one dcos:mesos:master:framework:role read
	listed() { answers 200 /mesos/state && jq -e ".frameworks[] | select(.name == \"other\")" "$WORK/body"; }
	eventually 10 listed
	not grep -F "$pid" "$WORK/body"
	tell other stop
'

test_case 'outside the cluster, dcos keeps the HTTPS address also without a list of masters' '
	dev=$(ip -j route get 192.168.65.90 | jq -r ".[0].dev")
	ip addr add 192.168.65.2/32 dev "$dev"
	ip route add 192.168.65.90 dev "$dev" src 192.168.65.2
	rm "${DCOS_DIR:-$HOME/.dcos}"/clusters/*/masters
	add() { dcos security cluster oidc add "$1" -i "http://$1.invalid" --client-id dcos -c s3cret; }
	add first | grep ": https://192.168.65.90/acs/api/v1/auth/oidc/callback"
	[ "$(dcos config show core.dcos_url)" = https://192.168.65.90 ]
	touch -d "1 day ago" "${DCOS_DIR:-$HOME/.dcos}"/clusters/*/masters       # the next command renews it
	add second | grep ": https://192.168.65.90/acs/api/v1/auth/oidc/callback"
'

test_case 'images and followed logs move to HTTPS too, also where dcos verifies no certificates' '
	export DCOS_DIR=$WORK/unverified
	dcos cluster setup --insecure --username admin --password secret-admin "$front"
	mkdir "$WORK/box"
	dcos-node image build -t 192.168.65.90:5000/box --cmd "[\"/start\"]" "$WORK/box"
	dcos-node image push 192.168.65.90:5000/box
	dcos-node image pull 192.168.65.90:5000/box
	sed -i s/https:/http:/ "$DCOS_DIR"/clusters/*/dcos.toml
	dcos node log --leader --follow >"$WORK/followed" &
	trap "kill $!" EXIT
	eventually 30 grep audit "$WORK/followed"
'
