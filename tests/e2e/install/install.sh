#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos-node install` on bare machines without systemd: one command a machine, repeated, restarted after a power cut, and removed without a trace.
. tests/lib/e2e.sh
. tests/lib/machines.sh

machines_start
machine m1 10.9.0.1
machine a1 10.9.0.2
for m in m1 a1; do machine_world $m >"$WORK/$m.before"; done

test_case 'what runs on a test machine cannot write to the host' '
	for dir in / /usr /home /var/cache "$E2E_TOP" "$WORK"; do not on m1 touch "$dir/from-a-machine"; done
	on m1 touch /tmp/from-a-machine /var/tmp/from-a-machine /var/log/from-a-machine
	[ ! -e /tmp/from-a-machine ]
	[ ! -e /var/tmp/from-a-machine ]
	[ ! -e /var/log/from-a-machine ]
	on m1 rm /tmp/from-a-machine /var/tmp/from-a-machine /var/log/from-a-machine
'

test_case 'a machine that is not ready is told why, and stays as it is' '
	on m1 python3 -c "import socket, time; s = socket.create_server((\"\", 5050)); time.sleep(60)" &
	taken() { on m1 "$E2E_BIN" install master --preflight | grep "FAIL (in use: 5050"; }
	eventually 5 taken
	kill $!
	on m1 pkill -x python3
	eventually 5 on m1 "$E2E_BIN" install master --preflight
	not on m1 "$E2E_BIN" install agent 2>"$WORK/err"
	grep -q "an agent joins a cluster" "$WORK/err"
'

test_case 'one command founds a cluster, one more adds an agent to it' '
	printf "boss:%s\r\n" "$(openssl passwd -6 secret)" | on m1 "$E2E_BIN" install master --cluster shop --security permissive --superuser - | tee "$WORK/m1.out"
	grep -q "10.9.0.1 is a master of cluster .shop." "$WORK/m1.out"
	expect 401 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"guess\"}"
	expect 200 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"secret\"}"
	DCOS_DIR=$WORK/boss dcos cluster setup http://10.9.0.1 --username boss --password secret
	expect 401 GET http://10.9.0.1/mesos/slaves
	on m1 dcos security disable
	printf "#!/bin/sh\r\necho 203.0.113.1\r\n" >"$WORK/public"
	on m1 dcos-node install --ip-detect-public "$WORK/public" --superuser /dev/null | grep -e "--superuser is ignored"
	expect 200 GET http://10.9.0.1/metadata
	json ".PUBLIC_IPV4 == \"203.0.113.1\""
	on m1 dcos-node install token agent >"$WORK/token"
	on m1 script -qec "dcos-node install token agent" /dev/null | grep -o "curl -fsSO .*+x dcos-node" >"$WORK/fetch"
	on m1 script -qec "dcos-node install token agent --public" /dev/null | grep -e "install agent --public --masters"
	on a1 sh -c "cd /tmp && $(cat "$WORK/fetch") && ./dcos-node --version && rm dcos-node"
	sed "s/\........./.00000000/" "$WORK/token" | not on a1 "$E2E_BIN" install agent --masters 10.9.0.1 --join - 2>"$WORK/err"
	grep -e "--masters names another cluster than the token.s" "$WORK/err"
	machine_world a1 | diff "$WORK/a1.before" -
	sed "s/....$/0000/" "$WORK/token" >"$WORK/wrong"
	not on a1 "$E2E_BIN" install agent --masters 10.9.0.1 --join - <"$WORK/wrong" 2>"$WORK/err"
	grep "the join token is not this cluster.s; on a master, .dcos-node install token agent. prints one" "$WORK/err"
	machine_world a1 | diff "$WORK/a1.before" -
	not on a1 "$E2E_BIN" uninstall
	on a1 sh -c "umask 077; exec \"\$@\"" - "$E2E_BIN" install agent --masters 10.9.0.1 --join - --role-flag agent.attributes=rack:7 <"$WORK/token"
	on a1 su nobody -s /bin/sh -c "dcos-node --version && cd /var/lib/mesos/slave"
	on m1 dcos-node services | grep "dcos-mesos-master .* ready"
	on a1 dcos-node services | grep "dcos-mesos-slave .* ready"
	if (ulimit -l unlimited) 2>/dev/null; then           # older kernels count eBPF maps as locked memory
		on a1 grep "^Max locked memory  *unlimited" "/proc/$(on a1 pgrep -f "^dcos-node lb")/limits"
	fi
	expect 200 GET http://10.9.0.1:5050/slaves
	json ".slaves[0] | .hostname == \"10.9.0.2\" and .attributes.rack == 7"
	on m1 ls /etc/systemd/system/dcos.target.wants | grep -x dcos-mesos-master.service
	on m1 grep "ready role=master" /var/lib/dcos/mesos/log/mesos-master.log
	on a1 grep "ready role=agent" /var/log/mesos/mesos-agent.log
	[ "$(on a1 detect_ip)" = 10.9.0.2 ]
	on a1 3dt --diag
	on a1 env PATH=/bin /opt/mesosphere/bin/dcos-shell dcos-node --version
	on a1 env PATH=/bin sh -c ". /opt/mesosphere/environment.export && dcos-node --version"
'

test_case 'programs of the machine find the names of the cluster, as long as its name server answers' '
	found() { on a1 getent ahostsv4 leader.mesos | grep "^10.9.0.1 "; }
	eventually 10 found
	dns=$(on a1 dcos-node services | awk "/dcos-spartan/ { print \$3 }")
	on a1 kill -STOP "$dns"
	given_back() { not on a1 grep -q "^nameserver 198.51.100.1" /etc/resolv.conf; }
	eventually 20 given_back
	on a1 kill -CONT "$dns"
	eventually 20 found
'

test_case 'no role that hangs is called sound' '
	on a1 dcos-node services --json | jq -r ".[] | [.unit, .pid] | @tsv" >"$WORK/pids"
	while read -r unit pid; do
		on a1 kill -STOP "$pid"
		hung() { not on a1 dcos-node services >"$WORK/out" && grep "^$unit .* hung " "$WORK/out"; }
		eventually 10 hung
		if [ "$unit" = dcos-minuteman ]; then
			not on a1 dcos-node doctor >"$WORK/out"
			grep "PROBLEM .*$unit: it runs, but does not answer" "$WORK/out"
			on a1 curl -sS http://10.9.0.2:1050/system/health/v1 >"$WORK/health"
			jq -e "any(.units[]; .health == 1 and (.output | contains(\"hangs\")))" "$WORK/health"
		fi
		on a1 kill -CONT "$pid"
	done <"$WORK/pids"
	eventually 10 on a1 dcos-node services
'

test_case 'dcos node ssh opens a shell on a machine by its sshd' '
	export DCOS_URL=http://10.9.0.1
	ssh="dcos node ssh --user root --option IdentityFile=$WORK/ssh/key --option StrictHostKeyChecking=no --option UserKnownHostsFile=/dev/null"
	[ "$($ssh --private-ip 10.9.0.2 "hostname; exit 3" || echo $?)" = "a1
3" ]
	[ "$($ssh --leader hostname)" = m1 ]
	for jump in --master-proxy "--proxy-ip 10.9.0.1:22"; do
		$ssh $jump --private-ip 10.9.0.2 "echo \$SSH_CLIENT" | grep "^10.9.0.1 "
	done
	[ "$($ssh --mesos-id "$(jq -r ".slaves[0].id" "$WORK/body")" hostname)" = a1 ]
	printf "Host *\n  IdentityFile %s\n  StrictHostKeyChecking no\n  UserKnownHostsFile /dev/null\n" "$WORK/ssh/key" >"$WORK/ssh/all"
	[ "$(dcos node ssh --user root --config-file "$WORK/ssh/all" 10.9.0.2 hostname)" = a1 ]
'

test_case 'systemd finds nothing wrong with the units' '
	on m1 sh -c "systemd-analyze verify /etc/systemd/system/dcos.target /etc/systemd/system/dcos-*.service"
	loaded() { on m1 env SYSTEMD_LOG_LEVEL=debug systemd-analyze verify "$1" >"$WORK/unit" 2>&1 || true; }
	loaded multi-user.target             # boot does not wait for a quorum
	grep "Before: dcos.target" "$WORK/unit"
	not grep -e "After: dcos" -e "ordering cycle" "$WORK/unit"
	loaded dcos-mesos-master.service
	grep "RequiresMountsFor: /var/lib/dcos .origin-file" "$WORK/unit"
	grep "RuntimeDirectory: dcos/login" "$WORK/unit"
'

test_case 'installing again keeps the settings, and restarts services only when something changed' '
	pids() { on a1 dcos-node services | awk "{ print \$3 }"; }
	before=$(pids)
	on a1 dcos-node install
	[ "$before" = "$(pids)" ]
	not on a1 dcos-node services stop lb 2>"$WORK/err"
	grep "applies to all services" "$WORK/err"
	[ "$before" = "$(pids)" ]
	on a1 dcos-node install agent --role-flag agent.attributes=rack:8
	[ "$before" != "$(pids)" ]
	rack_8() { expect 200 GET http://10.9.0.1:5050/slaves && json ".slaves[0].attributes.rack == 8"; }
	eventually 10 rack_8
	not on a1 dcos-node install master 2>"$WORK/err"
	grep "is an agent already; first run .dcos node drain., then .dcos-node uninstall., which keeps its data" "$WORK/err"
'

test_case 'a setting that a role would refuse changes nothing; others are kept' '
	on a1 dcos-node install --role-flag agent.attributes="rack:7;disk:ssd"
	on a1 dcos-node install --role-flag log.rotate-files=3
	on a1 grep -x "attributes=rack:7;disk:ssd" /opt/mesosphere/etc/agent.conf
	on a1 grep -x "rotate-files=3" /opt/mesosphere/etc/log.conf
	before=$(on a1 dcos-node services | awk "{ print \$3 }")
	not on a1 dcos-node install --role-flag agent.atributes=rack:1 2>"$WORK/err"
	grep "atributes" "$WORK/err"
	not on a1 dcos-node install --role-flag agnt.attributes=rack:1 2>"$WORK/err"
	grep "ROLE.FLAG=VALUE" "$WORK/err"
	[ "$before" = "$(on a1 dcos-node services | awk "{ print \$3 }")" ]
	not on m1 dcos-node install --role-flag master.tls-cert=/none.pem --role-flag master.tls-key=/none.pem 2>"$WORK/err"
	grep "read ./none.pem" "$WORK/err"
	not on m1 sh -c "cd /etc && dcos-node install --role-flag master.whitelist=hostname" 2>"$WORK/err"
	grep "would not find .hostname." "$WORK/err"
	on m1 sh -c "mkdir -p /run/systemd/system && touch /tmp/list"
	not on m1 dcos-node install --role-flag master.whitelist=/tmp/list 2>"$WORK/err"
	on m1 rm -r /run/systemd/system /tmp/list
	grep "would not find ./tmp/list." "$WORK/err"
	on m1 dcos-node services status
	on a1 dcos-node install --role-flag log.rotate-files= --role-flag agent.attributes=rack:7
	not on a1 grep rotate-files /opt/mesosphere/etc/log.conf
'

test_case 'what would have no effect, or a bad one, is named' '
	refused() { not on a1 "$@" 2>"$WORK/err" && cat "$WORK/err"; }
	not on a1 test -e /var/lib/dcos/join-token
	on a1 cp "$WORK/token" /var/lib/dcos/join-token          # as the agents of older clusters keep it
	refused dcos-node install --join "$WORK/wrong" | grep "has joined with another token"
	on a1 cmp /var/lib/dcos/join-token "$WORK/token"
	refused dcos-node install --public | grep "is an agent already"
	refused dcos-node install --passphrase-file /dev/null | grep -e "--restore FILE is missing"
	printf "\357\273\277# from Windows\r\n\r\nlog.rotate-files=\r\n" >"$WORK/flags"
	printf "export ftp_proxy=http://10.9.0.254\r\n" >"$WORK/proxy"
	on a1 dcos-node install --start=false --role-flags "$WORK/flags" --proxy-env "$WORK/proxy" --upstream 10.9.0.254 |
		grep "name servers   10.9.0.254 "
	on a1 grep -x ftp_proxy=http://10.9.0.254 /opt/mesosphere/etc/proxy.env
	on a1 dcos-node install --masters 10.9.0.254 --proxy-env /dev/null --upstream= 2>"$WORK/err"
	grep "^warning: --masters 10.9.0.254: .*refused" "$WORK/err"
	not on a1 grep "upstream = 10.9.0.254" /opt/mesosphere/etc/dns.conf
	on a1 dcos-node install --masters zk://10.9.0.1:2181,10.9.0.1:2181/mesos 2>"$WORK/err"
	not grep warning "$WORK/err"
'

test_case 'one command at a time changes a machine' '
	mkfifo "$WORK/slow"
	on a1 dcos-node install --role-flags "$WORK/slow" &
	exec 7>"$WORK/slow"                          # returns when the command reads it
	for command in install uninstall "upgrade $E2E_BIN" "pkgpanda rollback"; do
		not on a1 env DCOS_READY_SECONDS=0 dcos-node $command 2>"$WORK/err"
		grep "another install, upgrade or uninstall (process [1-9][0-9]*) still runs" "$WORK/err"
	done
	on a1 dcos-node install --preflight
	: >"$WORK/out"
	on a1 dcos-node upgrade "$E2E_BIN" >"$WORK/out" 2>&1 7>&- &
	eventually 10 grep "^Waiting for another install" "$WORK/out"
	exec 7>&-
	wait
	grep "is active already" "$WORK/out"
'

test_case 'root on a master needs no cluster to be set up' '
	on m1 dcos node | grep 10.9.0.2
	on m1 su nobody -s /bin/sh -c "dcos-node doctor" >"$WORK/doctor" || true
	grep "ok  *roles  *6 roles serve" "$WORK/doctor"
	not on m1 su nobody -s /bin/sh -c "dcos-node services" 2>"$WORK/err"
	grep "only root may query" "$WORK/err"
	on m1 dcos security enable permissive >"$WORK/login"
	not on a1 curl -sSf http://10.9.0.1/mesos/slaves
	on m1 dcos node | grep 10.9.0.2
	on m1 dcos security org users update boss --password=another
	expect 200 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"another\"}"
	jq -r .token "$WORK/body" >"$WORK/boss.token"
	not on m1 dcos-node install --security strict 2>"$WORK/err"
	grep "dcos security enable strict" "$WORK/err"
	on m1 dcos-node install | grep "page  *https://10.9.0.1/"
	not on a1 dcos-node install --upstream dns.example.org 2>"$WORK/err"
	grep "nothing was changed" "$WORK/err"
	not on a1 dcos-node install master --preflight 2>"$WORK/err"
	grep "is an agent already" "$WORK/err"
	not on m1 timeout 60 dcos-node up 2>"$WORK/err"              # a second cluster beside it only when it is meant
	grep "installed as a node of a cluster.* use --state-dir DIR" "$WORK/err"
'

test_case 'an agent that was removed says so, and joins as a new one when it gets a token' '
	id=$(on m1 dcos node --json | jq -r ".[0].id")
	on m1 dcos node decommission --yes "$id"
	told() { not on a1 dcos-node services >"$WORK/services" && grep "dcos-mesos-slave .* this machine was removed from the cluster" "$WORK/services"; }
	eventually 20 told
	on a1 dcos-node doctor >"$WORK/doctor" || true
	grep "PROBLEM .*this machine was removed from the cluster" "$WORK/doctor"
	on m1 dcos-node install token agent | on a1 dcos-node install agent --join -
	on a1 dcos-node services
	on a1 dcos-node doctor | grep "6 services run and do their work"
	joined() { on m1 dcos node --json >"$WORK/nodes" && jq -e --arg id "$id" "any(.[]; .ip == \"10.9.0.2\" and .id != \$id)" "$WORK/nodes"; }
	eventually 20 joined
'

# With sanitizers, the executable is too large to be downloaded.
static_case 'the API of Pkgpanda fetches a version from another machine, runs it, goes back and removes it' '
	api=http://10.9.0.1/pkgpanda
	other=$WORK/repository/dcos-node
	mkdir -p "$WORK/repository"
	cp "$E2E_BIN" "$other"
	echo >>"$other"
	first=$(on m1 dcos-node pkgpanda active)
	next=dcos-node--$("$other" --version | cut -d" " -f2)-$(sha256sum "$other" | cut -c1-24)
	(cd "$WORK/repository" && exec python3 -m http.server 8000) >/dev/null 2>&1 &
	server=$!
	expect 401 DELETE "$api/repository/$first"
	CURL_FLAGS="-H Authorization:token=$(cat "$WORK/boss.token")"
	from_master() { expect 500 POST "$api/repository/$next" "{\"repository_url\": \"http://10.9.0.1\"}"; }
	eventually 20 from_master
	json ".error | contains(\"is not version\")"
	fetched() { expect 204 POST "$api/repository/$next" "{\"repository_url\": \"http://10.9.0.254:8000\"}"; }
	eventually 20 fetched
	expect 404 GET "$api/active/$next"
	expect 409 PUT "$api/active/" "[\"dcos-node--9\"]"
	json ".missing_packages == [\"dcos-node--9\"]"
	expect 409 DELETE "$api/repository/$first"
	json ".error | contains(\"is active\")"
	expect 200 GET "$api/active/"
	expect 204 PUT "$api/active/" "$(jq -c --arg id "$next" "map(select(startswith(\"dcos-node--\") | not)) + [\$id]" "$WORK/body")"
	done_with() { on m1 grep "^$1 is active" /var/lib/dcos/pkgpanda.log && expect 200 GET "$api/active/$1"; }
	eventually 60 done_with "$next"
	on m1 dcos-node pkgpanda rollback
	expect 200 GET "$api/active/$first"
	expect 204 DELETE "$api/repository/$next"
	expect 404 GET "$api/repository/$next"
	agent=http://10.9.0.2:61001/pkgpanda
	expect 204 POST "$agent/repository/$next" "{\"repository_url\": \"http://10.9.0.254:8000\"}"
	kill $server
	CURL_FLAGS= expect 403 PUT "$agent/active/" "[\"$next\"]"
	expect 204 PUT "$agent/active/" "[\"$next\"]"
	eventually 60 on a1 grep "^$next is active" /var/lib/dcos/pkgpanda.log
	on a1 dcos-node pkgpanda rollback
	eventually 20 expect 204 DELETE "$agent/repository/$next"
'

test_case 'without security, the API of Pkgpanda changes nothing' '
	on m1 dcos security disable
	expect 403 DELETE "http://10.9.0.1/pkgpanda/repository/$(on m1 dcos-node pkgpanda active)"
'

test_case 'a network card without a connection is named' '
	on a1 ip link set eth0 down
	on a1 dcos-node services >"$WORK/services" 2>&1 || true
	on a1 ip link set eth0 up
	grep "the network of 10.9.0.2, .eth0., has no connection" "$WORK/services"
'

test_case 'settings of the operator have priority' '
	printf "MESOS_ATTRIBUTES=rack:8\nMESOS_ATTRIBUTES = \"rack:9\"\n" | on a1 tee /var/lib/dcos/mesos-slave-common
	printf "MESOS_ATTRIBUTES=rack:6\nMESOS_NOVELTY=sesame\n" | on a1 tee /opt/mesosphere/etc/mesos-slave-common
	on a1 dcos-node services restart dcos-mesos-slave
	rack_9() { expect 200 GET http://10.9.0.1:5050/slaves && json ".slaves[0].attributes.rack == 9"; }
	eventually 10 rack_9
	on a1 grep "WARN .*ignored.* variable=MESOS_NOVELTY$" /var/lib/dcos/agent.log
	on a1 grep ^EnvironmentFile /etc/systemd/system/dcos-mesos-slave.service | tail -n 1 | grep agent.env
'

test_case 'tasks go on while the services are restarted, and end with them at the end' '
	expect 201 POST http://10.9.0.1:8080/v2/apps "{\"id\": \"/sleep\", \"cmd\": \"exec sleep 4711\", \"cpus\": 0.1, \"mem\": 32,
		\"container\": {\"type\": \"MESOS\", \"volumes\": [{\"containerPath\": \"data\", \"mode\": \"RW\", \"persistent\": {\"size\": 16}}]}}"
	task() { on a1 pgrep -fx "sleep 4711"; }
	eventually 15 task
	before=$(task)
	on a1 dcos-node services restart
	[ "$before" = "$(task)" ]
'

test_case 'another version takes over while tasks go on and names resolve, and can be taken back' '
	first=$(on a1 dcos-node pkgpanda list | sed -n "s/  (active)//p")
	task=$(on a1 pgrep -fx "sleep 4711")
	cp "$E2E_BIN" "$WORK/next"
	echo >>"$WORK/next"
	on a1 "$E2E_TOP/tests/lib/lookups.py" leader.mesos /run/lookups &
	lookups=$!
	eventually 10 on a1 test -e /run/lookups
	on a1 rm /opt/mesosphere/bin/dcos-shell /var/log/mesos/mesos-agent.log       # as if they were new
	on a1 sh -c "echo \$\$ >/run/edge; exec dcos-node lb --edge" 2>"$WORK/edge.log" 9>&- &
	edge() { on a1 ss -Hltnp "sport = 9090" | grep -o "pid=[0-9]*" | cut -d= -f2 | grep .; }
	eventually 20 edge
	eventually 20 grep "following lb .*127.0.0.1:62080" "$WORK/edge.log"
	on a1 sh -c "cd $WORK && dcos-node upgrade next"
	on a1 cmp "/proc/$(edge)/exe" "$WORK/next"
	on a1 sh -c "kill \$(cat /run/edge) && rm /run/edge"
	on a1 test -x /opt/mesosphere/bin/dcos-shell -a -s /var/log/mesos/mesos-agent.log
	on a1 dcos-node pkgpanda list | tee "$WORK/list"
	[ "$(wc -l <"$WORK/list")" = 2 ]
	not grep -x "$first  (active)" "$WORK/list"
	[ "$(on a1 sh -c "sha256sum /proc/\$(pgrep -f \"dcos-node agent\" | head -1)/exe" | cut -c1-12)" = "$(sha256sum "$WORK/next" | cut -c1-12)" ]
	on a1 dcos-node pkgpanda rollback
	on a1 dcos-node pkgpanda list | grep -x "$first  (active)"
	for id in "$(sed -n "s/  (active)//p" "$WORK/list")" "$first"; do
		on a1 dcos-node pkgpanda swap "$id" | grep "^$id is active"
		[ "$(on a1 dcos-node pkgpanda active)" = "$id" ]
	done
	on a1 rm /run/lookups
	wait $lookups
	not on a1 dcos-node pkgpanda swap dcos-node--9 2>"$WORK/err"
	grep "$first" "$WORK/err"
	[ "$task" = "$(on a1 pgrep -fx "sleep 4711")" ]
'

test_case 'followed logs, terminals and commands go on through upgrades' '
	export DCOS_URL=http://10.9.0.1
	count="n=0; while echo \$((n += 1)); do sleep 0.1; done"
	jq -n --arg cmd "$count" "{id: \"/clock\", cmd: \$cmd, cpus: 0.1, mem: 32, tty: true}" | dcos marathon app add --wait
	dcos task log --follow clock >"$WORK/log" 9>&- &
	dcos task attach --no-stdin clock >"$WORK/terminal" 9>&- &
	dcos node log --leader --follow >"$WORK/master" 9>&- &
	dcos task exec clock sh -c "$count" >"$WORK/exec" 2>&1 9>&- &
	numbers() { tr -d "\r" <"$WORK/$1"; }
	passes() { [ "$(numbers "$1" | tail -n 1)" -gt "$2" ]; }
	for file in log terminal exec; do eventually 20 passes $file 0; done
	on a1 dcos-node services stop 2>"$WORK/err"
	grep "have no DNS" "$WORK/err"
	task_log() { on a1 sh -c "cat /var/lib/mesos/slave/slaves/*/frameworks/*/executors/clock*/runs/latest/stdout" >"$WORK/written"; }
	written() { task_log && passes written "$1"; }
	eventually 20 written "$(numbers terminal | tail -n 1)"
	on a1 dcos-node services start
	for m in a1 m1; do
		on $m mv /opt/mesosphere/bin/detect_ip /tmp          # as if an older version had installed it
		on $m dcos-node upgrade "$WORK/next"
		on $m cmp /opt/mesosphere/bin/detect_ip /tmp/detect_ip
		on $m dcos-node pkgpanda rollback
		for file in log terminal exec; do eventually 20 passes $file "$(numbers $file | tail -n 1)"; done
	done
	for file in log terminal exec; do numbers $file | awk "NR > 1 && \$1 != last + 1 { print last, \$1; exit 1 } { last = \$1 }"; done
	restarts() { [ "$(grep -c "ready role=master" "$WORK/master")" -ge 2 ]; }
	eventually 20 restarts
	[ -z "$(grep "ready role=master" "$WORK/master" | uniq -d)" ]
	dcos marathon app remove clock
	kill $(jobs -p) || true
'

test_case 'a version brings its own units and services, and takes them away again' '
	units() { on a1 sh -c "cd /etc/systemd/system && grep -r . dcos* && ls dcos.target.wants" | sort; }
	on a1 sh -c "echo [Unit] >/etc/systemd/system/dcos-mine.service"
	before=$(units) task=$(on a1 pgrep -fx "sleep 4711")
	LC_ALL=C sed "s/WatchdogSec=60/WatchdogSec=61/; s/dcos-registry/dcos-pictures/g" "$E2E_BIN" >"$WORK/other"
	chmod +x "$WORK/other"
	on a1 rm /opt/mesosphere/etc/registry.conf           # as if the role were new
	on a1 dcos-node upgrade "$WORK/other"
	units >"$WORK/units"
	grep -x "dcos-log.service:WatchdogSec=61" "$WORK/units"
	grep -x dcos-pictures.service "$WORK/units"
	not grep dcos-registry "$WORK/units"
	on a1 dcos-node services | grep "dcos-pictures .* ready"
	on a1 dcos-node upgrade --revert
	[ "$before" = "$(units)" ]
	on a1 dcos-node services | grep "dcos-registry .* ready"
	[ "$task" = "$(on a1 pgrep -fx "sleep 4711")" ]
	on a1 rm /etc/systemd/system/dcos-mine.service
'

test_case 'an interrupted upgrade or installation is finished by repeating it' '
	pid_of() { on a1 dcos-node services --json | jq ".[] | select(.role == \"$1\").pid"; }
	agent=$(pid_of agent) dns=$(pid_of dns)
	on a1 kill -STOP "$dns"                      # holds up the upgrade
	on a1 sh -c "echo \$\$ >/run/upgrade; exec dcos-node upgrade $WORK/next" &
	eventually 20 not on a1 kill -0 "$agent"
	on a1 sh -c "kill \$(cat /run/upgrade); rm /run/upgrade; kill -CONT $dns" || true
	wait $! || true
	on a1 dcos-node upgrade "$WORK/next"
	on a1 cmp "/proc/$(pid_of registry)/exe" "$WORK/next"
	on a1 dcos-node upgrade "$WORK/next" | grep "is active already"
	on a1 dcos-node pkgpanda rollback
	log=$(pid_of log)
	on a1 dcos-node install --role-flag log.rotate-files=4 --start=false
	on a1 dcos-node install
	[ "$(pid_of log)" != "$log" ]
'

test_case 'a version that does not start is taken back by itself' '
	printf "#!/bin/sh\n[ \"\$1\" != --version ] || exec echo \"dcos-node 9.9.9 (bad)\"\n[ \"\$2\" != --feature-level ] || exec $E2E_BIN \"\$@\"\nexit 1\n" >"$WORK/bad"
	chmod +x "$WORK/bad"
	before=$(on a1 dcos-node pkgpanda list | grep active)
	not on a1 dcos-node upgrade "$WORK/bad" 2>"$WORK/err"
	grep "9.9.9-.* did not become ready and was rolled back" "$WORK/err"
	[ "$before" = "$(on a1 dcos-node pkgpanda list | grep active)" ]
	on a1 dcos-node services status
	on a1 dcos-node upgrade --revert | grep "has already been rolled back to"
	[ "$before" = "$(on a1 dcos-node pkgpanda list | grep active)" ]
	on a1 rm /opt/mesosphere/active/.reverted            # as if the broken version had run before
	not on a1 dcos-node upgrade --revert 2>"$WORK/err"
	tail -n 1 "$WORK/err" | grep "9.9.9-.* did not become ready and was rolled back"
	sed "s|^exit 1|case \$1 in services) export DCOS_READY_SECONDS=2; exec $E2E_BIN \"\$@\" ;; esac; &|" "$WORK/bad" >"$WORK/no-roles"
	chmod +x "$WORK/no-roles"
	not on a1 dcos-node upgrade "$WORK/no-roles" 2>"$WORK/err"
	grep "rolled back; .* not ready after" "$WORK/err"
	[ "$before" = "$(on a1 dcos-node pkgpanda list | grep active)" ]
	sed "s|^exit 1|case \$1 in registry) exec sleep 600 ;; services) export DCOS_READY_SECONDS=4 ;; esac; exec $E2E_BIN \"\$@\"|" "$WORK/bad" >"$WORK/stuck"
	chmod +x "$WORK/stuck"
	not on a1 dcos-node upgrade "$WORK/stuck" 2>"$WORK/err"
	grep "was rolled back" "$WORK/err"
	on a1 dcos-node services status
	not on a1 dcos-node upgrade /etc/hostname 2>"$WORK/err"
	grep "/etc/hostname" "$WORK/err"
'

test_case 'after a power cut the machine comes back with what it was' '
	machine_stop m1
	machine m1 10.9.0.1
	not on m1 dcos-node services
	on m1 /etc/init.d/dcos-node start
	running() { expect 200 GET http://10.9.0.1:8080/v2/apps//sleep && json ".app.tasksRunning == 1"; }
	eventually 20 running
'

test_case 'uninstall keeps the data, and the machine can be installed with it again' '
	not on a1 dcos-node install agent --public 2>"$WORK/err"
	grep "is an agent already, with persistent volumes" "$WORK/err"
	on a1 dcos-node uninstall
	told() { expect 200 GET http://10.9.0.1:5050/slaves && json ".slaves == []"; }
	eventually 20 told
	on a1 test -e /var/lib/dcos/identity/cert.pem
	not on a1 pgrep -fx "sleep 4711"
	not on a1 "$E2E_BIN" install master 2>"$WORK/err"
	grep "has the data of an agent" "$WORK/err"
	on a1 "$E2E_BIN" install agent --masters 10.9.0.1 | grep "10.9.0.2 is an agent"
	task() { on a1 pgrep -fx "sleep 4711"; }
	eventually 20 task
'

test_case 'uninstall --purge names persistent volumes and leaves the machine as it was' '
	volume=$(on a1 sh -c "echo /var/lib/mesos/slave/volumes/roles/slave_public/sleep#data#*")
	on a1 test -d "$volume"
	echo no | not on a1 script -qec "dcos-node uninstall --purge" /dev/null >"$WORK/out"
	grep "$volume" "$WORK/out"
	grep "nothing was removed" "$WORK/out"
	on a1 dcos-node services status
	on a1 dcos-node uninstall --purge </dev/null | grep -A 1 "volumes that were deleted" | grep "$volume"
	on m1 dcos-node uninstall --purge
	for m in m1 a1; do machine_world $m | diff "$WORK/$m.before" -; done
'

machine a2 10.9.0.3
machine_world a2 >"$WORK/a2.before"
test_case 'over SSH: three machines are installed, upgraded, given a broken version, rolled back and uninstalled' '
	cd "$WORK"
	cat >three.yaml <<-END
		master_list: [10.9.0.1]
		agent_list: [10.9.0.2, 10.9.0.3]
		oauth_enabled: false
		resolvers: [10.9.0.254]
		ssh_user: root
		ssh_key_path: $WORK/ssh/key
		extra_ssh_options: -oUserKnownHostsFile=/dev/null
	END
	dcos-node install --config three.yaml --deploy
	first=$(on m1 dcos-node pkgpanda active)
	dcos-node upgrade next --all --config three.yaml | grep "^3 machines are upgraded"
	dcos-node upgrade --revert --all --config three.yaml | grep "^3 machines are back at $first"
	not dcos-node upgrade bad --all --config three.yaml >out
	grep "10.9.0.1 .*FAILED: no output" out
	LC_ALL=C sed s/upstream/upstreax/g "$E2E_BIN" >bad       # its dns refuses the settings
	not dcos-node upgrade bad --all --config three.yaml >out
	grep "10.9.0.1 .*FAILED: .*dcos-mesos-dns: " out
	for m in m1 a1 a2; do [ "$(on $m dcos-node pkgpanda active)" = "$first" ]; done
	dcos-node install --config three.yaml --uninstall --purge --yes
	for m in m1 a1 a2; do machine_world $m | diff "$WORK/$m.before" -; done
'

test_case 'over SSH: passwords stay private, systemd-resolved is bypassed, --purge works later too' '
	cd "$WORK"
	# Early installers of DC/OS wrote -tt into config.yaml. A child of ssh keeps its output open.
	printf "PermitLocalCommand yes\nLocalCommand sleep 1000 </dev/null & echo \$! >>$WORK/children\n" >ssh/lingers
	trap "xargs kill <children" EXIT
	cat >config.yaml <<-END
		master_list: [10.9.0.1]
		oauth_enabled: false
		ssh_user: root
		ssh_key_path: $WORK/ssh/key
		extra_ssh_options: -tt -oUserKnownHostsFile=/dev/null -F $WORK/ssh/lingers
		role_flags: [master.exhibitor-admin-password=sesame]
	END
	printf "#!/bin/sh\necho Connection refused\n" >refused
	echo "ip_detect_filename: refused" | cat config.yaml - >refused.yaml
	not dcos-node install --config refused.yaml --preflight >out
	grep "FAILED: .*Connection refused" out >"$WORK/shown"
	not grep sshd "$WORK/shown"
	on m1 sh -ec "mkdir -p /run/systemd/resolve /var/lib/mesos
		mount -t tmpfs disk /var/lib/mesos; touch /var/lib/mesos/data
		echo nameserver 10.9.0.254 >/run/systemd/resolve/resolv.conf
		echo nameserver fd00::53 >>/run/systemd/resolve/resolv.conf
		echo nameserver 127.0.0.53 >/etc/resolv.conf"
	dcos-node install --config config.yaml --genconf --deploy
	not grep sesame genconf/serve/dcos_install.sh
	on m1 grep -x exhibitor-admin-password=sesame /opt/mesosphere/etc/master.conf
	not on m1 su nobody -s /bin/sh -c "cat /opt/mesosphere/etc/* | grep sesame"
	on m1 grep -x "upstream = 10.9.0.254" /opt/mesosphere/etc/dns.conf
	on m1 grep -xF "upstream = [fd00::53]" /opt/mesosphere/etc/dns.conf
	dcos-node install --config config.yaml --uninstall --yes
	on m1 test -e /var/lib/dcos/identity/ca.key
	for _ in 1 2; do dcos-node install --config config.yaml --uninstall --purge --yes; done
	on m1 test ! -e /var/lib/dcos -a ! -e /var/lib/mesos/data
'

test_case 'an agent that is installed before its master is up says so, and joins later; a name selects its address' '
	on a1 "$E2E_BIN" install master --security disabled
	on a1 dcos-node install token agent >"$WORK/token"
	on a1 dcos-node services stop
	on m1 sh -ec "umount /var/lib/mesos; echo 10.9.0.2 chief >>/etc/hosts
		ip addr add 10.9.0.77/24 dev eth0; ip route replace default via 10.9.0.254 src 10.9.0.77"
	not on m1 env DCOS_READY_SECONDS=0 "$E2E_BIN" install agent --masters chief --join "$WORK/token" 2>"$WORK/err"
	tail -n 1 "$WORK/err" | grep "no master of --masters answers, and the services keep trying"
	on a1 dcos-node services start
	joined() { on a1 dcos node | grep "10.9.0.1 .*agent"; }
	eventually 20 joined
'

test_case 'a master that had a wrong token joins when the command is repeated with a right one' '
	on a1 dcos-node install token master >"$WORK/token"
	join() { on a2 env "$@" "$E2E_BIN" install master --masters 10.9.0.2 --join -; }
	sed "s/....$/0000/" "$WORK/token" | not join DCOS_READY_SECONDS=0
	machine_world a2 | diff "$WORK/a2.before" -
	join <"$WORK/token"
	on a1 dcos-node master members | grep "^a2 .*10.9.0.3"
'
machines_end
