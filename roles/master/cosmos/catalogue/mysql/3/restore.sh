# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
set -ef
export MYSQL_PWD="$MYSQL_ROOT_PASSWORD"
tables=$(mysql -h 127.0.0.1 -u root -Ne "SELECT count(*) FROM information_schema.tables
	WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
if [ "$tables" != 0 ]; then
	echo "The database is not empty; restore into a new installation" >&2
	exit 1
fi
mysql -h 127.0.0.1 -u root -e 'SET GLOBAL max_allowed_packet = 1073741824'
LC_ALL=C awk '
	/^-- Dump completed/ { whole = 1 }
	{ print }
	END { if (!whole) print "SIGNAL SQLSTATE \"45000\" SET MESSAGE_TEXT = \"this is not a whole dump\";" }
' | mysql -h 127.0.0.1 -u root --max-allowed-packet=1G
