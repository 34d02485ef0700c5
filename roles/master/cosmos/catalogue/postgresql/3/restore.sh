# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
set -e
export PGUSER="$POSTGRES_USER"
sql() { psql -XAtq -v ON_ERROR_STOP=1 -d "$@"; }
others=$(sql "$POSTGRES_DB" -c "SELECT count(*) FROM pg_database
	WHERE NOT datistemplate AND datname NOT IN ('postgres', current_database())")
tables=$(sql "$POSTGRES_DB" -c 'SELECT count(*) FROM pg_stat_user_tables')
if [ "$others$tables" != 00 ]; then
	echo "The database is not empty; restore into a new installation" >&2
	exit 1
fi
# This installation keeps its superuser, with its password, and its first database.
awk '
	/^COPY .* FROM stdin;$/ { rows = 1 }
	rows { print; rows = $0 != "\\."; next }
	{ name = $3; gsub(/[";]/, "", name) }
	/^(CREATE ROLE|ALTER ROLE [^ ]* WITH) / && name == ENVIRON["POSTGRES_USER"] { next }
	/^CREATE DATABASE / && name == ENVIRON["POSTGRES_DB"] { print "DROP DATABASE " $3 " (FORCE);" }
	/^-- PostgreSQL database cluster dump complete/ { whole = 1 }
	{ print }
	END {
		if (rows) print "\\."
		if (!whole) print ";DO $$BEGIN RAISE $m$this is not a whole dump$m$; END$$;"
	}
' | sql postgres >/dev/null
