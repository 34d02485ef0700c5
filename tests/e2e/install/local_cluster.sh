#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The executable by itself, and what up, status and down promise.
. tests/lib/e2e.sh
unset DCOS_STEADY

test_case 'alone it prints one screen that names every role' '
	dcos-node >"$WORK/screen"
	[ "$(wc -l <"$WORK/screen")" -le 32 ]
	PATH=/usr/bin:/bin "$E2E_BIN" >"$WORK/first"
	diff "$WORK/screen" "$WORK/first" | grep "install-links DIR  make the .dcos. command"
	[ "$(wc -L <"$WORK/first")" -le 80 ]
	for role in up status down master agent dns lb log cli install-links licenses; do grep -q "^  $role " "$WORK/screen"; done
'

static_case 'it holds nothing of the folder, time, host or user of its build' '
	not grep -aoF -e "$E2E_TOP/" "$E2E_BIN"
	not grep -aoE "(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) [ 123][0-9] 2[0-9]{3}" "$E2E_BIN"
	readelf -SW "$E2E_BIN" >"$WORK/shown"
	not grep -e debug -e build-id "$WORK/shown"           # both depend on the folder
	generate() { MAKEFLAGS= make -s B="$WORK/$1" "$WORK/$1/gen/version.h"; }
	generate here
	hostname=$(hostname)
	hostname elsewhere
	USER=other TZ=Pacific/Chatham GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=core.abbrev GIT_CONFIG_VALUE_0=20 generate there
	hostname "$hostname"
	cmp "$WORK/here/gen/version.h" "$WORK/there/gen/version.h"
'

test_case 'each role has a help of its flags, in busybox way too' '
	mkdir "$WORK/links"
	dcos-node install-links "$WORK/links"
	for role in up status down master agent dns lb log; do dcos-node $role --help | grep -q -- --state-dir; done
	"$WORK/links/dcos-node" --version
	"$WORK/links/dcos-master" --help | grep -q -- --port
	mkdir "$WORK/installed"
	cp "$(command -v dcos-node)" "$WORK/installed/dcos-node"
	"$WORK/installed/dcos-node" install-links "$WORK/installed"
	[ ! -L "$WORK/installed/dcos-node" ]                           # it needs no link to itself
	"$WORK/links/mesos-slave" --help | grep -q -- --attributes
	"$WORK/links/dcos" help marathon | grep -q "app add"
	dcos-node --version | grep -q "^dcos-node [0-9]"
	dcos-node licenses | grep -qi lmdb
	not dcos-node install-links /nonexistent/directory
'

test_case 'help fits into 100 columns, a line for each flag' '
	for role in up status down master agent dns lb log registry adminrouter backup restore; do
		dcos-node $role --help >"$WORK/help"
		[ "$(wc -L <"$WORK/help")" -le 100 ]
		not grep -nE "^ {3,}[^ -]" "$WORK/help"
	done
	for command in install uninstall upgrade verify doctor netcheck image "container ps"; do
		[ "$(dcos-node $command --help | LC_ALL=C.UTF-8 wc -L)" -le 100 ]
	done
'

test_case 'a role by hand finds the address of the machine, not one that dns has put on lo' '
	ip addr add 198.51.100.1/32 dev lo
	ip link add out type veth peer name peer
	ip addr add 10.9.8.7/24 dev out
	ip link set out up; ip link set peer up
	dcos-node master --state-dir "$WORK/alone" >"$WORK/words" 2>&1 &
	master=$!
	trap "kill $master; eventually 10 not kill -0 $master; ip link del out; ip addr del 198.51.100.1/32 dev lo" EXIT
	eventually 20 grep "ready .*ip=10.9.8.7" "$WORK/words"
'

test_case 'a number of masters that is no quorum is refused with the reason' '
	for n in 2 4 6; do
		not start_cluster --masters $n 2>"$WORK/words"
		grep "must be 1, 3, 5 or 7, not $n: a majority decides, so an even number adds no fault tolerance" "$WORK/words"
	done
	not start_cluster --masters 9
	[ ! -e "$WORK/state/m1" ]
'

test_case 'masters with state are not left out, nor is a second cluster founded beside them' '
	mkdir -p "$WORK/state/m1/master" "$WORK/state/m3/master"
	not start_cluster --masters 1 2>"$WORK/words"
	grep "has 3 masters; start it with --masters 3" "$WORK/words"
	rm -r "$WORK/state/m1"
	not start_cluster 2>"$WORK/words"
	grep "the state of the first master, .*/m1., is gone" "$WORK/words"
	rm -r "$WORK/state"
'

test_case 'up and down leave nothing, twice' '
	for round in 1 2; do
		start_cluster --agents 1 --public-agents 0
		[ -e "$WORK/state/m1/netns" ]
		stop_cluster
		[ -z "$(ip -o link show dcos0 2>/dev/null)" ]
		[ -z "$(find /sys/fs/cgroup -name dcos -type d)" ]
		not grep -q "$WORK/state" /proc/self/mountinfo
		not grep -q "^unreachable 11.0.0.0/8" <(ip route show table all)
	done
'

test_case 'resolv.conf is pointed at the cluster where asked, and given back' '
	printf "nameserver 127.0.0.1\nsearch example.org\n" >/etc/resolv.conf
	cp /etc/resolv.conf "$WORK/before"
	start_cluster --agents 0 --public-agents 0 --resolv-conf --upstream corp.example=127.0.0.1:5302
	grep -qx "upstream = 127.0.0.1:53" "$WORK/state/up.conf"        # for all other names
	grep -q "^nameserver 192.168.65.1$" /etc/resolv.conf
	grep -qx "search example.org" /etc/resolv.conf
	not grep -q 127.0.0.1 /etc/resolv.conf
	eventually 5 dig +short +tries=1 leader.mesos
	stop_cluster
	cmp /etc/resolv.conf "$WORK/before"
	start_cluster --agents 0 --public-agents 0
	cmp /etc/resolv.conf "$WORK/before"
	stop_cluster
'

forwards() { dig +short +tries=1 +time=1 @192.168.65.1 www.example.com | grep -x 192.0.2.1; }

test_case 'the link of systemd-resolved is replaced meanwhile, and the servers behind its stub are asked' '
	mkdir -p /run/systemd/resolve
	trap "rm -r /etc/resolv.conf /run/systemd/resolve; echo nameserver 127.0.0.1 >/etc/resolv.conf" EXIT
	echo "nameserver 127.0.0.7" >/run/systemd/resolve/resolv.conf
	stub=/run/systemd/resolve/stub-resolv.conf
	echo "nameserver 127.0.0.53" >$stub
	ln -sf $stub /etc/resolv.conf
	start_cluster --agents 0 --public-agents 0 --resolv-conf
	grep -x "upstream = 127.0.0.7:53" "$WORK/state/up.conf"
	echo "nameserver 127.0.0.53" >$stub                             # as after each change of a link
	grep -x "nameserver 192.168.65.1" /etc/resolv.conf
	python3 tests/lib/resolver.py 53 127.0.0.8 >/dev/null & resolver=$!
	printf "nameserver 192.168.65.1\nnameserver 127.0.0.8\n" >/run/systemd/resolve/resolv.conf      # another network
	eventually 20 forwards
	echo "nameserver 192.168.65.1" >/run/systemd/resolve/resolv.conf        # in place of its fallback servers
	ln -sf $stub /etc/resolv.conf
	eventually 20 grep -x "nameserver 192.168.65.1" /etc/resolv.conf
	eventually 20 forwards
	kill $resolver
	stop_cluster
	[ "$(readlink /etc/resolv.conf)" = $stub ]
'

test_case 'a new resolv.conf is followed and kept; the machine has it while dns is down, and when the terminal closes' '
	python3 tests/lib/resolver.py 53 127.0.0.8 >/dev/null & resolver=$!
	trap "kill $resolver; echo nameserver 127.0.0.1 >/etc/resolv.conf" EXIT
	pointed() { grep -x "nameserver 192.168.65.1" /etc/resolv.conf; }
	env --default-signal=HUP dcos-node up --detach --state-dir "$WORK/state" --agents 0 --public-agents 0 --resolv-conf
	printf "search new.example\nnameserver 127.0.0.8\n" | tee "$WORK/newer" >/etc/resolv.next
	mv /etc/resolv.next /etc/resolv.conf
	eventually 20 pointed
	eventually 20 forwards
	grep -x "search new.example" /etc/resolv.conf
	not dcos-node up --resolv-conf --state-dir "$WORK/other" --subnet 192.168.66.0/24 --bridge other0 --detach 2>"$WORK/err"
	grep "points to another cluster" "$WORK/err"
	dcos-node down --state-dir "$WORK/state" --node host
	eventually 20 cmp /etc/resolv.conf "$WORK/newer"
	dcos-node up --state-dir "$WORK/state" --node host
	eventually 20 pointed
	kill -HUP "$(cat "$WORK/state/lock")"
	eventually 20 cmp /etc/resolv.conf "$WORK/newer"
	eventually 20 flock -n "$WORK/state/lock" true
	not ip link show dcos0
'

test_case 'after a kill, the next cluster finds the name servers and down restores resolv.conf' '
	cp /etc/resolv.conf "$WORK/before"
	start_cluster --agents 0 --public-agents 0 --resolv-conf
	kill -9 "$(cat "$WORK/state/lock")"
	start_cluster --agents 0 --public-agents 0
	grep -x "upstream = 127.0.0.1:53" "$WORK/state/up.conf"
	kill -9 "$(cat "$WORK/state/lock")"
	eventually 20 flock -n "$WORK/state/lock" true
	stop_cluster
	cmp /etc/resolv.conf "$WORK/before"
	mv /etc/resolv.conf "$WORK/state/resolv.conf.before"            # where earlier versions kept it
	echo "nameserver 192.168.65.1" >/etc/resolv.conf
	stop_cluster
	cmp /etc/resolv.conf "$WORK/before"
	not start_cluster --resolv-conf --isolate=false
	cmp /etc/resolv.conf "$WORK/before"
'

test_case 'up ends with the reason when a role cannot start' '
	python3 -c "
import socket, time
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((\"0.0.0.0\", 53))
print(\"bound\", flush=True)
time.sleep(100)" >"$WORK/holder" &
	holder=$!
	trap "kill $holder; eventually 10 not kill -0 $holder" EXIT
	eventually 10 grep bound "$WORK/holder"
	not start_cluster --agents 0 --public-agents 0 2>"$WORK/words"
	grep "dns of node host .*: listen on 192.168.65.1:53: the address is in use by another process" "$WORK/words"
	[ -z "$(ip -o link show dcos0 2>/dev/null)" ]
'

cat >"$WORK/VagrantConfig.yaml" <<END
---
m1: { ip: 192.168.65.90, cpus: 2, memory: 1024, type: master }
a1: { ip: 192.168.65.111, cpus: 4, memory: 6144, memory-reserved: 512, type: agent-private }
a2:
  ip: 192.168.65.121
  cpus: 1
  memory: 1024
  type: agent-private
p1: { ip: 192.168.65.60, cpus: 2, memory: 1536, memory-reserved: 512, type: agent-public, aliases: [ spring.acme.org ] }
boot: { ip: 192.168.65.50, cpus: 2, memory: 1024, type: boot }
END
test_case 'up takes its nodes from a VagrantConfig.yaml; the links that it prints open' '
	not start_cluster --machines /etc/hostname 2>"$WORK/words"
	grep "/etc/hostname: no machine has the type master" "$WORK/words"
	for row in "65.111/a1 and a2 both have the address 192.168.65.111" "66.121/in one /24 network" "65.1/host and a2"; do
		sed "s/65.121/${row%%/*}/" "$WORK/VagrantConfig.yaml" >"$WORK/wrong.yaml"
		not start_cluster --machines "$WORK/wrong.yaml" 2>"$WORK/words"
		grep "${row#*/}" "$WORK/words"
	done
	start_cluster --machines "$WORK/VagrantConfig.yaml" --resources "p1=cpus:3;mem:1024" >"$WORK/words"
	[ "$(grep -c http:// "$WORK/words")" = 3 ]
	for url in $(grep -o "http://[^ ]*" "$WORK/words"); do expect 200 GET "$url"; done
	expect 200 GET /mesos/slaves
	json "[.slaves[] | [.resources.cpus, .resources.mem, .hostname]] | sort ==
		[[1, 1024, \"192.168.65.121\"], [3, 1024, \"192.168.65.60\"], [4, 5632, \"192.168.65.111\"]]"
'

test_case 'a second cluster beside it is refused, and the first one goes on' '
	not dcos-node up --detach --state-dir "$WORK/other" 2>"$WORK/words"
	grep "the cluster in .*/state. uses the bridge dcos0" "$WORK/words"
	unshare --net sh -c "ip link set lo up; dcos-node up --detach --state-dir $WORK/third || dcos-node down --state-dir $WORK/third" 2>"$WORK/words"
	grep "a cluster named .dcos. is already running on this machine" "$WORK/words"         # only cgroups are common to both
	dcos-node down --state-dir "$WORK/other"                         # what the refused one may have left, and nothing else
	expect 200 GET /mesos/state
	dcos-node status --state-dir "$WORK/state" | grep -q "22 of 22 ready"
'

test_case 'status finds a cluster with another state directory, and down names it' '
	dcos-node status | grep -q "22 of 22 ready"
	not dcos-node down 2>"$WORK/words"
	grep "no cluster runs from ./var/lib/dcos/up., but one runs from .$WORK/state.; choose one with --state-dir" "$WORK/words"
	dcos-node status | grep -q "22 of 22 ready"
'

test_case 'status shows every process, for people and for machines' '
	dcos-node status --state-dir "$WORK/state" | grep -q "22 of 22 ready"
	dcos-node status --state-dir "$WORK/state" --json >"$WORK/body"
	json "(.processes | length) == 22 and all(.processes[]; .pid > 0 and .state == \"ready\")"
	json "[.processes[].role] | unique == [\"agent\", \"dns\", \"lb\", \"log\", \"master\", \"registry\"]"
	json ".leader == \"192.168.65.90\" and .voters == 1 and .warnings == []"
	json ".masters == [{node: \"m1\", ip: \"192.168.65.90\", url: \"http://192.168.65.90\", role: \"leader\", voter: true}]"
	dcos-node status --state-dir "$WORK/state" | grep "^m1 *master .* leader$"
'
e2e_cluster=1

test_case 'a role that hangs is not called ready' '
	pid=$(dcos-node status --json --state-dir "$WORK/state" | jq "[.processes[] | select(.role == \"lb\")][0].pid")
	kill -STOP "$pid"
	hung() { dcos-node status --state-dir "$WORK/state" | tee "$WORK/out" | grep " lb .* hung .*does not answer"; }
	eventually 10 hung
	kill -CONT "$pid"
	grep "21 of 22 ready" "$WORK/out"
'

test_case 'a role that dies is started again' '
	old=$(dcos-node status --json --state-dir "$WORK/state" | jq -r ".processes[] | select(.node == \"a2\" and .role == \"dns\") | .pid")
	kill -9 "$old"
	again() { dcos-node status --json --state-dir "$WORK/state" | jq -e ".processes[] | select(.node == \"a2\" and .role == \"dns\") | .pid > 0 and .pid != $old and .state == \"ready\" and .restarts == 1"; }
	eventually 10 again
'

test_case 'down --node kills the roles, executors and tasks of one node' '
	echo "{\"id\": \"/four\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.01, \"mem\": 32, \"instances\": 4}" | dcos marathon app add
	four() { [ "$(pgrep -cx sleep)" = 4 ]; }
	eventually 15 four
	dcos-node down --state-dir "$WORK/state" --node a1
	dcos-node status --json --state-dir "$WORK/state" >"$WORK/body"
	json "all(.processes[] | select(.node == \"a1\"); .state == \"stopped\")"
	json "all(.processes[] | select(.node != \"a1\"); .state == \"ready\")"
	[ -z "$(find /sys/fs/cgroup -path "*/a1/*" -name cgroup.procs -exec cat {} +)" ]
	[ "$(pgrep -cx sleep)" -lt 4 ] || [ "$(dcos task | grep -c 192.168.65.111)" = 0 ]
	not dcos-node down --state-dir "$WORK/state" --node nosuch
'

test_case 'up --node takes the node in again' '
	dcos-node up --state-dir "$WORK/state" --node a1
	again() { dcos-node status --json --state-dir "$WORK/state" | jq -e "all(.processes[]; .state == \"ready\")"; }
	eventually 15 again
	eventually 15 sh -c "dcos node --json | jq -e \"[.[] | select(.hostname == \\\"192.168.65.111\\\" and .active)] | length == 1\""
	not dcos-node up --state-dir "$WORK/state" --node nosuch
'

test_case 'up after a power cut' '
	kill -9 $(pgrep -x dcos-node; pgrep -x sleep)
	gone() { ! kill -9 $(pgrep -x dcos-node); }      # also those that were started meanwhile
	eventually 10 gone
	while read -r _ _ _ _ at _; do case $at in "$WORK"/state/*) umount -l "$at" ;; esac; done </proc/self/mountinfo
	for link in $(ip -o link | sed -n "s/^[0-9]*: \(dcos0[^:@]*\).*/\1/p"); do ip link del "$link" 2>/dev/null || true; done
	start_cluster
	four() { [ "$(pgrep -cx sleep)" = 4 ]; }
	eventually 30 four
'

static_case 'on a node that was down, tasks reach virtual IPs again' '
	dcos marathon app add --wait tests/data/example-service.json
	for command in down "up --detach"; do dcos-node $command --state-dir "$WORK/state" --node a1; done
	echo "{\"id\": \"client\", \"run\": {\"cmd\": \"curl -fsS -m 5 http://11.53.9.139/endpoint0\", \"cpus\": 0.01, \"mem\": 32,
		\"placement\": {\"constraints\": [{\"attribute\": \"hostname\", \"operator\": \"IS\", \"value\": \"192.168.65.111\"}]}}}" | dcos job add
	eventually 20 dcos job run --wait client
'

static_case 'virtual IPs end with the cluster, also when another process has a copy of the mounts' '
	eventually 10 curl -fsS -m 2 http://11.53.9.139/endpoint0
	unshare -m sleep 1000 & holder=$!
	trap "kill $holder" EXIT
	copied() { [ "$(readlink /proc/$holder/ns/mnt)" != "$(readlink /proc/self/ns/mnt)" ]; }
	eventually 10 copied
	stop_cluster
	curl -sS -m 2 http://11.53.9.139/ 2>"$WORK/words" || true
	cat "$WORK/words"
	not grep -i refused "$WORK/words"                 # by a program that knows the address
	start_cluster
	eventually 30 curl -fsS -m 2 http://11.53.9.139/endpoint0
'

test_case 'down cleans up after a supervisor that was killed' '
	eventually 30 pgrep -fx "sleep 100000"
	pkill -9 -f "dcos-node up" || true
	gone() { ! pgrep -f "dcos-node (master|dns)" >/dev/null; }
	eventually 10 gone
	pgrep -fx "sleep 100000"
	dcos-node down --state-dir "$WORK/state"
	not pgrep -x sleep
	not grep -q "$WORK/state" /proc/self/mountinfo
'
