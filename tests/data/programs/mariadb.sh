#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
[ -d /data/mysql ] || mariadb-install-db --no-defaults --datadir=/data --auth-root-authentication-method=normal || exit
exec mariadbd --no-defaults --datadir=/data --socket=/tmp/socket --pid-file=/tmp/pid
