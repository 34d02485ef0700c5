#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Gives MySQL the user, variables and paths of Docker Hub's image `mysql`.
set -eu
case $1 in -*) set -- mysqld "$@" ;; mysqld) ;; *) exec "$@" ;; esac
if [ "$(id -u)" = 0 ]; then
	mkdir -p /var/lib/mysql /run/mysqld
	chown -R mysql:mysql /var/lib/mysql /run/mysqld
	exec chroot --userspec=mysql:mysql / "$0" "$@"
fi
if [ ! -d /var/lib/mysql/mysql ]; then
	cat >/tmp/first.sql <<-END
		ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD';
		CREATE DATABASE $MYSQL_DATABASE;
		CREATE USER '$MYSQL_USER'@'%' IDENTIFIED BY '$MYSQL_PASSWORD';
		GRANT ALL ON $MYSQL_DATABASE.* TO '$MYSQL_USER'@'%';
	END
	"$@" --initialize-insecure --init-file=/tmp/first.sql
	rm /tmp/first.sql
fi
exec "$@"
