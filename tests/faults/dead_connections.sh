#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Once the instance on a dead machine has been replaced, idle connections to it end: those of another
# service, of visitors' WebSockets, and through a published port. Connections to the other instance stay.
# alone: it boots two machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
e2e_before_end() { outside_end; }

mkdir -p "$WORK/site/app"
cat >"$WORK/site/app/server.py" <<'END'
"""Accepts a WebSocket, names its host, and then says nothing."""
import socket, socketserver
class Silent(socketserver.StreamRequestHandler):
    def handle(self):
        while self.rfile.readline().strip():
            pass
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                         b"Instance: %s\r\n\r\n" % self.connection.getsockname()[0].encode())
        self.rfile.read()
socketserver.ThreadingTCPServer(("", 8000), Silent).serve_forever()
END
cat >"$WORK/site/app/client.py" <<'END'
"""Waits on one connection to each of two instances, and prints how many are open."""
import random, select, socket, sys, time
held = {}
while len(held) < 2:
    try:
        s = socket.create_connection((random.choice(socket.gethostbyname_ex(sys.argv[1])[2]), int(sys.argv[2])), 3)
        s.send(b"GET / HTTP/1.1\r\nHost: shop.example.com\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        held.setdefault(s.recv(999).lower().split(b"instance: ")[1].split()[0], s)
    except (OSError, IndexError):
        time.sleep(0.2)
waiting = list(held.values())
while True:
    print("open:", len(waiting), flush=True)
    waiting.remove(select.select(waiting, [], [])[0][0])
END
cat >"$WORK/site/compose.yaml" <<'END'
x-python: &python {image: "python:3.13-slim", volumes: ["./app:/app:ro"], restart: unless-stopped}
services:
  server:
    <<: *python
    command: python3 /app/server.py
    ports: ["7000:8000"]
    deploy: {replicas: 2}
    labels: ["traefik.http.routers.server.rule=Host(`shop.example.com`)", traefik.http.routers.server.entrypoints=web]
  client:
    <<: *python
    command: python3 /app/client.py server 8000
    deploy: {placement: {constraints: ["node.hostname == 10.9.0.11"]}}
END

runs_on() { on s1 dcos marathon task list --json /site/server | jq -e "map(select(.state == \"TASK_RUNNING\").host) | sort == $1"; }
all_hold() { # COUNT
	on s1 dcos compose -p site logs client | tail -n 1 | grep "open: $1" &&
		tail -n 1 "$WORK/visitor.log" | grep "open: $1" && tail -n 1 "$WORK/published.log" | grep "open: $1"
}

test_three_clients_wait_on_both_instances() {
	start_internet
	start_mirror
	rent s1
	rent s2
	on s1 dcos-node install server --role-flag master.replace-lost-after=10secs "${OWN_SERVICES[@]}"
	on s1 dcos-node install token agent |
		on s2 dcos-node install agent --masters "$(private_ip s1)" --join - --registry-mirror "http://$INTERNET:5000"
	put s1 "$WORK/site"
	on s1 env -C site DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" timeout 400 dcos compose up -d
	runs_on '["10.9.0.11", "10.9.0.12"]'
	daemon visitor python3 "$WORK/site/app/client.py" "$(public_ip s1)" 80
	# At 127.0.0.1 the proxy serves the port. From outside, a node uses only its own instance.
	daemon published nsenter --net --target "$(<"$SERVERS/s1.init")" python3 "$WORK/site/app/client.py" 127.0.0.1 7000
	eventually 10 all_hold 2
}

test_only_the_connections_to_the_dead_machine_end() {
	server_cut s2
	eventually 30 runs_on '["10.9.0.11", "10.9.0.11"]'
	eventually 5 all_hold 1
	on s1 grep 'ended connections' /var/lib/dcos/lb.log
}

test_a_node_that_was_cut_off_learns_which_instances_have_stopped() {
	server s2
	on s1 sed -i -e 's/== 10.9.0.11/== 10.9.0.12/' site/compose.yaml
	on s1 env -C site timeout 400 dcos compose up -d
	held() { on s1 dcos task log site_client | tail -n 1 | grep "open: $1"; }
	eventually 10 held 2
	# The client must outlast the cut.
	on s1 dcos-node install --role-flag master.replace-lost-after=5mins
	ip link set s2-private nomaster
	on s1 dcos marathon app kill /site/server
	is_disconnected() { not on s2 sh -c 'ss -Htn state established dst 10.9.0.11:5060 | grep .'; }
	eventually 10 is_disconnected
	ip link set s2-private master private
	eventually 10 held 0
}

run_tests
