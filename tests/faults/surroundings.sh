#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server beside a VPN and behind NAT, and what `status` and `doctor --deploy` say of its surroundings.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/lib/builder.sh
. tests/production/outside.sh
exec </dev/null
e2e_before_end() { outside_end; }
VPN=192.0.2.100

install_server() { on s1 dcos-node install server --registry-mirror "http://$INTERNET:5000" --acme-directory "https://$INTERNET:14000/dir"; }
resolves() { on s1 getent ahostsv4 "n$((RANDOM % 1000)).example.com"; }
names_fail() { on s1 dcos status --json | jq -e "any(.code == \"outside-names-fail\") == $1"; }
doctor() { on s1 dcos-node doctor "$@" | tee "$WORK/report"; }
mirror() { skopeo copy --quiet --dest-compress-level 1 --dest-tls-verify=false "$1" "docker://$INTERNET:5000/library/$2"; }
vpn_asks() { [ "$(tail -n 1 "$WORK/vpn.log")" = "$1" ]; }
start_vpn() {
	local init
	init=$(<"$SERVERS/s1.init")
	daemon vpn nsenter --net --target "$init" python3 tests/lib/vpn.py $VPN "/proc/$init/root/etc/resolv.conf"
	eventually 10 on s1 grep $VPN /etc/resolv.conf
}

test_a_vpn_that_came_first_keeps_its_name_server() {
	start_internet
	start_empty_mirror
	printf "$INTERNET %s\n" example.com n{0..999}.example.com >"$WORK/hosts"
	kill -HUP "$(<"$WORK/names.pid")"
	server s1
	on s1 ip address add $VPN/32 dev lo
	start_vpn
	install_server | tee "$WORK/said"
	grep 'A VPN keeps' "$WORK/said"
	not grep NAT "$WORK/said"
	resolves
	vpn_asks "$INTERNET"
}

test_doctor_finds_a_blocked_builder() {
	export MESOS_DOCKER_STORE_DIR=$WORK/store
	builder_root "$WORK/box"
	dcos-node image build -t box:1 "$WORK/box"
	dcos-node image save -o "$WORK/box.tar" box:1
	mirror "docker-archive:$WORK/box.tar" busybox:1
	mirror oci:build/deps/servers/postgres:1 postgres:17-bookworm
	on s1 dcos compose builds settings image=buildah:1
	not doctor --deploy
	grep -E 'ok +outside name ' "$WORK/report"
	grep -E 'PROBLEM +build .*builder did not start' "$WORK/report"
	on s1 dcos compose ls | not grep doctor
}

test_doctor_passes_and_leaves_nothing() {
	mirror "docker-archive:$BUILDER_ARCHIVE" buildah:1
	doctor --deploy
	[ "$(sed -n '/^A real project/,$p' "$WORK/report" | grep -c '^  ok ')" = 7 ]
	on s1 sh -ec 'dcos compose ls; dcos marathon app list; dcos volume list; ls /tmp' | not grep doctor
	not certificates_ordered
}

test_an_interrupted_doctor_removes_its_project() {
	doctor --deploy &
	eventually 20 on s1 sh -c 'dcos marathon app list | grep doctor'
	on s1 kill -INT "$(on s1 pgrep -f '^dcos-node doctor')"
	not wait $!
	grep -E 'ok +removal' "$WORK/report"
	on s1 dcos marathon app list | not grep doctor
}

# As at a boot: the upstream is still the VPN, which now forwards to the cluster.
test_a_vpn_that_starts_later_makes_no_loop() {
	kill "$(<"$WORK/vpn.pid")"
	on s1 sh -c "echo nameserver $INTERNET >/etc/resolv.conf"
	eventually 10 on s1 grep 198.51.100.1 /etc/resolv.conf
	eventually 10 resolves
	start_vpn
	vpn_asks 198.51.100.1
	eventually 10 resolves
	on s1 getent ahostsv4 leader.mesos
	[ "$(wc -l <"$WORK/vpn.log")" = 1 ]
}

test_status_and_doctor_find_a_loop_and_the_remedy_ends_it() {
	on s1 sh -c "echo nameserver $VPN >/etc/resolv.conf.before-dcos; touch /etc/resolv.conf"
	eventually 20 names_fail true
	not doctor
	grep -E "PROBLEM +outside names .*$VPN sends the queries back" "$WORK/report"
	on s1 dcos-node install --upstream "$INTERNET"
	eventually 10 resolves
	eventually 20 names_fail false
}

test_a_name_server_that_stops_answering_is_found() {
	kill -STOP "$(<"$WORK/names.pid")"
	trap 'kill -CONT "$(<"$WORK/names.pid")"' EXIT
	eventually 20 refused "$INTERNET fails or is silent" doctor
}

test_install_does_not_adopt_the_vpn_and_a_stop_returns_the_name_server() {
	on s1 sh -c "echo nameserver $INTERNET >/etc/resolv.conf.before-dcos"
	on s1 dcos-node install --upstream= | grep "name servers   $INTERNET "
	on s1 dcos-node services stop
	eventually 10 vpn_asks "$INTERNET"
	resolves
}

test_behind_nat_install_names_the_flag() {
	on s1 ip route replace default via 10.9.0.1
	on s1 dcos-node install | grep -e '--public-ip ADDRESS'
	on s1 dcos-node install --public-ip 203.0.113.99 | tee "$WORK/said"
	grep https://203.0.113.99/ "$WORK/said"
	not grep NAT "$WORK/said"
}

test_a_master_on_its_public_address_names_the_private_one() {
	server s2
	on s2 dcos-node install master | grep -o 'dcos-node install --ip .*' >"$WORK/advice"
	on s2 sh -ec "$(<"$WORK/advice")" | grep '^10.9.0.12 is a master'
	on s2 ufw status | grep 10.9.0.0/24
	eventually 10 on s2 dcos status
}

run_tests
