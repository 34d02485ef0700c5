#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Databases and runtimes as people run them: their data outlives kills and moves, and they see their memory limits.
# A persistent volume ties an app to its agent, so each program runs twice: with one, and with a directory that both agents have.
# deep: catalogue.sh, protect.sh and move_kills.sh also kill and move databases
. tests/lib/e2e.sh
image=${PROGRAMS_IMAGE:-build/deps/programs/image.tar}
[ -e "$image" ] || { echo "not ok databases: $image is missing: make $image"; exit 1; }
mkdir -p "$WORK/images"
ln "$image" "$WORK/images/" 2>/dev/null || cp "$image" "$WORK/images/"

# Each starts by tests/data/programs/NAME.sh and keeps its data in /data. CLIENT_put and CLIENT_get write and read a text.
# HEAP prints the bytes that a runtime allows itself, which must lie between LEAST and MOST MB.
#         NAME       PROCESS       MEM  CLIENT     HEAP            LEAST MOST
programs='postgres   postgres      256  postgres
          mariadb    mariadbd      384  mariadb
          redis      redis-server  64   redis
          nginx      nginx         32   http
          zookeeper  java          512  zookeeper  zookeeper_heap  120   140
          nodejs     node          256  http       http_heap       100   288
          python     python3       64   http       http_heap       96    96'
EXECUTOR_MB=32                               # Mesos adds them to every task's limit

inside() { dcos task exec "$app" "$@" </dev/null; }
task() { dcos marathon app show "$app" | jq -er ".tasks | map(select(.state == \"TASK_RUNNING\"))[0] | $1"; }
address() { task '"\(.host):\(.ports[0])"'; }

postgres_sql() { inside psql -h /tmp -U postgres -Atc "$1"; }
postgres_put() { postgres_sql "DROP TABLE IF EXISTS kept; CREATE TABLE kept AS SELECT '$1' AS what"; }
postgres_get() { postgres_sql "SELECT what FROM kept"; }
mariadb_sql() { inside mariadb -S /tmp/socket -u root -Ne "$1"; }
mariadb_put() { mariadb_sql "CREATE OR REPLACE DATABASE kept; CREATE TABLE kept.kept AS SELECT '$1' AS what"; }
mariadb_get() { mariadb_sql "SELECT what FROM kept.kept"; }
redis_put() { [ "$(inside redis-cli set kept "$1")" = OK ]; }
redis_get() { inside redis-cli get kept; }
http_put() { curl -fsS -m 5 -X PUT -d "$1" "http://$(address)/kept"; }
http_get() { curl -fsS -m 5 "http://$(address)/kept"; }
http_heap() { curl -fsS -m 5 "http://$(address)/heap"; }
zookeeper_do() { /usr/bin/python3 -c "import kazoo.client; zk = kazoo.client.KazooClient('$(address)'); zk.start(5); $1; zk.stop()"; }
zookeeper_put() { zookeeper_do "zk.ensure_path('/kept'); zk.set('/kept', b'$1')"; }
zookeeper_get() { zookeeper_do "print(zk.get('/kept')[0].decode())"; }
zookeeper_heap() { zookeeper_do "print(zk.command(b'envi'))" | awk -F= '$1 == "os.memory.max" { print $2 * 2 ^ 20 }'; }

each() {                                     # COMMAND...: for every row, with its columns as variables
	local app process mem client heap least most
	while read -r -u 3 app process mem client heap least most; do
		echo "$app: $*"
		"$@"
	done 3<<<"$programs"
}
add() {                                      # persistent | shared
	install -d -o 999 -g 999 -m 700 "$WORK/shared/$app"
	jq -n --arg app "$app" --argjson mem "$mem" --arg volume "$1" --arg top "$PWD" --arg shared "$WORK/shared/$app" '{
		id: "/\($app)", cmd: "exec sh /programs/\($app).sh", user: "service", cpus: 0.2, mem: $mem, portDefinitions: [{port: 0}],
		container: {type: "DOCKER", docker: {image: "programs:1"}, volumes: ([
			{containerPath: "/programs", hostPath: "\($top)/tests/data/programs", mode: "RO"},
			{containerPath: "/usr/share/java", hostPath: "/usr/share/java", mode: "RO"}] +
			if $volume == "shared" then [{containerPath: "/data", hostPath: $shared, mode: "RW"}]
			else [{containerPath: "kept", mode: "RW", persistent: {size: 200}}, {containerPath: "/data", hostPath: "kept", mode: "RW"}] end)}}' |
		dcos marathon app add
}
put() { eventually 30 "${client}_put" "$1"; }
has() { [ "$("${client}_get")" = "$1" ]; }
keeps() { eventually 30 has "$1"; }
kill_it() {
	task .id >"$WORK/$app.killed"
	kill -9 "$(pgrep -o -x "$process")"
}
runs_without() { local now; now=$(task "$1") && [ "$now" != "$2" ]; }            # FIELD VALUE
is_back() { eventually 30 runs_without .id "$(cat "$WORK/$app.killed")"; }
has_left() { eventually 30 runs_without .slaveId "$1"; }
sees_its_limit() {
	local bytes
	bytes=$(inside sh -c 'cd /sys/fs/cgroup; cat memory.max 2>/dev/null || cat memory/memory.limit_in_bytes')
	echo "cgroup: $bytes"
	[ "$bytes" = $(((mem + EXECUTOR_MB) << 20)) ]
	[ -n "$heap" ] || return 0
	bytes=$("$heap")
	echo "heap: $bytes"
	[ "$bytes" -ge $((least << 20)) ]
	[ "$bytes" -le $((most << 20)) ]
}
remove() { dcos marathon app remove --force "$app"; }
settled() { [ "$(dcos marathon deployment list --json | jq length)" = 0 ]; }
has_ended() { eventually 30 not pgrep -x "$process"; }

test_case 'a cluster' 'start_cluster --agents 2 --public-agents 0 --image-dir "$WORK/images"'
e2e_cluster=1

for volume in persistent shared; do
	test_case "seven programs start with $volume volumes, take data and see their memory limits" '
		each add "$volume"
		each put "before the kill"
		each sees_its_limit
	'
	test_case "killed, they come back with the data of their $volume volumes" '
		each kill_it
		each is_back
		each keeps "before the kill"
	'
	[ $volume = shared ] || test_case 'they end when they are removed' 'each remove; each has_ended; eventually 30 settled'
done

test_case 'each agent is drained in turn: they move with their data, and still see their limits' '
	for agent in $(dcos node list --json | jq -r ".[] | select(.type == \"agent\").id"); do
		each put "before leaving $agent"
		dcos node drain --force "$agent"         # both agents have the directories
		each has_left "$agent"
		each keeps "before leaving $agent"
		eventually 10 dcos node reactivate "$agent"
		echo "$agent" >>"$WORK/drained"
	done
	[ "$(wc -l <"$WORK/drained")" = 2 ]
	each sees_its_limit
'
stop_cluster >/dev/null && e2e_cluster=
rm -rf "$WORK/images" "$WORK/shared" "$WORK"/state/a?/slave/store       # 2 GB
