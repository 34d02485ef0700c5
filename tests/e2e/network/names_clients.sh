#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Other DNS programs with the cluster's name server: kdig and drill ask it, unbound forwards to it and is its upstream, Knot copies its zone.
# shellcheck disable=SC2034  # used in the cases
. tests/lib/bench.sh
. tests/lib/name_servers.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_name_servers || { echo "skip names_clients: Debian does not give the programs now"; exit 0; }
. tests/lib/e2e.sh
use_name_servers

MASTER=192.168.65.90 KNOT=127.0.0.51 UNBOUND=127.0.0.52 FRONT=127.0.0.53 SECONDARY=127.0.0.54
IN_ZONE='leader.mesos A
slave.mesos A
SISE.Marathon.mesos A
_sise._tcp.marathon.mesos SRV
mesos NS
leader.mesos AAAA
nobody.marathon.mesos A'
ALL=$IN_ZONE'
sise.marathon.l4lb.thisdcos.directory A
sise.marathon.agentip.dcos.thisdcos.directory A
l4lb.thisdcos.directory A
mesos SOA
www.example A
www.example AAAA
alias.example A
many.example A
nobody.example A'

# Reduce the output of any client to its status and the sorted answers, without their TTLs.
essence() {
	awk '/HEADER/ && match($0, /(status|rcode): [A-Z]+/) { split(substr($0, RSTART, RLENGTH), word); print word[2] }
		/^;; .* SECTION/ { answer = /ANSWER/ }
		answer && /^[^;]/ { $2 = ""; print tolower($0) }' | sort
}
agrees() {                                   # QUESTIONS CLIENT...: it gets what dig gets from the master
	local name type
	while read -r name type; do
		dig @$MASTER "$name" "$type" | essence >"$WORK/want"
		grep -q -e NOERROR -e NXDOMAIN "$WORK/want" || return
		"${@:2}" "$name" "$type" 2>"$WORK/warnings" | essence | diff "$WORK/want" - || { echo "${*:2} $name $type"; return 1; }
		not grep -i -e malformed -e trailing -e error "$WORK/warnings" || return
	done <<<"$1"
}

{
	printf '@ 300 SOA ns root 1 60 60 60 300\n@ 300 NS ns\nns 300 A %s\n' $KNOT
	printf 'www 300 A 192.0.2.1\nwww 300 AAAA 2001:db8::1\nalias 300 CNAME www\nbrief 1 A 192.0.2.2\n'
	seq -f 'many 300 A 192.0.2.%.0f' 100
} >"$WORK/example.zone"
start_knot $KNOT "zone:
  - domain: example
    file: $WORK/example.zone"
knot=$!
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=dns.example -addext subjectAltName=DNS:dns.example \
	-keyout "$WORK/key" -out "$WORK/crt" 2>"$WORK/openssl.log"
start_unbound $UNBOUND $KNOT "interface: $UNBOUND@853
  tls-service-key: $WORK/key
  tls-service-pem: $WORK/crt"
unbound=$!

test_case 'a cluster with an app, whose upstream is unbound' '
	start_cluster --upstream $UNBOUND --role-flag dns.transfer-to=192.168.65.1
	dcos marathon app add --wait tests/data/example-service.json
	eventually 20 eval "dig +short @$MASTER sise.marathon.mesos | grep ^192"
	[ "$(dig +short @$MASTER alias.example | paste -sd" ")" = "www.example. 192.0.2.1" ]
	[ "$(dig +short @$MASTER many.example | wc -l)" = 100 ]
'
e2e_cluster=1

test_case 'kdig gets the same answers as dig: by UDP and TCP, with and without EDNS' '
	for flags in +noedns +tcp "+dnssec +bufsize=4096" "+cookie +nsid +padding +subnet=192.0.2.0/24"; do
		agrees "$ALL" kdig @$MASTER $flags
	done
	kdig @$MASTER +edns=1 leader.mesos | grep BADVERS
	kdig @$MASTER mesos AXFR | grep "^sise.marathon.mesos"
'

test_case 'drill gets the same answers' '
	for flags in -a -t "-D -b 4096"; do agrees "$ALL" drill $flags @$MASTER; done
	drill @$MASTER mesos AXFR | grep "^sise.marathon.mesos"
'

test_case 'unbound forwards to the master, with 0x20' '
	start_unbound $FRONT $MASTER "use-caps-for-id: yes"
	trap "kill $!" EXIT
	eventually 20 dig +time=1 @$FRONT leader.mesos
	agrees "$ALL" dig @$FRONT
'

test_case 'Knot serves a copy of the zone, and finds changes by the serial number' '
	start_knot $SECONDARY "remote:
  - id: master
    address: $MASTER
zone:
  - domain: mesos
    master: master"
	trap "kill $!" EXIT
	eventually 20 agrees "$IN_ZONE" dig @$SECONDARY
	echo "{\"id\": \"/later\", \"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32}" | dcos marathon app add --wait
	copied() { knotc -c "$WORK/knot-$SECONDARY/conf" -b zone-refresh mesos && dig +short @$SECONDARY later.marathon.mesos | grep ^192; }
	eventually 20 copied
'

test_case 'unbound as upstream by TLS; an expired answer is served when it is gone' '
	SSL_CERT_FILE=$WORK/crt dcos-node dns --state-dir "$WORK/own" --ip 127.0.0.1 --listen 127.0.0.55 --upstream "tls://$UNBOUND#dns.example" &
	trap "kill $!" EXIT
	brief() { dig +noall +answer +time=3 @127.0.0.55 brief.example | grep "[[:space:]]$1[[:space:]].*192.0.2.2"; }
	eventually 20 agrees "$(grep example <<<"$ALL")" kdig @127.0.0.55
	eventually 20 brief 1
	kill '$unbound'
	eventually 20 brief 30
'
kill $knot
