#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# For tests/vm/run: the host's AppArmor profiles stay out of containers, which lose no right.
[ "$(uname -n)" = vm ] || exec echo 'skip apparmor: it loads profiles, so it runs only in tests/vm/run'
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
exec </dev/null
e2e_cluster=1

test_the_host_confines_a_program() {
	install -D /bin/busybox /opt/confined/cat
	mountpoint /sys/kernel/security || mount -t securityfs securityfs /sys/kernel/security
	apparmor_parser --skip-cache <<<'profile confined /opt/confined/cat { /opt/confined/cat mr, signal, file /dev/null rw, }'
	not /opt/confined/cat /etc/passwd
}

test_commands_checks_and_sessions_at_that_path_are_free() {
	builder_image "$WORK/images"
	start_cluster --agents 1 --public-agents 0 --role-flag "agent.image-dir=$WORK/images"
	install -D /bin/busybox "$WORK/box/opt/confined/cat"
	push_box
	project app <<END
services:
  app:
    image: $BOX
    init: true
    security_opt: [no-new-privileges]
    command: sh -c '/opt/confined/cat /etc/hosts && sleep 100000'
    healthcheck: {test: [CMD, /opt/confined/cat, /etc/hosts], interval: 2s}
  mighty: {image: $BOX, init: true, privileged: true}
END
	up
	inside app /opt/confined/cat /proc/self/attr/current | grep -x 'dcos-container (enforce)'
}

test_a_privileged_container_still_mounts() {
	cd "$WORK/app"
	inside mighty busybox unshare -Urmn sh -ec 'busybox mount -t tmpfs none /tmp; busybox mount -o remount,ro /tmp; busybox ip link set lo up'
}

test_a_build_runs_that_program() {
	project built <<<'services: {app: {build: .}}'
	printf 'FROM %s\nRUN /opt/confined/cat /proc/self/attr/current\n' "$BOX" >Dockerfile
	dcos compose build --builder cluster
	build_has_said 'dcos-container (enforce)'
}

test_the_profile_has_denied_nothing() {
	dmesg | not grep 'DENIED.* profile="dcos-container'
}

run_tests
