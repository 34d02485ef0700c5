#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What colleagues in one cluster cannot do to each other: read a volume with a reader's grant, or steer a terminal.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1 # curl uses HTTP here, also in strict mode

e2e_cluster=1
front=http://192.168.65.90
as() { DCOS_ACS_TOKEN=$(<"$WORK/token.$1") dcos "${@:2}"; }
status_for() { # UID PATH [OPTION...]
	curl -sS -m 30 -o "$WORK/body" -w '%{http_code}' -H "Authorization: token=$(<"$WORK/token.$1")" "${@:3}" "$front$2"
}
task_field() { dcos task --json | jq -er ".[] | select(.name == \"$1\") | .$2"; }

test_a_group_has_a_database_a_pod_a_reader_and_a_writer() {
	start_cluster --agents 1 --public-agents 0
	dcos marathon app add --wait <<-'END'
		{"id": "/shop/db", "cpus": 0.1, "mem": 32,
		 "cmd": "echo customers >data/rows; ln -s data link; ln -s $PWD/data/rows far; echo started; exec sleep 100000",
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 16}}]}}
	END
	dcos marathon pod add <<-'END'
		{"id": "/shop/pod", "networks": [{"mode": "host"}], "volumes": [{"name": "data", "persistent": {"size": 16}}],
		 "containers": [{"name": "inner", "resources": {"cpus": 0.1, "mem": 32}, "volumeMounts": [{"name": "data", "mountPath": "mine"}],
		   "exec": {"command": {"shell": "echo customers >mine/rows; echo started; exec sleep 100000"}}}]}
	END
	dcos security enable permissive
	for user in reader writer; do
		dcos security org users create --password "secret-$user" $user
		curl -sS -m 30 --json "{\"uid\": \"$user\", \"password\": \"secret-$user\"}" $front/acs/api/v1/auth/login |
			jq -er .token >"$WORK/token.$user"
	done
	dcos security org users grant reader /shop read
	dcos security org users grant writer /shop full
	has_started() { as "$1" task log "$2" | grep started; }
	eventually 10 has_started writer shop_db
	eventually 10 has_started reader shop_pod
}

test_a_volume_needs_the_permission_of_an_export_by_every_route() {
	local agent framework sandbox path
	agent=$(task_field db.shop slave_id) framework=$(task_field db.shop framework_id)
	for executor in "$(task_field db.shop id)" "$(task_field inner executor_id)"; do
		sandbox=/frameworks/$framework/executors/$executor/runs/latest
		[ "$(status_for writer "/agent/$agent/files/download?path=$sandbox/data/rows")" = 200 ]
		grep customers "$WORK/body"
		[ "$(status_for reader "/agent/$agent/files/browse?path=$sandbox")" = 200 ]
		for path in data data/rows .//data/rows data/missing; do
			for verb in browse read download follow; do
				[ "$(status_for reader "/agent/$agent/files/$verb?path=$sandbox/$path")" = 403 ]
			done
		done
		for call in LIST_FILES READ_FILE; do
			[ "$(status_for reader "/agent/$agent/api/v1" \
				--json "{\"type\": \"$call\", \"${call,,}\": {\"path\": \"$sandbox/data/rows\", \"offset\": 0}}")" = 403 ]
		done
		for path in link/rows far data/../data/rows tasks/../data/rows "tasks/$(task_field inner id)/mine/rows"; do
			[[ $(status_for reader "/agent/$agent/files/download?path=$sandbox/$path") = 40[34] ]]
		done
		[ "$(status_for reader "/system/v1/agent/$agent/logs/v2/task$sandbox/data/rows" -L)" != 200 ]
	done
}

test_a_reader_downloads_the_rest_of_the_sandbox() {
	cd "$WORK"
	refused 'services:/shop/db update' as reader task download shop_db data --target-dir got
	as reader task download shop_db --target-dir got 2>&1 | grep "'got/data' is left out"
	grep started got/stdout
	not grep -rx customers got
	as writer task download shop_db data --target-dir got
	grep -x customers got/data/rows
}

test_tables_and_messages_spell_out_control_characters() {
	local text=$'a\e]0;title\a\e[31m\xc2\x9bb' shown='a\u001b]0;title\u0007\u001b[31m\u009bb'
	dcos security org users create --password secret-eve --description "$text" eve
	dcos security org users show | grep -F "$shown"
	script -qec 'dcos security org users show' /dev/null | grep -F "$shown"
	[ "$(dcos security org users show --json eve | jq -r '.. | .description? // empty')" = "$text" ]
	dcos marathon app add <<<"$(jq -n --arg text "$text" '{id: "/odd", cmd: $text, instances: 0}')"
	dcos marathon app list | grep -F '[31m\u009bb'
	refused "$shown" dcos task download shop_db "$text"
}

test_a_log_search_sends_no_control_character_to_a_terminal() {
	found() { script -qec 'dcos log search marker --task noisy' /dev/null | grep -F 'marker a?2Jb?c red'; }
	dcos marathon app add --wait <<<"$(jq -n --arg cmd $'echo "marker a\xc2\x9b2Jb\ac \e[31mred"; exec sleep 100000' '{id: "/noisy", $cmd, cpus: 0.1, mem: 32}')"
	eventually 20 found
}

test_our_own_colours_are_not_spelled_out() {
	TERM=xterm NO_COLOR='' script -qec "dcos-node status --state-dir '$WORK/state'" /dev/null >"$WORK/status"
	grep -F $'\e[32mready\e[0m' "$WORK/status"
	not grep -F 'u001b' "$WORK/status"
}

test_a_secret_is_printed_unchanged() {
	dcos security secrets create --value $'a\e[1m\rb' odd
	[ "$(dcos security secrets get odd)" = $'a\e[1m\rb' ]
}

run_tests
