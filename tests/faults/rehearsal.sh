#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup is rehearsed on a spare server in production's network, while production runs.
# alone: it boots two machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
e2e_before_end() { outside_end; }

WORLD=http://$INTERNET:8099
has_heard() { grep -E "^$(public_ip "$1") .*$2" "$WORK/world.log"; } # SERVER PATH
app_says() { on s2 dcos task log "$1" | grep "$2"; }
explains() { on s2 dcos explain "$1" | grep "$2"; }
has_succeeded() { on "$1" dcos job history --json ticker | jq -e 'length > 0'; }

# Each app calls the outside world and the server's own edge once a second.
add_apps() {
	local loop="import socket, time, urllib.request as r
while True:
    for name, call in (('world', lambda: r.urlopen('$WORLD/NAME', timeout=5)),
                       ('cluster', lambda: socket.create_connection(('leader.mesos', 80), 5))):
        try: call(); print(name, 'answers', flush=True)
        except OSError as e: print(name, 'fails:', e, flush=True)
    time.sleep(1)"
	for mode in host container/bridge container; do
		jq -n --arg name "${mode#*/}" --arg mode $mode --arg loop "$loop" '{id: $name, cpus: 0.05, mem: 64,
			cmd: "python3 -c \"$LOOP\"", env: {LOOP: ($loop | sub("NAME"; $name))}, container: {type: "MESOS", docker: {image: "python:3.13-slim"}},
			networks: [{mode: $mode} + if $mode == "container" then {name: "dcos"} else {} end]}' | on s1 dcos marathon app add --wait
	done
}

test_production_runs_and_is_backed_up() {
	start_internet
	start_mirror
	daemon world python3 -uc "
import http.server as h
class Any(h.BaseHTTPRequestHandler):
    def do_GET(self): print(self.client_address[0], self.path); self.send_response(200); self.end_headers()
    do_POST = do_GET
h.ThreadingHTTPServer(('$INTERNET', 8099), Any).serve_forever()"
	rent s1
	site_points_to s1
	on s1 dcos-node install server "${OWN_SERVICES[@]}"
	add_apps
	on s1 dcos marathon app add --wait <<<"{\"id\": \"/site\", \"cmd\": \"sleep 999\", \"cpus\": 0.05, \"mem\": 32, \"portDefinitions\": [{\"port\": 0}],
		\"labels\": {\"HAPROXY_GROUP\": \"external\", \"HAPROXY_0_VHOST\": \"$SITE\"}, \"instances\": 0}"
	tar -c README.md | on s1 dcos volume import /shop/files -
	on s1 dcos alert add "$WORLD/alerts"
	on s1 dcos alert add --format heartbeat "$WORLD/heartbeat"
	on s1 dcos job add <<<'{"id": "ticker", "run": {"cmd": "true", "cpus": 0.05, "mem": 32}, "schedules": [{"id": "often", "cron": "* * * * *"}]}'
	on s1 dcos backup schedule --store /root/saved --passphrase-file passphrase --now
	for path in host bridge container; do eventually 10 has_heard s1 /$path; done
}

test_the_rehearsal_runs_the_apps_and_has_the_data() {
	rent s2
	on s1 tar -c saved passphrase | on s2 tar -x
	on s2 nft "table ip watch { chain out { type filter hook postrouting priority 0; ip daddr { $(private_ip s1), $(public_ip s1) } counter
		tcp dport 14000 counter; }; }"
	refused '--restore FILE is missing' on s2 dcos-node install server --rehearse
	on s2 dcos-node install server --restore /root/saved --passphrase-file passphrase --rehearse "${OWN_SERVICES[@]}" \
		--acme-contact team@shop.example.com | grep 'This is a rehearsal'
	on s2 dcos job history --json ticker >"$WORK/runs"
	on s2 dcos backup restore --store /root/saved --yes
	on s2 dcos volume export /shop/files - | tar -t | grep README.md
	for app in host bridge container; do
		eventually 30 app_says $app 'cluster answers'
		app_says $app 'world fails'
	done
}

test_it_refuses_what_would_reach_production() {
	refused 'is a rehearsal, and only reads backups' on s2 dcos backup create --store /root/saved
	refused 'is a rehearsal, and only reads backups' on s2 dcos backup schedule --store /root/saved
	refused 'is a rehearsal, and sends no alerts' on s2 dcos alert test json
	refused 'is a rehearsal, and admits no other machine' on s2 dcos-node install token agent
	on s2 dcos marathon app add <<<'{"id": "/nfs", "cmd": "sleep 99", "container": {"type": "MESOS", "volumes": [{"containerPath": "data",
		"mode": "RW", "external": {"name": "10.9.0.11:/data", "provider": "dvdi", "options": {"dvdi/driver": "nfs"}}}]}}'
	eventually 10 explains /nfs 'leaves external volumes to its original'
}

# Its apps have waited a minute for their former node, so a heartbeat and a run of the job were due.
test_nobody_outside_has_heard_of_it() {
	on s2 dcos node doctor || true # asks every node that the cluster may contact
	eventually 30 has_heard s1 /heartbeat
	eventually 30 has_succeeded s1
	on s2 dcos job history --json ticker | cmp - "$WORK/runs"
	not has_heard s2 /
	[ "$(on s2 nft list table ip watch | tee /dev/stderr | grep -c 'packets 0 ')" = 2 ] # to production, and to the ACME authority
	on s1 dcos node list --json | jq -e 'all(.ip != "10.9.0.12")'
}

test_its_rules_return_after_a_flush() {
	on s2 nft delete table inet dcos-rehearsal
	eventually 10 on s2 nft list table inet dcos-rehearsal
}

test_uninstalling_ends_it() {
	on s2 dcos-node uninstall --purge --yes
	refused 'No such file' on s2 nft list table inet dcos-rehearsal
}

run_tests
