#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Which releases a plain rollback passes over, and which published ports are probed.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/probed_site.sh
exec </dev/null
export DCOS_SAFEGUARDS=on

e2e_cluster=1
start_edge_cluster >/dev/null 2>&1

marks_are() { dcos compose releases --json | jq -e "map(.crashed // false) == $1"; }
runs() { inside web env | grep -x "WORD=$1"; }
crash() { inside web sh -c ': >/tmp/crash' || :; } # the session may end with its container

# NAME RESTART. The service web ends at once when it has the file /tmp/crash, which its container keeps.
fragile() {
	project "$1" <<END
services:
  db: {image: '$BOX', stop_signal: SIGKILL}
  web:
    image: $BOX
    restart: "$2"
    stop_signal: SIGKILL
    environment: [WORD]
    depends_on: [db]
    command: sh -c 'until test -e /tmp/crash; do sleep 0.2; done; exit 7'
END
	WORD=good up
	WORD=bad up
}

test_a_crash_loop_is_remembered_through_down() {
	fragile loop always
	crash
	eventually 20 marks_are '[false, true]'
	dcos compose down
	WORD=next up
	dcos compose rollback
	runs good
}

test_a_version_that_has_died_for_good_is_no_target() {
	fragile dead no
	crash
	eventually 10 marks_are '[false, true]'
	dcos compose stop
	WORD=next up
	dcos compose rollback
	runs good
}

test_crashes_without_the_database_say_nothing_against_a_release() {
	has_ended() { dcos marathon app show /needy/web | jq -e .lastTaskFailure; }
	fragile needy no
	dcos compose stop db
	crash
	eventually 10 has_ended
	sleep 3 # the leader looks every two seconds
	dcos compose start db
	WORD=next up
	marks_are '[false, false, false]'
}

test_a_forced_release_is_a_target_only_once_it_has_answered_well() {
	site forced
	WORD=mended STATUS=500 up --force
	eventually 10 marks_are '[false, true]'
	set_status forced 200
	eventually 10 marks_are '[false, false]'
	WORD=bad STATUS=500 up --force
	WORD=next up
	marks_are '[false, false, true, false]'
}

test_a_published_web_port_is_probed() {
	project port <<END
services:
  web: {image: '$BOX', stop_signal: SIGKILL, command: httpd -f -h /site, ports: ['8000:80'], environment: [STATUS], volumes: ['./site:/site:ro']}
END
	script index.cgi 'printf "Status: $STATUS Said\r\n\r\n"'
	STATUS=200 up
	dcos compose probe | grep 'web  *working  *localhost:80/ answers 200'
	STATUS=500 refused 'GET / answered 500' up
	said 'rolled back'
	eventually 10 curl -fsS -m 5 http://192.168.65.60:8000/
	STATUS=403 up
	not said Warning
}

test_other_ports_get_no_request_unless_the_file_asks_for_it() {
	project other <<END
services:
  db: {image: '$BOX', stop_signal: SIGKILL, command: httpd -vv -f -p 3307, ports: ['3307:3307']}
  mute: {image: '$BOX', stop_signal: SIGKILL, command: busybox nc -ll -p 8888 -e /bin/busybox true, ports: ['8888:8888']}
END
	up
	dcos compose probe | grep 'No service is probed'
	dcos compose logs db | not grep url:
	echo 'services: {db: {x-dcos: {probe: {path: /bin/env}}}}' >compose.override.yaml
	up
	not said Warning
	dcos compose probe | grep 'db  *working  *localhost:3307/bin/env answers 200'
	eventually 10 eval 'dcos compose logs db | grep url:'
}

run_tests
