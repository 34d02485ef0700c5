#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tutorial on a server whose kernel has cgroup v2 alone, for tests/vm/run. An emulated processor is too slow for the observers.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/steps.sh
export COMMAND_SECONDS=2000

test_a_server_boots_with_all_controllers() {
	start_internet
	start_mirror
	rent s1
	on s1 grep -w memory /sys/fs/cgroup/cgroup.controllers
	on s1 tee /etc/profile.d/slow.sh <<<'export DCOS_READY_SECONDS=600'
	echo s1 >"$WORK/terminal"
	site_points_to s1
}

test_it_is_installed() {
	# Emulated, the first login with the default hash takes longer than a client waits.
	on s1 tee admin <<<"admin:$(openssl passwd -6 a-long-password)"
	OWN_SERVICES+=(--superuser /root/admin)
	follow_tutorial Install
	eventually 30 on s1 ip link show dcos-wg
}

test_the_shop_answers_over_https() {
	on s1 tee shop/compose.override.yaml <<-END
		services:
		  db: {healthcheck: &emulated {start_period: 15m, start_interval: 30s, interval: 60s, timeout: 55s}}
		  web: {healthcheck: *emulated}
	END
	follow_tutorial 'Start the shop'
	eventually 30 shop /orders
}

add_python() { # ID PROGRAM [JQ]
	jq -n --arg id "$1" --arg program "$2" '{$id, cpus: 0.1, mem: 64, resourceLimits: {cpus: "unlimited"}, backoffSeconds: 3600,
		args: ["python3", "-uc", $program], container: {docker: {image: "python:3.13-slim"}}}'"${3:-}" | dcos marathon app add
}
has_failed() { dcos marathon app show "$1" | jq -e --arg cause "$2" '.lastTaskFailure.message | test($cause)'; }
no_service_has_died() { on s1 systemctl show -P NRestarts 'dcos-*.service' | not grep '[1-9]'; }

test_mem_also_bounds_swap() {
	fallocate -l 512M "$WORK/swap"
	mkswap -q "$WORK/swap"
	swapon "$WORK/swap"
	on s1 systemctl daemon-reload
	add_python swapper 'import time; data = b"x" * 200_000_000; time.sleep(600)'
	eventually 60 has_failed swapper 'Memory limit exceeded'
	swapoff "$WORK/swap"
}

test_all_tasks_together_leave_memory_to_the_master() {
	add_python hog 'data = [b"x" * 50_000_000 for _ in range(1000)]' '| .resourceLimits.mem = "unlimited"'
	eventually 60 has_failed hog .
	on s1 grep '^oom [1-9]' /sys/fs/cgroup/dcos/memory.events.local
	no_service_has_died
	eventually 30 shop /orders
}

# The agent takes its share of the kernel's limit when it starts.
test_all_tasks_together_leave_processes_to_the_master() {
	sysctl -w kernel.threads-max=2000
	on s1 systemctl restart dcos-mesos-slave
	add_python spawner $'import _thread, time\ntry:\n while True: _thread.start_new_thread(time.sleep, (900,))\nfinally: time.sleep(900)' '| .mem = 256'
	eventually 60 on s1 grep -x 1500 /sys/fs/cgroup/dcos/pids.current
	dcos marathon app remove --force --wait spawner
	on s1 grep -x 50 /sys/fs/cgroup/dcos/cpu.weight
	no_service_has_died
}

test_a_backup_freezes_the_database_and_thaws_it() {
	local tracing=/sys/kernel/tracing
	mount -t tracefs tracefs $tracing
	echo 1 >$tracing/events/cgroup/cgroup_notify_frozen/enable
	schedule_backups
	grep '/dcos/.*val=1' $tracing/trace
	umount $tracing
	shop /orders
}

test_it_answers_again_after_a_reboot() {
	server_reboot s1
	eventually 60 shop /orders
	database_was_shut_down_cleanly
	[ "$(certificates_ordered)" = 1 ]
}

run_tests
outside_end
