#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The name server beside others, one thread each, in turns; dnsperf asks by UDP. Names of 1,000 tasks beside Knot and dnsmasq, which get a
# copy of the zone: at full load, and at 5,000 queries a second. Forwarding to Knot beside unbound: cached names, and new ones.
# CPU is that of all the server's threads for one answer, as the kernel counts it.
. tests/lib/bench.sh
. tests/lib/name_servers.sh
[ -n "${E2E_INSIDE:-}" ] || fetch_name_servers || exit
. tests/lib/e2e.sh
# shellcheck disable=SC2034
quorum_loopback=1
. tests/lib/quorum.sh
. tests/lib/emulated.sh
use_name_servers

ROUNDS=${ROUNDS:-5} SECONDS_EACH=${SECONDS_EACH:-2}
master=127.0.9.1 pids=()
declare -A pid ip=([ours]=127.0.9.50 [Knot]=127.0.9.51 [dnsmasq]=127.0.9.52 [unbound]=127.0.9.53)

led() { [ -n "$(quorum_leader)" ]; }
knows() { dig +short +time=1 +tries=1 "@${ip[$1]}" "$2" | grep "^[0-9]"; }
copy_zone() {
	dig +noall +answer "@${ip[ours]}" mesos AXFR | sed '$d' >"$WORK/mesos.zone"
	awk '$4 == "A" { n[$1]++ } END { for (name in n) if (n[name] == 1) print name, "A" }' "$WORK/mesos.zone" >"$WORK/own"
	[ "$(wc -l <"$WORK/own")" -ge 1000 ]
}

start_ours() {
	master_start m1
	pids+=("$(cat "$WORK/m1.pid")")
	eventually 20 test -s "$WORK/m1/identity/cert.pem" && eventually 20 led && emulated_start 10 && eventually 60 emulated_back 0 || return 1
	build/musl/bench/launcher $master 5050 1 1000 100 >"$WORK/launcher.out" 2>"$WORK/launcher.err" &
	pids+=($!)
	eventually 60 grep -q "^running" "$WORK/launcher.out" || return 1
	dcos-node dns --state-dir "$WORK/node" --node node --ip "${ip[ours]}" --masters $master --join-token-file "$WORK/m1/identity/token" \
		--listen "${ip[ours]}" --upstream "${ip[Knot]}" --transfer-to 127.0.0.1 2>"$WORK/dns.log" &
	pid[ours]=$!
	eventually 20 copy_zone
}

start_others() {
	printf '@ 3600 SOA ns root 1 60 60 60 60\n@ 3600 NS ns\n* 3600 A 192.0.2.1\n' >"$WORK/example.zone"
	start_knot "${ip[Knot]}" "$(echo zone:; for zone in mesos example; do printf '  - domain: %s\n    file: %s\n' $zone "$WORK/$zone.zone"; done)"
	pid[Knot]=$!
	awk '$4 == "A" { print $5, substr($1, 1, length($1) - 1) }' "$WORK/mesos.zone" >"$WORK/hosts"
	dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file= --user=root --no-resolv --no-hosts --addn-hosts="$WORK/hosts" \
		--bind-interfaces --listen-address="${ip[dnsmasq]}" --log-facility=- 2>"$WORK/dnsmasq.log" &
	pid[dnsmasq]=$!
	start_unbound "${ip[unbound]}" "${ip[Knot]}" 'use-caps-for-id: yes'
	pid[unbound]=$!
	eventually 20 knows Knot leader.mesos && eventually 20 knows dnsmasq leader.mesos && eventually 20 knows unbound a.example
}

cpu_ns() { cat "/proc/$1"/task/*/schedstat | awk '{ ns += $1 } END { printf "%.0f\n", ns }'; }

round() {                                    # CASE WHO DNSPERF-FLAG...: a line "queries/s cpu-us", if all answers were NOERROR
	local before
	before=$(cpu_ns "${pid[$2]}")
	dnsperf -s "${ip[$2]}" -l "$SECONDS_EACH" -q 64 "${@:3}" >"$WORK/dnsperf"
	awk -v cpu="$(($(cpu_ns "${pid[$2]}") - before))" '
		/Response codes: +NOERROR [0-9]+ \(100/ { n = $4 }
		/Queries per second/ && n > 0 { printf "%d %.2f\n", $4, cpu / n / 1000; good = 1 }
		END { exit !good }' "$WORK/dnsperf" >>"$WORK/$1.$2" || e2e_report "$2 answers: $1" "$WORK/dnsperf" >&2
}

measure() {
	seq -f 'cached%.0f.example A' 1000 >"$WORK/cached"
	for i in $(seq "$ROUNDS"); do
		seq -f "new$i-%.0f.example A" 300000 >"$WORK/new"
		for who in ours Knot dnsmasq; do
			round full $who -d "$WORK/own"
			round paced $who -d "$WORK/own" -Q 5000
		done
		for who in ours unbound; do
			round new $who -d "$WORK/new" -n 1
			dnsperf -s "${ip[$who]}" -d "$WORK/cached" -n 1 >"$WORK/warming"
			round cached $who -d "$WORK/cached"
		done
	done
}

of() { cut -d' ' -f"$3" "$WORK/$1.$2" | median; }
rate() { figure "dns: $1" "$(of "$2" ours 1)" 1/s "$3" "$(of "$2" "$3" 1)" -; }
cpu() { figure "dns: CPU of $1" "$(of "$2" ours 2)" us "$3" "$(of "$2" "$3" 2)" "$4"; }

if start_ours >&2 && start_others >&2; then
	measure
	for who in Knot dnsmasq; do
		rate 'queries for names of tasks' full $who
		cpu 'a query at full load' full $who '< 1 x'
		cpu 'a query at 5,000 a second' paced $who '< 1 x'
	done
	rate 'queries for cached names' cached unbound
	cpu 'a cached query' cached unbound -
	rate 'forwarded queries' new unbound
	cpu 'a forwarded query' new unbound -
else
	e2e_report 'the name servers start' "$WORK/dns.log" >&2
fi
kill "${pids[@]}" "${pid[@]}"
emulated_end
wait
