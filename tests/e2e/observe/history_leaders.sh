#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it waits for a new minute and for an election; project_history.sh has the short way
# A bad release and a growing volume are found after a rollback and a change of leader.
# Also what scripts get from `up --json` and `rollback --json`.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --masters 3 --agents 1 --public-agents 1 >/dev/null
push_box >/dev/null 2>&1

visit() { curl -sS -m 60 -o /dev/null -w '%{http_code}\n' -H 'Host: shop.test' http://192.168.65.60/cgi-bin/page | grep -x "$1"; }
history_has() { dcos compose -p shop explain --json | jq -e ".services | $1"; }
cluster() { dcos-node status --json --state-dir "$WORK/state" | jq -er "$1"; }
minute() { echo $((EPOCHSECONDS / 60)); }
is_after() { [ "$(minute)" -gt "$1" ]; }
reports() { # STATUS FILTER ARGUMENT...
	local status=0
	dcos compose "${@:3}" --json >"$WORK/report" || status=$?
	cat "$WORK/report"
	[ "$status" = "$1" ]
	jq -se "length == 1 and (.[0] | $2)" "$WORK/report"
}

test_up_prints_one_object_however_it_ends() {
	project shop <<'END'
services:
  db: {image: $BOX, init: true, volumes: [/data]}
  web:
    image: $BOX
    init: true
    command: ${PROGRAM:-httpd} -f -h /www
    environment: {STATUS: "${STATUS:-200}"}
    configs: [{source: page, target: /www/cgi-bin/page, mode: 0555}]
    expose: [80]
    x-dcos: {domain: shop.test}
configs:
  page:
    content: |
      #!/bin/sh
      busybox printf 'Status: %s Shop\r\n\r\n' $$STATUS
END
	dcos package install --yes --wait marathon-lb
	reports 0 '.project == "/shop" and .release.number == 1 and .release.state == "succeeded"' up
	inside db busybox dd if=/dev/urandom of=/data/file bs=1M count=8 conv=fsync
	reports 0 '.changes == [] and .release.number == 1' up
	STATUS=500 reports 0 '.release == null and .changes == [{service: "web", change: "update", keys: ["environment.STATUS"]}]' up --dry-run
	PROGRAM=wrong reports 1 '.release.state == "rolled-back" and (.error | test("wrong"))' up
	reports 1 '.release == null and (.error | test("not the number"))' rollback yesterday
}

test_a_bad_release_is_rolled_back() {
	cd "$WORK/shop"
	STATUS=500 up
	eventually 20 visit 500
	eventually 20 history_has '.["/shop/web"].total.errors > 0'
	eventually 20 is_after "$(minute)"
	reports 0 '.release | .number == 4 and .restores == 1' rollback
	eventually 20 visit 200
	eventually 30 history_has '.["/shop/db"].total.volumeBytes >= 8388608'
}

test_the_next_leader_has_the_same_history() {
	cd "$WORK/shop"
	old=$(cluster .leader)
	errors=$(history_has '.["/shop/web"].total.errors')
	dcos-node down --node "$(cluster ".masters[] | select(.ip == \"$old\").node")" --state-dir "$WORK/state"
	eventually 20 cluster ".leader != \"\" and .leader != \"$old\""
	eventually 20 history_has ".[\"/shop/web\"].total | .errors >= $errors and .volumeBytes == null"
	dcos compose releases --traffic | tee "$WORK/said"
	said '^(change to )?3 +20.*Z +web +[1-9][0-9]* +[1-9][0-9]* +[0-9.]+ m?s'
	not said '^4 +20.*Z +web +[0-9]+ +[1-9]'
	dcos compose explain --since 12h | tee "$WORK/said"
	said 'failing: [0-9]+ of'
	said '^db .* 8(\.[0-9])? MB'
}

run_tests
