/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/databases.h"

#include "roles/mesos/postgres_login.h"

#define FEW_ROWS 100

/* clang-format off */
/* A copy begins with a recovery, during which pg_isready ends with 1. Extensions fill their own tables. */
static const char count_postgres[] =
	"query=\"SELECT format('%s %s %s', count(*) FILTER (WHERE n > 0), coalesce(sum(n), 0), current_database()) FROM (SELECT 0 n\"\n"
	"tables=\"SELECT \\$\\$$query\\$\\$ || coalesce(' UNION ALL VALUES ' ||\n"
	"  string_agg(format('((SELECT count(*) FROM (SELECT FROM ONLY %s LIMIT " DATABASE_ROWS_COUNTED ") r))', oid::regclass), ','), '') || ') t'\n"
	"  FROM pg_class WHERE oid >= 16384 AND relpersistence = 'p' AND relkind = 'r'\n"
	"  AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') \\\\gexec\"\n"
	"set -- '' \"${PGPORT:-}\" /bin/sh -c '\n"
	"while pg_isready -q; [ $? = 1 ] && [ $((n += 1)) -lt 3600 ]; do sleep 1; done\n"
	"set -e\n"
	"names=$(psql -XAtw template1 -c \"SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate\")\n"
	"printf \"%s\\n\" \"$names\" | while IFS= read -r name; do\n"
	"  printf \"%s\\n\" \"$0\" | PGDATABASE=$name psql -XqAtw --set=ON_ERROR_STOP=1 --set=VERBOSITY=terse\n"
	"done' \"$tables\"\n"
	POSTGRES_LOGIN;

/* Root's password may be random. Error 2002 means that the server does not listen yet. */
static const char count_mysql[] =
	"sql() { \"$(command -v mariadb || echo mysql)\" -NBr -u \"$user\" \"$@\"; }\n"
	"log_in() {\n"
	"  export user=\"$1\" MYSQL_PWD=\"$2\"\n"
	"  [ -z \"$3\" ] || MYSQL_PWD=$(cat \"$3\")\n"
	"  until said=$(sql -e 'DO 1' 2>&1); do\n"
	"    case $said in *'ERROR 2002'*) [ $((n += 1)) -lt 300 ] && sleep 1 && continue ;; esac\n"
	"    return 1\n"
	"  done\n"
	"}\n"
	"log_in root \"${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}\" \"${MARIADB_ROOT_PASSWORD_FILE:-$MYSQL_ROOT_PASSWORD_FILE}\" ||\n"
	"log_in \"${MARIADB_USER:-$MYSQL_USER}\" \"${MARIADB_PASSWORD:-$MYSQL_PASSWORD}\" \"${MARIADB_PASSWORD_FILE:-$MYSQL_PASSWORD_FILE}\" ||\n"
	"  { echo \"$said\" >&2; exit 1; }\n"
	"set -e\n"
	"names=$(sql -e 'SHOW DATABASES')\n"
	"printf '%s\\n' \"$names\" | while IFS= read -r name; do\n"
	"  case $name in information_schema | mysql | performance_schema | sys) continue ;; esac\n"
	"  tables=$(sql -D \"$name\" -e \"SELECT concat('UNION ALL SELECT count(*) FROM (SELECT 1 FROM \\`',"
	" replace(table_name, '\\`', '\\`\\`'), '\\` LIMIT " DATABASE_ROWS_COUNTED ") r')\n"
	"    FROM information_schema.tables WHERE table_schema = database() AND table_type NOT LIKE '%VIEW' AND coalesce(engine, '') <> 'MEMORY'\")\n"
	"  printf '%s\\n' \"SELECT concat_ws(' ', sum(n > 0), sum(n), database()) FROM (SELECT 0 n $tables) t\" | sql --binary-mode -D \"$name\"\n"
	"done\n";

/* An append-only file has each write already, and a server without `save` is meant to forget. */
static const char flush_redis[] =
	"set -f\n"
	"port=6379 password=${REDISCLI_AUTH:-${REDIS_PASSWORD:-$VALKEY_PASSWORD}}\n"
	"for word in $*; do\n"
	"  case $last:$word in *['${\"']*) ;; --port:*) port=$word ;; --requirepass:*) password=$word ;; esac\n"
	"  last=$word\n"
	"done\n"
	"ask() { \"$(command -v valkey-cli || echo redis-cli)\" -p \"$port\" \"$@\" 2>&1; }\n"
	"has() { case $(ask info persistence) in *\"$1\"*) ;; *) return 1 ;; esac; }\n"
	"fail() { echo \"$*\" >&2; exit 1; }\n"
	"await() { while has rdb_bgsave_in_progress:1; do sleep 0.1; done; }\n"
	"has aof_enabled || export REDISCLI_AUTH=\"$password\"\n"
	"has aof_enabled || fail \"$(ask ping); give the service REDISCLI_AUTH, or --appendonly yes\"\n"
	"if has aof_enabled:1 || has rdb_changes_since_last_save:0 || [ \"$(ask config get save)\" = save ]; then exit; fi\n"
	"await\n"
	"said=$(ask bgsave)\n"
	"case $said in *'Background sav'*) await ;; *) fail \"$said\" ;; esac\n"
	"has rdb_last_bgsave_status:ok || fail 'BGSAVE has failed; see the log of the service'\n";

const struct database_engine database_engines[ENGINE_COUNT] = {
	[ENGINE_POSTGRES] = { "PostgreSQL",       "/global/pg_control", { "postgres", "postmaster" },        NULL,        count_postgres },
	[ENGINE_MYSQL]    = { "MySQL or MariaDB", "/ibdata1",           { "mysqld", "mariadbd" },            NULL,        count_mysql },
	[ENGINE_SQLITE]   = { "SQLite",           NULL,                 { NULL },                            NULL,        NULL },
	[ENGINE_REDIS]    = { "Redis or Valkey",  "/dump.rdb",          { "redis-server", "valkey-server" }, flush_redis, NULL },
};
/* clang-format on */

const struct database_engine *databases_by_file(const char *path)
{
	for (size_t i = 0; i < ENGINE_COUNT; i++)
		if (database_engines[i].marker &&
		    str_ends(str_of(path), str_of(database_engines[i].marker)))
			return &database_engines[i];
	return NULL;
}

const struct database_engine *databases_by_command(struct str command)
{
	const struct str program = str_cut(&command, ' ');
	const struct str name = str_from(program, (size_t)(str_rfind(program, '/') + 1));
	for (const struct database_engine *d = database_engines;
	     d < database_engines + ENGINE_COUNT; d++)
		for (size_t i = 0; i < ARRAY_LEN(d->servers); i++)
			if (d->servers[i] && str_eq_c(name, d->servers[i]))
				return d;
	return NULL;
}

bool databases_have_vanished(struct database_size before, struct database_size now)
{
	const int64_t emptied = before.filled - now.filled; /* a single table may be a queue */
	const bool lacks_tables = emptied > now.filled || (emptied == now.filled && emptied > 1);
	return (lacks_tables && 2 * now.rows < before.rows) ||
	       (before.rows >= FEW_ROWS && 10 * now.rows < before.rows);
}
