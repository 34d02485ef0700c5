#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Hooks keep a zone in Knot, and stand-ins for Cloudflare and Hetzner, at the ready servers.
# alone: it boots four machines
. tests/lib/bench.sh
. tests/lib/name_servers.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_name_servers || exit
. tests/lib/e2e.sh
. tests/lib/servers.sh
exec </dev/null
use_name_servers
servers_start
API=https://$INTERNET:8943 SITE=shop.example.com
LOCAL=(--upstream "$INTERNET" --registry-mirror "http://$INTERNET:5000" --acme-directory "$API/acme")
KNOT=(--server "$INTERNET" --key-name hook.)

openssl rand -base64 32 >"$WORK/token"
openssl rand -base64 32 >"$WORK/wrong"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$INTERNET" \
	-addext "subjectAltName=IP:$INTERNET" -keyout "$WORK/key.pem" -out "$WORK/cert.pem" 2>/dev/null
printf '%s\n' '@ 1 SOA ns root 1 60 60 60 1' '@ 1 NS ns' "ns 1 A $INTERNET" 'www 1 CNAME shop' 'shop 1 TXT kept' \
	{shop,manual}' 1 A 203.0.113.1'{1,2,3} >"$WORK/zone"
start_knot "$INTERNET" "key:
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
knot=$!
/usr/bin/python3 tests/lib/address_providers.py "$INTERNET" "$WORK" 2>"$WORK/providers.log" &
providers=$!
e2e_before_end() {
	kill $knot $providers
	servers_end
}

rent() {
	server "$1"
	put "$1" "$WORK"/{token,wrong,cert.pem}
}
trust_providers() { on "$1" install -D cert.pem /var/lib/dcos/pki/tls/certs/own.0; }
join() {
	rent "$1"
	on s1 dcos-node install token server | on "$1" dcos-node install server "${LOCAL[@]}" --masters 10.9.0.11 --join -
	trust_providers "$1"
}
add_hook() { on s1 dcos domain hook add --token-file "${TOKEN:-token}" "$@"; }
records_are() { [ "$(dig +short "@$INTERNET" $SITE | cut -d. -f4 | sort | xargs)" = "$*" ]; }
providers_have() { curl -sSf --cacert "$WORK/cert.pem" "$API/state" | tee /dev/stderr | jq -e "$1"; }
visit_first_address() { curl -sSf -m 5 -H "Host: $SITE" "http://$(dig +short "@$INTERNET" $SITE | sed -n 1p)/endpoint0"; }
problems() { on "$1" dcos status --json | tee /dev/stderr | jq -e "$2"; }
members() { on "$1" dcos-node master members --json | jq -e ".members | $2"; }
lead() { members "$1" "any(.state == \"leader\" and .name == \"$1\")" || on "$1" dcos-node master transfer "$1"; }

test_one_command_sets_each_hook_up() {
	rent s1
	on s1 dcos-node install server "${LOCAL[@]}"
	trust_providers s1
	add_hook rfc2136 $SITE '*.shop.example.com' "${KNOT[@]}" --ttl 1s | grep 'now 203.0.113.11\.$'
	records_are 11
	dig +short "@$INTERNET" $SITE TXT | grep kept
	add_hook cloudflare cdn.example.com --server "$API/client/v4"
	providers_have '.records | map([.name, .content, .proxied]) ==
		[["mail.example.com", "203.0.113.50", false], ["cdn.example.com", "203.0.113.11", true]]'
	add_hook hetzner 203.0.113.99 --server "$API/v1"
	providers_have '.floating.server == 1'
	on s1 dcos domain hook add webhook $SITE --server "$API/webhook" <"$WORK/token"
	on s1 dcos domain hook list --json | not grep -Ff "$WORK/token"
	not on s1 grep -rlFf token /var/lib/dcos
}

test_mistakes_are_named() {
	refused 'give --replace' add_hook rfc2136 $SITE "${KNOT[@]}"
	TOKEN=wrong refused NOTAUTH add_hook --name typo rfc2136 $SITE "${KNOT[@]}"
	refused 'has a CNAME' add_hook --name typo --replace rfc2136 www.example.com "${KNOT[@]}"
	TOKEN=wrong refused '403: Invalid access token' add_hook --name typo --replace cloudflare $SITE --server "$API/client/v4"
	on s1 dcos domain hook remove typo
}

test_a_hook_never_gets_an_empty_set() {
	on s1 systemctl stop dcos-edge
	eventually 10 on s1 sh -c '{ journalctl; cat /var/lib/dcos/*.log; } | grep "hook=webhook.*no edge with a public address"'
	records_are 11
	providers_have '.calls | all(.addresses == ["203.0.113.11"])'
	on s1 dcos-node services start
}

test_new_servers_are_added_and_a_failing_hook_is_reported() {
	touch "$WORK/down"
	join s2
	join s3
	on s1 dcos marathon app add --wait <<-END
		{"id": "shop", "cpus": 0.1, "mem": 32, "instances": 3, "networks": [{"mode": "container/bridge"}],
		 "constraints": [["hostname", "UNIQUE"]], "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "$SITE,manual.example.com"},
		 "container": {"docker": {"image": "mhausenblas/simpleservice:0.3.0"}, "portMappings": [{"containerPort": 0, "hostPort": 0}]}}
	END
	eventually 10 records_are 11 12 13
	eventually 10 problems s1 'any(.code == "hook-failing" and .object == "webhook")'
	rm "$WORK/down"
	eventually 15 providers_have '.calls[-1].addresses | length == 3'
}

test_a_leader_without_its_public_network_leaves_dns_and_returns() {
	eventually 10 lead s2
	eventually 10 providers_have '.calls[-1].from == "203.0.113.12"'
	ip link set s2-public nomaster
	eventually 15 records_are 11 13
	ip link set s2-public master public
	eventually 10 records_are 11 12 13
}

test_visitors_follow_after_the_death_of_the_leader() {
	on s1 dcos backup create --store 10.9.0.12:/root/saved --passphrase-file token
	eventually 10 lead s1
	local start=$SECONDS
	server_cut s1
	eventually 10 records_are 12 13
	echo "the address left DNS after $((SECONDS - start)) s"
	eventually 10 visit_first_address
	eventually 10 providers_have '.floating.server == 2 and (.records[1:] | map(.content) | sort) == ["203.0.113.12", "203.0.113.13"]'
}

test_a_dead_address_is_named_without_a_hook() {
	for hook in rfc2136 cloudflare hetzner webhook; do on s2 dcos domain hook remove $hook; done
	eventually 15 problems s2 'map(select(.code == "address-dead") | [.object, .severity, (.cause | sub(".* of "; ""))]) ==
		[["203.0.113.11", "notice", "manual.example.com"]]'
}

test_a_rehearsal_calls_no_hook() {
	rent s4
	on s2 tar -c saved | on s4 tar -x
	server_cut s2
	server_cut s3
	on s4 dcos-node install server --restore /root/saved --passphrase-file token --rehearse "${LOCAL[@]}"
	on s4 dcos domain hook list --json | jq -e 'map(.state) | unique == ["paused"]'
	refused 'is a rehearsal, and calls no hooks' on s4 dcos domain hook resume rfc2136
	on s4 dcos-node uninstall --purge --yes
}

test_a_restored_cluster_calls_only_confirmed_hooks() {
	put s4 "$E2E_BIN"
	on s4 "./${E2E_BIN##*/}" install server --restore /root/saved --passphrase-file token "${LOCAL[@]}"
	trust_providers s4
	eventually 10 problems s4 'any(.code == "hook-paused" and .remedies[0].steps[0].run == "dcos domain hook resume rfc2136")'
	records_are 12 13
	eventually 10 on s4 dcos domain hook resume rfc2136
	records_are 14
	providers_have '.calls | all(.from != "203.0.113.14")'
}

run_tests
