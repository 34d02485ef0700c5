#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the probe does to releases, with and without `strict`.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
exec </dev/null

e2e_cluster=1
start_edge_cluster >/dev/null 2>&1

test_a_plain_release_that_breaks_a_page_warns() {
	local remedy
	site plain '' '{text: welcome}'
	dcos compose probe | grep 'web  *working  *plain.test/ answers 200 at /cgi-bin/page'
	WORD=error up
	said 'web answers GET / with 200 at /cgi-bin/page without the expected text, and answered 200 before'
	remedy=$(said 'to undo' | grep -o 'dcos compose [^`]*')
	refused 'failing  plain.test/' dcos compose probe
	eval "$remedy"
	dcos compose probe
}

test_no_visitor_sees_a_broken_strict_release() {
	site blog
	dcos compose strict on
	STATUS=500 up &
	while kill -0 $! 2>/dev/null; do
		answers blog /cgi-bin/page 200
		sleep 0.1
	done
	not wait $!
	said 'rolled back.*GET / answered 500 at /cgi-bin/page'
	STATUS=503 up &
	eventually 10 progress_is 'may be starting'
	dcos compose cancel &
	while kill -0 $! 2>/dev/null; do answers blog /cgi-bin/page 200; done
	wait $!
	wait
	STATUS=401 up
	not said Warning
	eventually 10 answers blog /cgi-bin/page 401
}

test_a_release_is_not_rolled_back_if_the_old_version_fails_too() {
	local task
	site both
	dcos compose strict on
	STATUS=503 up &
	eventually 10 progress_is 'may be starting'
	for task in $(dcos marathon task list /both/web --quiet); do dcos task exec "$task" sh -c 'echo 500 >/tmp/status'; done
	not wait $!
	said 'fails after this release: both.test/ answers 500'
	not said 'rolled back'
}

test_a_site_with_a_volume_stays_open_and_a_rollback_does_not_wait() {
	site shop /uploads
	dcos compose strict on
	STATUS=500 refused 'rolled back' up
	eventually 10 answers shop /cgi-bin/page 200
	STATUS=503 up &
	eventually 10 progress_is 'may be starting'
	eventually 10 answers shop /other 200
	timeout 100 dcos compose rollback
	not wait $!
	eventually 10 answers shop /cgi-bin/page 200
}

# shellcheck disable=SC2016
test_a_rollback_does_not_wait_for_a_version_that_fails_its_check() {
	site sick /data
	echo 'services: {web: {healthcheck: {test: "test $$STATUS = 200", interval: 2s, start_period: 10m}}}' >compose.override.yaml
	up
	STATUS=500 up &
	eventually 10 progress_is 'health check'
	timeout 100 dcos compose rollback
	not wait $!
	not said 'half migrated'
	eventually 10 answers sick /cgi-bin/page 200
}

test_strict_guards_a_program_behind_the_projects_own_proxy() {
	site proxied
	# shellcheck disable=SC2016
	script page 'printf "Status: $(wget -qO- http://app/status || echo 502) Said\r\n\r\n"'
	cat >compose.override.yaml <<'END'
services:
  app: {image: $BOX, stop_signal: SIGKILL, expose: [80], healthcheck: {test: "true"}, command: "sh -c 'echo $APP >/tmp/status; exec httpd -f -h /tmp'"}
END
	APP=200 up
	eventually 10 dcos compose probe
	dcos compose strict on
	APP=500 refused 'rolled back: the change has broken' up
	eventually 10 answers proxied /cgi-bin/page 200
	APP=201 up
	not said Warning
}

test_a_rollback_names_a_young_service_that_nothing_can_ask() {
	local report='worker was stopped soon after its start, and has no port or healthcheck.*half migrated'
	project young <<'END'
services:
  worker: {image: $BOX, stop_signal: SIGKILL, restart: always, command: "sleep 10000$VERSION"}
  checked: {image: $BOX, stop_signal: SIGKILL, restart: always, command: "sleep 10000$CHECKED", healthcheck: {test: "$CHECK", interval: 1s}}
END
	VERSION=1 CHECKED=1 CHECK=true up
	VERSION=1 CHECKED=2 CHECK=true up
	dcos compose rollback 2>&1 | not grep 'half migrated'
	VERSION=2 CHECKED=1 CHECK=true up
	not said 'half migrated'
	dcos compose rollback 2>&1 | grep "$report"
	echo 'services: {worker: {deploy: {update_config: {order: start-first}}}, step: {image: $BOX, command: "sh -c \"sleep 5; false\""},
  checked: {depends_on: {step: {condition: service_completed_successfully}}}}' >compose.override.yaml
	VERSION=3 CHECKED=3 CHECK=true refused 'half migrated' up
}

run_tests
