#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Access control with several masters: changes by any of them, decisions that follow on all nodes within a second, tokens that outlive the leader.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

masters="192.168.65.90 192.168.65.91 192.168.65.92"
status() { curl -sS -m 30 -o "$WORK/body" -w "%{http_code}" "$@"; } # a new password is hashed, as at a login
everywhere() {                               # STATUS TOKEN PATH: what all masters answer
	local ip
	for ip in $masters; do [ "$(status -H "Authorization: token=$2" "http://$ip$3")" = "$1" ] || return 1; done
}
login() {                                    # MASTER UID PASSWORD
	curl -sS -m 30 -H "Content-Type: application/json" -d "{\"uid\": \"$2\", \"password\": \"$3\"}" "http://$1/acs/api/v1/auth/login" | jq -er .token
}

test_case 'a user made at one master logs in at each, and what is granted counts everywhere' '
	start_cluster --masters 3 --agents 1 --public-agents 0
	echo first-admin >"$WORK/password"
	dcos security enable strict --password-file "$WORK/password"
	is_closed() { [ "$(status "http://$1/metadata")" = 401 ]; }
	for ip in $masters; do eventually 1 is_closed $ip; done
	for ip in $masters; do login $ip admin first-admin >"$WORK/admin"; done
	admin=$(cat "$WORK/admin")
	put=(-X PUT -H "Authorization: token=$admin" -H "Content-Type: application/json")
	n=0
	for ip in $masters; do
		n=$((n + 1))
		[ "$(status "${put[@]}" -d "{\"password\": \"secret-$n\"}" http://$ip/acs/api/v1/users/user$n)" = 201 ]
		[ "$(status -H "Authorization: token=$admin" http://$ip/acs/api/v1/users/user$n)" = 200 ]
	done
	user=$(login 192.168.65.92 user1 secret-1)
	everywhere 403 "$user" /exhibitor/exhibitor/v1/cluster/list
	dcos security org users grant user1 dcos:adminrouter:ops:exhibitor full
	eventually 1 everywhere 200 "$user" /exhibitor/exhibitor/v1/cluster/list
	dcos security org users revoke user1 dcos:adminrouter:ops:exhibitor full
	eventually 1 everywhere 403 "$user" /exhibitor/exhibitor/v1/cluster/list
'
e2e_cluster=1

test_case 'a login by SCRAM may begin at one master and end at another, as behind a load balancer, and only once' '
	admin=$(cat "$WORK/admin")
	[ "$(status -X PUT -H "Authorization: token=$admin" -H "Content-Type: application/json" \
		-d "{\"password\": \"first-one\"}" http://192.168.65.90/acs/api/v1/users/carol)" = 201 ]
	everywhere 200 "$admin" /acs/api/v1/users/carol
	python3 tests/lib/logins.py 192.168.65.90 "" "$admin" 192.168.65.91 192.168.65.92
'

test_case 'agents decide as masters do' '
	admin=$(cat "$WORK/admin")
	agent=http://192.168.65.111:5051
	refuses() { [ "$(status $agent/state)" = 401 ]; }
	eventually 5 refuses
	[ "$(status -H "Authorization: token=$admin" $agent/state)" = 200 ]
	id=$(jq -r .id "$WORK/body")
	[ "$(status http://192.168.65.90:8123/v1/hosts/leader.mesos)" = 401 ]
	everywhere 200 "$admin" /mesos_dns/v1/hosts/leader.mesos
	everywhere 200 "$admin" "/system/v1/agent/$id/metrics/v0/containers"
'

test_case 'a token that was logged out is worth nothing at any master, others outlive the leader' '
	admin=$(login 192.168.65.90 admin first-admin)
	gone=$(login 192.168.65.91 admin first-admin)
	[ "$(status -H "Authorization: token=$gone" http://192.168.65.92/acs/api/v1/auth/logout)" = 200 ]
	eventually 1 everywhere 401 "$gone" /exhibitor/exhibitor/v1/cluster/list
	leader=$(curl -sS http://192.168.65.90/exhibitor/exhibitor/v1/cluster/status | jq -r ".[] | select(.isLeader) | .hostname")
	has_history() { [ "$(curl -sS -H "Authorization: token=$admin" "http://$1/dcos-history-service/history/copy?count=60" | jq length)" -ge 1 ]; }
	for ip in $masters; do eventually 20 has_history $ip; done
	pid=$(pgrep -f "^dcos-node master .*--ip=$leader ")
	kill -9 "$pid"
	# These requests wait for the election, and some of them at the master that wins it.
	waiting=()
	for ip in ${masters/$leader/}; do
		for path in 8080/v2/info 9000/v1/jobs; do
			curl -sS -m 10 -o /dev/null -w "%{http_code} $ip:$path\n" "http://$ip:$path" >>"$WORK/waited" &
			waiting+=($!)
		done
	done
	wait "${waiting[@]}"
	not grep -v -e ^401 -e ^50 "$WORK/waited"
	eventually 20 everywhere 200 "$admin" /exhibitor/exhibitor/v1/cluster/list
	eventually 5 everywhere 401 "$gone" /exhibitor/exhibitor/v1/cluster/list
	[ "$(status http://$leader/exhibitor/exhibitor/v1/cluster/list)" = 401 ]
	goes_on() { [ "$(status -H "Authorization: token=$admin" http://192.168.65.92/dcos-history-service/history/hour)" = 200 ] && json "length >= 2"; }
	eventually 1 goes_on                       # in less than the minute between two samples
	eventually 20 has_history "$leader"        # it was started again, and asked as a node of the cluster
'

test_case 'a master that has yet to fetch its state admits nobody' '
	admin=$(login 192.168.65.90 admin first-admin)
	follower=$(curl -sS http://192.168.65.90/exhibitor/exhibitor/v1/cluster/status | jq -r "map(select(.isLeader | not))[0].hostname")
	pid=$(pgrep -f "^dcos-node master .*--ip=$follower ")
	others=$(pgrep -f "^dcos-node master .*--state-dir=$WORK/" | grep -vx "$pid")
	kill -STOP $others "$pid"
	rm -r "$(tr "\0" "\n" <"/proc/$pid/cmdline" | sed -n "s/^--state-dir=//p")/master"
	kill -9 "$pid"
	serves() { status "http://$follower/metadata" >"$WORK/status"; }
	eventually 20 serves || true
	kill -CONT $others
	grep -x 503 "$WORK/status"
	eventually 30 everywhere 200 "$admin" /metadata
'

test_case 'a client cannot have a master leave out who he is when it asks the leader' '
	dcos security enable permissive >/dev/null
	dcos security org users grant user2 dcos:adminrouter:service:marathon full
	token=$(login 192.168.65.91 user2 secret-2)
	for ip in $masters; do
		refused() { [ "$(status -H "Authorization: token=$token" -H "Connection: Authorization" "http://$ip/service/marathon/v2/apps//prod")" = 403 ]; }
		eventually 20 refused
	done
'

test_case 'in permissive mode the port of Metronome needs no login at any master' '
	for ip in $masters; do
		lists() { [ "$(status "http://$ip:9000/v1/jobs?embed=history")" = 200 ]; }
		eventually 20 lists
	done
'

test_case 'a framework outlasts its subscription when the Admin Router of any master ends it' '
	admin=$(login 192.168.65.90 admin first-admin)
	token=$(login 192.168.65.91 user3 secret-3)
	dcos security org users grant user3 dcos:adminrouter:ops:mesos full
	eventually 20 everywhere 200 "$token" /mesos/frameworks
	for ip in $masters; do
		curl -sSN -o /dev/null -H "Authorization: token=$token" -H "Content-Type: application/json" "http://$ip/mesos/api/v1/scheduler" \
			-d "{\"type\": \"SUBSCRIBE\", \"subscribe\": {\"framework_info\": {\"user\": \"root\", \"name\": \"routed\"}}}" &
	done
	all_have() {                         # FILTER
		status -H "Authorization: token=$admin" http://192.168.65.90/mesos/frameworks
		json "[.frameworks[] | select(.name == \"routed\" and $1)] | length == 3"
	}
	eventually 20 all_have .connected
	dcos security org users revoke user3 dcos:adminrouter:ops:mesos full
	eventually 20 all_have ".connected == false"
'

test_case 'a change of permissions waits for a stalled master, but not for ever' '
	admin=$(login 192.168.65.90 admin first-admin)
	delays() { cat "$WORK"/state/m*/master.log | grep -c "did not apply the view in time" || true; }
	pid=$(dcos-node status --json --state-dir "$WORK/state" |
		jq -er ".leader as \$leader | first(.masters[] | select(.ip != \$leader and .node != \"m1\")).node as \$node |
			.processes[] | select(.node == \$node and .role == \"master\").pid")
	grant() { [ "$(status -X "$1" -H "Authorization: token=$admin" http://192.168.65.90/acs/api/v1/acls/dcos:adminrouter:ops:mesos/users/user3/full)" = 204 ]; }
	is_awaited() {
		local before
		before=$(delays)
		grant PUT || return
		kill -STOP "$pid"
		grant DELETE || { kill -CONT "$pid"; return 1; }
		kill -CONT "$pid"
		[ "$(delays)" -gt "$before" ]
	}
	eventually 5 is_awaited                    # a master that was late before is not waited for
'
