#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster of the released executable ($RELEASED) is upgraded and put into permissive mode. Its
# state is still there, and programs that know no login keep working inside the cluster.
needs_static=1
. tests/lib/e2e.sh

M1=192.168.65.90
use() { ln -sfn "$1" "$WORK/bin/dcos-node" && ln -sfn "$1" "$WORK/bin/dcos"; }
released_dcos() { (exec -a dcos "$RELEASED" "$@"); }
runs() { expect 200 GET "http://$M1:8080/v2/apps/$1" && json ".app.tasksRunning == $2"; }     # APP COUNT
zookeeper() {                                # PYTHON, in which z is a client
	/usr/bin/python3 -W ignore -c "from kazoo.client import KazooClient
z = KazooClient('$M1:2181'); z.start(60); $1; z.stop()"
}
cat >"$WORK/web.json" <<'END'
{"id": "/dev/web", "cmd": "echo $PASSWORD >secret; exec sleep 1001", "cpus": 0.01, "mem": 32,
 "env": {"PASSWORD": {"secret": "s"}}, "secrets": {"s": {"source": "dev/database"}}}
END
cat >"$WORK/disk.json" <<'END'
{"id": "/disk", "cmd": "echo started >>data/starts; exec sleep 1002", "cpus": 0.01, "mem": 32,
 "container": {"type": "MESOS",
               "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
END
jq -n '{id: "/pod", containers: [{name: "c", resources: {cpus: 0.01, mem: 32},
	exec: {command: {shell: "exec sleep 1003"}}}]}' >"$WORK/pod.json"
python3 tests/lib/mkimage.py docker "$WORK/small.tar" test/small:1
push() { skopeo copy -q --dest-tls-verify=false "docker-archive:$WORK/small.tar" "docker://$M1:5000/$1"; }

use "$RELEASED"
test_case 'the release stores apps, a pod, a secret, a volume, a key, a znode and an image' '
	start_cluster --agents 1 --public-agents 0
	dcos security secrets create dev/database --value "pässword"
	dcos marathon app add --wait "$WORK/web.json"
	dcos marathon app add --wait "$WORK/disk.json"
	dcos marathon pod add "$WORK/pod.json"
	eventually 30 pgrep -fx "sleep 1002"
	eventually 30 pgrep -fx "sleep 1003"
	curl -sSf -X PUT -d before http://$M1:5050/kv/v1/keys/a
	zookeeper "z.create(\"/app\", b\"before\")"
	eventually 30 push before:1
	stop_cluster
'

use "$E2E_BIN"
test_case 'this build starts on that state, and again after permissive mode is enabled' '
	start_cluster --agents 1 --public-agents 0
	dcos security enable permissive --password secret-admin
	stop_cluster
	start_cluster --agents 1 --public-agents 0
	expect 401 GET http://$M1/service/marathon/v2/apps
'
e2e_cluster=1

test_case 'everything is there and runs' '
	for program in 1001 1002 1003; do eventually 60 pgrep -fx "sleep $program"; done
	eventually 30 runs dev/web 1
	eventually 30 runs disk 1
	dcos task exec dev_web cat secret </dev/null | grep -x pässword
	[ "$(dcos task exec disk cat data/starts </dev/null | wc -l)" -ge 2 ]
	[ "$(curl -sSf http://$M1:5050/kv/v1/keys/a)" = before ]
	zookeeper "assert z.get(\"/app\")[0] == b\"before\""
	eventually 30 skopeo inspect --tls-verify=false docker://$M1:5000/before:1
'

test_case 'clients of Marathon, Mesos, ZooKeeper, the registry, names and logs need no token' '
	expect 200 PUT "http://$M1:8080/v2/apps/dev/web?force=true" "{\"instances\": 2}"
	eventually 30 runs dev/web 2
	PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=tests/lib python3 - <<-END
		from mesos import Framework, Master
		framework = Framework(Master("$M1:5050"), "old")
		framework.run("task")
		framework.end()
	END
	zookeeper "z.set(\"/app\", b\"after\")"
	push after:1
	for url in $M1:{5050/state,8123/v1/hosts/leader.mesos,8181/exhibitor/v1/cluster/list,1050/v2/component} \
		192.168.65.111:{5051/state,5051/containers,62080/v1/vips,61091/metrics}; do
		expect 200 GET "http://$url"
	done
	"$RELEASED" kv put --state-dir "$WORK/state/a1" --masters $M1 a after
'

test_case 'the released dcos passes Admin Router with a token' '
	export DCOS_URL=http://$M1
	DCOS_ACS_TOKEN=wrong not released_dcos marathon app list
	expect 200 POST /acs/api/v1/auth/login "{\"uid\": \"admin\", \"password\": \"secret-admin\"}"
	DCOS_ACS_TOKEN=$(jq -r .token "$WORK/body")
	export DCOS_ACS_TOKEN
	released_dcos marathon app list | grep /dev/web
	released_dcos task exec disk cat data/starts </dev/null | grep started
	released_dcos security secrets get dev/database | grep pässword
	released_dcos marathon app remove --force disk
'
