# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Debian's name servers and DNS clients, after tests/lib/bench.sh. Each server has one thread and listens on port 53.
#
#   fetch_name_servers                    needs a network, so before tests/lib/e2e.sh
#   use_name_servers                      after it: put kdig, drill, dnsperf and the servers on PATH
#   start_knot IP CONFIG                  CONFIG: its zones, as YAML; $! is the server
#   start_unbound IP UPSTREAM [OPTION]    forwards everything to UPSTREAM, so it never asks the root servers

fetch_name_servers() {
	peer dns knot knot-dnsutils ldnsutils unbound dnsmasq-base dnsperf libknot13 libdnssec9 libzscanner4 liburcu8 libcap-ng0 libfstrm0 \
		libprotobuf-c1 libedit2 liblmdb0 libldns3 libpcap0.8 libevent-2.1-7 libpython3.11 libnetfilter-conntrack3 libnfnetlink0 \
		libdbus-1-3 libxdp1
}

use_name_servers() {
	export PATH=$PATH:$PEERS/dns/usr/bin:$PEERS/dns/usr/sbin
	export LD_LIBRARY_PATH=$PEERS/dns/usr/lib/x86_64-linux-gnu:$PEERS/dns/lib/x86_64-linux-gnu
}

start_knot() {
	local dir=$WORK/knot-$1
	mkdir -p "$dir"
	cat >"$dir/conf" <<-END
		server:
		  rundir: $dir
		  listen: $1@53
		  udp-workers: 1
		  tcp-workers: 1
		  background-workers: 1
		database:
		  storage: $dir
		template:
		  - id: default
		    storage: $dir
		$2
	END
	knotd -c "$dir/conf" >"$dir/log" 2>&1 &
}

start_unbound() {
	cat >"$WORK/unbound-$1.conf" <<-END
		server:
		  interface: $1
		  username: ""
		  chroot: ""
		  directory: "$WORK"
		  pidfile: ""
		  use-syslog: no
		  module-config: "iterator"
		  do-not-query-localhost: no
		  ${3-}
		forward-zone:
		  name: "."
		  forward-addr: $2
	END
	unbound -d -c "$WORK/unbound-$1.conf" >"$WORK/unbound-$1.log" 2>&1 &
}
