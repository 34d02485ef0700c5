#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Real faults become problems, and reach webhooks, Alertmanager and a mail server once.
. tests/lib/e2e.sh

here=192.168.65.1 got=$WORK/got
mkdir -p "$got" /var/lib/dcos/pki/tls/certs
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receivers \
	-addext "subjectAltName=IP:$here" -keyout "$got/key.pem" -out "$got/cert.pem" 2>/dev/null
echo "$here receivers.example" >>/etc/hosts
e2e_cluster=1
start_cluster --masters 3 --agents 1 --public-agents 0 >/dev/null
/usr/bin/python3 tests/lib/alert_receivers.py $here "$got" 2>"$WORK/receivers.log" &
receivers=$!
prometheus-alertmanager --config.file=<(echo '{route: {receiver: n}, receivers: [{name: n}]}') \
	--storage.path="$WORK/alertmanager" --cluster.listen-address= \
	--web.listen-address=$here:9093 2>"$WORK/alertmanager.log" &
alertmanager=$!

listed() { dcos status --json | jq -e "any($1)"; }
told() { # HOOK OBJECT STATES
	[ "$(jq -r ".alerts[] | select(.object == \"$2\") | .status" "$got/$1" | xargs)" = "$3" ]
}
managed() { curl -sSf $here:9093/api/v2/alerts | jq -e "map(.labels.object) | $1"; }

test_a_mail_server_must_prove_who_it_is() {
	eventually 10 curl -sSf $here:8900/up
	dcos alert add "smtp://ops@example.com:a%2Fb@$here:8587" --to ann@example.com --to bo@example.com
	not dcos alert test email 2>"$WORK/said"
	grep certificate "$WORK/said"
	cp "$got/cert.pem" /var/lib/dcos/pki/tls/certs/own.0
	dcos alert test email
	grep "ann@example.com.*bo@example.com.* test" "$got/mail"
}

test_a_test_finds_a_mistyped_address() {
	dcos alert add "smtp://ops@example.com:a%2Fb@$here:8587" --name typo --to ann@example.com,gone@example.com
	not dcos alert test typo 2>"$WORK/said"
	grep "550 no such mailbox" "$WORK/said"
	dcos alert remove typo
	not dcos alert add --test "http://$here:8900/mistyped" --name typo --format heartbeat
	not dcos alert test typo 2>"$WORK/said"
	grep "no check" "$WORK/said"
	dcos alert remove typo
}

test_an_address_stays_secret() {
	echo "https://receivers.example:8943/hush" | dcos alert add --name misnamed
	not dcos alert test misnamed 2>"$WORK/said"
	grep certificate "$WORK/said"
	dcos alert list --json >>"$WORK/said"
	not grep -r /hush "$WORK/said" "$WORK/state/m1"
	dcos alert remove misnamed
}

test_receivers_take_a_test() {
	dcos alert add "https://me:pw@$here:8943/all" --header Api-Key=sesame
	not dcos alert add "http://$here:8900/same-name"
	dcos alert add "http://$here:8900/shop" --name shop --group /shop
	dcos alert add "http://$here:8900/beat" --format heartbeat
	dcos alert add "http://$here:9093/api/v2/alerts"
	eventually 5 test -s "$got/beat"
	eventually 10 dcos alert test
	grep "Api-Key: sesame" "$got/all.headers"
	grep "Authorization: Basic bWU6cHc=" "$got/all.headers"
	# The disk of this machine may be filling.
	dcos status || dcos status --json | jq -e 'map(select(.severity != "notice").code) == ["disk-filling"]'
}

test_faults_are_listed_and_sent() {
	touch "$got/shop.down"
	dcos marathon app add <<<'{"id": "/early", "cmd": "true", "instances": 0}'
	dcos alert silence /quiet 2>&1 | grep "Warning: no app"
	jq -n '{id: "/shop/web", cmd: "exit 3"}, {id: "/quiet/web", cmd: "exit 3"},
		{id: "/huge", cmd: "true", cpus: 999}' | jq -s 'map({cpus: 0.1, mem: 32} + .)' >"$WORK/apps"
	expect 200 PUT "/service/marathon/v2/apps?partialUpdate=false" "@$WORK/apps"
	jq -n '{id: "nightly", schedules: [{id: "s", cron: "0 0 29 2 *"}],
		run: {cmd: "exit 4", cpus: 0.1, mem: 32, disk: 0}}' | dcos job add /dev/stdin
	dcos job run nightly
	eventually 30 told all /shop/web firing
	eventually 30 told all /huge firing
	eventually 30 told all nightly firing
	eventually 10 listed '.object == "/quiet/web" and (.cause | test("status 3"))'
	listed '.code == "job-failed" and (.cause | test("status 4"))'
	not dcos status
	listed '.object == "/shop/web" and .severity == "critical"'
	dcos node doctor --json >"$WORK/said" || true # the disk of this machine may be full
	jq -e 'map(select(.node == "/shop/web") | .verdict) | unique == ["warning"]' "$WORK/said"
	eventually 10 managed 'index("/shop/web")'
	eventually 10 grep "status 3" "$got/mail"
	expect 200 GET /dcos/v1/metrics
	grep -F 'dcos_problem{code="app-unplaced",object="/huge"' "$WORK/body"
	grep -F 'dcos_job_runs_failed{job_id="nightly"} 1' "$WORK/body"
}

test_the_next_leader_goes_on_where_this_one_stopped() {
	expect 200 DELETE /service/marathon/v2/leader
	rm "$got/shop.down"
	eventually 10 told shop /shop/web firing
	eventually 10 dcos marathon app update --force /shop/web cmd="exec sleep 100000"
	eventually 40 told all /shop/web "firing resolved"
	eventually 10 managed 'index("/shop/web") | not'
	# Without its deployment /huge counts as down, which is news; nothing else about it is.
	jq -se '[.[].alerts[] | select(.object == "/huge") | .code] | . == (unique | reverse)' "$got/all"
	told all /quiet/web ""
	told shop /huge ""
	dcos marathon deployment history early | grep -w "done"
	dcos marathon deployment history /shop/web | grep "failed.*status 3"
}

test_machines_that_are_down_are_listed() {
	dcos node deactivate 192.168.65.111
	dcos-node down --state-dir "$WORK/state" --node a1
	dcos-node down --state-dir "$WORK/state" --node m3
	eventually 20 listed '.code == "majority-at-risk" and (.planned | not)'
	eventually 20 listed '.kind == "node" and .planned'
}

run_tests
kill $receivers $alertmanager
wait
