# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Two servers under Patroni, after bench.sh. Server N listens on 127.0.0.N, and has its data in /run/disk/N.
# The caller mounts $PEERS/patroni at /run/peer.

fetch_patroni() { peer patroni patroni python3-{click,dateutil,prettytable,wcwidth,psutil,urllib3,six,yaml,psycopg2}; }

start_patroni() { # N SCOPE
	install -d -o postgres "/run/patroni$1"
	cat >"/run/patroni$1.yaml" <<-END
		{scope: $2, name: p$1, zookeeper: {hosts: ["192.168.65.90:2181"]},
		 restapi: {listen: "127.0.0.$1:8008"},
		 bootstrap: {dcs: {synchronous_mode: true}},
		 postgresql: {listen: "127.0.0.$1:6432", data_dir: /run/disk/$1/$2, bin_dir: $POSTGRES_PREFIX/bin, pgpass: /run/patroni$1/pass,
		   parameters: {unix_socket_directories: /run/patroni$1, shared_buffers: 16MB},
		   pg_hba: [host all all all md5, host replication all all md5],
		   authentication: {superuser: {username: shop, password: secret}, replication: {username: copy, password: secret}}}}
	END
	unshare --pid --fork --kill-child --mount-proc setpriv --reuid postgres --regid postgres --clear-groups --pdeathsig KILL \
		env -i -C / HOME="/run/patroni$1" PYTHONPATH=/run/peer/usr/lib/python3/dist-packages \
		/usr/bin/python3 -m patroni "/run/patroni$1.yaml" 3>&- &
	echo $! >"$WORK/p$1.pid"
}

patroni_is_in_sync() { curl -fs "http://127.0.0.$1:8008/synchronous"; } # N

start_patronis() { # SCOPE
	start_patroni 1 "$1"
	eventually 20 curl -fs http://127.0.0.1:8008/primary
	start_patroni 2 "$1"
	eventually 20 patroni_is_in_sync 2
}

stop_patronis() { cat "$WORK"/p?.pid | xargs kill -KILL || true; }
