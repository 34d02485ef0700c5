#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# Containers by hand: `dcos-node container` without agent, cluster or daemon.
. tests/lib/e2e.sh

mkdir -p "$WORK/images"
python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" example/saved:1
export DCOS_CONTAINERS_DIR=$WORK/containers DCOS_VOLUMES_DIR=$WORK/volumes MESOS_DOCKER_STORE_DIR=$WORK/store DCOS_IMAGE_DIR=$WORK/images
c() { dcos-node container "$@"; }
run() { c run --rm "${@:1:$#-1}" example/saved:1 sh -c "${!#}"; }
status() { c inspect "$1" | jq -r ".[0].State.Status"; }
export -f c run status

test_case 'output, exit code, environment, user and directory are as `docker run` has them' '
	run "echo out; echo err >&2" >"$WORK/out" 2>"$WORK/err"
	[ "$(cat "$WORK/out")" = out ]
	[ "$(cat "$WORK/err")" = err ]
	code=0; run "exit 7" || code=$?; [ $code = 7 ]
	code=0; run "kill -9 \$\$; sleep 9" || code=$?; [ $code = 0 ] || [ $code = 137 ]
	code=0; c run --rm example/saved:1 /no/such 2>"$WORK/err" || code=$?; [ $code = 127 ]
	grep -q "/no/such.*No such file" "$WORK/err"
	FROM_HERE=1 run -e A=b -eFROM_HERE -u 65534 -w /tmp "echo \$A \$FROM_HERE \$FROM_IMAGE \$(id -u) \$PWD" | grep -qx "b 1 yes 65534 /tmp"
	run "env" >"$WORK/shown"
	not grep MESOS "$WORK/shown"
	c run --rm --entrypoint echo example/saved:1 a "b c" | grep -qx "a b c"
'

test_case 'volumes: of the host, read-only, named, and one that ends with its container' '
	mkdir "$WORK/dir"
	echo here >"$WORK/dir/file"
	run -v "$WORK/dir:/in:ro" -v named:/named -v /own "cat /in/file; cp /in/file /named/; touch /own/x; touch /in/y 2>&1 | grep -o Read-only" >"$WORK/out"
	printf "here\nRead-only\n" | diff - "$WORK/out"
	run -v named:/other "cat /other/file; ls /own" 2>/dev/null | grep -qx here
'

test_case 'a new volume begins with what the image has there; one inside another is not hidden; VOLUMEs can be written to' '
	want=$(run "stat -c %a:%u:%g /etc; ls /etc | grep -v -e hosts -e resolv.conf -e hostname -e mtab")
	[ "$(run -v etc:/etc "stat -c %a:%u:%g /etc; ls /etc | grep -v -e hosts -e resolv.conf -e hostname -e mtab")" = "$want" ]
	run -v etc:/other "echo \$(ls /other | wc -l) >/other/seen"
	run -v etc:/tmp "cat /tmp/seen"                                   # it has files: nothing is added
	run --mount type=volume,source=inner,target=/srv/a/b -v outer:/srv/a "echo x >/srv/a/b/f"
	[ -s "$WORK/volumes/inner/f" ]
	run --read-only -v /own --tmpfs /mem:uid=65534 -u 65534 "touch /mem/x; ! touch /x 2>&1"
	run --read-only -v /own "touch /own/x"
'

test_case 'create, cp, start, wait, restart, and what templates and filters say' '
	c create --name made -l team=a -v seed:/seed example/saved:1 sh -c "cat /seed/f; exit 4" >/dev/null
	[ "$(c inspect -f "{{.State.Status}} {{.Config.Labels.team}}" made)" = "created a" ]
	echo text >"$WORK/f"
	c cp "$WORK/f" made:/seed/f
	c start made
	[ "$(c wait made)" = 4 ]
	c run -d --rm --name brief example/saved:1 sleep 1000
	dcos-node container wait brief >"$WORK/waited" &
	eventually 5 sh -c "ls -l /proc/$!/fd | grep -q /lock"
	c kill brief
	wait $!
	[ "$(cat "$WORK/waited")" = 137 ]
	[ "$(c logs made)" = text ]
	[ "$(c ps -a --filter label=team=a --filter exited=4 --format "{{.Names}}:{{.State}}")" = made:exited ]
	c cp made:/seed/f "$WORK/back"
	cmp "$WORK/f" "$WORK/back"
	not c cp "$WORK/f" made:/../../escaped/f
	c create --name odd example/saved:1 echo "$(printf "a\033[2J\nb")"
	c ps -a --no-trunc | grep -F "echo a\\u001b[2J\\nb"
	c rm odd
	c rm made
	c run -d --name again --restart on-failure:2 example/saved:1 sh -c "exit 1" >/dev/null
	[ "$(c wait again)" = 1 ]
	[ "$(c inspect -f "{{.RestartCount}}" again)" = 2 ]
	c rm again
	c run --rm example/saved:1 sh -c "while echo y; do :; done" | head -1
	eventually 30 eval "[ -z \"\$(ls "$WORK/containers")\" ]"
'

test_case 'more memory than --memory ends it, and inspect says so' '
	code=0; c run --name greedy -m 32m example/saved:1 sh -c "a=x; while :; do a=\$a\$a; done" || code=$?
	[ $code = 137 ]
	[ "$(c inspect greedy | jq -c ".[0] | [.State.OOMKilled, .HostConfig.Memory]")" = "[true,33554432]" ]
	c rm greedy
'

test_case 'one that is left running: ps, logs, inspect, stop, start, rm' '
	id=$(c run -d --name web example/saved:1 sh -c "trap \"echo bye; exit 3\" TERM; echo one; echo two >&2; while :; do sleep 0.05; done")
	[ ${#id} = 64 ]
	c ps | grep -Eq "^${id:0:12} +example/saved:1 +sh -c .* Up [0-9]+ seconds +web$"
	eventually 30 eval "c logs web 2>/dev/null | grep -qx one"
	eventually 30 eval "[ \"\$(c logs --tail 2 ${id:0:6} 2>&1 >/dev/null)\" = two ]"
	not c rm web 2>"$WORK/err"
	grep -q "web. is running; stop it first" "$WORK/err"
	not c run --name web example/saved:1 2>"$WORK/err"
	grep -q "name .web. is taken" "$WORK/err"
	c logs -f web >"$WORK/followed" 2>&1 &
	c stop web
	wait $!
	printf "bye\none\ntwo\n" | diff - <(sort "$WORK/followed")       # two pipes: any order
	c ps >"$WORK/shown"
	not grep web "$WORK/shown"
	c ps -a | grep -q "Exited (3)"
	c start web
	[ "$(status web)" = running ]
	[ "$(c ps -q)" = ${id:0:12} ]
	c rm -f web
	[ -z "$(c ps -aq)" ]
	[ -z "$(ls "$WORK/containers")" ]
'

test_case 'exec: a further program in it, with its environment, input, a terminal and its exit code' '
	c run -d --name there -e INSIDE=1 example/saved:1 sleep 1000
	c exec -e MORE=2 there sh -c "echo \$INSIDE\$MORE \$FROM_IMAGE; echo err >&2; ps | grep -c [s]leep.1000" >"$WORK/out" 2>"$WORK/err"
	printf "12 yes\n1\n" | diff - "$WORK/out"
	[ "$(cat "$WORK/err")" = err ]
	[ "$(c exec -e INSIDE=3 there env | grep ^INSIDE=)" = INSIDE=3 ]
	head -c 3000000 /dev/urandom >"$WORK/data"
	c exec -i there cat <"$WORK/data" | cmp - "$WORK/data"
	code=0; c exec there sh -c "exit 5" || code=$?; [ $code = 5 ]
	code=0; c exec there /none 2>/dev/null || code=$?; [ $code = 127 ]
	script -qec "stty rows 41 cols 101; dcos-node container exec -it there sh -c \"tty; stty size; exit 6\"" /dev/null >"$WORK/out" && false || [ $? = 6 ]
	sed "s/\^@//; s/\r//g" "$WORK/out" | diff <(printf "/dev/pts/0\n41 101\n") -
	c exec -d there sh -c "echo \$\$ >/tmp/pid; exec sleep 2000"
	eventually 30 c exec there grep -q . /tmp/pid
	c rm -f there
	eventually 30 eval "not pgrep -f \"^sleep 2000\""
	echo typed | run -i "read x; echo got \$x" | grep -qx "got typed"
'

test_case 'as with Docker: TERM, /.dockerenv, an --env-file from Windows, top and stats; prune keeps what containers need' '
	run -t "echo \$TERM" | grep "^xterm"
	printf "\357\273\277A=1\r\nB=2\r\n" >"$WORK/variables"
	[ "$(run --env-file "$WORK/variables" "test -e /.dockerenv && echo \$A,\$B,")" = 1,2, ]
	c run -d --name kept example/saved:1 sleep 3000
	eventually 10 eval "c top kept | grep \"sleep 3000\""
	c stats --no-stream kept | grep kept
	c kill kept
	c wait kept
	dcos-node image prune -a -f
	not dcos-node image rm example/saved:1
	c start kept
	c rm -f kept
'

serves() { curl -sS -m 2 "http://127.0.0.1:$1/greeting" | grep -qx "$2"; }
export -f serves
# shellcheck disable=SC2034           # the script below uses it
web='echo $HOSTNAME >/data/greeting; exec busybox httpd -f -p 80 -h /data'

test_case 'networks: its own with ports of this machine, the host, none, and that of another container' '
	id=$(c run -d --name web -p 8080:80 -p 80 -p 5353:53/udp example/saved:1 sh -c "$web")
	eventually 30 serves 8080 ${id:0:12}
	any=$(c port web 80 | tail -1)
	serves "${any#*:}" ${id:0:12}
	[ "$(c port web 53/udp)" = 0.0.0.0:5353 ]
	not c port web 81
	c ps | grep -q "0.0.0.0:8080->80/tcp, 0.0.0.0:${any#*:}->80/tcp, 0.0.0.0:5353->53/udp *web$"
	ip=$(c inspect web | jq -r ".[0].NetworkSettings | select(.Ports[\"80/tcp\"][0].HostPort and .Networks.bridge.IPAddress == .IPAddress) | .IPAddress")
	curl -sS -m 2 "http://$ip/greeting" | grep -qx ${id:0:12}
	run "cat /etc/hosts; busybox wget -qO- http://$ip/greeting" | grep -qx ${id:0:12}
	c run --rm --network container:web example/saved:1 sh -c "busybox wget -qO- http://127.0.0.1/greeting" | grep -qx ${id:0:12}
	run --network host "busybox wget -qO- http://127.0.0.1:8080/greeting" | grep -qx ${id:0:12}
	run --network none "busybox ip -o link | wc -l" | grep -qx 1
	code=0; c run --rm -p 8080:80 example/saved:1 true 2>"$WORK/err" || code=$?; [ $code = 125 ]
	grep -q "port 8080/tcp of this machine is taken" "$WORK/err"
	not c run --rm --network nowhere example/saved:1 true 2>"$WORK/err"
	grep -q "no network .nowhere." "$WORK/err"
	c stop -t 0 web
	not serves 8080 ${id:0:12}
	c start web
	eventually 30 serves 8080 ${id:0:12}
'

# Not by BusyBox's ping: it opens only raw sockets, which Docker too denies to all but root.
test_case 'any user pings in a network of its own' '
	ping="import socket; s = socket.socket(type=socket.SOCK_DGRAM, proto=socket.IPPROTO_ICMP); s.settimeout(30)
s.sendto(bytes([8] + 7 * [0]), (\"127.0.0.1\", 0)); assert s.recv(8)[0] == 0"
	for network in none bridge; do
		c run --rm --network $network -u 1000:1000 -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro example/saved:1 /usr/bin/python3 -c "$ping"
	done
'

test_case 'a container sees what the machine mounts and unmounts later below its volume' '
	mkdir "$WORK/mounts"
	mount -t tmpfs --make-shared tmpfs "$WORK/mounts"
	mkdir "$WORK/mounts/early" "$WORK/mounts/late"
	mount -t tmpfs tmpfs "$WORK/mounts/early"
	touch "$WORK/mounts/early/file"
	c run -d --name watcher --network none -v "$WORK/mounts:/mounts" example/saved:1 sleep 1000
	c exec watcher test -e /mounts/early/file
	umount "$WORK/mounts/early"
	mount -t tmpfs tmpfs "$WORK/mounts/late"
	touch "$WORK/mounts/late/file"
	seen=$(c exec watcher sh -c "echo /mounts/*/file")
	c rm -f watcher
	umount -R "$WORK/mounts"
	[ "$seen" = /mounts/late/file ]
'

test_case 'ports of one address, and ranges: one to one, or any that is free' '
	c run -d --name many -p 127.0.0.1:7000:80 -p 8000-8001:80-81 -p 9000-9002:80 -p 9000-9002:81 -p 127.0.0.1:7000:53/udp example/saved:1 sh -c "$web"
	diff - <(c port many) <<-END
		53/udp -> 127.0.0.1:7000
		80/tcp -> 0.0.0.0:8000
		80/tcp -> 0.0.0.0:9000
		80/tcp -> 127.0.0.1:7000
		81/tcp -> 0.0.0.0:8001
		81/tcp -> 0.0.0.0:9001
	END
	c port many 80 | diff - <(printf "0.0.0.0:8000\n0.0.0.0:9000\n127.0.0.1:7000\n")
	c ps | grep -q "127.0.0.1:7000->80/tcp, 0.0.0.0:8000-8001->80-81/tcp, 0.0.0.0:9000-9001->80-81/tcp, 127.0.0.1:7000->53/udp"
	c inspect many >"$WORK/body"
	json ".[0].NetworkSettings.Ports[\"81/tcp\"] == [{HostIp: \"0.0.0.0\", HostPort: \"8001\"}, {HostIp: \"0.0.0.0\", HostPort: \"9001\"}]"
	json ".[0].HostConfig.PortBindings[\"81/tcp\"][1] == {HostIp: \"\", HostPort: \"9000-9002\"}"
	name=$(c inspect many | jq -r ".[0].Config.Hostname")
	for port in 7000 8000 9000; do eventually 30 serves $port $name; done
	run "busybox wget -qO- http://172.31.253.1:8000/greeting; busybox wget -qO- http://172.31.253.1:7000/greeting || echo refused" >"$WORK/out"
	printf "$name\nrefused\n" | diff - "$WORK/out"
	not c run --rm -p 172.31.253.1:8001:80 example/saved:1 true 2>"$WORK/err"
	grep -q "port 8001/tcp of this machine is taken" "$WORK/err"
	not c run --rm -p 192.0.2.1:8002:80 example/saved:1 true 2>"$WORK/err"
	grep -q "this machine has no address 192.0.2.1" "$WORK/err"
	c rm -f many
'

test_case 'names: whom this machine asks, the containers ask, too' '
	servers() { run "grep nameserver /etc/resolv.conf"; }
	printf "nameserver 127.0.0.1\nnameserver 192.0.2.7\n" >/etc/resolv.conf
	[ "$(servers)" = "nameserver 192.0.2.7" ]
	printf "nameserver 127.0.0.53\nsearch example\n" >/etc/resolv.conf
	mkdir -p /run/systemd/resolve
	echo "nameserver 192.0.2.8" >/run/systemd/resolve/resolv.conf
	[ "$(servers)" = "nameserver 192.0.2.8" ]
	rm -r /run/systemd
	python3 tests/lib/resolver.py 53 127.0.0.53 >"$WORK/resolver.log" 2>&1 &
	trap "kill $!" EXIT
	c run -d --name asks --dns-search more.example example/saved:1 sleep 1000
	c exec asks cat /etc/resolv.conf | diff - <(printf "nameserver 172.31.253.1\nsearch more.example\n")
	pid=$(c inspect asks | jq ".[0].State.Pid")
	asks() { [ "$(nsenter --net -t "$pid" dig +short +time=1 "$1" example.com @172.31.253.1)" = 192.0.2.1 ]; }
	eventually 30 asks +notcp
	asks +tcp
	c rm -f asks
'

test_case 'nothing is left of a network: not by rm, nor when the monitor is killed' '
	networks() { ip -o link | grep -o "veth[0-9a-f]*\|dcos-hand0"; find /run/dcos/containers/netns /run/dcos/containers/networks -mindepth 1; nft list ruleset | grep "^table"; }
	networks
	[ "$(networks | wc -l)" = 7 ]
	pid=$(c inspect web | jq ".[0].State.Pid")
	kill -9 "$(awk "/^PPid/ { print \$2 }" /proc/$pid/status)"
	eventually 30 eval "[ ! -e /proc/$pid ]"
	c ps -a | grep -q "Exited (137)"
	[ -z "$(networks 2>/dev/null)" ]
	c start web
	eventually 30 serves 8080 "$(c inspect web | jq -r ".[0].Config.Hostname")"
	c rm -f web
	[ -z "$(networks 2>/dev/null)" ]
'

test_case 'a monitor that is killed takes its program along, and what it left is tidied up' '
	c run -d --name orphan example/saved:1 sh -c "sleep 1000 & exec sleep 1000"
	pid=$(c inspect orphan | jq ".[0].State.Pid")
	kill -9 "$(awk "/^PPid/ { print \$2 }" /proc/$pid/status)"
	eventually 30 eval "[ ! -e /proc/$pid ]"
	[ "$(c inspect orphan | jq -c ".[0].State | [.Status, .ExitCode, .Error]")" = "[\"exited\",137,\"its monitor was killed\"]" ]
	c rm orphan
'

test_a_detached_monitor_is_small() {
	local pid
	c run -d --name small example/saved:1 sleep 1000
	pid=$(awk '/^PPid/ { print $2 }' "/proc/$(c inspect small | jq '.[0].State.Pid')/status")
	! is_static || eventually 5 awk '/^Anonymous:/ { print; exit $2 > 780 }' "/proc/$pid/smaps_rollup"
	c rm -f small
}

traps='for s in HUP USR1; do trap "echo $s" $s; done; trap "exit 7" TERM; trap "exit 8" QUIT
	echo ready; while :; do sleep 0.1; done'
has_logged() { c logs "$1" | grep -x "$2"; }
has_status() { [ "$(status "$1")" = "$2" ]; }

test_signals_reach_a_program_below_init() {
	dcos-node container run --init --name below example/saved:1 sh -c "$traps" &
	eventually 5 has_logged below ready
	c kill -s HUP below
	eventually 5 has_logged below HUP
	kill -USR1 $!
	eventually 5 has_logged below USR1
	c stop -t 30 below
	[ "$(c wait below)" = 7 ]
	c rm below
}

test_stop_sends_the_signal_of_the_image() {
	CONFIG='{"StopSignal": "SIGQUIT"}' tests/lib/mkimage.py oci "$WORK/images/quits" quits:1
	c run -d --name quits quits:1 sh -c "$traps"
	c run -d --name told --stop-signal TERM quits:1 sh -c "$traps"
	eventually 5 has_logged quits ready
	eventually 5 has_logged told ready
	c stop -t 30 quits told
	[ "$(c wait quits told | xargs)" = '8 7' ]
	c rm quits told
}

test_restart_keeps_a_container_that_stop_removes() {
	c run -d --rm --name brief -v /data example/saved:1 sleep 1000
	c exec brief sh -c 'echo a >/file; echo b >/data/file'
	c restart -t 0 brief
	[ "$(c exec brief cat /file /data/file | xargs)" = 'a b' ]
	c stop -t 0 brief
	eventually 5 not c inspect brief
}

is_listed_as() { c ps | grep "$1"; }
refuses_a_signal() { [[ $(setsid -w dcos-node container kill -s TERM "$1" 2>&1) = *'not running'* ]]; }

test_a_crash_loop_is_shown_and_a_failed_start_does_not_resume_it() {
	c run -d --name loops --restart always -p 8099:80 example/saved:1 sh -c 'exit 3'
	eventually 5 is_listed_as 'Restarting (3)'
	eventually 5 refuses_a_signal loops
	c stop loops
	c run -d --name holder -p 8099:80 example/saved:1 sleep 1000
	not c start loops
	eventually 5 has_status loops exited
	c rm -f loops holder
}

run_tests
