#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos-node upgrade --all` by the masters, with faults. s1 and s2 are servers, s3 is only a master, and s4 only an agent.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
servers_start
LOCAL=(--upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000")

voters_are() { on s1 dcos-node master members --json | jq -e "[.members[] | select(.role == \"voter\")] | length == $1"; }
leader() { on s1 dcos-node master members --json | jq -er '.members[] | select(.state == "leader").ip' | sed 's/^10.9.0.1/s/'; }
has_problem() { on s1 dcos status --json | jq -e "any(.code == \"upgrade-stopped\" and .object == \"$1\")"; }
join() { on s1 dcos-node install token "$2" | on "$1" dcos-node install "$2" "${LOCAL[@]}" --ip "$(private_ip "$1")" --masters 10.9.0.11 --join -; }

# Compares the processes of the services, not the link. The first process of an edge keeps its version by design.
run() { # EXECUTABLE SERVER...
	local host
	for host in "${@:2}"; do
		on "$host" sh -ec 'cd /etc/systemd/system; ls -d dcos-*.service | grep -v -e edge -e tasks | xargs systemctl show -p MainPID --value |
			grep . | while read -r pid; do sha256sum <"/proc/$pid/exe"; done' >"$WORK/sums" || return
		sort -u "$WORK/sums" | diff - <(sha256sum <"$1") || return
	done
}

test_one_server_upgrades_itself() {
	for host in s1 s2 s3 s4; do server $host; done
	for version in first second; do cat "$E2E_BIN" - <<<$version | install /dev/stdin "$WORK/$version"; done
	put s1 "$WORK/first" "$WORK/second"
	refused 'run it on a server or master' on s1 dcos-node upgrade first --all
	on s1 dcos-node install server "${LOCAL[@]}"
	refused 'no other version has been active' on s1 dcos-node upgrade --all --revert
	refused 'not a dcos-node executable' on s1 dcos-node upgrade /bin/true --all
	on s1 dcos-node upgrade first --all | grep '^1 machine is upgraded'
	run "$WORK/first" s1
}

test_an_agent_cannot_start_an_upgrade_and_none_starts_without_it() {
	join s2 server
	join s3 master
	join s4 agent
	eventually 10 voters_are 3
	on s1 dcos marathon app add --wait <<<'{"id": "each", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "instances": 3}'
	on s1 dcos marathon task list --json | jq -c 'map(.id) | sort' >"$WORK/tasks"
	refused 'run it on a server or master' on s4 dcos-node upgrade --all
	on s4 systemctl stop dcos-mesos-slave
	refused 'the agent on 10.9.0.14 is not connected' on s1 dcos-node upgrade second --all
	on s4 systemctl start dcos-mesos-slave
	run "$WORK/first" s1
}

test_a_machine_that_fails_stops_the_upgrade_and_the_others_can_return() {
	on s3 sh -c 'mount --bind -o ro /opt/mesosphere/packages /opt/mesosphere/packages'
	refused 'the upgrade stopped at 10.9.0.13' on s1 dcos-node upgrade second --all | tee "$WORK/said"
	grep 'Read-only file system.*--all --revert' "$WORK/said"
	run "$WORK/second" s1
	run "$E2E_BIN" s3 s4
	eventually 10 has_problem 10.9.0.13
	on s1 dcos-node upgrade --all --cancel
	eventually 10 not has_problem 10.9.0.13
	refused 'no upgrade is under way' on s1 dcos-node upgrade --all --cancel
	on s3 umount /opt/mesosphere/packages
	on s1 dcos-node upgrade --all --revert | grep '^4 machines are back at'
	run "$WORK/first" s1 s2 s3 s4
	on s4 dcos-node upgrade --revert | grep 'already been rolled back'
}

test_a_new_leader_goes_on_without_the_command() {
	on s1 systemd-run --unit operator -p StandardOutput=file:/root/said dcos-node upgrade /root/second --all
	eventually 30 on s1 grep '10.9.0.11 .* done' said
	on s1 systemctl stop operator
	refused 'the nodes are being upgraded' on s1 dcos node reboot --all --yes
	refused 'another upgrade is under way' on s1 dcos-node upgrade first --all
	on "$(leader)" systemctl kill --signal KILL dcos-mesos-master
	eventually 60 run "$WORK/second" s4 s3 s2 s1
	on s1 dcos-node upgrade second --all | grep '^4 machines are upgraded'
	on s1 dcos marathon task list --json | jq -c 'map(.id) | sort' | diff "$WORK/tasks" -
}

run_tests
servers_end
