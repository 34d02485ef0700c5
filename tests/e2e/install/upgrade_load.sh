#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service is asked through its virtual IP and the edge while every role on every machine is upgraded and taken back, twice: no request
# fails. REQUESTS=1000000 RATE=1000 goes on upgrading until that many have been made.
# deep: tests/production/from_release.sh also upgrades and reverts under traffic
. tests/lib/e2e.sh
. tests/lib/machines.sh

export DCOS_READY_SECONDS=120 DCOS_URL=http://10.9.0.1
RATE=${RATE:-300} REQUESTS=${REQUESTS:-0}    # requests a second of each client
clients=$PWD/build/musl/e2e
machines_start
machine m1 10.9.0.1; machine a1 10.9.0.2; machine a2 10.9.0.3; machine p1 10.9.0.4
# A connection a request: its port is free again after a second, not after a minute.
for m in m1 a1 a2 p1; do on $m sh -c "echo 1 >/proc/sys/net/ipv4/tcp_tw_reuse"; done
cat >"$WORK/site.yaml" <<END
cluster_name: shop
security: disabled
master_list: [10.9.0.1]
agent_list: [10.9.0.2, 10.9.0.3]
public_agent_list: [10.9.0.4]
resolvers: [10.9.0.254]
process_timeout: 300
ssh_user: root
ssh_key_path: $WORK/ssh/key
extra_ssh_options: -oUserKnownHostsFile=$WORK/ssh/known_hosts
END

exposed() { curl -sS -m 3 http://10.9.0.4:10010/endpoint0 | grep "all is well"; }
# As somebody who logs in there: only programs of the machine reach virtual IPs.
login() { ssh -F "$WORK/ssh/config" "$@"; }
by_vip() { login a1 curl -sS -m 3 "http://sise.marathon.l4lb.thisdcos.directory/endpoint0" | grep "all is well"; }

test_case 'a service on two agents, exposed by the edge of a public one' '
	dcos-node install --config "$WORK/site.yaml" --deploy
	dcos package install --yes marathon-lb
	is_static || room="| .mem = 600"     # the sanitizers keep freed memory
	jq ".instances = 2 | .cpus = 0.5 ${room:-}" tests/data/example-service-external.json >"$WORK/app.json"
	dcos marathon app add --wait "$WORK/app.json"
	eventually 60 exposed
	eventually 20 by_vip
'

vip=$(login a1 getent ahostsv4 sise.marathon.l4lb.thisdcos.directory | awk '{ print $1; exit }')
login a1 "$clients/drain_client" "$vip" 80 "$RATE" /run/vip.failed >"$WORK/vip.count" 9>&- &
on m1 "$clients/keepalive_client" 10.9.0.4 10010 "$RATE" 20 /endpoint0 /run/edge.failed >"$WORK/edge.count" 9>&- &
begun=$SECONDS

all_run() {                                  # FILE: is the executable of every service
	local m pids pid
	for m in m1 a1 a2 p1; do
		pids=$(on $m dcos-node services --json | jq -e ".[].pid")
		for pid in $pids; do on $m cmp "/proc/$pid/exe" "$1"; done
	done
}
edge_runs() {                                # FILE: is the executable of every process that listens on the edge's ports
	local pids pid
	pids=$(on p1 ss -Hltnp '( sport = 80 or sport = 9090 or sport = 10010 )' | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u)
	for pid in $pids; do on p1 cmp "/proc/$pid/exe" "$1" || return 1; done
	[ -n "$pids" ]
}
# The client of the edge waits for its answers and may fall behind, so only the other one counts in full.
made() { echo $((RATE * (SECONDS - begun - 2) * 3 / 2)); }

test_case 'all machines are upgraded and taken back, twice' '
	task=$(dcos task list --json | jq -r ".[].id" | sort)
	turn=0
	while [ $((turn += 1)) -le 2 ] || [ "$(made)" -lt "$REQUESTS" ]; do
		cp "$E2E_BIN" "$WORK/next"
		printf %$((turn % 2 + 1))s "" >>"$WORK/next"
		dcos-node upgrade "$WORK/next" --all --config-yaml "$WORK/site.yaml"
		all_run "$WORK/next"
		edge_runs "$WORK/next"
		dcos-node upgrade --all --revert --config-yaml "$WORK/site.yaml"
		all_run "$E2E_BIN"
		edge_runs "$E2E_BIN"
	done
	[ "$task" = "$(dcos task list --json | jq -r ".[].id" | sort)" ]
'

test_case 'a connection to the edge outlasts the upgrade of its machine' '
	cp "$E2E_BIN" "$WORK/last"
	echo last >>"$WORK/last"
	exec 7<>/dev/tcp/10.9.0.4/10010
	on p1 dcos-node upgrade "$WORK/last"
	edge_runs "$WORK/last"
	printf "GET /endpoint0 HTTP/1.0\r\n\r\n" >&7
	timeout 10 grep -m1 "all is well" <&7
'

client_end() {                               # MACHINE PROGRAM FILE: nothing failed; shows what did
	on "$1" pkill -TERM -x "$2"
	ended() { not on "$1" pgrep -x "$2"; }
	eventually 30 ended "$1" "$2"
	eventually 10 test -s "$WORK/$3.count"   # it may still be on its way through ssh
	echo "requests, failed …: $(cat "$WORK/$3.count")"
	on "$1" cat "/run/$3.failed"
	[ -z "$(on "$1" cat "/run/$3.failed")" ] && [ "$(cut -d" " -f1 "$WORK/$3.count")" -gt $((10 * RATE)) ]
}
test_case 'no connection to the virtual IP failed' 'client_end a1 drain_client vip'
test_case 'no request at the edge failed' 'client_end m1 keepalive_clien edge'
test_case 'REQUESTS requests were made' '[ "$(awk "{ n += \$1 } END { print n }" "$WORK"/*.count)" -ge "$REQUESTS" ]'
cat "$WORK"/*.count
machines_end
