#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Creates the administrator once Gitea has made its database. An installation that has users gets none.
set -eu
[ ! -e /data/has-users ] || exit 0
until wget -qO /dev/null http://127.0.0.1:3000/api/healthz 2>/dev/null; do sleep 0.2; done
has_user() {
	users=$(su git -c 'gitea admin user list') || return
	echo "$users" | grep -qE '^[0-9]+[[:space:]]' ||
		su git -c 'gitea admin user create --admin --username gitea-admin --email gitea-admin@gitea.invalid \
			--password "$FIRST_PASSWORD" --must-change-password=false'
}
until has_user; do sleep 1; done
touch /data/has-users
