# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Debian's PostgreSQL and MariaDB, and conda-forge's Valkey, as apps that write all the time. After tests/lib/volumes.sh.

start_database_cluster() {
	mkdir -m 777 "$WORK/images" "$WORK/logs"
	ln build/deps/programs/image.tar "$WORK/images/"
	start_cluster --agents 2 --public-agents 0 --image-dir "$WORK/images" --role-flag agent.cgroups-enable-cfs=false
	add_app /unpack '{instances: 2, constraints: [["hostname", "UNIQUE"]], container: {type: "MESOS", docker: {image: "programs:1"}}}'
}

# With `idle`, nothing writes to it. PostgreSQL's official image also stops by SIGINT.
add_database() { # PROGRAM VOLUME [idle]
	local clients="sh /tests/durability/clients.sh $1 &" signal=TERM
	[ $# = 2 ] || clients=
	[ "$1" != postgres ] || signal=INT
	add_app "$2" "{mem: 1024, user: \"service\", env: {SCALE: \"${SCALE:-1}\", RATE: \"${RATE:-20}\"}, taskKillGracePeriodSeconds: 60,
		cmd: \"chmod 700 /data; ($clients true); exec sh /tests/data/programs/$1.sh\", networks: [{mode: \"container/bridge\"}],
		container: {type: \"DOCKER\", docker: {image: \"programs:1\", parameters: [{key: \"stop-signal\", value: \"SIG$signal\"}]}, volumes: [
			{containerPath: \"/data\", mode: \"RW\", external: {provider: \"dcos\", name: \"$2\"}},
			{containerPath: \"/logs\", mode: \"RW\", hostPath: \"$WORK/logs\"},
			{containerPath: \"/programs\", mode: \"RO\", hostPath: \"$(realpath build/deps/programs)\"},
			{containerPath: \"/tests\", mode: \"RO\", hostPath: \"$PWD/tests\"}]}}"
}

acknowledged() { wc -l <"$WORK/logs/$1"; }
has_acknowledged() { [ "$(acknowledged "$1")" -gt "$2" ]; }
# A lost row's number would be given out a second time.
database_writes() { # PROGRAM
	eventually 90 has_acknowledged "$1" 0
	eventually 20 has_acknowledged "$1" $(($(acknowledged "$1") + 10))
	sort --check --numeric-sort --unique "$WORK/logs/$1"
}
