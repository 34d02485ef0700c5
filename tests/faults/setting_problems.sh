#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# As problems.sh, for five masters, and for what a wrong setting causes.
. tests/lib/e2e.sh
. tests/lib/problems.sh

a1=192.168.65.111 disk=$WORK/state/m4
mkdir -p "$disk"
mount -t tmpfs -o size=100m none "$disk"
touch "$WORK/master.conf"
e2e_cluster=1
start_cluster --masters 5 --agents 1 --public-agents 1 --role-flag "master.config=$WORK/master.conf" \
	--role-flag master.acme-directory=https://192.168.65.1:1/ >/dev/null

writing() { # COMMAND...
	head -c 50000 /dev/urandom | base64 | xargs -0 dcos-node kv put "key$RANDOM"
	"$@"
}

test_one_master_of_five() {
	dcos-node down --state-dir "$WORK/state" --node m5
	eventually 10 listed master-down ''
	ended majority-at-risk
	dcos-node up --state-dir "$WORK/state" --node m5
	eventually 10 ended master-down
}

test_a_master_that_cannot_write() {
	not cat /dev/zero >"$disk/filler"
	eventually 20 writing listed master-read-only ''
	rm "$disk/filler"
	eventually 20 ended master-read-only
}

test_a_node_that_is_left_drained() {
	dcos node drain --wait a1
	eventually 5 listed node-drained $a1
	dcos node reactivate a1
	eventually 5 ended node-drained
}

test_a_port_that_another_program_has() {
	nsenter --net="$WORK/state/a1/netns" python3 -u -m http.server 8765 >"$WORK/other" &
	eventually 5 grep Serving "$WORK/other"
	app '{id: "/open", cmd: "exec busybox httpd -f -p $PORT0", portDefinitions: [{port: 0, publish: ["8765"]}]}'
	eventually 10 listed port-not-published $a1
	kill $!
	eventually 20 ended port-not-published
	curl -sSf $a1:8765/stdout
}

test_an_app_without_room() {
	app '{id: "/huge", cpus: 999}'
	eventually 10 listed app-unplaced /huge
	dcos marathon app update --force /huge cpus=0.01
	eventually 10 ended app-unplaced
}

test_a_job_that_fails() {
	jq -n '{id: "nightly", run: {cmd: "test -e \(env.WORK)/mended", cpus: 0.1, mem: 32}, schedules: [{id: "s", cron: "@yearly"}]}' | dcos job add
	not dcos job run --wait nightly
	eventually 5 listed job-failed nightly
	touch "$WORK/mended"
	dcos job run --wait nightly
	eventually 5 ended job-failed
}

test_a_label_that_closes_a_site() {
	dcos package install marathon-lb --yes --options '{"marathon-lb": {"acme": true}}'
	app '{id: "/shop", ports: [0], labels: {HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "shop.example.com", HAPROXY_0_AUTH: "wrong"}}'
	eventually 10 listed site-closed /shop
	dcos marathon app update --force /shop "labels.HAPROXY_0_AUTH=shop:ann:$(openssl passwd -6 secret)"
	eventually 10 ended site-closed
}

test_a_site_that_is_left_stopped() {
	app '{id: "/fair", instances: 0, labels: {HAPROXY_0_VHOST: "fair.example"}}'
	eventually 5 listed site-stopped /fair
	dcos marathon app start /fair
	eventually 5 ended site-stopped
}

test_a_stopped_site_of_a_project_gets_a_remedy_of_compose() {
	dcos compose --group /team -p stall -f - up -d <<<'services: {my_web: {image: "mhausenblas/simpleservice:0.3.0", x-dcos: "stall.example:9876"}}'
	dcos compose --group /team -p stall stop
	eventually 5 listed site-stopped /team/stall/my-web
	remedy=$(dcos status --json | jq -r '.[] | select(.code == "site-stopped").remedies[0].steps[0].run')
	[ "$remedy" = 'dcos compose --group /team -p stall start my_web' ]
	$remedy
	eventually 5 ended site-stopped
	dcos node rebalance /team/stall/my-web | grep 'Nothing to move'
	dcos compose --group /team -p stall down
}

test_an_authority_that_does_not_answer() {
	eventually 20 listed certificate-missing shop.example.com
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop.example.com -days 90 -keyout "$WORK/key" -out "$WORK/crt"
	dcos domain certificate add "$WORK/key" "$WORK/crt"
	eventually 5 ended certificate-missing
}

set_encryption() {
	echo "overlay-encryption = $1" >"$WORK/master.conf"
	signal KILL '.role == "master"'
}

# Either the kernel has no WireGuard, or the rule blocks it.
test_a_tunnel_that_does_not_come_up() {
	nsenter --net="$WORK/state/a1/netns" nft 'add table provider; add chain provider in { type filter hook input priority 0; udp dport 64000 drop; }'
	set_encryption on
	eventually 60 listed tunnel-failed $a1
	set_encryption off
	sleep 40 # a new leader has no problems at first
	eventually 10 ended tunnel-failed
}

unconfined_are() { dcos status --json | jq -e "map(.code | select(endswith(\"unconfined\"))) | sort == $1"; }

test_a_team_that_is_not_confined() {
	local network='[{"mode": "container", "name": "/blog/default", "labels": {"reach": "outside"}}]'
	dcos security enable strict
	dcos security org users create --password secret-eve eve
	dcos security org users grant eve /blog full
	app '{id: "/blog/web"}'
	dcos job add <<<'{"id": "blog.mail", "run": {"cmd": "true", "cpus": 0.1, "mem": 32}}'
	eventually 5 unconfined_are '["group-unconfined"]'
	dcos security tenant create /blog --mem 512
	eventually 5 unconfined_are '["app-unconfined", "job-unconfined"]'
	dcos marathon app update --force /blog/web "networks=$network"
	dcos job show blog.mail | jq ".run.networks = $network" | dcos job update
	eventually 5 unconfined_are '[]'
}

run_tests
stop_cluster >/dev/null
umount "$disk"
