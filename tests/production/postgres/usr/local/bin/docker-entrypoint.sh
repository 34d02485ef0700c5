#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Gives PostgreSQL the user, variables, defaults and paths of Docker Hub's image `postgres`.
# As there, initdb decides about data checksums: they are off before version 18.
set -eu
case $1 in -*) set -- postgres "$@" ;; postgres) ;; *) exec "$@" ;; esac
export PGDATA="${PGDATA:-/var/lib/postgresql/data}"
if [ "$(id -u)" = 0 ]; then
	mkdir -p "$PGDATA" /var/run/postgresql
	chown 999:999 "$PGDATA" /var/run/postgresql
	chmod 700 "$PGDATA"
	exec /usr/sbin/chroot --userspec=999:999 / "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
	user=${POSTGRES_USER:-postgres}
	database=${POSTGRES_DB:-$user}
	echo "$POSTGRES_PASSWORD" >/tmp/password
	initdb --username "$user" --pwfile /tmp/password --encoding UTF8
	rm /tmp/password
	echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
	printf "listen_addresses = '*'\njit = off\n" >>"$PGDATA/postgresql.conf"
	[ "$database" = postgres ] || echo "CREATE DATABASE \"$database\"" | postgres --single postgres
fi
exec "$@"
