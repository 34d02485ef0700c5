#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What `dcos-node help recovery` says, on four machines: power cut everywhere, addresses and name servers change, a certificate has expired, two of
# three masters are lost for good, all machines are lost but for a backup. The app always comes back.
# deep: the year and the weather also cut power, change addresses and replace masters
. tests/lib/e2e.sh
. tests/lib/machines.sh

export DCOS_READY_SECONDS=120
machines_start
site=$WORK/site.yaml
start_machines() {                           # FIRST: addresses 10.9.0.FIRST1 to 10.9.0.FIRST4
	machine m1 "10.9.0.$1""1"; machine m2 "10.9.0.$1""2"; machine m3 "10.9.0.$1""3"; machine a1 "10.9.0.$1""4"
	ip=10.9.0.$1"1"
	cat >"$site" <<-END
		cluster_name: shop
		security: disabled
		master_list: [10.9.0.${1}1, 10.9.0.${1}2, 10.9.0.${1}3]
		agent_list: [10.9.0.${1}4]
		resolvers: [10.9.0.254]
		process_timeout: 300
		ssh_user: root
		ssh_key_path: $WORK/ssh/key
		extra_ssh_options: -oUserKnownHostsFile=/dev/null
	END
}
stop_machines() { for m in m1 m2 m3 a1; do machine_stop $m; done; }
boot() { on "$1" setsid /etc/init.d/dcos-node start || true; }        # fails when services are not ready in time, which may be the point
running() { expect 200 GET "http://$ip:8080/v2/apps//sleep" && json '.app.tasksRunning == 1'; }
voters() { on m1 dcos-node master members | grep -c ' voter .*er ' | grep -x "$1"; }
deploy() { dcos-node install --config "$site" --deploy; }

start_machines 1
test_case 'a cluster with an app' '
	deploy
	expect 201 POST "http://$ip:8080/v2/apps" "{\"id\": \"/sleep\", \"cmd\": \"exec python3 -m http.server \$PORT0\", \"cpus\": 0.1,
		\"mem\": 64, \"healthChecks\": [{\"protocol\": \"MESOS_HTTP\", \"portIndex\": 0, \"intervalSeconds\": 2, \"gracePeriodSeconds\": 300}]}"
	eventually 60 running
	eventually 60 voters 3
'

test_case 'a role that hangs is restarted after a minute, also without systemd' '
	lb() { on a1 dcos-node services --json | jq -e ".[] | select(.role == \"lb\") | $1"; }
	on a1 kill -STOP "$(lb .pid)"
	eventually 90 lb ".ready and .restarts == 1"
	on a1 dcos-node services --json | jq -e "map(.restarts) | add == 1"
'

stop_machines
start_machines 1
test_case 'power comes back everywhere: nothing is to be done' '
	for m in m1 m2 m3 a1; do boot $m & done
	wait
	eventually 90 running
'

machine_stop a1
machine a1 10.9.0.19
test_case 'one machine has another address: install again there' '
	DCOS_READY_SECONDS=1 boot a1
	told() {
		not on a1 dcos-node doctor >"$WORK/doctor" &&
		grep "PROBLEM .*dcos-mesos-slave: the cluster knows this machine as 10.9.0.14, which is no longer" "$WORK/doctor"
	}
	eventually 20 told
	on a1 dcos-node install | grep "10.9.0.14 is no longer an address of this machine"
	moved() { expect 200 GET "http://$ip/mesos/slaves" && json "any(.slaves[]; .hostname == \"10.9.0.19\" and .active)"; }
	eventually 60 moved
	eventually 60 running
'

test_case 'a machine gets another address while a task runs: its health checks go there, too' '
	checks() { on a1 sh -c "cat /var/lib/mesos/slave/slaves/*/frameworks/*/executors/sleep.*/runs/latest/stderr" | grep -c "GET / "; }
	eventually 60 checks
	on a1 sh -c "ip addr flush dev eth0 && ip addr add 10.9.0.18/24 dev eth0"
	before=$(checks)
	more() { [ "$(checks)" -gt "$before" ]; }
	eventually 60 more
	on a1 dcos-node install | grep "10.9.0.18 is an agent"
	followed() {
		expect 200 GET "http://$ip:8080/v2/tasks" &&
		json "[.tasks[] | .host, .ipAddresses[].ipAddress] == [\"10.9.0.18\", \"10.9.0.18\"]"
	}
	eventually 10 followed
	on m1 dcos-node master transfer
	eventually 10 followed
'

stop_machines
start_machines 2
test_case 'all machines have other addresses, and other name servers: install again with the new config.yaml' '
	for m in m1 m2 m3 a1; do DCOS_READY_SECONDS=1 boot $m; done
	sed -i "s/10.9.0.254/10.9.0.253/" "$site"
	deploy
	eventually 60 voters 3
	eventually 60 running
	for m in m1 a1; do on $m grep -x "upstream = 10.9.0.253" /opt/mesosphere/etc/dns.conf; done
'

# A name server that answers every query with 192.0.2.7.
export ANSWER='
import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("10.9.0.254", 53))
while True:
    query, client = s.recvfrom(4096)
    question = query[12:query.index(0, 12) + 5]
    head = query[:2] + bytes.fromhex("8180 0001 0001 0000 0000")
    s.sendto(head + question + bytes.fromhex("c00c 0001 0001 0000003c 0004 c0000207"), client)
'
test_case 'the name servers of a machine change: install again there' '
	on m1 dcos-node install token agent >"$WORK/token"
	machine a2 10.9.0.25
	resolver() { on a2 sh -c "rm -f /etc/resolv.conf && echo nameserver $1 >/etc/resolv.conf"; }
	resolver 10.9.0.253
	on a2 "$E2E_BIN" install agent --public --masters $ip --join - <"$WORK/token"
	python3 -c "$ANSWER" 9>&- &
	resolver 10.9.0.254
	on a2 dcos-node install
	on a2 grep -x "nameserver 198.51.100.1" /etc/resolv.conf
	found() { on a2 getent ahostsv4 "$1" | grep "^$2"; }
	eventually 20 found www.shop.example "192.0.2.7 "
	eventually 20 found leader.mesos 10.9.0.2
	kill $!
	on a2 dcos-node uninstall --purge
	machine_stop a2
'

expire() {                                   # MACHINE NAME: its certificate ended yesterday
	on "$1" dcos-node services stop
	on "$1" cat /var/lib/dcos/identity/key.pem >"$WORK/key.pem"
	for file in ca.pem ca.key; do on m1 cat "/var/lib/dcos/identity/$file" >"$WORK/$file"; done
	openssl req -new -key "$WORK/key.pem" -subj "/CN=$2" -out "$WORK/csr.pem"
	openssl x509 -req -in "$WORK/csr.pem" -CA "$WORK/ca.pem" -CAkey "$WORK/ca.key" -days -1 -out "$WORK/old.pem"
	on "$1" sh -c "cat >/var/lib/dcos/identity/cert.pem" <"$WORK/old.pem"
}
test_case 'certificates have expired: install again there' '
	expire a1 "node\/a1"
	expire m2 "master\/m2"
	on m2 dcos-node install | grep "Renewed the certificate of this machine"
	not on a1 dcos-node install 2>"$WORK/out"
	grep "has expired: give --masters and --join" "$WORK/out"
	on m2 dcos-node install token agent >"$WORK/again"
	on a1 dcos-node install --join "$WORK/again" --masters 10.9.0.254 >"$WORK/out"    # as if its first master was gone
	grep "Renewed the certificate of this machine" "$WORK/out"
	on a1 dcos-node install --masters $ip
	on a1 dcos-node services restart dcos-mesos-slave.service
	eventually 60 voters 3
	eventually 60 running
'

test_case 'the first master is replaced, by a user with sudo: it joins and founds no second cluster' '
	machine_stop m1
	rm -rf "${WORK:?}/machines/m1"
	machine m1 $ip
	eventually 60 on m2 dcos-node master remove m1 --yes
	for m in m1 m2 m3 a1; do
		on $m sh -ec "useradd -p \"*\" -m -d /var/lib/installer installer
			cp -r /root/.ssh /var/lib/installer/ && chown -R installer /var/lib/installer
			echo 127.0.0.1 $m >>/etc/hosts
			echo \"Defaults env_keep += *SAN_OPTIONS\" >/etc/sudoers.d/sanitizers
			echo \"installer ALL=NOPASSWD: ALL\" >/etc/sudoers.d/installer"
	done
	sed "s/^ssh_user.*/ssh_user: installer/" "$site" >"$WORK/sudo.yaml"
	dcos-node install --config "$WORK/sudo.yaml" --deploy
	eventually 60 voters 3
	eventually 60 running
'

test_case 'two of three masters are lost for good: the third goes on alone, then new ones join' '
	for m in m2 m3; do machine_stop $m; done
	alone() { not on m1 dcos-node doctor >"$WORK/doctor" && grep "PROBLEM .*no master leads" "$WORK/doctor"; }
	eventually 60 alone
	dns=$(on m1 pgrep -f "^dcos-node dns")
	echo no | not on m1 dcos-node install --recover 2>"$WORK/err"
	grep "its services run again as before" "$WORK/err"
	eventually 60 alone                          # also after it has started without a leader
	asks() { on m1 pgrep -f "dcos-node master recover$" >/dev/null; }
	{ eventually 20 asks; printf "\003"; } | not on m1 script -qec "exec dcos-node install --recover" /dev/null >"$WORK/out"
	grep "its services run again as before" "$WORK/out"
	on m1 dcos-node install --recover --yes
	[ "$(on m1 pgrep -f "^dcos-node dns")" = "$dns" ]
	eventually 60 running
'

excluded() {                                 # MACHINE: says that the cluster goes on without it, and what to do
	not on "$1" dcos-node services >"$WORK/services" && grep "dcos-mesos-master .* this machine was removed from the cluster" "$WORK/services"
}
test_case 'the lost masters come back with their old state: no second cluster, and the next deployment takes them in' '
	for m in m2 m3; do machine $m "10.9.0.2${m#m}"; DCOS_READY_SECONDS=1 boot $m; done
	for m in m2 m3; do eventually 60 excluded $m; done
	not on m2 dcos-node doctor >"$WORK/doctor"
	grep "PROBLEM .*this machine was removed from the cluster" "$WORK/doctor"
	running
	deploy
	eventually 60 voters 3
	running
'

test_case 'a master is cut off and recovered by mistake: the others go on, it gives way, and the next deployment takes it in' '
	not on m3 dcos-node install --recover --yes 2>"$WORK/err"
	grep "leads with a majority: nothing is to be recovered" "$WORK/err"
	voters 3
	ip link set m-m3 nomaster
	on m3 dcos-node install --recover --yes
	ip link set m-m3 master machines
	eventually 60 excluded m3
	not excluded m1
	not excluded m2
	eventually 20 running
	deploy
	eventually 60 voters 3
	running
'

test_case 'a master was removed while it was off: it says so, joins anew with a token, and can be uninstalled' '
	machine_stop m3
	sed "s/^master_list.*/master_list: [$ip]/" "$site" >"$WORK/without.yaml"
	warned() { dcos-node install --config "$WORK/without.yaml" --deploy | grep "^warning: m3 is down; .*dcos-node master remove m3"; }
	eventually 60 warned
	remove() { on m1 dcos-node master remove m3 --yes; }
	eventually 60 remove
	machine m3 10.9.0.23
	DCOS_READY_SECONDS=1 boot m3
	eventually 60 excluded m3
	not on m3 dcos-node install 2>"$WORK/err"
	grep "install token master" "$WORK/err"
	on m1 dcos-node install token master | on m3 dcos-node install master --masters $ip --join -
	eventually 60 voters 3
	on m1 dcos-node master remove m3 --yes || { on m1 dcos-node master transfer m1 && on m1 dcos-node master remove m3 --yes; }
	eventually 60 excluded m3
	on m3 dcos-node uninstall --purge
	deploy
	eventually 60 voters 3
'

test_case 'a full disk: doctor names it, and the master goes on when there is room again' '
	on m2 dcos-node services stop
	on m2 sh -c "cp -a /var/lib/dcos /root/ && mount -t tmpfs -o size=40m tmpfs /var/lib/dcos && cp -a /root/dcos/. /var/lib/dcos/ && rm -r /root/dcos"
	on m2 setsid dcos-node services start
	eventually 60 voters 3
	on m2 dd if=/dev/zero of=/var/lib/dcos/fill bs=64k || true
	not on m2 dcos-node doctor >"$WORK/doctor"
	grep "PROBLEM .*disk" "$WORK/doctor"
	expect 201 POST "http://$ip:8080/v2/apps" "{\"id\": \"/meanwhile\", \"cmd\": \"true\", \"instances\": 0}"
	on m2 rm /var/lib/dcos/fill
	caught_up() { on m1 dcos-node master members | grep -E "^m2 .* (follower|leader) +0 "; }
	eventually 60 caught_up
'

test_case 'a port is taken: doctor names it, and the agent starts when it is free again' '
	on a1 dcos-node services stop
	on a1 python3 -c "import socket, time; s = socket.create_server((\"\", 5051)); time.sleep(600)" &
	taken() { on a1 ss -ltn | grep ":5051 "; }
	eventually 20 taken
	not on a1 env DCOS_READY_SECONDS=30 dcos-node services start 2>"$WORK/err"
	grep "5051: the address is in use by another process" "$WORK/err"
	on a1 dcos-node doctor >"$WORK/doctor" || true
	grep "PROBLEM .*5051: the address is in use by another process" "$WORK/doctor"
	on a1 pkill -x python3
	eventually 60 on a1 dcos-node services
'

test_case 'everything is lost but for a backup: restored on bare machines, the app runs again' '
	echo "correct horse" | on m1 sh -c "cat >/root/pass"
	on m1 dcos-node backup --passphrase-file /root/pass /root/backup
	on m1 cat /root/backup >"$WORK/backup"
	stop_machines
	for m in m1 m2 m3 a1; do rm -rf "${WORK:?}/machines/$m"; done
	start_machines 3
	on m1 sh -c "cat >/root/backup" <"$WORK/backup"
	echo "correct horse" | on m1 sh -c "cat >/root/pass"
	on m1 "$E2E_BIN" install master --restore /root/backup --passphrase-file /root/pass >"$WORK/out"
	grep "is a master of cluster .shop." "$WORK/out"
	on m1 grep -x "cluster = shop" /opt/mesosphere/etc/master.conf
	grep "Restored the cluster.* with its security mode" "$WORK/out"
	grep "page  *http://" "$WORK/out"
	not grep "starts it" "$WORK/out"
	deploy
	eventually 60 voters 3
	ip=10.9.0.31
	eventually 60 running
'

test_case 'the passphrase is lost too: --no-keys restores the app into a cluster with new keys' '
	ip=10.9.0.41
	old=$(on m1 cksum /var/lib/dcos/identity/ca.pem)
	stop_machines
	for m in m1 m2 m3 a1; do rm -rf "${WORK:?}/machines/$m"; done
	start_machines 4
	restore() { on m1 "$E2E_BIN" install master --restore "$WORK/backup" --security disabled "$@"; }
	not restore </dev/null 2>"$WORK/err"
	grep -e --no-keys "$WORK/err"
	restore --no-keys
	on m1 openssl x509 -in /var/lib/dcos/identity/ca.pem -noout -subject | grep "cluster shop$"
	[ "$old" != "$(on m1 cksum /var/lib/dcos/identity/ca.pem)" ]
	on m3 hostname m1                            # as with machines made from one image
	deploy
	eventually 60 voters 3
	on m1 dcos-node master members >"$WORK/members"
	grep "^m2 " "$WORK/members"
	grep "^master-10.9.0.43 " "$WORK/members"
	eventually 60 running
'
machines_end
