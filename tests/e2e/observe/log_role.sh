#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The log role by itself: last lines of a node's components over HTTP, logs rotated before they fill the disk.
. tests/lib/e2e.sh

URL=http://127.0.0.1:1050/v2/component
last() { curl -sS -m 30 "$URL/$1"; }         # NAME[?skip=-N]
mkdir "$WORK/node"
seq 5000 >"$WORK/node/agent.log"
seq 100000 | sed 's/^/a rather long line of a log: /' >"$WORK/node/dns.log"
: >"$WORK/node/lb.log"
dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --rotate-bytes=100MB --rotate-every=1secs >"$WORK/log.out" 2>&1 &
role=$!

test_case 'components are listed' '
	eventually 5 expect 200 GET $URL
	json "sort == [\"agent\", \"dns\", \"lb\"]"
'

test_case 'the last lines of one' '
	[ "$(last "agent" | paste -sd" ")" = "$(seq 4991 5000 | paste -sd" ")" ]
	[ "$(last "agent?skip=-1")" = 5000 ]
	[ "$(last "agent?skip=-5000" | wc -l)" = 5000 ]
	[ "$(last "agent?skip=-9223372036854775808" | wc -l)" = 5000 ]
	[ "$(last "dns?skip=-90000" | head -1)" = "a rather long line of a log: 10001" ]
	[ "$(last "lb")" = "" ]
	[ "$(last "agent?skip=-0")$(last "dcos-mesos-slave.service?skip=-0")" = "" ]
	for unit in agent dcos-mesos-slave.service; do
		[ "$(last "agent?skip=-1&filter=UNIT:$unit")" = 5000 ]
	done
'

test_case 'a search of tasks does not come back empty because the agent is down' '
	expect 503 GET "http://127.0.0.1:1050/v2/search/tasks?text=x" && json ".message | test(\"start the agent\")"
'

test_case 'the step of the history is no shorter than the distance of its samples' '
	at=http://127.0.0.1:1050/v0/history/node
	expect 200 GET "$at?since=47h&until=46h"
	json ".step == 10"
	expect 200 GET "$at?since=73h&until=72h"
	json ".step == 300"
'

test_case 'disks are measured on a machine with a long table of mounts' '
	disks() { curl -sS http://127.0.0.1:61091/metrics | grep -o "^disk_total{.*}" || true; }
	before=$(disks) deep=/run/many$(printf "/%0240d" $(seq 14))
	mkdir /run/many
	mount -t tmpfs tmpfs /run/many
	mkdir -p "$deep"
	for _ in $(seq 80); do mount -t tmpfs tmpfs "$deep"; done
	after=$(disks)
	umount -l /run/many
	rmdir /run/many
	[ "$after" = "$before" ]
'

test_case 'other names are refused' '
	expect 404 GET $URL/nobody
	expect 404 GET $URL/..%2fnode%2fagent
	expect 400 GET $URL/Agent
	expect 400 GET $URL/x%2f..%2fagent.log%00
'

follow() { exec curl -sSN -m 60 -H "Accept: text/event-stream" "$URL/$1"; }      # NAME[?skip=-N]
messages() { sed -n "s/^data: //p" "$WORK/events" | jq -r .fields.MESSAGE; }
test_case 'a log is followed line by line, from the last ones on' '
	follow "agent?skip=-2" >"$WORK/events" & follower=$!
	ends() { [ "$(tail -n 20 "$WORK/events" | sed -n "s/^data: //p" | jq -r .fields.MESSAGE | tail -1)" = "$1" ]; }
	eventually 5 ends 5000
	printf "half of a " >>"$WORK/node/agent.log"
	echo line >>"$WORK/node/agent.log"
	eventually 5 ends "half of a line"
	[ "$(messages | paste -sd,)" = "4999,5000,half of a line" ]
	kill $follower
	follow "dns?skip=-30000" >"$WORK/events" & follower=$!        # more than one answer holds at a time
	eventually 20 ends "a rather long line of a log: 100000"
	[ "$(messages | wc -l)" = 30000 ]
	kill $follower
'
test_case 'a follower is woken even when the kernel has dropped the event of its file' '
	followers=()
	for file in one two quiet; do
		: >"$WORK/node/$file.log"
		follow $file >"$WORK/$file.events" & followers+=($!)
	done
	python3 tests/lib/inotify_flood.py "$role" "$WORK"/node/{one,two,quiet}.log
	eventually 5 grep -q heard "$WORK/quiet.events"
	kill "${followers[@]}"
	rm "$WORK"/node/{one,two,quiet}.log
'
test_case 'a follower keeps up with rotations while it reads' '
	cat >"$WORK/busy.py" <<-END
		import os, urllib.request
		path, count = "$WORK/node/busy.log", 0
		def write(lines):
		    global count
		    with open(path, "a") as log:
		        log.write("".join(f"{count + i + 1}\n" for i in range(lines)))
		    count += lines
		def rotate():                  # as for the logs of tasks
		    for age in range(5, 0, -1):
		        if os.path.exists(f"{path}.{age}"): os.rename(f"{path}.{age}", f"{path}.{age + 1}")
		    open(path + ".new", "w").close()
		    os.link(path, path + ".1")
		    os.rename(path + ".new", path)
		def expect(first):
		    for n in range(first, count + 1):
		        line = next(line for line in events if line.startswith(b"data"))
		        assert b":\"%d\"" % n in line, (n, line)
		write(1)
		events = urllib.request.urlopen(urllib.request.Request("$URL/busy", headers={"Accept": "text/event-stream"}))
		expect(1)
		for _ in range(40):
		    first = count + 1
		    for burst in 1, 2500, 1:
		        for _ in range(40): write(1)
		        write(burst)
		        rotate()
		    expect(first)
		    write(1)
		    expect(count)
	END
	timeout 60 python3 "$WORK/busy.py"
	rm "$WORK"/node/busy.log*
'
test_case 'a follower stays with a log that is rotated just before its watch begins' '
	strace -p "$role" -e trace=inotify_add_watch -e inject=inotify_add_watch:delay_enter=600s 2>"$WORK/strace" & tracer=$!
	eventually 5 grep -q attached "$WORK/strace"
	echo old >"$WORK/node/late.log"
	follow late >"$WORK/events" & follower=$!
	eventually 5 grep -q inotify_add_watch "$WORK/strace"
	mv "$WORK/node/late.log" "$WORK/node/late.log.1"
	echo rotated >"$WORK/node/late.log"
	kill $tracer
	eventually 5 grep -q rotated "$WORK/events"
	echo newest >>"$WORK/node/late.log"
	eventually 5 grep -q newest "$WORK/events"
	[ "$(messages | paste -sd,)" = old,rotated,newest ]
	kill $follower
	wait $follower || true
	rm "$WORK"/node/late.log*
'
test_case 'so many follow at a time, and no more' '
	cat >"$WORK/many.py" <<-END
		import socket
		def ask():
		    s = socket.create_connection(("127.0.0.1", 1050))
		    s.sendall(b"GET /v2/component/lb HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n")
		    return s, s.recv(100).split()[1]
		held = [ask() for _ in range(64)]
		assert all(status == b"200" for _, status in held)
		assert ask()[1] == b"503"
		held.pop()[0].close()
		while ask()[1] != b"200":
		    pass
	END
	timeout 10 python3 "$WORK/many.py"
'

kill $role
wait $role

test_case 'a log over the size is set aside, once, and goes on' '
	dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --rotate-bytes=64KB --rotate-every=1secs >"$WORK/log.out" 2>&1 &
	role=$!
	rotated() { [ ! -s "$WORK/node/dns.log" ] && [ "$(wc -l <"$WORK/node/dns.log.1")" = 100000 ]; }
	eventually 5 rotated
	[ "$(wc -l <"$WORK/node/agent.log")" = 5001 ]
	echo more >>"$WORK/node/dns.log"
	[ "$(last "dns?skip=-2" | paste -sd,)" = "a rather long line of a log: 100000,more" ]     # through the rotated file
	follow "dns?skip=-1" >"$WORK/events" & follower=$!
	ends() { [ "$(tail -n 20 "$WORK/events" | sed -n "s/^data: //p" | jq -r .fields.MESSAGE | tail -1)" = "$1" ]; }
	eventually 5 ends more
	seq 20000 | dd bs=1M iflag=fullblock status=none >>"$WORK/node/dns.log"      # one write, so no rotation splits it
	again() { [ ! -s "$WORK/node/dns.log" ]; }
	eventually 5 again
	echo last >>"$WORK/node/dns.log"
	eventually 5 ends last
	[ "$(messages | paste -sd,)" = "$( (echo more; seq 20000; echo last) | paste -sd,)" ]
	[ "$(tail -1 "$WORK/node/dns.log.1")" = 20000 ]
	[ "$(wc -l <"$WORK/node/dns.log.2")" = 100000 ]
	kill $follower
	kill $role
	wait $role
'

test_case 'requests are answered while a rotation waits for the disk' '
	mkfifo "$WORK/node/slow.log.new"
	seq 20000 >"$WORK/node/slow.log"
	mkdir "$WORK/node/diagnostics"
	touch "$WORK/node/diagnostics/crashed.part"
	dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --rotate-bytes=64KB --rotate-every=1secs >"$WORK/log.out" 2>&1 &
	role=$!
	answers() { [ "$(last "slow?skip=-1")" = 20000 ]; }
	eventually 10 answers
	[ ! -e "$WORK/node/diagnostics/crashed.part" ]
	cmp "$WORK/node/slow.log.new" <(seq 20000)       # a pipe cannot be synced, so it starts over
	eventually 10 test ! -s "$WORK/node/slow.log"
	cmp "$WORK/node/slow.log.1" <(seq 20000)
	kill $role
	wait $role
'

test_case 'a writer that keeps its lock does not stop a rotation, which warns' '
	seq 20000 >"$WORK/node/held.log"
	python3 -c "import fcntl, sys, time; f = open(sys.argv[1], \"a\"); fcntl.lockf(f, fcntl.LOCK_EX, 1, 1); print(flush=True); time.sleep(60)" \
		"$WORK/node/held.log" >"$WORK/locked" & holder=$!
	eventually 10 test -s "$WORK/locked"
	dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --rotate-bytes=64KB --rotate-every=1secs >"$WORK/log.out" 2>&1 &
	role=$!
	eventually 10 test ! -s "$WORK/node/held.log"
	grep "WARN .*cannot lock a log.*held.log" "$WORK/log.out"
	cmp "$WORK/node/held.log.1" <(seq 20000)
	kill $holder $role
	wait $role
	rm "$WORK"/node/held.log*
'

test_case 'old logs go by their number and their age' '
	touch -d "40 days ago" "$WORK/node/dns.log.2"
	for n in 3 4 5; do echo $n >"$WORK/node/dns.log.$n"; done
	dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --rotate-files=4 --rotate-age=30days --rotate-every=1secs >"$WORK/log.out" 2>&1 &
	role=$!
	left() { (cd "$WORK/node" && [ "$(echo dns.log*)" = "$*" ]); }
	eventually 20 left dns.log dns.log.1 dns.log.3 dns.log.4
	eventually 10 last dns                       # it deletes them while it starts, and a signal would still kill it
	kill $role
	wait $role
'

# A node's journal by dcos-log's API. Components that log at the same time as others come in order.
mkdir "$WORK/quiet"
: >"$WORK/quiet/dns.log"
dcos-node log --state-dir "$WORK/quiet" --ip 127.0.0.1 --node n >"$WORK/log.out" 2>&1 &
role=$!
entry() { echo "2026-01-31T12:00:$1.000Z $2 $3" >>"$WORK/quiet/$4.log"; }
export V1=http://127.0.0.1:1050/v1
export V2=http://127.0.0.1:1050/v2
get() { curl -sS -m 30 "$@"; }
test_case 'entries of all components, as dcos-log gives them' '
	eventually 20 expect 200 GET $V2/component
	entry 01 INFO "master: leads" master
	entry 02 WARN "agent: disk is full" agent
	entry 03 INFO "master: agent registered" master
	echo "	at its second line" >>"$WORK/quiet/master.log"
	entry 04 ERROR "agent: task lost" agent
	messages() { jq -r .fields.MESSAGE | cut -d" " -f3- | paste -sd,; }
	[ "$(get "$V1/range/?limit=2" | cut -c20-)" = ": INFO master: leads
: WARN agent: disk is full" ]
	json="Accept: application/json"
	[ "$(get -H "$json" "$V1/range/?skip_prev=2" | messages)" = "second line,task lost" ]
	[ "$(get -H "$json" "$V1/range/?skip_next=4" | messages)" = "second line,task lost" ]
	[ "$(get -H "$json" "$V1/range?read_reverse=true&limit=1" | messages)" = "task lost" ]
	[ "$(get -H "$json" "$V1/range/?filter=_systemd_unit:dcos-marathon.service&filter=PRIORITY:6&limit=2" | messages)" = "leads,agent registered" ]
	[ "$(get -H "$json" "$V1/range/?filter=PRIORITY:4&filter=PRIORITY:3" | messages)" = "disk is full,task lost" ]
	get -H "$json" "$V1/range/?limit=1" | jq -e "keys == [\"cursor\", \"fields\", \"monotonic_timestamp\", \"realtime_timestamp\"] and .realtime_timestamp == 1769860801000000"
	cursor=$(get -H "$json" "$V1/range/?limit=2" | tail -1 | jq -r ".cursor | @uri")
	[ "$(get -H "$json" "$V1/range/?cursor=$cursor&limit=1" | messages)" = "agent registered" ]
	[ "$(get -H "$json" "$V1/range/?cursor=$cursor&read_reverse=true" | messages)" = "leads" ]
	get -D "$WORK/head" "$V1/range/download?limit=2&postfix=x" | zcat | grep -c . | grep -x 2
	grep -i "^content-disposition: attachment; filename=root-range-x.log.gz" "$WORK/head"
	expect 204 GET "$V1/range/?filter=PRIORITY:0"
	expect 400 GET "$V1/range/?filter=PRIORITY"
	expect 400 GET "$V1/range/?filter=-x:1"
	expect 400 GET "$V1/range/?cursor=nonsense"
	expect 400 GET "$V1/stream/?limit=1"
	expect 400 GET "$V1/fields/MESSAGE"
	[ "$(get "$V2/component?skip=-1" | cut -c20-)" = ": ERROR agent: task lost" ]
	[ "$(get "$V2/component/dcos-mesos-slave.service?limit=1" | cut -c20-)" = ": WARN agent: disk is full" ]
	[ "$(get "$V2/component/agent?skip=-1")" = "2026-01-31T12:00:04.000Z ERROR agent: task lost" ]
'
test_case 'entries are streamed, and a broken stream goes on where it ended' '
	stream() { exec curl -sSN -m 60 -H "Accept: text/event-stream" "$@"; }
	stream "$V1/stream/?skip_prev=1" >"$WORK/events" & follower=$!
	seen() { sed -n "s/^data: //p" "$WORK/events" | jq -r .fields.MESSAGE | paste -sd,; }
	is() { [ "$(seen)" = "$1" ]; }
	eventually 20 is "ERROR agent: task lost"
	entry 05 INFO "dns: new" dns
	entry 06 INFO "agent: more" agent
	eventually 20 is "ERROR agent: task lost,INFO dns: new,INFO agent: more"
	kill $follower
	last=$(sed -n "s/^id: //p" "$WORK/events" | head -1)
	echo "$last" | grep -E "^s=[a-f0-9]+;i=[a-f0-9]+;b=[a-f0-9]+;m=[a-f0-9]+;t=[a-f0-9]+;x=[a-f0-9]+$"
	stream -H "Last-Event-ID: $last" "$V2/component?skip=-100" >"$WORK/events" & follower=$!
	eventually 20 is "INFO dns: new,INFO agent: more"
	kill $follower
'
kill $role
wait $role

cat >"$WORK/bin/journalctl" <<'END'
#!/bin/sh
# Says what it was asked, and prints two entries; follows until it is ended.
echo "$*" >"$WORK/journalctl.args"
echo '{"__CURSOR":"s=1;i=1","__REALTIME_TIMESTAMP":"1769860801000000","__MONOTONIC_TIMESTAMP":"7","MESSAGE":"engine starts","_PID":["11","12"]}'
echo '{"__CURSOR":"s=1;i=2","__REALTIME_TIMESTAMP":"1769860802000000","__MONOTONIC_TIMESTAMP":"8","MESSAGE":[98,121,101,255],"_PID":"12"}'
case $* in *--follow*) exec sleep 1000 ;; esac
END
chmod +x "$WORK/bin/journalctl"
cat >"$WORK/numbers" <<'END'
#!/bin/sh
# A journal whose messages and cursors are the numbers from 1 to 9.
case $* in *--reverse*) at=9 step=-1 last=1 ;; *) at=1 step=1 last=9 ;; esac
for arg; do
	case $arg in --cursor=[0-9]) at=${arg#*=} ;; --cursor=*) exit 1 ;; esac
done
seq "$at" "$step" "$last" | sed 's/.*/{"__CURSOR":"&","MESSAGE":"&"}/'
END
# The cursor (0: none), the query, and from dcos-log: entries,X-Journal-Skip-Next,X-Journal-Skip-Prev
cat >"$WORK/skips" <<'END'
6 limit=5 789,0,0
6 skip_prev=3&limit=3 345,0,3
3 skip_prev=50&limit=2 12,0,2
1 skip_prev=1&limit=2 23,0,0
6 skip_prev=2&read_reverse=true 4321,0,2
1 skip_prev=1&read_reverse=true ,0,0
0 skip_prev=2&read_reverse=true&limit=3 876,0,2
0 skip_prev=50&limit=2 12,0,9
0 skip_next=3&read_reverse=true 321,3,0
2 skip_next=2&read_reverse=true 4321,2,0
6 skip_next=50 9,3,0
9 skip_next=1 ,0,0
6 skip_next=1&skip_prev=2 56789,1,2
END
test_case 'other units come from the journal of systemd, and skips work as in the logs of components' '
	dcos-node log --state-dir "$WORK/quiet" --ip 127.0.0.1 --node n >"$WORK/log.out" 2>&1 &
	role=$!
	eventually 20 expect 200 GET "$V2/component/docker.service?skip=-2"
	grep -x -e "--output=json --all --quiet --no-pager --cursor=s=1;i=2 _SYSTEMD_UNIT=docker.service + UNIT=docker.service" "$WORK/journalctl.args"
	[ "$(head -1 "$WORK/body" | cut -c20-)" = ": engine starts" ]
	grep -a ": bye" "$WORK/body"
	expect 200 GET "$V2/component/docker.service?skip=-0"
	grep -e --lines=0 "$WORK/journalctl.args"
	get -H "Accept: application/json" "$V1/range/?filter=_SYSTEMD_UNIT:ssh.service&limit=1" >"$WORK/body"
	json ".fields == {MESSAGE: \"engine starts\", _PID: \"12\"} and .cursor == \"s=1;i=1\" and .monotonic_timestamp == 7"
	(exec curl -sSN -m 60 -H "Accept: text/event-stream" "$V2/component/docker.service") >"$WORK/events" & follower=$!
	eventually 20 grep "^id: s=1;i=2" "$WORK/events"
	kill $follower
	gone() { not pgrep -f "sleep 1000"; }
	eventually 20 gone
	cat "$WORK/numbers" >"$WORK/bin/journalctl"
	entries() { get -D "$WORK/head" -H "Accept: application/json" "$1" | jq -j .fields.MESSAGE; }
	[ "$(entries "$V2/component/ssh.service?cursor=6&skip=-2")" = 456789 ]
	[ "$(entries "$V2/component/ssh.service?cursor=END&skip=2")" = 9 ]
	[ "$(get "$V1/range/download?filter=UNIT:ssh.service&skip_prev=2" | zcat | cut -c22- | xargs)" = "8 9" ]
	expect 400 GET "$V2/component/ssh.service?cursor=nonsense"
	get -H "Accept: text/event-stream" "$V2/component/ssh.service?cursor=nonsense" | grep "check the cursor"
	seq 9 >"$WORK/quiet/lb.log"
	cursors=($(get -H "Accept: application/json" "$V1/range/?filter=SYSLOG_IDENTIFIER:lb" | jq -r ".cursor | @uri"))
	skipped() { entries "$V1/range/?$1" && sed -n "s/^X-Journal-Skip-....: \([0-9]*\).*/,\1/ip" "$WORK/head" | tr -d "\n"; }
	while read -r cursor query result; do
		[ "$(skipped "filter=_SYSTEMD_UNIT:ssh.service&cursor=${cursor#0}&$query")" = "$result" ]
		own=; [ "$cursor" = 0 ] || own=${cursors[cursor - 1]}
		[ "$(skipped "filter=SYSLOG_IDENTIFIER:lb&cursor=$own&$query")" = "$result" ]
	done <"$WORK/skips"
	get -H "Accept: text/event-stream" "$V2/component/ssh.service?cursor=9&skip=-1" >"$WORK/events"
	[ "$(sed -n "s/^id: //p" "$WORK/events" | xargs)" = "8 9" ]
	rm "$WORK/bin/journalctl"
	kill $role
	wait $role
'
