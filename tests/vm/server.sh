#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tutorial on a server whose kernel has cgroup v2 alone, for tests/vm/run. An emulated processor is too slow for the observers.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/steps.sh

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
	follow_tutorial Install
}

test_the_shop_answers_over_https() {
	follow_tutorial 'Start the database' 'Start the shop'
	eventually 30 shop /orders
}

test_tasks_are_bounded_in_memory_and_swap() {
	on s1 systemctl daemon-reload
	dcos task exec shop/web cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.swap.max | tee "$WORK/limits"
	[ "$(grep -cx '[0-9]\+' "$WORK/limits")" = 2 ]
}

test_it_answers_again_after_a_reboot() {
	server_reboot s1
	eventually 60 shop /orders
	database_was_shut_down_cleanly
	[ "$(certificates_ordered)" = 1 ]
}

run_tests
outside_end
