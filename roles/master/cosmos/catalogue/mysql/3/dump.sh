# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
set -ef
export MYSQL_PWD="$MYSQL_ROOT_PASSWORD"
sql() { mysql -h 127.0.0.1 -u root -Nre "$1"; }
names=$(sql "SELECT schema_name FROM information_schema.schemata
	WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
# As statements, because the tables of users and grants do not fit another major version.
users=$(sql "SELECT concat(quote(user), '@', quote(host)) FROM mysql.user
	WHERE user != 'root' AND user NOT LIKE 'mysql.%' ORDER BY account_locked DESC")
show() {
	for user in $users; do
		lines=$(sql "SET print_identified_with_as_hex = ON; SHOW $1 $user")
		printf '%s\n' "$lines" | sed 's/^CREATE USER/& IF NOT EXISTS/; s/$/;/'
	done
}
IFS='
'
show 'CREATE USER'
# shellcheck disable=SC2086
mysqldump -h 127.0.0.1 -u root --single-transaction --routines --events --hex-blob \
	--max-allowed-packet=1G --skip-comments --set-gtid-purged=OFF --databases -- $names
show 'GRANTS FOR'
echo '-- Dump completed'
