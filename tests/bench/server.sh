#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One server under systemd and ufw: the time to its first HTTPS answer, what its services cost when idle, and
# a release of the tutorial's shop under visitors and buyers. It has the defaults.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
unset DCOS_SAFEGUARDS

# All roles, and the supervisors of tasks.
service_pids() { pgrep -f '^[^ ]*dcos-(node|lb) '; }
cpu_ns() { for pid in $(service_pids); do cat /proc/"$pid"/task/*/schedstat; done | awk '{ sum += $1 } END { printf "%.0f", sum }'; }
memory_mb() { for pid in $(service_pids); do cat "/proc/$pid/smaps_rollup"; done | awk '/^Pss:/ { sum += $2 } END { printf "%.1f", sum / 1024 }'; }

test_a_small_app_answers_over_https() {
	local start
	start_internet
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	start=$(now_ms)
	follow_tutorial Install
	dcos marathon app add <<-END
		{"id": "/small", "cpus": 0.1, "mem": 32, "container": {"docker": {"image": "mhausenblas/simpleservice:0.3.0"}},
		 "healthChecks": [{"protocol": "TCP"}], "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "$SITE"}}
	END
	eventually 20 shop /health
	figure 'install server until the first HTTPS answer' $(($(now_ms) - start)) ms - - 10000 >"$WORK/rows"
}

measure_idle() { # WHAT AIM-PERCENT AIM-MB
	local before
	sleep 15
	before=$(cpu_ns)
	sleep 60
	figure "CPU of $1" "$(awk "BEGIN { printf \"%.2f\", ($(cpu_ns) - $before) / 6e8 }")" % - - "$2"
	figure "memory of $1" "$(memory_mb)" MB - - "$3"
}

test_it_idles() {
	dcos marathon app remove /small
	measure_idle 'an idle server' 0.3 20 >>"$WORK/rows"
}

test_it_idles_with_fifty_tasks() {
	dcos marathon app add --wait <<<'{"id": "/sleeper", "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 4, "instances": 50, "portDefinitions": []}'
	measure_idle 'a server with 50 idle tasks' 0.25 - >>"$WORK/rows"
}

test_the_shop_is_released() {
	dcos marathon app remove --wait /sleeper
	start_mirror
	start_observers
	follow_tutorial 'Start the shop'
	eventually 10 shop /
	touch "$WORK/open"
	shop_works
	follow_tutorial 'Ship a version'
	shop / | grep 'version 2'
	shop_works
	figure "failed requests of $(seen 'visitor|buyer' length) in a release of the shop" \
		"$(seen 'visitor|buyer' 'map(select(.error)) | length')" failed - - 0 >>"$WORK/rows"
}

run_tests >&2
cat "$WORK/rows"
outside_end
