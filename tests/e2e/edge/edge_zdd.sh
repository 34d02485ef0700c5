#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# needs: a clone of github.com/mesosphere/marathon-lb in $MARATHON_LB, and fetches Python modules from Debian
# Marathon-LB's own zdd.py deploys blue and green behind the edge, splits, completes and undoes; no request is lost.
needs_static=1
. tests/lib/bench.sh
if [ -z "${E2E_INSIDE:-}" ]; then
	[ -f "${MARATHON_LB:-}/zdd.py" ] || { echo "skip edge_zdd: MARATHON_LB names no clone of marathon-lb"; exit 0; }
	peer zdd python3-{jwt,pycurl,requests,six,urllib3,idna,chardet,charset-normalizer,certifi} ||
		{ echo "skip edge_zdd: Debian does not give the modules now"; exit 0; }
fi
. tests/lib/e2e.sh
export PUBLIC=192.168.65.60

define() {                                   # VERSION: three instances that answer with it
	jq -n --arg cmd "echo $1 >index.html && exec busybox httpd -f -p 8000" '{id: "shop", instances: 3, cpus: 0.1, mem: 32, cmd: $cmd,
		networks: [{mode: "container/bridge"}],
		container: {type: "MESOS", portMappings: [{containerPort: 8000, hostPort: 0, servicePort: 10000}]},
		healthChecks: [{protocol: "HTTP", path: "/", intervalSeconds: 1, timeoutSeconds: 5}],
		labels: {HAPROXY_GROUP: "external", HAPROXY_DEPLOYMENT_GROUP: "shop", HAPROXY_DEPLOYMENT_ALT_PORT: "10001"}}' >"$WORK/shop.json"
}
zdd() {                                      # FLAG...
	PYTHONPATH=$PEERS/zdd/usr/lib/python3/dist-packages timeout 90 /usr/bin/python3 -B "$MARATHON_LB/zdd.py" --json "$WORK/shop.json" \
		--marathon http://192.168.65.90:8080 --marathon-lb "http://$PUBLIC:9090" --force --step-delay 1 --syslog-socket /dev/null \
		--log-level INFO "$@" >"$WORK/zdd.log" 2>&1 || { tail -30 "$WORK/zdd.log"; return 1; }
}
served() { [ "$(curl -sS -m 10 "http://$PUBLIC:10000/?[1-6]" | sort | paste -sd '')" = "$1" ]; }
apps() { [ "$(dcos marathon app list --json | jq -r 'map(select(.id | startswith("/shop")) | "\(.id) \(.instances)") | sort | join(" ")')" = "$1" ]; }
lossless() {                                 # FLAG...: zdd, while a client asks all the time
	rm -f "$WORK/done"
	while [ ! -e "$WORK/done" ]; do curl -sS -m 10 --rate 50/s "http://$PUBLIC:10000/?[1-10]" || true; done >"$WORK/answers" 2>&1 &
	zdd "$@" || { touch "$WORK/done"; return 1; }
	eventually 30 settled
	touch "$WORK/done"
	wait $!
	not grep -vx "[0-9]" "$WORK/answers"
}
settled() { [ "$(dcos marathon deployment list --json | jq length)" = 0 ]; }

test_case 'the first deployment is blue' '
	start_cluster --agents 1 --public-agents 1
	echo "{\"marathon-lb\": {\"cpus\": 0.5}}" >"$WORK/options.json"
	dcos package install --yes --wait --options "$WORK/options.json" marathon-lb
	define 1
	zdd
	eventually 60 served 111111
	eventually 30 settled
	apps "/shop-blue 3"
'
e2e_cluster=1

test_case 'green replaces blue, and blue replaces green' '
	define 2
	lossless
	apps "/shop-green 3"
	served 222222
	define 3
	lossless --initial-instances 3
	apps "/shop-blue 3"
	served 333333
'

# While a split is at rest no task drains, so zdd.py sits out --max-wait, as it does with Marathon-LB.
test_case 'a split deployment is undone' '
	define 4
	lossless --max-wait 5 --new-instances 1
	apps "/shop-blue 2 /shop-green 1"
	served 333344
	lossless --max-wait 5 --complete-prev
	apps "/shop-blue 3"
	served 333333
'

test_case 'a split deployment is completed' '
	lossless --max-wait 5 --new-instances 1
	served 333344
	lossless --max-wait 5 --complete-cur
	apps "/shop-green 3"
	served 444444
'
