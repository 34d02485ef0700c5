#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The master's children inherit the restrictions of its systemd unit, which a local cluster lacks.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/push_step.sh
exec </dev/null
e2e_before_end() { outside_end; }

leader_logged() { on s1 journalctl -u dcos-mesos-master -g "$1"; }

test_a_project_is_deployed_from_a_named_file() {
	start_internet
	start_mirror
	rent s1
	echo s1 >"$WORK/terminal"
	follow_tutorial Install
	git init -q -b main "$WORK/notes"
	cat >"$WORK/notes/production.yaml" <<'END'
x-dcos: {trial: {pushes: true}}
services:
  web: {image: "python:3.13-slim", command: sleep 1000, init: true, volumes: ["data:/data"]}
volumes: {data: }
END
	put s1 "$WORK/notes"
	on s1 env -C notes DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" dcos compose -f production.yaml up -d
}

test_a_push_inherits_that_file_and_is_tried_first() {
	cd "$WORK/notes"
	add_remote notes s1
	git remote set-url dcos "https://git:$(dcos compose -p notes token create trials --allow /notes-trial)@$(public_ip s1)/git/notes.git"
	sed -i s/1000/2000/ production.yaml
	commit
	push dcos main
	grep 'Trial passed' "$WORK/said"
	dcos marathon app show /notes/web | jq -e '.args == ["sleep", "2000"]'
}

test_the_weekly_proof_runs() {
	dcos backup schedule --store /var/backups/dcos --passphrase-file ../passphrase --now
	on s1 curl -fsSk -X PUT -d 0 -H "Authorization: token=$(on s1 sh -c 'cat /run/dcos/login/*')" \
		"https://$(private_ip s1)/kv/v1/keys/dcos/proofs/weekly"
	eventually 30 leader_logged 'Proof of /notes' | grep passed
}

run_tests
