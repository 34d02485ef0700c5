#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Certificates are renewed while the cluster runs: those of the HTTPS ports, from the cluster's CA
# and from ACME, those of nodes, and those of tasks.
export DCOS_NODE=${CLOCK:-$PWD/build/musl/clock}     # see tests/lib/clock_main.c
. tests/lib/e2e.sh

export M1=192.168.65.90 A1=192.168.65.111 CA=$WORK/state/m1/identity/ca.pem
touch /run/clock-hurry
set_day() { echo $(($1 * 86400)) >/run/clock-offset.new && mv /run/clock-offset{.new,}; }
valid_on() {                                 # DAY FILE [CA]
	openssl verify -CAfile "${3:-$CA}" -attime $(($(date +%s) + $1 * 86400)) "$2"
}
served() {                                   # ADDRESS:PORT [NAME]: its certificate
	openssl s_client -connect "$1" ${2:+-servername "$2"} </dev/null 2>/dev/null | openssl x509
}
serves_valid() { served "$2" >"$WORK/served.pem" && valid_on "$1" "$WORK/served.pem"; }      # DAY ADDRESS:PORT
task_valid() {                               # DAY
	dcos task exec proof cat id.pem </dev/null | openssl x509 >"$WORK/task.pem" &&
		dcos task exec proof cat ca.pem </dev/null >"$WORK/services.pem" &&
		valid_on "$1" "$WORK/task.pem" "$WORK/services.pem"
}
node_cert() { echo "$WORK/state/$1/identity/cert.pem"; }
restarts() { dcos-node status --json --state-dir "$WORK/state" | jq "[.. | .restarts? // 0] | add"; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 7300 -subj /CN=pebble \
	-addext subjectAltName=IP:192.168.65.1 -keyout "$WORK/pebble.key" -out "$WORK/pebble.pem" 2>"$WORK/openssl"
jq -n --arg work "$WORK" '{pebble: {listenAddress: "0.0.0.0:14000", httpPort: 80, tlsPort: 443,
	certificate: ($work + "/pebble.pem"), privateKey: ($work + "/pebble.key")}}' >"$WORK/pebble.json"
pebble-challtestsrv -defaultIPv4 $M1 -defaultIPv6 '' -dns01 127.0.0.1:8053 -http01 '' -https01 '' \
	-tlsalpn01 '' -management 127.0.0.1:8055 >"$WORK/names.log" 2>&1 9>&- &
names=$!
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config "$WORK/pebble.json" \
	-dnsserver 127.0.0.1:8053 >"$WORK/pebble.log" 2>&1 9>&- &
pebble=$!
public_serial() { served $M1:443 dcos.example | openssl x509 -noout -issuer -serial | grep -A1 Pebble; }

test_case 'a cluster with a public name, and a task with a certificate' '
	eventually 20 curl -sSf --cacert "$WORK/pebble.pem" --connect-to ::127.0.0.1: https://192.168.65.1:14000/dir
	start_cluster --agents 1 --public-agents 0 --role-flag master.zookeeper-tls-port=2281 \
		--role-flag master.acme-names=dcos.example --role-flag master.acme-ca="$WORK/pebble.pem" \
		--role-flag master.acme-directory=https://192.168.65.1:14000/dir
	dcos marathon app add --wait <<-END
		{"id": "/proof", "cmd": "exec sleep 4712", "cpus": 0.1, "mem": 32,
		 "secrets": {"c": {"source": "identity:certificate"}, "a": {"source": "identity:authority"}},
		 "container": {"type": "MESOS", "volumes": [{"containerPath": "id.pem", "secret": "c"},
		                                            {"containerPath": "ca.pem", "secret": "a"}]}}
	END
	eventually 60 public_serial >"$WORK/public"
	for node in m1 a1 host; do cp "$(node_cert $node)" "$WORK/$node.pem"; done
'
e2e_cluster=1

test_case 'the HTTPS ports and the task get new certificates before theirs expire' '
	not serves_valid 100 $M1:443
	not task_valid 31
	set_day 31
	for port in 443 5050 8080 9000; do eventually 10 serves_valid 100 $M1:$port; done
	eventually 60 task_valid 31
	public_serial | diff "$WORK/public" -
	for node in m1 a1 host; do cmp "$(node_cert $node)" "$WORK/$node.pem"; done
'

test_case 'after seven years each node has a new certificate for its name, address and key' '
	set_day 2555
	kept() { openssl x509 -in "$1" -noout -subject -pubkey -ext subjectAltName; }
	for node in m1 a1 host; do
		not valid_on 4015 "$WORK/$node.pem"
		eventually 10 valid_on 4015 "$(node_cert $node)"
		diff <(kept "$WORK/$node.pem") <(kept "$(node_cert $node)")
		valid_on 0 "$(node_cert $node)"              # in case that the clock was wrong
	done
'

test_case 'and the certificate from ACME is new' '
	renewed() { public_serial >"$WORK/public.new" && not cmp "$WORK/public" "$WORK/public.new"; }
	eventually 60 renewed
'
kill $pebble $names

test_case 'when the first certificates have expired, running processes use the new ones' '
	set_day 4015
	for port in $M1:443 $M1:5060 $M1:2281 $M1:5000 $A1:5000; do eventually 10 serves_valid 4015 $port; done
	[ "$(restarts)" = 0 ]
	kill -KILL "$(pgrep -f "^dcos-node master .*m1")"    # so that the others connect again
	eventually 30 dcos marathon app update --force proof instances=2
	both() { [ "$(pgrep -fxc "sleep 4712")" = 2 ]; }
	eventually 60 both
	eventually 30 curl -sSf http://$A1:5000/v2/_catalog
	[ "$(restarts)" = 1 ]
'

test_case 'a renewal gives no certificate for another key' '
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=master\\/m1 \
		-keyout "$WORK/other.key" -out "$WORK/other.csr"
	python3 - "$WORK/other.csr" "$WORK/state/a1/identity" <<-END | grep "must keep the node.s key"
		import socket, ssl, struct, sys
		request, tls = open(sys.argv[1], "rb").read(), ssl.create_default_context(cafile="$CA")
		tls.load_cert_chain(sys.argv[2] + "/cert.pem", sys.argv[2] + "/key.pem")
		peer = tls.wrap_socket(socket.create_connection(("$M1", 5060), 60), server_hostname="$M1")
		peer.sendall(struct.pack("<IBQI", 13 + len(request), 1, 1, 121) + request)
		print(peer.recv(4096))
	END
'
