#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Gives MongoDB the user, variables and paths of Docker Hub's image `mongo`.
set -eu
case $1 in -*) set -- mongod "$@" ;; mongod) ;; *) exec "$@" ;; esac
if [ "$(id -u)" = 0 ]; then
	mkdir -p /data/db /data/configdb
	chown -R mongodb:mongodb /data/db /data/configdb
	exec chroot --userspec=mongodb:mongodb / "$0" "$@"
fi
[ -n "${MONGO_INITDB_ROOT_USERNAME:-}" ] || exec "$@" --bind_ip_all
if [ ! -e /data/db/WiredTiger ]; then
	mongod --bind_ip 127.0.0.1 --fork --logpath /tmp/first.log
	HOME=/tmp "$(command -v mongosh || command -v mongo)" --quiet admin --eval \
		"db.createUser({user: '$MONGO_INITDB_ROOT_USERNAME', pwd: '$MONGO_INITDB_ROOT_PASSWORD', roles: ['root']})"
	mongod --shutdown
fi
exec "$@" --auth --bind_ip_all
