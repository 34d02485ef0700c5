#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos node reboot` on machines with systemd: three masters, two of which also run tasks.
# deep: tests/production/year.sh also reboots its servers under traffic
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
servers_start
LOCAL=(--upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000")

boots() { cat "$SERVERS"/s[123].init; }
voters_are() { on s1 dcos-node master members --json | jq -e "[.members[] | select(.role == \"voter\")] | length == $1"; }

has_ended() {
	sleep 1
	on s3 dcos node reboot status >>"$WORK/progress" 2>&1 || true
	grep -E '^Done|stopped' "$WORK/progress"
}

ask_at() { curl -fsS -m 20 --connect-timeout 2 -o /dev/null -H 'Host: shop.test' "http://$(public_ip "$1")/endpoint0"; }

# Like a browser, it tries the other address only if the first takes no connection.
ask() {
	local error
	error=$(ask_at s1 2>&1) && return
	[[ $error == *'Failed to connect'* ]] || echo "$error" >&2
	ask_at s2
}

visit() {
	until [ -e "$WORK/enough" ]; do
		ask 2>>"$WORK/failures" || true
		sleep 0.2
	done
}

test_unavoidable_downtime_is_named_and_needs_a_yes() {
	for name in s1 s2 s3; do server $name; done
	on s1 dcos-node install server "${LOCAL[@]}"
	on s1 dcos marathon app add --wait <<-'END'
		{"id": "db", "cpus": 0.1, "mem": 32, "cmd": "trap 'echo saved >>data/log; exit' TERM; while :; do sleep 0.2; done",
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 16}}]}}
	END
	not on s1 dcos node reboot --all <<<no | tee "$WORK/said"
	grep '/db .*DOWNTIME' "$WORK/said"
	grep 'without this master' "$WORK/said"
	on s1 dcos node reboot status | grep 'No reboot'
}

awaits() { on s1 dcos node reboot status 2>&1 | grep "$1"; }
lists() { on s1 dcos status | grep "$1"; }

test_a_reboot_waits_for_work_that_replaces_data() {
	on s1 dcos compose -p diary -f - up -d <<<'{services: {web: {image: "mhausenblas/simpleservice:0.3.0"}}}'
	on s1 dcos volume create /diary/pages
	eventually 30 test -e "$WORK/go" | on s1 dcos volume import --yes /diary/pages &
	eventually 10 lists 'running.*an import'
	on s1 dcos node reboot --all --yes
	sleep 35 # longer than the check of a node may take
	awaits 'would interrupt an import of /diary'
	on s1 dcos node reboot cancel
	touch "$WORK/go"
	not wait $!
	on s1 dcos compose -p diary down --purge
}

test_all_nodes_reboot_in_turn_and_no_request_fails() {
	on s1 dcos-node install token server | on s2 dcos-node install server "${LOCAL[@]}" --masters 10.9.0.11 --join -
	on s1 dcos-node install token master |
		on s3 dcos-node install master "${LOCAL[@]}" --ip 10.9.0.13 --masters 10.9.0.11 --join -
	eventually 10 voters_are 3
	on s1 dcos marathon app add --wait <<-END
		{"id": "shop", "cpus": 0.1, "mem": 32, "healthChecks": [{"protocol": "TCP"}],
		 "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "shop.test"},
		 "container": {"docker": {"image": "mhausenblas/simpleservice:0.3.0"}}}
	END
	eventually 5 ask
	boots >"$WORK/boots"
	visit &
	on s1 dcos node reboot --all --yes
	not on s1 dcos node reboot --all --yes
	eventually 40 has_ended
	grep '3 nodes were rebooted' "$WORK/progress"
	not grep -xFf "$WORK/boots" <(boots)
	not grep . "$WORK/failures"
	[ "$(on s1 dcos task exec db cat data/log </dev/null)" = saved ]
	[ "$(on s1 dcos node list | grep -c 'agent.* ACTIVE')" = 2 ]
}

test_a_release_that_is_two_steps_away_is_refused() {
	local level
	level=$(dcos-node upgrade --feature-level)
	pretend() { # LEVEL
		printf '#!/bin/sh\nif [ "$1" = --version ]; then echo dcos-node 9.%s; else echo %s; fi\n' "$1" "$1" | on s1 tee other
		on s1 chmod +x other
	}
	pretend $((level - 2))
	refused 'older than the previous release. Nothing was changed' on s1 dcos-node upgrade ./other
	pretend $((level + 2))
	refused 'by one release at a time' on s1 dcos-node upgrade ./other
	refused 'by one release at a time' on s1 dcos-node upgrade ./other --all
}

run_tests
touch "$WORK/enough"
servers_end
