#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Commands in containers that run: `dcos task exec` and `attach` with and without a terminal, and what happens when somebody leaves.
. tests/lib/e2e.sh

test_case 'a cluster with an app in an image, one of the host and one with a terminal' '
	mkdir -p "$WORK/images"
	python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" example/saved:1
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" --role-flag agent.session-timeout=20secs
'
e2e_cluster=1

# app NAME JSON: add an app with cpus 0.1, mem 64 and these fields more; wait until it runs.
app() {
	jq -n --argjson more "$2" --arg id "/$1" '{id: $id, cpus: 0.1, mem: 64} + $more' | dcos marathon app add
	eventually 30 runs "$1"
}
runs() { [ "$(dcos marathon app show "$1" | jq .tasksRunning)" = 1 ]; }
terminal() { python3 tests/lib/type.py "$@"; }
status_is() { local want=$1 got=0; shift; "$@" || got=$?; [ $got = "$want" ] || { echo "status $got, not $want: $*"; return 1; }; }

test_case 'a command runs where the task does: image, environment, directory, processes, limits' '
	app image "{\"cmd\": \"exec sleep 54321\", \"env\": {\"MINE\": \"yes\"}, \"container\": {\"type\": \"DOCKER\", \"docker\": {\"image\": \"example/saved:1\"}}}"
	app host "{\"cmd\": \"exec sleep 65432\"}"
	dcos task exec image sh -c "cat /layer; echo \$MINE \$FROM_IMAGE \$(pwd) \$(id -u); ps" | tee "$WORK/seen"
	grep -qx upper "$WORK/seen"
	grep -qx "yes yes /data 0" "$WORK/seen"
	grep -q "1 .*sleep 54321" "$WORK/seen"
	dcos task exec --user 65534 image id -u | grep -qx 65534
	dcos task exec host sh -c "grep -c . /proc/self/status; ls stdout"
	dcos task exec image grep Cap /proc/self/status >"$WORK/own" && dcos task exec image grep Cap /proc/1/status | cmp - "$WORK/own"
'

test_case 'output and errors stay apart, the exit status is that of the command' '
	dcos task exec host sh -c "echo out; echo err >&2" >"$WORK/out" 2>"$WORK/err"
	[ "$(cat "$WORK/out")" = out ]
	[ "$(cat "$WORK/err")" = err ]
	status_is 7 dcos task exec host sh -c "exit 7"
	not dcos task exec host echo backup 2>"$WORK/err" >/dev/full
	grep "No space left" "$WORK/err"
	status_is 143 dcos task exec host sh -c "kill -TERM \$\$"
	status_is 1 dcos task exec host no-such-program 2>&1 | grep -q "no-such-program"
	status_is 1 dcos task exec nosuch ls 2>&1 | grep -qx "Cannot find a task with ID containing \"nosuch\""
	status_is 1 dcos task exec "*" ls 2>&1 | grep -q "There are multiple tasks"
'

test_case 'ten megabytes go through unharmed, both ways' '
	head -c 10000000 /dev/urandom >"$WORK/bytes"
	dcos task exec -i host cat <"$WORK/bytes" | cmp - "$WORK/bytes"
	[ "$(dcos task exec host wc -c)" = 0 ]
	dcos task exec -i host head -c 5 <"$WORK/bytes" | cmp -n 5 - "$WORK/bytes"
'

test_case 'a terminal: its size from the start and when it changes, Ctrl-C, the way out' '
	terminal --columns 123 --wait "40 123" "dcos task exec -it image busybox stty size"
	cat >"$WORK/resize" <<-"END"
		here=$(tty)
		(rows=30; while sleep 0.5 && stty -F "$here" rows $rows cols 77; do rows=$((rows + 1)); done) &
		dcos task exec -it host sh -c "trap \"stty size; exit\" WINCH; while :; do sleep 0.1; done"
	END
	terminal --wait " 77" "sh $WORK/resize"
	terminal --wait "over 130" "dcos task exec -it host sleep 4444; echo over \$?" "\x03"
	not pgrep -fx "sleep 4444"
	terminal --wait "left 0" "dcos task exec -it host sleep 4445; echo left \$?" "\x10\x11"
	eventually 30 not pgrep -f "sleep 4445"
	terminal --wait "/dev/pts/" "dcos task exec -it image sh" "busybox tty\n"
	dcos task exec -t host true </dev/null 2>&1 | grep -q "Must be running in a tty"
'

test_case 'an interrupted command ends' '
	dcos task exec host sh -c "sleep 4446 & sleep 4447" >/dev/null &
	eventually 30 pgrep -fx "sleep 4447"
	kill $!
	status_is 130 wait $!
	eventually 2 not pgrep -f "sleep 444[67]"
'

pid_of() {                                   # ROLE
	dcos-node status --json --state-dir "$WORK/state" |
		jq -e --arg role "$1" '.processes[] | select(.role == $role and .pid > 0).pid'
}
size() { stat -c %s "$WORK/$1"; }
exceeds() { [ "$(size "$1")" -gt "$2" ]; }

# These two clients never return in time. The last but one case sees what became of them.
test_case 'one client is killed, another one is stopped' '
	dcos task exec host sh -c "sleep 4450 & sleep 4451" >/dev/null 9>&- &
	eventually 30 pgrep -fx "sleep 4451"
	kill -9 $!
	(
		sh -c "echo \$\$ >$WORK/late.pid; exec dcos task exec host sh -c \"echo begun; sleep 4452\"" || echo "status $?"
	) >"$WORK/late" 2>&1 9>&- &
	eventually 30 grep begun "$WORK/late"
	kill -STOP "$(cat "$WORK/late.pid")"
'

test_case 'a command outlives its agent and its master, and no byte is lost or repeated' '
	touch "$WORK/sent" "$WORK/back"
	feed() { until [ -e "$WORK/enough" ]; do head -c 50000 /dev/urandom; sleep 0.02; done; }
	feed | tee "$WORK/sent" | status_is 7 dcos task exec -i host sh -c "cat; exit 7" >"$WORK/back" &
	eventually 30 exceeds back 0
	for role in agent master; do
		pid=$(pid_of $role)
		kill -STOP "$pid"                    # so that data are under way when it dies
		eventually 30 exceeds sent $(($(size sent) + 300000))
		kill -KILL "$pid"
		eventually 30 exceeds back "$(size sent)"
	done
	touch "$WORK/enough"
	wait $!
	cmp "$WORK/sent" "$WORK/back"
'

test_case 'a command that ends while its agent is away keeps its output and status; the session of a Mesos client ends' '
	expect 200 GET /mesos/tasks
	jq ".tasks[] | select(.name == \"host\")" "$WORK/body" >"$WORK/task"
	jq "{type: \"LAUNCH_NESTED_CONTAINER_SESSION\", launch_nested_container_session: {command: {value: \"exec sleep 4453\"},
		container_id: {value: \"plain\", parent: .statuses[-1].container_status.container_id}}}" "$WORK/task" >"$WORK/call"
	not expect 200 POST "/slave/$(jq -r .slave_id "$WORK/task")/api/v1" "@$WORK/call" &
	: >"$WORK/out"
	status_is 3 dcos task exec host sh -c "echo first; sleep 4454; seq 100000; exit 3" >"$WORK/out" 2>/dev/null &
	eventually 30 pgrep -fx "sleep 4453"
	eventually 30 grep first "$WORK/out"
	pid=$(pid_of agent)
	kill -STOP "$pid"
	kill "$(eventually 30 pgrep -fx "sleep 4454")"
	eventually 30 not pgrep -f "^sh -c echo first"
	kill -KILL "$pid"
	wait $!
	{ echo first; seq 100000; } | cmp - "$WORK/out"
	eventually 2 not pgrep -fx "sleep 4453"
'

test_case 'a shell on a terminal outlives its agent, and gets the keys of the gap' '
	kill_agent() { sleeper=$(eventually 30 pgrep -fx "sleep 4455"); kill -KILL "$(pid_of agent)" "$sleeper"; }
	kill_agent &
	terminal --wait "kept 42" "dcos task exec -it host sh" "n=42; sleep 4455\n" "\n" "\n" "echo kept \$n\n"
	wait $!
'

test_case 'a task with a terminal can be attached to; one without says why not' '
	app tty "{\"tty\": true, \"cmd\": \"read line; echo \\\"heard \$line\\\"; exec sleep 100000\"}"
	terminal --wait "heard hello" "dcos task attach tty" "hello\n"
	logged() { dcos task log tty | grep -q "heard hello"; }
	eventually 10 logged
	dcos task attach --no-stdin host 2>&1 | grep -q "has no terminal to attach to"
'

test_case 'a client that stays away leaves no process behind, and learns of it' '
	eventually 30 not pgrep -fx "sleep 445[012]"
	kill -CONT "$(cat "$WORK/late.pid")"
	eventually 30 grep -x "status 1" "$WORK/late"
	grep "its output may be incomplete" "$WORK/late"
'

test_case 'sessions end with their task' '
	dcos task exec host sleep 4448 &
	eventually 30 pgrep -fx "sleep 4448"
	dcos marathon app remove --force host
	status_is 137 wait $!
	not pgrep -f "sleep 4448"
'
