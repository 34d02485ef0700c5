#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Networks that span all nodes: containers on different agents reach each other by their own addresses, virtual IPs and names.
. tests/lib/e2e.sh

in_node() { local node=$1; shift; nsenter --net="$WORK/state/$node/netns" "$@"; }
runs() { [ "$(dcos marathon app show "$1" | jq .tasksRunning)" = 1 ]; }
ip_of() { curl -sS -m 5 "$(dcos config show core.dcos_url)/service/marathon/v2/apps/$1/tasks" | jq -er ".tasks[0].ipAddresses[0].ipAddress"; }
app() {                                      # NAME NETWORK HOST [JSON]: a server that answers with the address of its client, or N bytes at /N
	jq -n --argjson more "${4:-"{}"}" --arg id "/$1" --arg network "$2" --arg host "$3" --arg cmd "exec /usr/bin/python3 $WORK/server.py" '{id: $id, cpus: 0.1, mem: 64,
		networks: [{mode: "container", name: $network}], constraints: [["hostname", "CLUSTER", $host]], cmd: $cmd} + $more' | dcos marathon app add
	eventually 20 runs "$1"
}
pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq -r ".processes[] | select(.node == \"$1\" and .role == \"$2\") | .pid"; }
in_app() { dcos task exec "$@"; }
client_seen() { in_app "$1" curl -sS -m 3 "http://$2/" | grep -qx "$3"; }      # APP HOST:PORT ADDRESS

cat >"$WORK/server.py" <<'END'
import http.server, socket
class Both(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6             # and IPv4
class Server(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = b"x" * int(self.path[1:]) if self.path != "/" else (self.client_address[0].replace("::ffff:", "") + "\n").encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
Both(("::", 8000), Server).serve_forever()
END

test_case 'two containers on two agents see each other with their own addresses' '
	start_cluster --resolv-conf --agents 2 --public-agents 0 --role-flag master.overlay-networks=dcos=9.0.0.0/8,lab=10.64.0.0/16/27,dcos6=fd42:b::/56/72
	app one dcos 192.168.65.111 "{\"portMappings\": []}"
	app two dcos 192.168.65.112 "{\"container\": {\"type\": \"MESOS\", \"portMappings\": [{\"containerPort\": 8000, \"labels\": {\"VIP_0\": \"/two:80\"}}]}}"
	one=$(ip_of one) two=$(ip_of two)
	[ "${one%.*}" != "${two%.*}" ]
	[ "${one%%.*} ${two%%.*}" = "9 9" ]
	eventually 20 client_seen one "$two:8000" "$one"
	eventually 20 client_seen two "$one:8000" "$two"
'
e2e_cluster=1

test_case 'names and virtual IPs lead there from containers and from programs of other nodes' '
	eventually 20 eval "in_app one curl -sS -m 3 http://two.marathon.l4lb.thisdcos.directory/ | grep -qx $(ip_of one)"
	eventually 20 eval "dig +short two.marathon.containerip.dcos.thisdcos.directory | grep -qx $(ip_of two)"
	in_node a1 dcos-node netcheck --state-dir "$WORK/state/a1" --json >"$WORK/body"
	json "map({(.check): .detail}) | add | .overlay == \"in effect: vtep1024\" and (.\"virtual IPs\" | startswith(\"in effect: VIPs by\"))"
	json "map(select(.check == \"name server\"))[0].verdict == \"ok\""
	in_node m1 curl -sS -m 3 "http://$(ip_of two):8000/" | grep "^44\.128\.0\."
	eventually 20 eval "curl -sS -m 3 http://two.marathon.l4lb.thisdcos.directory/ | grep -qx 192.168.65.1"
'

test_case 'large answers fit through the tunnel; what leaves for elsewhere has the address of the agent' '
	[ "$(in_app one curl -sS -m 10 "http://$(ip_of two):8000/3000000" | wc -c)" = 3000000 ]
	nsenter --net="$WORK/state/m1/netns" /usr/bin/python3 "$WORK/server.py" &
	server=$!
	eventually 20 client_seen one 192.168.65.90:8000 192.168.65.111
	kill $server
'

test_case 'containers and nodes reach the networks that the machine reaches, but not the other way' '
	ip netns add far
	ip link add far0 type veth peer name eth0 netns far
	ip addr add 203.0.113.1/24 dev far0
	ip link set far0 up
	ip -n far addr add 203.0.113.2/24 dev eth0
	ip -n far link set eth0 up
	ip netns exec far /usr/bin/python3 "$WORK/server.py" &
	server=$!
	eventually 20 client_seen one 203.0.113.2:8000 203.0.113.1
	in_node m1 curl -sS -m 5 http://203.0.113.2:8000/ | grep -x 203.0.113.1
	ip -n far route add 192.168.65.0/24 via 203.0.113.1
	not ip netns exec far curl -sS -m 0.5 http://192.168.65.90:5050/health
	nft delete chain ip dcos-up-dcos0 enter
	ip netns exec far curl -sS -m 10 http://192.168.65.90:5050/health | grep -e --open-to    # it arrives, from a public address
	kill $server
	ip link del far0
	ip netns del far
	umount /run/netns && rmdir /run/netns
'

test_case 'containers in dcos6 have IPv6 addresses too, by which they, names and virtual IPs are reached' '
	app six1 dcos6 192.168.65.111
	app six2 dcos6 192.168.65.112 "{\"container\": {\"type\": \"MESOS\", \"portMappings\": [{\"containerPort\": 8000, \"labels\": {\"VIP_0\": \"/six:80\"}}]}}"
	ip6_of() { curl -sS -m 5 "$(dcos config show core.dcos_url)/service/marathon/v2/apps/$1/tasks" | jq -er ".tasks[0].ipAddresses[] | select(.protocol == \"IPv6\").ipAddress"; }
	one=$(ip6_of six1) two=$(ip6_of six2)
	grep -q "^fd42:b:" <<<"$two"
	eventually 20 client_seen six1 "[$two]:8000" "$one"
	eventually 20 client_seen six1 "$(ip_of one):8000" "$(ip_of six1)"
	in_node m1 curl -sS -g -m 3 "http://[$two]:8000/" | grep "^fd01:a::"
	eventually 20 eval "dig +short six2.marathon.containerip.dcos.thisdcos.directory AAAA | grep -qx $two"
	named() { dig +short six.marathon.l4lb.thisdcos.directory AAAA | grep "^fd01:c::b"; }
	eventually 20 named
	by_vip() { in_app six1 curl -6 -sS -m 3 http://six.marathon.l4lb.thisdcos.directory/ | grep -x "$one"; }
	eventually 20 by_vip
	in_app six1 curl -4 -sS -m 3 http://six.marathon.l4lb.thisdcos.directory/ | grep "^9\."
	eventually 20 curl -6 -sS -m 3 http://six.marathon.l4lb.thisdcos.directory/
'

test_case 'another network has its own addresses, and is isolated from the first' '
	app three lab 192.168.65.112 "{\"container\": {\"type\": \"MESOS\", \"portMappings\": [{\"containerPort\": 8000, \"hostPort\": 0}]}}"
	[ "$(ip_of three | cut -d. -f1,2)" = 10.64 ]
	app both lab 192.168.65.111 "{\"networks\": [{\"mode\": \"container\", \"name\": \"lab\"}, {\"mode\": \"container\", \"name\": \"dcos\"}],
		\"container\": {\"type\": \"MESOS\", \"portMappings\": [{\"containerPort\": 8000, \"hostPort\": 0, \"networkNames\": [\"lab\"]}]}}"
	eventually 20 in_app both curl -sSf -m 3 "http://$(ip_of three):8000/"
	in_app both curl -sSf -m 3 "http://$(ip_of two):8000/"
	for from in one two six1; do not in_app $from curl -sS -m 0.3 "http://$(ip_of three):8000/"; done
	not in_app three curl -sS -m 0.3 "http://$(ip_of one):8000/"
	port=$(dcos marathon app show three | jq -e ".tasks[0].ports[0]")
	for from in one two; do in_app $from curl -sSf -m 3 "http://192.168.65.112:$port/"; done
	expect 200 GET http://leader.mesos:5050/overlay-master/state
	expect 200 GET http://leader.mesos/mesos/overlay-master/state          # as dcos-ui asks
	json "[.network.overlays[].name] == [\"dcos\", \"lab\", \"dcos6\"] and (.agents | length) == 3"
	one=$(jq ".agents[] | select(.ip == \"192.168.65.111\")" "$WORK/body")
	expect 200 GET http://192.168.65.111:5051/overlay-agent/overlay
	[ "$(jq -S . "$WORK/body")" = "$(jq -S . <<<"$one")" ]
'

test_case 'the host port of a container in two networks serves both, also with strict reverse path filters' '
	port=$(dcos marathon app show both | jq -e ".tasks[0].ports[0]")
	eventually 20 in_app both curl -sSf -m 3 http://127.0.0.1:8000/
	in_node a1 sysctl -ew net.ipv4.conf.all.rp_filter=1 net.bridge.bridge-nf-call-iptables=0
	in_app both sh -c "echo 1 >/proc/sys/net/ipv4/conf/eth0/rp_filter"       # as if inherited from the machine
	for from in one two three both; do in_app $from curl -sSf -m 10 "http://192.168.65.111:$port/"; done
	in_node m1 curl -sSf -m 10 "http://$(ip_of both):8000/"
'

cat >"$WORK/datagrams.py" <<'END'
import socket, sys
s, at = socket.socket(type=socket.SOCK_DGRAM), ("192.168.65.1", 64000)
if sys.argv[1] == "send":
    for data in bytes.fromhex("0800000000040000"), b"not for the tunnel":       # a VXLAN header
        s.sendto(data, at)
else:
    s.bind(at)
    print(s.recv(100))
END

test_case 'containers neither send packets of the tunnel nor become the IPv6 router of their machine' '
	timeout 60 /usr/bin/python3 "$WORK/datagrams.py" receive >"$WORK/datagram" &
	eventually 20 grep :FA00 /proc/net/udp
	in_app three /usr/bin/python3 "$WORK/datagrams.py" send
	wait $!
	grep "not for the tunnel" "$WORK/datagram"
	[ "$(in_node a1 sysctl -n net.ipv6.conf.m-{dcos,dcos6,lab}.accept_ra | xargs)" = "0 0 0" ]
	[ "$(sysctl -n net.ipv6.conf.dcos0.accept_ra)" = 0 ]
'

test_case 'subnets stay with their nodes when master and balancer start again' '
	before=$(curl -sS http://leader.mesos:5050/overlay-master/state | jq -S ".agents | sort_by(.ip)")
	killed=$(pid_of a1 lb) one=$(ip_of one) two=$(ip_of two)
	kill -9 "$(pid_of m1 master)" "$killed"
	back() {
		dcos-node status --json --state-dir "$WORK/state" |
			jq -e "any(.processes[]; .node == \"a1\" and .role == \"lb\" and .state == \"ready\" and .pid != $killed)"
	}
	eventually 20 back
	same() { [ "$(curl -sS -m 3 http://leader.mesos:5050/overlay-master/state | jq -S ".agents | sort_by(.ip)")" = "$before" ]; }
	eventually 20 same
	eventually 20 client_seen one "$two:8000" "$one"
'

test_case 'a balancer that starts again removes stale routes and interrupts no others' '
	nsenter --net="$WORK/state/a1/netns" ip monitor route neigh dev vtep1024 >"$WORK/changes" &
	trap "kill $!" EXIT
	noticed() { in_node a1 ip neigh replace 44.128.0.202 lladdr "2:0:0:0:0:$((RANDOM % 99))" dev vtep1024 && grep -q 44.128.0.202 "$WORK/changes"; }
	eventually 20 noticed
	in_node a1 ip route add 9.200.0.0/24 via 44.128.0.201 proto static
	in_node a1 ip route add 10.65.0.0/27 via "$(in_node a1 ip -j route get "$(ip_of two)" | jq -er ".[0].gateway")" proto static
	kill -9 "$(pid_of a1 lb)"
	eventually 20 grep "^Deleted 9.200.0.0/24" "$WORK/changes"
	eventually 20 grep "^Deleted 10.65.0.0/27" "$WORK/changes"
	[ "$(grep ^Deleted "$WORK/changes" | grep -vc "^Deleted ff02::")" = 2 ]       # the kernel expires multicast neighbours
	client_seen one "$(ip_of two):8000" "$(ip_of one)"
'

test_case 'the routes of a tunnel that was down return, and so do the rules of the uplink after a flush' '
	in_node a1 ip link set vtep1024 down
	in_node a1 ip link set vtep1024 up
	nft flush ruleset
	eventually 30 in_node a1 curl -sSf -m 1 "http://$(ip_of two):8000/"
	six=$(dcos marathon app show six2 | jq -er ".tasks[0].ipAddresses[] | select(.protocol == \"IPv6\").ipAddress")
	eventually 20 in_node a1 curl -gsSf -m 1 "http://[$six]:8000/"
	eventually 20 nft list chain ip dcos-up-dcos0 enter
	nft list chain ip dcos-up-dcos0 leave | grep masquerade
'

cat >"$WORK/udp.py" <<'END'
import os, socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
if sys.argv[1] == "serve":
    s.bind(("", int(os.environ["PORT0"])))
    while True:
        s.sendto(*s.recvfrom(99))
s.settimeout(1)
s.connect((sys.argv[1], 99))
s.send(b"hello")
assert s.recv(99) == b"hello"
END

test_case 'a container hears a UDP backend that listens on all addresses of its node, also after a flush' '
	app echo dcos 192.168.65.111 "{\"networks\": [{\"mode\": \"host\"}], \"cmd\": \"exec /usr/bin/python3 $WORK/udp.py serve\",
		\"portDefinitions\": [{\"port\": 0, \"protocol\": \"udp\", \"labels\": {\"VIP_0\": \"/echo:99\"}}]}"
	eventually 20 in_app one /usr/bin/python3 "$WORK/udp.py" echo.marathon.l4lb.thisdcos.directory
	in_node a1 nft delete table ip dcos-vips
	eventually 20 in_app one /usr/bin/python3 "$WORK/udp.py" echo.marathon.l4lb.thisdcos.directory
	dcos marathon app remove echo
'

test_case 'containers work on a node where Docker has set its firewall policy' '
	for tables in iptables ip6tables; do
		in_node a2 $tables -N DOCKER-USER
		in_node a2 $tables -A FORWARD -j DOCKER-USER
		in_node a2 $tables -P FORWARD DROP
	done
	app beside dcos6 192.168.65.112 "{\"container\": {\"type\": \"MESOS\", \"portMappings\": [{\"containerPort\": 8000, \"hostPort\": 0}]}}"
	dcos marathon app show beside | jq ".tasks[0]" >"$WORK/beside"
	eventually 20 client_seen one "$(ip_of beside):8000" "$(ip_of one)"
	client_seen beside "$(ip_of one):8000" "$(ip_of beside)"
	curl -sSf -m 3 "http://192.168.65.112:$(jq ".ports[0]" "$WORK/beside")/"
	in_node a1 curl -gsSf -m 3 "http://[$(jq -r ".ipAddresses[] | select(.protocol == \"IPv6\").ipAddress" "$WORK/beside")]:8000/"
	in_app beside curl -sS -m 3 -o /dev/null http://192.168.65.111:5051/health
	dcos marathon app remove beside
	for tables in iptables ip6tables; do
		in_node a2 $tables -P FORWARD ACCEPT
	done
'

test_case 'a node whose tunnel fails says why, on its agent and on the master, until it works again' '
	on_agent() { expect 200 GET http://192.168.65.111:5051/overlay-agent/overlay && json "all(.overlays[].state; $1)"; }
	on_master() { expect 200 GET http://leader.mesos:5050/overlay-master/state && json "all(.agents[] | select(.ip == \"$1\").overlays[].state; $2)"; }
	ok=". == {status: \"STATUS_OK\"}" failed=".status == \"STATUS_FAILED\" and (.error | contains(\"vtep1024\"))"
	on_agent "$ok"
	one=$(ip_of one) two=$(ip_of two)
	kill -STOP "$(pid_of a1 lb)"                 # it would make the interface again
	in_node a1 ip link del vtep1024
	on_agent ".status == \"STATUS_CONFIGURING\""
	in_node a1 ip link add taken type vxlan id 1024 dstport 64000
	kill -9 "$(pid_of a1 lb)"
	eventually 20 on_agent "$failed"
	eventually 20 on_master 192.168.65.111 "$failed"
	on_master 192.168.65.112 "$ok"
	dcos marathon app add --wait <<<"{\"id\": \"/placed\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.01, \"mem\": 32, \"instances\": 2}"
	dcos marathon app show placed | jq -e "[.tasks[].host] == [\"192.168.65.112\", \"192.168.65.112\"]"
	kill -9 "$(pid_of m1 master)"                # the next leader is told again
	eventually 20 on_master 192.168.65.111 "$failed"
	in_node a1 ip link del taken
	eventually 20 on_master 192.168.65.111 "$ok"
	eventually 20 on_agent "$ok"
	eventually 20 client_seen one "$two:8000" "$one"
'
