#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A site that answers 500 while a service behind it starts, which has no healthcheck.
# deep: a broken version gets two minutes to start
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
exec </dev/null
export DCOS_SAFEGUARDS=on

e2e_cluster=1
start_edge_cluster >/dev/null 2>&1

test_a_slow_backend_is_not_rolled_back() {
	site front
	script page 'printf "Status: $(busybox timeout 2 wget -qO- http://api/status || echo 500) Said\r\n\r\n"'
	cat >compose.override.yaml <<'END'
services:
  api: {image: $BOX, stop_signal: SIGKILL, command: "sh -c 'httpd -h /tmp; sleep $SLOW; echo $API >/tmp/status; sleep 100000'"}
END
	SLOW=0 API=200 up
	SLOW=45 API=201 up
	said 'answers 500.*a service without a healthcheck may still be starting'
	not said Warning
	answers front /cgi-bin/page 201
}

test_a_rollback_waits_for_a_slow_backend() {
	cd "$WORK/front"
	SLOW=0 API=200 up
	dcos compose rollback
	answers front /cgi-bin/page 201
}

test_a_broken_backend_is_rolled_back() {
	cd "$WORK/front"
	SLOW=0 API=200 up
	SLOW=0 API=500 refused 'rolled back: the change has broken' up --wait-timeout 300s
	eventually 10 answers front /cgi-bin/page 200
}

run_tests
