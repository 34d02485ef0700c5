# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# A Compose project with PostgreSQL, and a client outside that writes all the time. After tests/lib/e2e.sh,
# compose.sh and volumes.sh. $POSTGRES_PREFIX names an installation other than this machine's, such as conda-forge's.
POSTGRES_PREFIX=${POSTGRES_PREFIX:-$(echo /usr/lib/postgresql/* | tr ' ' '\n' | tail -1)}
POSTGRES_MAJOR=$("$POSTGRES_PREFIX/bin/postgres" --version | grep -oE '[0-9]+' | head -1)
POSTGRES_ENTRY=$E2E_TOP/tests/production/postgres
export POSTGRES_IMAGE=master.mesos:5000/postgres:$POSTGRES_MAJOR PGUSER=shop PGPASSWORD=secret PGCONNECT_TIMEOUT=10
export PATH=$PATH:$POSTGRES_PREFIX/bin
if [ "$POSTGRES_MAJOR" -lt 18 ]; then
	export POSTGRES_MOUNT=/var/lib/postgresql/data POSTGRES_DATA=/var/lib/postgresql/data
else
	export POSTGRES_MOUNT=/var/lib/postgresql POSTGRES_DATA=/var/lib/postgresql/$POSTGRES_MAJOR/docker
fi

copy_postgres() { # [FURTHER-PROGRAM...]
	local tree=$WORK/postgres-image file programs=("$POSTGRES_PREFIX"/bin/{postgres,initdb,psql,pg_basebackup,pg_isready} /usr/sbin/chroot "$@")
	mkdir -p "$tree"/{bin,etc,tmp,var/run/postgresql}
	chmod 1777 "$tree/tmp"
	cp -r "$POSTGRES_ENTRY/." "$tree"
	cp /bin/busybox "$tree/bin"
	for file in sh cat chmod chown id mkdir rm sleep touch; do ln -s busybox "$tree/bin/$file"; done
	for file in "${programs[@]}" $(libraries_of "${programs[@]}") \
		"$POSTGRES_PREFIX"/lib/{plpgsql,dict_snowball,libpqwalreceiver,amcheck}.so; do
		cp -L --parents "$(realpath -s "$file")" "$tree"
	done
	for file in "/usr/share/postgresql/$POSTGRES_MAJOR" "$POSTGRES_PREFIX"/share/{*.sample,*.bki,*.sql,*.txt,extension,timezonesets,tsearch_data,zoneinfo}; do
		[ ! -e "$file" ] || cp -rL --parents "$file" "$tree"
	done
}
push_postgres() { # [FURTHER-PROGRAM...]
	copy_postgres "$@"
	build_postgres
}
# shellcheck disable=SC2120
build_postgres() { # [FLAG...]
	dcos-node image build -t "$POSTGRES_IMAGE" -e "PATH=/usr/local/bin:$POSTGRES_PREFIX/bin:/usr/sbin:/bin" -e "PGDATA=$POSTGRES_DATA" "$@" \
		--entrypoint '["docker-entrypoint.sh"]' --cmd '["postgres"]' --push --own-registry 192.168.65.90:5000 "$WORK/postgres-image"
}

use_postgres() { # MAJOR: conda-forge's, from here on
	POSTGRES_PREFIX=$(realpath "$E2E_TOP/build/deps/programs/postgres$1") # its programs contain that path
	. "$E2E_TOP/tests/lib/postgres.sh"
}
push_upgrade() { # MAJOR: an image that can convert a database
	use_postgres "$1"
	rm -rf "$WORK/postgres-image"
	copy_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall}
	ln -s busybox "$WORK/postgres-image/bin/cp"
	build_postgres
}

start_shop() {
	project shop <<'END'
services:
  db:
    image: $POSTGRES_IMAGE
    command: postgres -c max_connections=${CONNECTIONS:-30} -c shared_buffers=16MB
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
    ports: ["0.0.0.0:5432:5432"]
    volumes: ["rows:$POSTGRES_MOUNT"]
    restart: always
volumes: {rows: }
END
	up
	eventually 10 sql 'CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY); CREATE EXTENSION IF NOT EXISTS amcheck'
}
in_shop() { cd "$WORK/shop" || return; }

# The port is published on every node. The file `door` names one that the test leaves alone.
door() { cat "$WORK/door" 2>/dev/null || node_of /shop/rows; }
sql() { psql -XqAt -v ON_ERROR_STOP=1 -h "$(door)" -c "$1"; }
sql_is() { [ "$(sql "$1")" = "$2" ]; }
standby_node() { node_of /shop/db-standby; }
use_spare_door() {
	dcos node list --json | jq -r '.[] | select(.type == "agent").hostname' |
		grep -vxF -e "$(node_of /shop/rows)" -e "$(standby_node)" | head -1 >"$WORK/door"
}
copy_is() { # KIND STATE [VOLUME]
	dcos volume show --json "${3:-/shop/rows}" |
		jq -e --arg kind "$1" --arg state "$2" 'any(.[].replicas[]?; .kind == $kind and .state == $state)'
}
log_is_after() { # MICROSECONDS
	dcos volume show --json /shop/rows | jq -e "any(.[].replicas[]?; .kind == \"LOG\" and .state == \"FOLLOWING\" and .as_of_us > $1 + 1e6)"
}
runs_on() { [ "$(node_of "${2:-/shop/rows}")" = "$1" ]; } # NODE [VOLUME]

# The client has no timeout for its queries, so only a reset frees it from a lost server.
start_buyer() {
	touch "$WORK/buying" "$WORK/acknowledged"
	while [ -e "$WORK/buying" ]; do
		id=${EPOCHREALTIME/./}
		! sql "INSERT INTO orders VALUES ($id)" || echo "$id" >>"$WORK/acknowledged"
		sleep 0.2
	done >/dev/null 2>&1 &
}
stop_buyer() { rm -f "$WORK/buying"; }
buyer_buys() { eventually 15 has_more_rows $(($(wc -l <"$WORK/acknowledged") + 2)); }
no_order_is_lost() {
	buyer_buys
	sort "$WORK/acknowledged" >"$WORK/expected"
	sql 'SELECT id FROM orders' | sort >"$WORK/found"
	[ -z "$(comm -23 "$WORK/expected" "$WORK/found")" ]
	pg_amcheck --heapallindexed -h "$(door)" shop
}

hang_database() { # [COMMAND-PATTERN]; the test has a pid namespace of its own
	local postmaster
	postmaster=$(pgrep -f "${1:-^postgres -c max_connections}")
	{ echo "$postmaster" && pgrep -P "$postmaster"; } | xargs kill -STOP || : # a backend may have ended
}
