#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Who asks the master proves who he is by its --credentials: drivers of libmesos by CRAM-MD5, everybody else by HTTP basic.
. tests/lib/e2e.sh
. tests/lib/driver.sh
export leader=127.0.0.1:5050

master() {                                   # FLAG...: a master without agents
	dcos-node master --state-dir "$WORK/master" --ip 127.0.0.1 "$@" >>"$WORK/master.log" 2>&1 &
	echo $! >"$WORK/master.pid"
	serves() { curl -sSf -m 1 "http://$leader/redirect"; }       # 503 until it leads
	eventually 20 serves
}
end_master() { kill "$(cat "$WORK/master.pid")" && eventually 10 not kill -0 "$(cat "$WORK/master.pid")"; }

cat >"$WORK/credentials" <<-END
	{"credentials": [{"principal": "marathon", "secret": "open sesame"}]}
END

test_case 'a master that knows credentials' 'master --credentials "$WORK/credentials"'

test_case 'who knows the secret passes, who does not is refused' '
	driver marathon --credential "marathon:open sesame"
	heard marathon ".event == \"registered\""
	state_of "$(id_of marathon)" ".principal == \"marathon\""
	driver thief --credential marathon:guess
	heard thief ".event == \"error\" and .message == \"Master refused authentication\""
	driver stranger --credential "nobody:open sesame"
	heard stranger ".event == \"error\""
	driver liar --credential "marathon:open sesame" --principal root
	heard liar ".message == \"Framework principal '"'root'"' does not match authenticated principal '"'marathon'"'\""
'


test_case 'a master can insist on it; credentials as lines of text are fine' '
	end_master
	printf "chronos  s3cret\nmarathon another\n" >"$WORK/credentials.txt"
	master --authenticate-frameworks --credentials "$WORK/credentials.txt"
	driver chronos --credential chronos:s3cret
	heard chronos ".event == \"registered\""
	driver anyone
	heard anyone ".event == \"error\" and (.message | test(\"^Framework at scheduler-.* is not authenticated$\"))"
'

cat >"$WORK/idlers.py" <<'END'
import http.client, socket, time
from driver import pb
listener = socket.create_server(("127.0.0.1", 0), backlog=2000)
master = http.client.HTTPConnection("127.0.0.1", 5050)
for i in range(1001):
    pid = "idle%d@127.0.0.1:%d" % (i, listener.getsockname()[1])
    master.request("POST", "/master/mesos.internal.AuthenticateMessage", pb((1, pid)), {"Libprocess-From": pid})
    master.getresponse().read()
print("begun", flush=True)
time.sleep(60)
END
test_case 'attempts that nobody finishes keep no driver out' '
	PYTHONPATH=tests/lib python3 -B "$WORK/idlers.py" >"$WORK/idlers" &
	idlers=$!
	eventually 20 grep begun "$WORK/idlers"
	driver late --credential chronos:s3cret
	heard late ".event == \"registered\"" 8
	kill $idlers
'

test_case 'calls beyond the rate limit of a principal wait, and those beyond its capacity end the driver' '
	end_master
	dcos-node master --state-dir "$WORK/master" --ip 127.0.0.1 --rate-limits "{\"limits\": [{\"principal\": \"p\", \"qps\": 0}]}" 2>&1 | grep "Invalid qps"
	master --rate-limits "{\"limits\": [{\"principal\": \"hasty\", \"qps\": 0.5, \"capacity\": 1}]}"
	driver hasty --principal hasty
	heard hasty ".event == \"registered\""
	driver calm --principal calm
	heard calm ".event == \"registered\""
	for _ in 1 2 3 4; do tell calm revive; tell hasty revive; done
	heard hasty ".event == \"error\" and .message == \"Message mesos.scheduler.Call dropped: capacity(1) exceeded\""
	tell calm reconcile nobody
	heard calm ".event == \"update\" and .task == \"nobody\""
'
end_drivers

answers() {                                  # STATUS PATH [FLAG...]: of curl
	local want=$1 path=$2
	shift 2
	[ "$(curl -sS -m 5 -D "$WORK/head" -o "$WORK/body" -w "%{http_code}" "$@" "http://127.0.0.1$path")" = "$want" ] || { cat "$WORK/head" "$WORK/body"; return 1; }
}
subscribes() {                               # STATUS PRINCIPAL [FLAG...]
	answers "$1" :5050/api/v1/scheduler -H "Content-Type: application/json" -d "{\"type\": \"SUBSCRIBE\", \"subscribe\": {\"framework_info\":
		{\"user\": \"root\", \"name\": \"http\"${2:+, \"principal\": \"$2\"\}}}}" "${@:3}"
}
test_case 'over HTTP each realm asks for itself, where it is told to' '
	not dcos-node master --state-dir "$WORK/master" --ip 127.0.0.1 --authenticate-http-readonly >"$WORK/refused" 2>&1
	grep "mesos-master-readonly.*needs --credentials" "$WORK/refused" || not cat "$WORK/refused"
	master --authenticate-http-readonly --authenticate-http-readwrite --authenticate-http-frameworks --credentials "$WORK/credentials.txt"
	answers 200 :5050/health
	answers 401 :5050/state
	grep -i "^WWW-Authenticate: Basic realm=\"mesos-master-readonly\"" "$WORK/head"
	answers 401 :5050/master/state -u chronos:guess
	answers 401 /mesos/state
	answers 200 /mesos/state -u chronos:s3cret
	for path in snapshot zookeeper exhibitor; do
		answers 401 :5050/metrics/$path
		answers 200 :5050/metrics/$path -u chronos:s3cret
	done
	dcos-node log --state-dir "$WORK/master" --ip 127.0.0.1 >"$WORK/log.log" 2>&1 &
	scraped() { answers 200 :61091/metrics && grep -q "^zookeeper" "$WORK/body"; }
	eventually 10 scraped
	kill $!
	wait $!
	answers 401 :5050/weights
	grep -i "mesos-master-readwrite" "$WORK/head"
	answers 401 :5050/api/v1 -H "Content-Type: application/json" -d "{\"type\": \"GET_HEALTH\"}"
	answers 200 :5050/api/v1 -H "Content-Type: application/json" -d "{\"type\": \"GET_HEALTH\"}" -u chronos:s3cret
	answers 200 :5050/flags -u chronos:s3cret
	json ".flags | .authenticate_http_frameworks == \"true\" and .authenticate_frameworks == \"false\" and .credentials != null"
'
test_case 'the dcos command logs in, and out' '
	unset DCOS_URL
	not dcos cluster setup http://127.0.0.1 </dev/null
	dcos cluster setup http://127.0.0.1 --username chronos --password s3cret
	dcos task
	dcos auth logout
	not dcos task 2>"$WORK/error"
	grep "dcos auth login" "$WORK/error"
	not dcos auth login --username chronos --password guess 2>"$WORK/error"
	grep "wrong password or unknown user .chronos." "$WORK/error"
	not dcos auth login </dev/null
	printf "chronos\ns3cret\n" | dcos auth login | grep "Login successful!"
	dcos task --json | jq -e "length == 0"
	[ "$(dcos config show core.mesos_principal)" = chronos ]
	not grep s3cret <<<"$(dcos config show)"
	dcos auth logout
	not dcos task
	DCOS_USERNAME=chronos DCOS_PASSWORD=s3cret dcos task
	echo s3cret >"$WORK/password"
	dcos auth login --username chronos --password-file "$WORK/password"
	dcos task
'
agent_id() { curl -sS -u chronos:s3cret "http://$leader/slaves" | jq -er ".slaves[0].id"; }
reserves() {                                 # STATUS PRINCIPAL: as chronos
	answers "$1" :5050/api/v1 -u chronos:s3cret -H "Content-Type: application/json" -d "{\"type\": \"RESERVE_RESOURCES\", \"reserve_resources\": {
		\"agent_id\": {\"value\": \"$(agent_id)\"}, \"resources\": [{\"name\": \"cpus\", \"type\": \"SCALAR\",
		\"scalar\": {\"value\": 0.1}, \"reservations\": [{\"type\": \"DYNAMIC\", \"role\": \"ops\", \"principal\": \"$2\"}]}]}}"
}
test_case 'who reserves does so in his own name' '
	dcos-node agent --state-dir "$WORK/agent" --ip 127.0.0.1 --masters 127.0.0.1 --join-token-file "$WORK/master/identity/token" --no-isolate \
		>"$WORK/agent.log" 2>&1 &
	echo $! >"$WORK/agent.pid"
	eventually 20 agent_id
	reserves 400 marathon
	grep "attempted by authenticated principal .chronos., which does not match a reserved resource in the request with principal .marathon." "$WORK/body"
	reserves 202 chronos
	kill "$(cat "$WORK/agent.pid")"
	eventually 10 not kill -0 "$(cat "$WORK/agent.pid")"
'
test_case 'an agent has the same realms, with principals of its own that its ACLs know' '
	agent=(dcos-node agent --state-dir "$WORK/agent" --ip 127.0.0.1 --masters 127.0.0.1 --no-isolate --authenticate-http-readonly --authenticate-http-readwrite)
	not "${agent[@]}" 2>"$WORK/refused"
	grep "needs --http-credentials" "$WORK/refused"
	MESOS_AUTHENTICATE_HTTP_READONLY=true "${agent[@]:0:9}" >"$WORK/agent.log" 2>&1 &
	eventually 20 answers 200 :5051/state
	grep "ignoring MESOS_AUTHENTICATE_HTTP" "$WORK/agent.log"
	kill $!
	wait $!
	printf "ops one\nguest two\n" >"$WORK/agent.credentials"
	"${agent[@]}" --http-credentials "$WORK/agent.credentials" \
		--acls "{\"view_flags\": [{\"principals\": {\"values\": [\"guest\"]}, \"flags\": {\"type\": \"NONE\"}}]}" >"$WORK/agent.log" 2>&1 &
	pid=$!
	eventually 20 answers 200 :5051/health
	answers 401 :5051/state
	grep -i "^WWW-Authenticate: Basic realm=\"mesos-agent-readonly\"" "$WORK/head"
	answers 401 :5051/state -u chronos:s3cret
	answers 401 ":5051/files/browse?path=/"
	eventually 20 answers 200 :5051/state -u guest:two
	answers 403 :5051/flags -u guest:two
	answers 200 :5051/flags -u ops:one
	call=(:5051/api/v1 -H "Content-Type: application/json" -d "{\"type\": \"GET_HEALTH\"}")
	answers 401 "${call[@]}"
	grep -i mesos-agent-readwrite "$WORK/head"
	answers 200 "${call[@]}" -u ops:one
	kill $pid
	wait $pid
'
test_case 'a scheduler over HTTP is who it proved to be' '
	subscribes 401 ""
	grep -i "mesos-master-scheduler" "$WORK/head"
	subscribes 400 root -u chronos:s3cret
	grep "Authenticated principal .chronos. does not match principal .root. set in .FrameworkInfo." "$WORK/body"
	curl -sSN "$leader/api/v1/scheduler" -u chronos:s3cret -H "Content-Type: application/json" \
		-d "{\"type\": \"SUBSCRIBE\", \"subscribe\": {\"framework_info\": {\"user\": \"root\", \"name\": \"http\"}}}" >"$WORK/stream" &
	subscribed() { answers 200 :5050/frameworks -u chronos:s3cret && json "any(.frameworks[]; .name == \"http\" and .principal == \"chronos\")"; }
	eventually 5 subscribed
	kill $!
'
test_case 'the flags guard the keys on the port of Mesos once Admin Router guards them too' '
	answers 201 :5050/kv/v1/keys/color -X PUT -d blue
	answers 201 /acs/api/v1/users/ann -m 60 -X PUT -H "Content-Type: application/json" -d "{\"password\": \"secret\"}"
	answers 204 /acs/api/v1/groups/superusers/users/ann -X PUT
	answers 204 /dcos/v1/security -m 60 -X PUT -H "Content-Type: application/json" -d "{\"mode\": \"permissive\"}"
	eventually 5 answers 401 :5050/kv/v1/keys/color
	grep -i mesos-master-readonly "$WORK/head"
	answers 401 :5050/kv/v1/keys/color -X DELETE
	grep -i mesos-master-readwrite "$WORK/head"
	answers 200 :5050/kv/v1/keys/color -u chronos:s3cret
	answers 200 /acs/api/v1/auth/login -m 60 -d "{\"uid\": \"ann\", \"password\": \"secret\"}"
	answers 200 :5050/kv/v1/keys/color -X DELETE -H "Authorization: token=$(jq -r .token "$WORK/body")"
'
end_master >/dev/null
