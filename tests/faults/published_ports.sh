#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Published ports on two installed servers that have one address each: whom they reach, and whom the service sees.
# Also the private range that they get, and what their project reaches.
# shellcheck disable=SC2016,SC2053
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
S1=$(public_ip s1) S2=$(public_ip s2)

# The service answers with its client's address, and to a datagram also with its length.
cat >"$WORK/compose.yaml" <<'END'
services:
  echo:
    image: python:3.13-slim
    environment: [ROUND]
    deploy: {placement: {constraints: [node.hostname == 203.0.113.11]}}
    ports: ["8080:80", "8081:80", "8082:80", "53:80/udp", "5353:80/udp", {target: 80, published: 9000, mode: host}]
    init: true
    command:
      - python3
      - -uc
      - |
        import socket, threading
        def datagrams():
            udp = socket.socket(type=socket.SOCK_DGRAM)
            udp.bind(("", 80))
            while True:
                data, client = udp.recvfrom(65535)
                if data.startswith(b"quiet"):
                    print(data.decode().strip())
                else:
                    udp.sendto(f"{client[0]} {len(data)}".encode(), client)
        threading.Thread(target=datagrams).start()
        server = socket.create_server(("", 80))
        while True:
            client, (address, _) = server.accept()
            client.send(address.encode())
            client.close()
  app:
    image: python:3.13-slim
    init: true
    command: sleep 100000
  admin:
    image: python:3.13-slim
    init: true
    command: sleep 100000
    extra_hosts: ["host.docker.internal:host-gateway"]
END

compose() { on s1 timeout 300 dcos compose -p site "$@"; }
sees() { [[ $(socat -T3 -u "TCP:$1,connect-timeout=3" -) == $2 ]]; } # ADDRESS:PORT PATTERN
datagram() { head -c "${2:-1}" /dev/zero | socat -t1 - "UDP:$1"; }
udp_sees() { [[ $(datagram "$1" "${3:-1}") == $2 ]]; }
is_closed() { not socat -u /dev/null "TCP:$1,connect-timeout=2"; }
marathon_answers() { on "$1" curl -sS -m 5 "$2:8080/ping" | grep pong; }

test_two_servers_with_one_address_each() {
	local host flags=("${OWN_SERVICES[@]}" --cluster-network "$S1,$S2")
	start_internet
	start_mirror
	for host in s1 s2; do
		rent $host
		on $host sh -c 'rm /etc/systemd/network/eth1.network; networkctl reload; ip addr flush dev eth1'
		on $host sh -c 'sysctl -w net.ipv4.conf.all.rp_filter=1; ufw allow 8080,8081,9000/tcp; ufw allow 53,5353/udp'
	done
	on s1 sh -c 'mkdir -p /etc/docker; cat >/etc/docker/daemon.json' <<<'{"default-address-pools": [{"base": "10.233.0.0/16", "size": 24}]}'
	on s1 dcos-node install server "${flags[@]}"
	on s1 dcos-node install token server >"$WORK/token"
	join() { on s2 dcos-node install server --masters "$S1" --join - "${flags[@]}" <"$WORK/token"; }
	on s2 ip route add 10.230.0.0/16 via "$INTERNET"
	refused "uses 10.230.0.0/16, which overlaps with the cluster's private range 10.224.0.0/13" join
	on s2 ip route del 10.230.0.0/16
	join
	put s1 "$WORK/compose.yaml"
}

test_a_shared_port_is_closed_before_the_service_has_run() {
	curl -sS -m 5 "$S2:8080/ping" | grep pong
	echo '{"id": "/never", "cmd": "true", "instances": 0, "portDefinitions": [{"port": 0, "publish": ["8080"]}]}' | on s1 dcos apply -f -
	eventually 5 is_closed "$S1:8080"
	eventually 5 is_closed "$S2:8080"
	on s1 dcos marathon app remove /never
}

test_the_service_sees_its_visitors_on_its_own_node() {
	compose up -d 2>&1 | tee /dev/stderr | grep 'ufw allow 8080:8082/tcp'
	eventually 10 sees "$S1:8081" "$INTERNET"
	sees "$S1:8080" "$INTERNET"
	sees "$S1:9000" "$INTERNET"
	udp_sees "$S1:5353" "$INTERNET 1"
	udp_sees "$S1:53" "$INTERNET 1"
	udp_sees "$S1:5353" "$INTERNET 1450" 1450
	udp_sees "$S1:5353" "$INTERNET 4000" 4000
}

test_datagrams_without_replies_all_arrive() {
	local n
	for n in 1 2 3; do echo "quiet $n" | socat -u - "UDP:$S1:5353,sourceport=4444"; done
	has_all() { [ "$(compose logs echo | grep -c 'quiet [123]')" = 3 ]; }
	eventually 5 has_all
}

test_through_another_node_a_visitor_is_no_sibling() {
	eventually 10 sees "$S2:8080" '44.128.0.*'
	sees "$S2:8081" '44.128.0.*'
	udp_sees "$S2:53" '44.128.0.* 1'
}

test_a_visitor_that_the_edge_passes_through_is_no_sibling() {
	on s1 timeout 300 dcos compose -p own -f - up -d <<'END'
services:
  proxy:
    image: python:3.13-slim
    init: true
    expose: [443]
    x-dcos: {domain: own.test, edge: {TLS_PASSTHROUGH: true}}
    command:
      - python3
      - -c
      - |
        import contextlib, socket
        server = socket.create_server(("", 443))
        while True:
            client, (address, _) = server.accept()
            with client, contextlib.suppress(OSError):
                client.recv(65535)
                client.send(address.encode())
END
	is_seen_outside() {
		python3 - "$1" <<'END' | grep '^44\.128\.0\.'
import contextlib, socket, ssl, sys
hello = ssl.MemoryBIO()
with contextlib.suppress(ssl.SSLWantReadError):
    ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="own.test").do_handshake()
edge = socket.create_connection((sys.argv[1], 443), 3)
edge.send(hello.read())
print(edge.recv(99).decode("latin-1"))
END
	}
	eventually 5 is_seen_outside "$S1"
	eventually 5 is_seen_outside "$S2"
	on s1 dcos compose -p own down
}

test_an_app_in_the_hosts_network_sees_no_node_also_without_the_tunnel() {
	on s1 dcos apply --wait -f - <<END
id: /hosted
args:
  - python3
  - -c
  - |
    import os, socket
    server = socket.create_server(("$S1", int(os.environ["PORT0"])))
    while True:
        with server.accept()[0] as client:
            client.send(client.getpeername()[0].encode())
constraints: [[hostname, IS, $S1]]
portDefinitions: [{port: 0, publish: ["8090"]}]
END
	on s1 ufw allow 8090/tcp
	on s2 ufw allow 8090/tcp
	eventually 5 sees "$S1:8090" '44.128.0.*'
	eventually 5 sees "$S2:8090" '44.128.0.*'
	on s1 sh -c 'ip link del vtep1024; ip link add rival type vxlan id 1024 dstport 64000'
	eventually 10 sees "$S1:8090" 198.51.100.1
	not sees "$S2:8090" '?*'
	on s1 ip link del rival
	eventually 10 sees "$S2:8090" '44.128.0.*'
	on s1 dcos marathon app remove /hosted
}

reads() { # SERVICE HOST PORT
	compose exec -T "$1" python3 -c "import socket; s = socket.create_connection(('$2', $3), 2); print(s.recv(99).decode())" </dev/null
}

test_a_sibling_comes_from_the_private_address_of_its_name() {
	local address
	address=$(reads app echo 80)
	[[ $address == 10.2@(2[89]|3[01]).* ]]
	compose exec -T echo python3 -c "import socket; print(socket.gethostbyname('app'), socket.gethostbyaddr('$address')[0])" </dev/null |
		grep -Fx "$address site-app-1.site_default"
}

test_only_a_service_that_asks_for_the_host_reaches_its_hidden_ports() {
	local host
	for host in s1 s2; do on $host systemd-run systemd-socket-activate --listen 7777 --accept --inetd echo hidden; done
	eventually 5 reads admin host.docker.internal 7777
	refused 'timed out' reads app "$S1" 7777
	refused 'timed out' reads app "$S1" 5050
	for host in "$S1" "$S2"; do
		reads app "$host" 8080 | grep '^44\.128\.' # the service, not Marathon
		reads app "$host" 8081 | grep '^44\.128\.'
	done
}

test_postfix_relays_for_its_sibling_and_for_nobody_outside() {
	local ask='import smtplib, sys; s = smtplib.SMTP(sys.argv[1], timeout=20); s.helo("a"); s.mail("a@a.example"); print(s.rcpt("b@b.example")[0])'
	skopeo copy --quiet --dest-tls-verify=false oci:build/deps/servers/postfix:1 "docker://$INTERNET:5000/library/postfix:1"
	on s1 ufw allow 25/tcp
	on s2 ufw allow 25/tcp
	on s1 timeout 300 dcos compose -p mail -f - up -d <<'END'
services:
  app: {image: "python:3.13-slim", init: true, command: sleep 100000}
  smtp:
    image: postfix:1
    deploy: {placement: {constraints: [node.hostname == 203.0.113.11]}}
    ports: ["25:25"]
    init: true
    command:
      - sh
      - -ec
      - |
        printf 'root:x:0:0::/:\npostfix:x:101:101::/:\nnobody:x:65534:65534::/:\n' >/etc/passwd
        printf 'root:x:0:\npostfix:x:101:\npostdrop:x:102:\n' >/etc/group
        cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf
        touch /etc/postfix/main.cf
        postconf compatibility_level=3.6 myhostname=mail.example.com inet_protocols=ipv4 alias_maps= local_recipient_maps= \
          maillog_file=/dev/stdout mynetworks=127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16
        postconf -F '*/*/chroot=n'
        install -d -o postfix /var/lib/postfix
        mkdir -p /var/spool/postfix
        exec postfix start-fg
END
	answers() { [ "$("${@:3}" python3 -c "$ask" "$2" </dev/null)" = "$1" ]; } # CODE HOST [WHERE...]
	eventually 10 answers 250 smtp on s1 dcos compose -p mail exec -T app
	eventually 10 answers 454 "$S1"
	eventually 10 answers 454 "$S2"
	on s1 dcos compose -p mail down
}

test_libvirt_can_start_after_an_app_has_published_port_53() {
	on s2 sh -c 'ip link add virbr0 up type bridge; ip address add 192.168.122.1/24 dev virbr0'
	eventually 10 on s2 sh -c 'ss -lun | grep 192.168.122.1:5353'
	on s2 ss -lun | not grep '192.168.122.1:53 '
}

test_mode_host_publishes_only_where_the_service_runs() {
	is_closed "$S2:9000"
}

test_nodes_still_reach_the_components() {
	marathon_answers s1 "$S1"
	marathon_answers s2 "$S1"
	marathon_answers s1 "$S2"
	on s1 dcos status
}

test_the_firewall_decides() {
	is_closed "$S1:8082"
	on s1 ufw allow 8082/tcp
	sees "$S1:8082" "$INTERNET"
	on s1 ufw insert 1 deny from "$INTERNET" to any port 8080
	is_closed "$S1:8080"
	on s1 ufw delete 1 <<<y
}

test_ports_that_cannot_be_shared_are_refused() {
	rival() { echo "services: {git: {image: 'python:3.13-slim', ports: ['$1']}}" | on s1 dcos compose -p rival -f - up -d; }
	on s1 systemd-run --unit sshd systemd-socket-activate --listen 22 --accept true
	eventually 5 on s1 sh -c 'ss -ltn | grep ":22 "'
	refused 'SSH listens there; publish another port, such as 2222' rival 22:22
	refused 'machines join the cluster there' rival 5060:5060
	refused 'the tunnel between nodes uses it' rival 64000:1/udp
}

test_a_datagram_flow_follows_an_update() {
	ask() { echo | socat -t1 - "UDP:$S1:5353,sourceport=4445" | grep "^$INTERNET "; }
	ask
	on s1 env ROUND=2 timeout 300 dcos compose -p site up -d
	eventually 5 ask
}

test_the_rules_return_after_a_flush_and_can_be_saved() {
	on s1 sh -c 'nft list table ip dcos-m-_ports >saved && nft delete table ip dcos-m-_ports'
	on s1 unshare -n nft -f saved
	eventually 5 sees "$S1:8080" "$INTERNET"
}

test_firewalld_decides_too() {
	on s1 sh -c 'ufw disable; systemctl enable --now firewalld; dcos-node install --firewall'
	on s1 firewall-cmd --add-port 8080/tcp
	eventually 10 sees "$S1:8080" "$INTERNET"
	is_closed "$S1:8081"
	on s1 sh -c 'systemctl disable --now firewalld; ufw --force enable'
}

test_after_down_and_a_reboot_strangers_get_nothing() {
	compose down
	eventually 5 is_closed "$S1:8080"
	is_closed "$S2:8080"
	server_reboot s1
	eventually 20 marathon_answers s2 "$S1"
	is_closed "$S1:8080"
	is_closed "$S1:9000"
}

test_uninstall_removes_rules_and_links() {
	on s2 dcos-node uninstall --purge --yes --force
	on s2 sh -c 'nft list tables; ip link' | not grep m-_
	on s2 ip rule | not grep 44.128
}

run_tests
outside_end
