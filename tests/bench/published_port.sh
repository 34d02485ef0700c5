#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A published port beside Docker's, on one installed server with ufw: the same program behind each, asked in turns from outside.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
ROUNDS=${ROUNDS:-9}

# Sends as many MiB as the first byte of the request says, and a last byte.
cat >"$WORK/serve.py" <<'END'
import socket
server, block = socket.create_server(("", 80), backlog=1024), bytes(1 << 20)
while True:
    with server.accept()[0] as client:
        for _ in range(ord(client.recv(1) or b"\0")):
            client.sendall(block)
        client.send(b".")
END

rate() { # PORT CONNECTIONS MIB: connections a second, times MIB unless that is 0
	python3 - "$(public_ip s1)" "$@" <<'END'
import socket, sys, time
port, count, mib = map(int, sys.argv[2:])
room, start = bytearray(1 << 20), time.monotonic()
for _ in range(count):
    with socket.create_connection((sys.argv[1], port), 10) as s:
        s.send(bytes([mib]))
        assert sum(iter(lambda: s.recv_into(room), 0)) == (mib << 20) + 1
print(round(count * max(mib, 1) / (time.monotonic() - start)))
END
}

compare() { # NAME UNIT CONNECTIONS MIB
	local round
	for ((round = 0; round < ROUNDS; round++)); do
		rate 8001 "$3" "$4" >>"$WORK/ours-$4"
		rate 8002 "$3" "$4" >>"$WORK/docker-$4"
	done
	figure "$1" "$(median <"$WORK/ours-$4")" "$2" Docker "$(median <"$WORK/docker-$4")" '>= 1 x'
}

set_up() {
	start_internet
	start_mirror
	rent s1
	put s1 "$WORK/serve.py"
	on s1 systemctl start docker
	skopeo copy --quiet oci:build/deps/servers/python:1 docker-archive:/dev/stdout:python:1 | on s1 docker load
	on s1 docker run -d -p 8002:80 -v /root/serve.py:/serve.py python:1 python3 /serve.py
	on s1 dcos-node install server "${OWN_SERVICES[@]}"
	on s1 ufw allow 8001/tcp
	on s1 dcos compose -p bench -f - up -d <<<'services:
  serve: {image: "python:3.13-slim", command: python3 /serve.py, volumes: ["./serve.py:/serve.py:ro"], ports: ["8001:80"]}'
	eventually 10 rate 8001 1 0
	eventually 10 rate 8002 1 0
}

(set -e; set_up) >"$WORK/set-up.log" 2>&1
ready=$?
if [ $ready = 0 ]; then
	compare 'published port: connections a second' /s 1000 0
	compare 'published port: throughput' MiB/s 2 200
else
	e2e_report 'both ports answer' "$WORK/set-up.log"
fi
outside_end >&2
