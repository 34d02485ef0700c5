/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/job/schemas.h"

#include "net/dom_json.h"
#include "net/tls/tls.h"
#include "roles/cli/compose/instances.h"
#include "roles/compose/release/migrations.h"
#include "roles/data/postgres_login.h"

/* clang-format off */
/* Each script gets its query as $0. */
static const struct {
	const char *script, *query;
} readers[] = {
	/* The catalogues need no lock on a table. Programs add partitions at any time. */
	[DATABASE_POSTGRES] = {
		"set -- '' \"${PGPORT:-}\" /bin/sh -ec '\n"
		"names=$(psql -XAtw template1 -c \"SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1\")\n"
		"printf \"%s\\n\" \"$names\" | while IFS= read -r name; do PGDATABASE=$name psql -XAtw -c \"$0\"; done' \"$0\"\n"
		POSTGRES_LOGIN,
		"SELECT md5(string_agg(line, ',' ORDER BY line COLLATE \"C\")) FROM ("
		"SELECT concat_ws(' ', relnamespace::regnamespace, relname, attname, format_type(atttypid, atttypmod), attnotnull) AS line "
		"FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_index ON indexrelid = c.oid "
		"WHERE c.oid >= 16384 AND attnum > 0 AND NOT attisdropped AND relpersistence <> 't' "
		"AND relnamespace <> 'pg_toast'::regnamespace AND coalesce(indrelid, c.oid) NOT IN (SELECT inhrelid FROM pg_inherits)) lines",
	},
	/* Root's password may be random, and the application's user sees all that the application changes. */
	[DATABASE_MYSQL] = {
		"ask() {\n"
		"  [ -z \"$3\" ] || set -- \"$1\" \"$(cat \"$3\")\"\n"
		"  MYSQL_PWD=$2 \"$(command -v mariadb || echo mysql)\" -NB -u \"$1\" -e \"$0\"\n"
		"}\n"
		"ask root \"${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}\" \"${MARIADB_ROOT_PASSWORD_FILE:-$MYSQL_ROOT_PASSWORD_FILE}\" ||\n"
		"ask \"${MARIADB_USER:-$MYSQL_USER}\" \"${MARIADB_PASSWORD:-$MYSQL_PASSWORD}\" \"${MARIADB_PASSWORD_FILE:-$MYSQL_PASSWORD_FILE}\"\n",
		"SELECT count(*), sum(crc32(concat_ws(' ', table_schema, table_name, column_name, column_type, is_nullable))) "
		"FROM information_schema.columns WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys');"
		"SELECT count(*), sum(crc32(concat_ws(' ', table_schema, table_name, index_name, seq_in_index, column_name, non_unique))) "
		"FROM information_schema.statistics WHERE table_schema NOT IN ('mysql', 'performance_schema', 'sys')",
	},
};

/* Such a transaction has acknowledged no write. The migration's own connections are spared. */
static const char unblock_query[] =
	"SELECT pg_terminate_backend(idle.pid) FROM pg_locks l JOIN pg_stat_activity waiter USING (pid) "
	"JOIN pg_stat_activity idle ON idle.pid = ANY (pg_blocking_pids(l.pid)) "
	"WHERE NOT l.granted AND l.locktype = 'relation' AND l.mode IN ('AccessExclusiveLock', 'ShareRowExclusiveLock', 'ShareLock') "
	"AND idle.state = 'idle in transaction' AND idle.state_change < now() - interval '10 s' "
	"AND idle.client_addr <> waiter.client_addr";

/* PostgreSQL records the version since 15; an older one refuses this query. */
static const char stale_query[] =
	"SELECT datname FROM pg_database WHERE datname = current_database() "
	"AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid)";
/* clang-format on */

/* Returns NULL unless the database answers. */
static const char *ask(struct project *p, const struct service_instance *one,
		       enum database_kind kind, const char *query)
{
	const struct tool_call shell = { .program = "/bin/sh",
					 .words = { "-c", readers[kind].script, query },
					 .as_service = true };
	const char *text = NULL;
	if (kind != DATABASE_NONE && one->number == 1)
		(void)instances_run_tool(p, one, &shell, &text, &(struct err){ 0 });
	return text;
}

struct dom *schemas_unblock(struct project *p)
{
	struct dom *services = dom_new(&p->facts, DOM_LIST);
	for (const struct service_instance *one = instances_running(p); one; one = one->next)
		if (migrations_database_of(dom_json_read(&p->facts, one->app)) ==
			    DATABASE_POSTGRES &&
		    str_of(ask(p, one, DATABASE_POSTGRES, unblock_query)).len > 0)
			dom_put_text(services, NULL, one->service);
	return services;
}

struct dom *schemas_warn_of_collations(struct project *p)
{
	struct dom *warnings = dom_new(&p->facts, DOM_LIST);
	for (const struct service_instance *one = instances_running(p); one; one = one->next) {
		if (migrations_database_of(dom_json_read(&p->facts, one->app)) != DATABASE_POSTGRES)
			continue;
		for (struct str rest = str_of(ask(p, one, DATABASE_POSTGRES, stale_query));
		     rest.len > 0;) {
			const char *name = arena_str(&p->facts, str_cut(&rest, '\n'));
			dom_put_text(warnings, NULL,
				     arena_printf(&p->facts,
						  "the database %s/%s has another collation "
						  "version than its image, so indexes "
						  "of text may be wrong; in that database, run "
						  "`REINDEX DATABASE \"%s\"` and "
						  "`ALTER DATABASE \"%s\" REFRESH COLLATION "
						  "VERSION` with psql",
						  one->service, name, name, name));
		}
	}
	return warnings;
}

struct dom *schemas_read(struct project *p)
{
	struct dom *schemas = dom_new(&p->facts, DOM_MAP);
	for (const struct service_instance *one = instances_running(p); one; one = one->next) {
		const enum database_kind kind =
			migrations_database_of(dom_json_read(&p->facts, one->app));
		const char *text = ask(p, one, kind, readers[kind].query);
		uint8_t sum[32];
		if (!text)
			continue;
		char *hex = arena_alloc(&p->facts, 2 * sizeof(sum) + 1);
		sha256(text, strlen(text), sum);
		hex_encode(sum, sizeof(sum), hex);
		dom_put_text(schemas, one->service, hex);
	}
	return schemas;
}
