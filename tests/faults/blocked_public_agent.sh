#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A firewall blocks the tunnel's port at a public agent, whose address a hook keeps in a zone of Knot.
needs_static=1
. tests/lib/bench.sh
. tests/lib/name_servers.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_name_servers || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
use_name_servers
e2e_cluster=1
KNOT=192.168.65.2 P1=192.168.65.60 P2=192.168.65.61 SITE=shop.example.com

block() { nft "table bridge cut { chain frames { type filter hook forward priority 0; $* udp dport 64000 drop; }; }"; } # [MATCH]
records_are() { [ "$(dig +short "@$KNOT" $SITE | sort | xargs)" = "$*" ]; }
serves() { curl -sSf -m 5 -H "Host: $SITE" "http://$1/bin/sh" -o /dev/null; }

serve_zone() {
	openssl rand -base64 32 >"$WORK/token"
	printf '%s\n' '@ 1 SOA ns root 1 60 60 60 1' '@ 1 NS ns' "ns 1 A $KNOT" >"$WORK/zone"
	ip address add $KNOT/32 dev dcos0
	start_knot $KNOT "key:
  - id: hook
    algorithm: hmac-sha256
    secret: $(<"$WORK/token")
acl:
  - id: hook
    key: hook
    action: update
zone:
  - domain: example.com
    file: $WORK/zone
    acl: hook"
	echo $! >"$WORK/knot"
}
e2e_before_end() { kill "$(<"$WORK/knot")"; }

test_both_public_agents_get_visitors() {
	install -D <(echo $P1) "$WORK/state/p1/public-ip"
	install -D <(echo $P2) "$WORK/state/p2/public-ip"
	start_cluster --agents 2 --public-agents 2 --upstream 127.0.0.1:5399 \
		--role-flag master.acme-directory=https://127.0.0.1:14000/dir
	serve_zone
	push_box
	dcos package install --yes --wait marathon-lb --options '{"marathon-lb": {"instances": 2}}'
	project shop <<<"{services: {web: {image: '$BOX', command: httpd -f, init: true, expose: [80], x-dcos: $SITE}}}"
	up
	eventually 10 serves $P1
	eventually 10 serves $P2
	dcos domain hook add --token-file "$WORK/token" rfc2136 $SITE --server $KNOT --key-name hook. --private-addresses
	eventually 10 records_are $P1 $P2
}

test_the_blocked_one_leaves_dns_and_returns() {
	trap 'nft delete table bridge cut' EXIT
	block oifname dcos0-p1
	eventually 20 records_are $P2
	serves $P2
	nft flush table bridge cut
	eventually 20 records_are $P1 $P2
	eventually 10 serves $P1
}

run_tests
