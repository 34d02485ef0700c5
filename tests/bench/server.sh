#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One server under systemd and ufw: the time to its first HTTPS answer, and what its services cost when idle.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh

service_pids() { server_cgroups s1 | xargs -I@ find @ -path "*/dcos-*.service/cgroup.procs" -exec cat {} +; }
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

test_it_idles() {
	local before
	sleep 10
	before=$(cpu_ns)
	sleep 30
	figure 'CPU of an idle server' "$(awk "BEGIN { printf \"%.2f\", ($(cpu_ns) - $before) / 3e8 }")" % - - 0.5 >>"$WORK/rows"
	figure 'memory of an idle server' "$(memory_mb)" MB - - 30 >>"$WORK/rows"
}

run_tests >&2
cat "$WORK/rows"
outside_end
