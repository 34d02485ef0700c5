#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# dcos task log --follow while files are rotated: nothing is lost, nothing comes twice, lines of several tasks stay whole.
# It ends when its login or grant does.
. tests/lib/e2e.sh

LINES=4000
test_case 'a cluster whose task logs are rotated at 8 KB' '
	start_cluster --agents 1 --public-agents 0 --role-flag agent.task-log-size=8KB --role-flag agent.task-log-files=40
'
e2e_cluster=1

test_case 'two tasks write through many rotations while both are followed' '
	# every line says which task wrote it, and how long it is
	cat >"$WORK/write.json" <<-END
		{"id": "/write", "cpus": 0.1, "mem": 32, "instances": 2,
		 "cmd": "echo \"\$MESOS_TASK_ID 0 .\"; until [ -e go ]; do sleep 0.05; done; i=0; while [ \$i -lt '"$LINES"' ]; do i=\$((i + 1)); echo \"\$MESOS_TASK_ID \$i .\"; [ \$((i % 100)) != 0 ] || sleep 0.05; done; exec sleep 1000"}
	END
	dcos marathon app add --wait "$WORK/write.json"
	dcos task log --follow --lines=1 write >"$WORK/out" 2>"$WORK/err" &
	echo $! >"$WORK/follower"
	both_at() { [ "$(grep -c " $1 \.$" "$WORK/out")" = 2 ]; }
	eventually 10 both_at 0
	for id in $(dcos task list -q write); do touch "$(find "$WORK/state" -path "*/$id/runs/latest")/go"; done
	eventually 60 both_at "$LINES"
	kill "$(cat "$WORK/follower")"
	ls "$(find "$WORK/state" -path "*/$(dcos task list -q write | head -1)/runs/latest")/" | grep -q "stdout.[1-9]"
'
test_case 'each line came once, whole and in order' '
	for id in $(dcos task list -q write); do
		grep "^$id [0-9]* \.$" "$WORK/out" | cut -d" " -f2 >"$WORK/numbers"
		seq 0 "$LINES" | cmp - "$WORK/numbers"
	done
	not grep -v -e "^write.* [0-9]* \.$" -e "^===> task:write\..*:stdout <===$" "$WORK/out"
	[ ! -s "$WORK/err" ]
'

follow() {                                   # USER FILTER: until its first line has come
	{
		DCOS_DIR=$WORK/$1 timeout 120 dcos task log --follow "$2" >"$WORK/$1.out" 2>"$WORK/$1.err" &&
			echo 0 >"$WORK/$1.status" || echo $? >"$WORK/$1.status"
	} &
	eventually 10 grep -q hello "$WORK/$1.out"
}
ends() {                                     # USER REASON
	eventually 5 test -s "$WORK/$1.status"
	cat "$WORK/$1.err"
	[ "$(cat "$WORK/$1.status")" = 1 ] && tail -1 "$WORK/$1.err" | grep "^$2"
}
test_case 'following ends with the reason after a logout or the loss of a grant' '
	org() { dcos security org "$@"; }
	for app in a b c; do
		dcos marathon app add --wait <<<"{\"id\": \"/shop/$app\", \"cpus\": 0.01, \"mem\": 32,
			\"cmd\": \"while echo hello; do sleep 0.5; done\"}"
	done
	dcos security enable permissive >/dev/null
	url=$(dcos config show core.dcos_url)
	for user in leaves loses keeps waits; do
		org users create --password "secret-$user" $user
		for app in a b c; do org users grant $user /shop/$app read; done
		DCOS_DIR=$WORK/$user dcos cluster setup "$url" --insecure --username $user --password "secret-$user"
		DCOS_DIR=$WORK/$user eventually 10 dcos task log /shop/c
	done
	follow leaves /shop/a
	follow loses /shop/a
	follow keeps /shop
	follow waits /shop/c
	dcos marathon app update /shop/c cpus=99
	dcos marathon task kill "$(dcos task list -q /shop/c)"
	eventually 10 grep "waiting for the next" "$WORK/waits.err"

	DCOS_DIR=$WORK/leaves dcos auth logout
	org users revoke loses /shop/a read
	org users revoke keeps /shop/a read
	org users revoke waits /shop/c read
	eventually 10 grep "^stopped following task shop_a.*not authorized" "$WORK/keeps.err"
	lines=$(wc -l <"$WORK/keeps.out")
	goes_on() { [ "$(wc -l <"$WORK/keeps.out")" -gt "$lines" ]; }
	eventually 10 goes_on
	org users revoke keeps /shop/b read
	ends leaves "Authentication failed"
	for user in loses keeps waits; do ends $user "You are not authorized"; done
'
