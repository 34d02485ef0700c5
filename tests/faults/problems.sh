#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Real faults cause their problems, which end with them. The rules' own waiting makes this slow.
. tests/lib/e2e.sh
. tests/lib/problems.sh

a1=192.168.65.111 got=$WORK/got
mkdir -p "$got"
e2e_cluster=1
start_cluster --agents 3 --public-agents 0 --role-flag registry.tidy-every=5secs \
	--role-flag log.forward=http://192.168.65.1:8900/logs >/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py 192.168.65.1 "$got" 2>/dev/null &
receivers=$!

checked_by() { echo "[{protocol: \"COMMAND\", command: {value: \"$1\"}, intervalSeconds: 5, timeoutSeconds: 4, maxConsecutiveFailures: 0}]"; }
push() {
	mkdir -p "$WORK/$1"
	echo "$1" >"$WORK/$1/file"
	dcos-node image build --store-dir "$WORK/store" -t "192.168.65.90:5000/$1" "$WORK/$1"
	dcos-node image push --store-dir "$WORK/store" "192.168.65.90:5000/$1"
}
copies() { printf '%s\n' "$WORK"/state/*/registry/blobs/*; }

test_all_is_well_at_first() {
	app "{id: \"/down\", cmd: \"until [ -e $WORK/broken ]; do sleep 1; done; exit 3\", maxLaunchDelaySeconds: 10}"
	app "{id: \"/half\", instances: 2, constraints: [[\"hostname\", \"UNIQUE\"], [\"hostname\", \"LIKE\", \".*11[12]\"]],
		healthChecks: $(checked_by "test ! -e $WORK/sick.\$HOST")}"
	app "{id: \"/leak\", cmd: \"until rm $WORK/leak 2>/dev/null; do sleep 1; done; exec tail /dev/zero\"}"
	push shop/app
	dcos alert add http://192.168.65.1:8900/pager
	dcos alert add http://192.168.65.1:8900/other --name other
	eventually 30 eval 'problems && dcos marathon deployment history --json | jq -e "length == 3"'
	dcos status
}

test_faults_begin() {
	app "{id: \"/shop/web\", healthChecks: $(checked_by "test -z \$BAD"), labels: {DCOS_COMPOSE_PROJECT: \"shop\", DCOS_COMPOSE_SERVICE: \"web\"}}"
	app "{id: \"/stuck\", healthChecks: $(checked_by "test -z \$BAD")}"
	app '{id: "/crash"}'
	app '{id: "/relapse", cmd: "sleep 70; exit 1"}'
	eventually 30 eval 'problems && dcos marathon deployment history --json | jq -e "length == 7"'
	dcos marathon app update /stuck env='{"BAD": "1"}'
	dcos marathon app update /shop/web env='{"BAD": "1"}'
	dcos marathon app update /crash cmd='exit 4' backoffSeconds=10
	jq -n '{id: "huge", run: {cmd: "true", cpus: 999, mem: 32, disk: 0},
		schedules: [{id: "s", cron: "* * * * *", concurrencyPolicy: "FORBID"}]}' | dcos job add /dev/stdin
	touch "$WORK"/{broken,leak,"sick.$a1"} "$got"/{logs,other}.down
	copies | xargs rm
	signal STOP '.node == "a3" and .role == "dns"'
}

test_each_is_listed() {
	eventually 10 listed app-down /down
	eventually 10 listed app-crashing /crash
	eventually 20 listed app-degraded /half
	eventually 30 listed component-down ''
	eventually 30 listed logs-not-forwarded $a1
	eventually 30 listed receiver-failing other
	eventually 30 listed job-missed huge
	eventually 30 listed image-lost shop/app
	listed app-out-of-memory /leak
	eventually 10 grep image-lost "$got/pager"
	not dcos status >"$WORK/status"
}

test_each_ends_with_its_fault() {
	signal CONT '.node == "a3" and .role == "dns"'
	rm "$WORK"/{broken,"sick.$a1"} "$got"/{logs,other}.down
	push shop/app
	dcos marathon app update /leak mem=64
	dcos marathon app update --force /crash cmd='exec sleep 9998'
	dcos job remove --stop-current-job-runs huge
	for code in app-{down,degraded,out-of-memory} component-down logs-not-forwarded receiver-failing job-missed image-lost; do
		eventually 20 ended "$code"
	done
}

test_an_image_whose_copy_no_node_takes() {
	local kept
	kept=$(copies | sed -n 1p)
	for blobs in "$WORK"/state/*/registry/blobs; do
		[ "$blobs" = "$(dirname "$kept")" ] || echo "$blobs"
	done >"$WORK/covered"
	xargs -n1 mount -t tmpfs -o ro none <"$WORK/covered"
	eventually 40 listed image-few-copies shop/app
	xargs umount <"$WORK/covered"
	eventually 20 ended image-few-copies
}

test_slow_faults() {
	eventually 40 listed app-crashing /relapse
	dcos marathon app update --force /relapse cmd='exec sleep 9999'
	eventually 20 ended app-crashing
	eventually 120 listed deployment-stuck /stuck
	dcos marathon app update --force /stuck env='{}'
	eventually 10 listed deployment-stuck /shop/web
	eval "$({ dcos status --json || true; } | grep -o '"dcos compose -p shop cancel"' | xargs)"
	eventually 20 ended deployment-stuck
}

run_tests
kill $receivers
wait
