/* SPDX-License-Identifier: Apache-2.0 */
/* A proof compares the restored tables with this. A backup without it is still a good backup. */
#include "net/protobuf/pb_json_volume.h"
#include "roles/data/proofs.h"
#include "roles/master/storage/job/postgres.h"

#define DATABASES_MAX 16

static const char list_sql[] =
	"SELECT coalesce(json_agg(oid::bigint ORDER BY oid), '[]') FROM pg_database"
	" WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2;";
/* A name may have any characters, so it reaches psql as a URI of escaped bytes. */
#define CENSUS_SCRIPT                                                                              \
	"SELECT 'postgres:///' || regexp_replace(encode(namesend(datname), 'hex'), '..', "         \
	"$$%%\\&$$, 'g')"                                                                          \
	" AS next FROM pg_database WHERE oid = %lld \\gset\n"                                      \
	"\\connect -reuse-previous=on :next\n" PROOFS_CENSUS_SQL(20)

void pg_census_take(struct volume_job *j, volume_Volume *v)
{
	AUTO_CONSOLE struct pg_console console = { 0 };
	const volume_Ask look = { .verb = volume_Ask_Verb_FILES,
				  .sources = &v->dir,
				  .sources_count = 1,
				  .path = "/",
				  .patience_us = PG_QUICK_US };
	struct volume_watch w;
	yyjson_val *oids, *found;
	if (v->users_count == 0 || remote_ask(j, job_node_of(v), look) != 0 ||
	    watch_take(j, v->id, NULL, &w) != 0 ||
	    pg_console_poll(j, &console, v, w.is.primary->task) != 0 ||
	    pg_console_ask(&console, j->arena, list_sql, &oids) != 0)
		return;
	const size_t count = MIN(yyjson_arr_size(oids), (size_t)DATABASES_MAX);
	volume_Database *all = arena_array(j->arena, volume_Database, count + 1);
	for (size_t i = 0; i < count; i++) {
		const char *script =
			arena_printf(j->arena, CENSUS_SCRIPT,
				     (long long)yyjson_get_sint(yyjson_arr_get(oids, i)));
		if (pg_console_ask(&console, j->arena, script, &found) != 0 ||
		    pb_json_read(j->arena, &volume_Database_json, found, &all[i], &j->err) != 0)
			return;
		all[i].app = w.is.app;
	}
	v->databases = all;
	v->databases_count = (pb_size_t)count;
}
