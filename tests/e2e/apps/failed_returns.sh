#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A way back that does not work is no success: a restore that leaves the site failing, and an undo that may not end.
# A slow start is no such failure.
# deep: its restores wait for their services for minutes
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
. tests/lib/volumes.sh
exec </dev/null
export DCOS_SAFEGUARDS=on

e2e_cluster=1
start_edge_cluster >/dev/null 2>&1

test_a_restore_that_leaves_the_site_failing_exits_with_1() {
	site blog /state
	script page 'printf "Status: $(cat /state/status || echo 200) Said\r\n\r\n"'
	up
	inside web sh -c 'echo 500 >/state/status'
	eventually 30 dcos backup create
	inside web sh -c 'echo 200 >/state/status'
	refused 'web does not work after the restore' dcos backup restore --yes /blog
	inside web sh -c 'echo 200 >/state/status'
	eventually 30 dcos backup create
	dcos backup restore --yes /blog
}

test_a_restore_fails_by_a_late_crash_and_not_by_an_earlier_one() {
	was_killed() { dcos marathon app show /late/web | jq -e '.lastTaskFailure.message | test("(?i)memory")'; }
	project late <<END
services:
  web:
    image: $BOX
    command: sh -c 'test -e /state/bad && sleep 4 && exit 1; until busybox rm /state/grow 2>&-; do sleep 0.3; done; exec busybox tail /dev/zero'
    stop_signal: SIGKILL
    restart: always
    mem_limit: 32m
    volumes: ['state:/state']
volumes: {state: }
END
	up
	eventually 30 dcos backup create
	inside web sh -c ': >/state/grow' || : # the session may end with its container
	eventually 30 was_killed
	env -u DCOS_STEADY dcos backup restore --yes /late
	inside web sh -c ': >/state/bad'
	eventually 30 dcos backup create
	refused 'web does not work after the restore' env -u DCOS_STEADY dcos backup restore --yes /late
	dcos compose down -v
}

test_a_release_of_another_service_makes_no_failing_site_good() {
	project partly <<<"services: {db: {image: '$BOX', stop_signal: SIGKILL, environment: [V]}, web: {image: '$BOX',
		command: httpd -f -h /site, stop_signal: SIGKILL, expose: [80], volumes: ['./site:/site:ro', /state], x-dcos: partly.test}}"
	script index.cgi 'printf "Status: $(cat /state/status || echo 500) Said\r\n\r\n"'
	V=1 refused 'web fails after this release' up --wait-timeout 300s
	V=2 up db &
	eventually 20 progress_is 'checking web: partly.test/ answers 500'
	inside web sh -c 'echo 200 >/state/status'
	wait $!
	dcos compose down -v
}

test_a_trial_waits_for_a_slow_program_behind_the_projects_own_proxy() {
	site proxied
	script page 'printf "Status: $(wget -qO- http://app/status || echo 502) Said\r\n\r\n"'
	cat >compose.override.yaml <<'END'
services:
  app: {image: $BOX, stop_signal: SIGKILL, volumes: [/data], command: "sh -c 'sleep $SLOW; echo 200 >/tmp/status; exec httpd -f -h /tmp'"}
END
	SLOW=0 up
	SLOW=25 dcos compose up -d --try-only 2>&1 | grep 'Trial passed'
	SLOW=0 dcos compose down -v
}

# As after the loss of its volume, the service does not serve before the restore.
test_a_restore_waits_for_a_slow_service_and_fails_if_it_stays_away() {
	stop_serving() { inside db busybox rm /tmp/up && eventually 20 not dcos compose probe; }
	project slow <<END
services:
  db:
    image: $BOX
    command: sh -c 'busybox rm -f /tmp/up; sleep \$\$(cat /state/seconds || echo 0) && busybox touch /tmp/up && exec sleep 100000'
    stop_signal: SIGKILL
    healthcheck: {test: 'test -e /tmp/up', interval: 1s, start_period: 5m}
    volumes: ['state:/state']
volumes: {state: }
END
	up
	inside db sh -c 'echo 75 >/state/seconds'
	eventually 30 dcos backup create
	stop_serving
	dcos backup restore --yes /slow/state
	inside db test -e /tmp/up
	stop_serving
	dcos node deactivate 192.168.65.111
	refused 'db does not work after the restore: its container is not ready' dcos backup restore --yes /slow/state
	dcos node reactivate 192.168.65.111
	dcos compose down -v
}

test_a_repository_is_no_way_back_until_somebody_has_its_passphrase() {
	dcos backup schedule --restic "$WORK/repository"
	{ dcos status || true; } | tee "$WORK/said"
	eval "$(said 'dcos backup recovery-file' | cut -d'`' -f2)"
	eventually 10 not has_problem backup-passphrase
}

# Only an administrator may mount a path of the server, so the colleague could remove the service, but not add it again.
test_an_undo_stops_nothing_that_its_user_may_not_start_again() {
	local task
	mkdir "$WORK/shared"
	project notes <<END
services:
  web: {image: '$BOX', stop_signal: SIGKILL, environment: [WORD], volumes: ['data:/data', '$WORK/shared:/shared:ro']}
volumes: {data: }
END
	dcos volume create /notes/project.node.host-path --node 192.168.65.111
	WORD=one up
	WORD=two up
	task=$(dcos marathon task list /notes/web --quiet)
	dcos security enable permissive
	dcos security org users create --password secret-colleague colleague
	dcos security org users grant colleague /notes full
	dcos auth login --username colleague --password secret-colleague
	refused 'mounts a path of the server' dcos compose -p notes rollback --with-data --yes
	[ "$(dcos marathon task list /notes/web --quiet)" = "$task" ]
}

run_tests
