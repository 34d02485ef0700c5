#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Starts one member. Its name stays with its volume. It dials another member by DNS, and learns of the third from that one.
set -eu
umask 077

# A member of a new cluster would delete the streams that it had alone.
[ -s /data/members ] || { echo "$MEMBERS" >/data/members && sync /data/members; }
if [ "$(cat /data/members)" != "$MEMBERS" ]; then
	echo "The number of members cannot change; set nats.members back to $(cat /data/members)" >&2
	exit 1
fi

# The tasks of /shop/queue are "queue-shop".
members=$(echo "$MARATHON_APP_ID" | awk -F/ '{ for (i = NF; i > 2; i--) printf "%s-", $i; print $2 }')
members=$members.marathon.containerip.dcos.thisdcos.directory

password=$(printf %s "$PASSWORD" | sed 's/["\\]/\\&/g')
route_password=$(printf 'route %s' "$PASSWORD" | sha256sum | cut -c1-64)
route=\"nats://member:$route_password@$members:6222\"
[ -s /data/name ] || { echo "member-$(cut -c1-8 /proc/sys/kernel/random/uuid)" >/data/name && sync /data/name; }
cat >/tmp/nats.conf <<END
server_name: $(cat /data/name)
http: 127.0.0.1:8222
authorization {users: [{user: app, password: "$password"}]}
accounts {\$SYS {users: [{user: system, password: "$password"}]}}
jetstream {
  store_dir: /data
  max_file_store: $((VOLUME_MB * 8 / 10))MB
  max_memory_store: $((MEMORY_MB / 4))MB
  sync_interval: always
}
END
export GOMEMLIMIT=$((MEMORY_MB * 3 / 4))MiB
[ "$MEMBERS" != 1 ] || exec nats-server --config /tmp/nats.conf

cat >>/tmp/nats.conf <<END
cluster {
  name: nats
  port: 6222
  no_advertise: true
  authorization {user: member, password: "$route_password"}
  connect_retries: 60
  # JetStream takes the number of routes for the size of a new cluster.
  routes: [$route, $route, $route]
}
END

# NATS gives up a route that leads only to itself.
echo "Waiting for a second member at $members"
until [ "$(nslookup -type=a "$members." | grep -c ^Name:)" -ge 2 ]; do sleep 0.1; done
exec nats-server --config /tmp/nats.conf
