#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Keeps every role of a cluster busy for SOAK_SECONDS (two hours) and checks that no process gains memory, descriptors or
# threads. Everything that a round makes has a new name and is removed again, so whatever a role keeps of it is a leak.
needs_static=1
. tests/lib/e2e.sh

seconds=${SOAK_SECONDS:-7200}
MASTER=192.168.65.90 PUBLIC=192.168.65.60
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=tests/lib MESOS_DOCKER_STORE_DIR=$WORK/store

call() {                                     # METHOD PATH [BODY]: a request of the administrator
	curl -fsS -m 60 -o /dev/null -H "Authorization: token=$TOKEN" -H 'Content-Type: application/json' -X "$1" ${3+-d "$3"} \
		--cacert "$WORK/ca.pem" "https://$MASTER$2"
}

# ---- The loads. Each is one round; its argument counts the rounds. ----

load_apps() {
	dcos security secrets create --value "v$1" "soak$1/key"
	jq -n --arg group "soak$1" '{id: "/\($group)/app", instances: 2, cpus: 0.01, mem: 32, env: {KEY: {secret: "key"}},
		secrets: {key: {source: "\($group)/key"}}, networks: [{mode: "container", name: "dcos"}], healthChecks: [{protocol: "TCP"}],
		labels: {HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "\($group).example"},
		container: {docker: {image: "mhausenblas/simpleservice:0.3.0"}, portMappings: [{containerPort: 0, hostPort: 0, labels: {VIP_0: "/\($group):80"}}]}}' |
		dcos marathon app add --wait
	dcos marathon app restart --wait "/soak$1/app"
	dcos marathon group remove --force "/soak$1"
	dcos security secrets delete "soak$1/key"
}

load_pods() {
	jq -n --arg id "/pod$1" '{id: $id, containers: [{name: ("one", "two"), resources: {cpus: 0.01, mem: 32},
		exec: {command: {shell: "seq 1000; exec sleep 1000"}}}]}' | dcos marathon pod add --wait
	dcos task exec "$(dcos task --json "pod$1." | jq -r '.[0].id')" seq 1000
	dcos marathon pod remove --force "/pod$1"
}

load_jobs() {
	jq -n --arg id "job$1" '{id: $id, run: {cmd: "seq 1000", cpus: 0.01, mem: 32, disk: 0}}' | dcos job add
	dcos job run --wait "job$1"
	dcos job remove "job$1"
}

load_frameworks() {
	python3 - "$MASTER:5050" "$1" <<-'END'
		import sys, mesos
		f = mesos.Framework(mesos.Master(sys.argv[1]), "soak" + sys.argv[2])
		f.run("t" + sys.argv[2])
		f.end()
	END
}

load_zookeeper() {
	/usr/bin/python3 - "$MASTER:2181" "/soak$1" <<-'END'
		import sys, kazoo.client
		zk = kazoo.client.KazooClient(sys.argv[1])
		zk.start(60)
		for i in range(50):
		    zk.exists(f"{sys.argv[2]}/never{i}", watch=print)
		    zk.create(f"{sys.argv[2]}/{i}", b"x" * 100, ephemeral=True, makepath=True)
		zk.delete(sys.argv[2], recursive=True)
		zk.stop()
	END
}

load_images() {
	echo "$1" >"$WORK/tree/round"
	dcos-node image build -t "$MASTER:5000/soak/image:$1" "$WORK/tree"
	dcos-node image push --ca-bundle "$WORK/ca.pem" "$MASTER:5000/soak/image:$1"
	dcos-node image rm "$MASTER:5000/soak/image:$1"
	curl -fsS -m 60 -X DELETE "http://$MASTER:5000/v2/soak/image/manifests/$1"
}

load_logins() {
	local token
	call PUT "/acs/api/v1/users/user$1" '{"description": "soak", "password": "correct horse"}'
	token=$(curl -fsS -m 60 -H 'Content-Type: application/json' -d "{\"uid\": \"user$1\", \"password\": \"correct horse\"}" \
		"http://$MASTER/acs/api/v1/auth/login" | jq -er .token)
	TOKEN=$token not call GET /service/marathon/v2/apps
	TOKEN=$token call GET /acs/api/v1/auth/logout
	call DELETE "/acs/api/v1/users/user$1"
}

load_traffic() {
	curl -fsS -m 60 "http://$PUBLIC:10010/endpoint0?[1-200]"
	curl -fsS -m 60 --http2-prior-knowledge -H 'Host: sise.example.com' "http://$PUBLIC/endpoint0"
	curl -fsS -m 60 -H 'Connection: close' "http://sise.marathon.l4lb.thisdcos.directory/endpoint0?[1-50]"
}

load_names() {
	local i
	for i in {1..50}; do printf '%s\n' sise.marathon.mesos "n$1-$i.marathon.mesos" '_sise._tcp.marathon.mesos SRV'; done >"$WORK/names"
	dig -f "$WORK/names"
	dig @"$MASTER" +tcp leader.mesos
}

load_readers() {
	local path
	for path in /mesos/state /service/marathon/v2/apps /system/health/v1/units /dcos-history-service/history/last /system/v1/metrics/v0/node; do
		call GET "$path"
	done
	curl -fsS -m 60 "http://192.168.65.111:61091/metrics"
	dcos task log sise
	dcos log search "round $1"
	dcos package search redis
	for path in /dcos/v1/live /service/marathon/v2/events; do
		timeout 2 curl -fsSN -H "Authorization: token=$TOKEN" -H 'Accept: text/event-stream' "http://$MASTER$path" || [ $? = 124 ]
	done
}

declare -A PAUSES=([apps]=5 [pods]=5 [jobs]=2 [frameworks]=10 [zookeeper]=20 [images]=20 [logins]=30 [traffic]=3 [names]=3 [readers]=5)

repeat() {                                   # LOAD: one line for each round into $WORK/rounds
	local round=0
	while [ ! -e "$WORK/end" ]; do
		round=$((round + 1))
		(set -eo pipefail; "load_$1" $round) >"$WORK/$1.log" 2>&1
		# shellcheck disable=SC2181      # as a condition, the round would run without `set -e`
		if [ $? = 0 ]; then echo "$1 ok"; else echo "$1 failed"; cp "$WORK/$1.log" "$WORK/failed-$1-$round.log"; fi >>"$WORK/rounds"
		sleep "${PAUSES[$1]}"
	done
}

# ---- Measuring. ----

sample() {                                   # a line for each process: second, name, pid, kB of private memory, descriptors, threads
	local process pid files
	{
		dcos-node status --json --state-dir "$WORK/state" | jq -r '.processes[] | select(.pid > 0) | "\(.node)/\(.role) \(.pid)"'
		pgrep -f '^marathon-lb --edge' | sort -n | awk '{ print "edge/" NR, $1 }'
	} | while read -r process pid; do
		files=("/proc/$pid/fd/"*)
		awk -v head="$SECONDS $process $pid" -v files=${#files[@]} \
			'/^RssAnon:/ { kb = $2 } /^Threads:/ { print head, kb, files, $2 }' "/proc/$pid/status"
	done
}

exposed() { curl -fsS -m 3 "http://$PUBLIC:10010/endpoint0"; }

test_case 'three masters and three agents with a login, an edge and a service' '
	start_cluster --masters 3 --resolv-conf --role-flag agent.gc-delay=2mins --role-flag registry.tidy-every=2mins \
		--role-flag registry.keep=5mins
	dcos security enable permissive
	curl -fsS -o "$WORK/ca.pem" "http://$MASTER/ca/dcos-ca.crt"
	dcos package install --yes marathon-lb
	dcos marathon app add --wait tests/data/example-service-external.json
	eventually 30 exposed
	mkdir "$WORK/tree"
'
e2e_cluster=1
[ "$e2e_failed" = 0 ] || exit
TOKEN=$(dcos config show core.dcos_acs_token)

loads=()
for load in "${!PAUSES[@]}"; do
	repeat "$load" &
	loads+=($!)
done
end=$((SECONDS + seconds))
while [ $SECONDS -lt $end ]; do
	sample >>"$WORK/samples"
	sleep 10
done
touch "$WORK/end"
wait "${loads[@]}"

sort "$WORK/rounds" | uniq -c | sed 's/^/# /'
test_case 'every round of every load succeeds' 'not grep failed "$WORK/rounds" || { tail -n 5 "$WORK"/failed-*; false; }'
test_case "memory, descriptors and threads stay flat for $seconds s" 'python3 tests/soak/flat.py "$WORK/samples" >"$WORK/flat" || { cat "$WORK/flat"; false; }'
sed 's/^/# /' "$WORK/flat"
