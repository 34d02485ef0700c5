#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Habits of other people's programs, played by BusyBox. tests/applications has the real programs.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1
AGENT=192.168.65.111 EDGE=192.168.65.60

has_lines() { [ "$(inside app cat "$1" | wc -l)" -ge "$2" ]; } # FILE COUNT

# As AppArmor does on Ubuntu 24.04, strace grants the namespace and refuses the mount.
users_verdict() { { "$@" dcos-node doctor --state-dir "$WORK/none" --json || true; } | jq -er '.[] | select(.check == "users").detail'; }

test_doctor_tries_a_user_namespace_as_buildah_does() {
	users_verdict | grep 'are available'
	users_verdict strace -f -o /dev/null -e trace=mount -e inject=mount:error=EACCES | grep 'builds fail on this node'
}

test_a_cluster_starts() {
	start_cluster --agents 1 --public-agents 1
	push_box
}

# `sleep` reaps nothing, so each process that it has inherited stays its child.
test_a_check_that_times_out_leaves_nothing_to_the_service() {
	project slow <<'END'
services:
  app:
    image: $BOX
    healthcheck:
      test: |
        test -e /tmp/seen || { busybox ps >/tmp/ps; busybox mv /tmp/ps /tmp/seen; sleep 7654 & exit 124; }
        test ! -e /tmp/slow || { echo >>/tmp/slow; busybox setsid sleep 7654 | sleep 7654; }
      interval: 1s
      timeout: 1s
      retries: 100
END
	up
	inside app cat /tmp/seen | tee "$WORK/seen" | grep dcos-check
	not grep dcos-node "$WORK/seen"
	inside app busybox touch /tmp/slow
	eventually 10 has_lines /tmp/slow 3
	eventually 10 inside app sh -c 'busybox rm -f /tmp/slow; ! busybox ps | busybox grep "sleep 765[4]$"'
	inside app cat /proc/1/task/1/children | not grep .
	dcos compose down -t 0
}

# Starts a shell with children, of which one has left its session. Sets $client.
enter_with_children() {
	env --default-signal dcos compose exec -T app sh -c 'busybox setsid sleep 7655 | sleep 7655' &
	client=$!
	eventually 10 sh -c '[ "$(pgrep -cfx "sleep 7655")" = 2 ]'
}

service_has_inherited_nothing() {
	eventually 10 not pgrep -fx 'sleep 7655|dcos-exec *'
	inside app cat /proc/1/task/1/children | not grep .
}

test_a_command_leaves_nothing_to_the_service_however_it_ends() {
	local client
	project entered <<<'services: {app: {image: $BOX}}'
	up
	inside app sh -c 'sleep 7655 & busybox setsid sleep 7655 &'
	service_has_inherited_nothing

	enter_with_children
	kill -INT $client
	not wait $client
	service_has_inherited_nothing

	enter_with_children
	kill -KILL "$(ps -o ppid= -p "$(pgrep -x dcos-exec)" | tr -d ' ')" # the command's supervisor
	not wait $client
	service_has_inherited_nothing
	dcos compose down -t 0
}

test_up_prints_the_command_that_applies_an_edit() {
	project flows <<'END'
services:
  app:
    image: $BOX
    init: true
    command: sh -c 'cd /data; test -e "my settings" || echo open >"my settings"; cat my* >/tmp/used; exec sleep 100000'
    healthcheck: {test: test -s /tmp/used}
    volumes: [./data:/data]
END
	up
	mkdir -p data
	echo closed >'data/my settings'
	up
	said '^Warning: app has changed /data/my settings' | cut -d'`' -f2 >"$WORK/remedy"
	bash -e "$WORK/remedy"
	eventually 10 inside app busybox grep -x closed /tmp/used
	dcos compose down -t 0
}

plain() { curl -sS -m 10 -i --path-as-is --resolve "crm.test:80:$EDGE" "http://crm.test$1" | grep -E "$2"; } # PATH ANSWER

test_only_challenges_reach_the_plain_port_of_a_proxy_even_before_it_is_healthy() {
	dcos package install --yes --wait marathon-lb
	project crm <<'END'
services:
  app:
    image: $BOX
    init: true
    command: sh -c 'httpd -p 443 -h /tmp; exec httpd -f -p 8000 -h /plain'
    healthcheck: {test: test -e /tmp/certificate, interval: 1s, retries: 200}
    ports: ["80:8000", "443:443"]
    volumes: ["./plain:/plain:ro"]
    x-dcos: {domain: crm.test, edge: {TLS_PASSTHROUGH: true}}
END
	install -D /dev/stdin plain/.well-known/acme-challenge/token <<<proof
	up &
	eventually 20 plain /.well-known/acme-challenge/token '^proof$'
	eventually 10 inside app busybox touch /tmp/certificate
	wait $!
	plain /.well-known/acme-challenge/token '^proof$'
	plain /admin '^Location: https://crm.test/admin'
	plain /.well-known/acme-challenge/../../admin '^HTTP/1.1 400'
	dcos domain list | grep "crm.test .*the service's own"
	dcos compose down -t 0
}

# Its second and third start fail, as while a database recovers.
test_a_service_without_restart_is_retried_after_a_reboot() {
	project site <<'END'
services:
  app:
    image: $BOX
    init: true
    command: sh -c 'echo >>/data/starts; case $$(busybox wc -l </data/starts) in 2 | 3 | 5) exit 124 ;; esac; exec sleep 100000'
    healthcheck: {test: test -s /data/starts}
    volumes: [data:/data]
volumes: {data: }
END
	up
	node_down $AGENT
	node_up $AGENT
	eventually 30 has_lines /data/starts 4
}

has_ended() { dcos marathon app show /site/app | jq -e '.ended.exitCode == 124'; }

test_a_start_by_the_user_is_not_retried() {
	dcos compose -p site stop
	dcos marathon app start /site/app
	eventually 10 has_ended
}

test_a_restore_waits_for_a_database_that_listens_late() {
	project late <<'END'
services:
  app: {image: $BOX, init: true, command: sh -c 'sleep 8; exec httpd -f -h /etc', expose: [80], volumes: [data:/data]}
volumes: {data: }
END
	up
	eventually 10 sh -c 'curl -fsS http://192.168.65.90/mesos/tasks | grep -q open-port'
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --now
	dcos backup restore --yes /late
	inside app wget -qO- http://127.0.0.1/hosts
}

run_tests
