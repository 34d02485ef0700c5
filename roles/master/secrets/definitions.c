/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/secrets/definitions.h"

#include "net/base/map.h"
#include "net/http/gzip.h"
#include "roles/master/master.h"
#include "roles/master/secrets/sealed.h"
#include "roles/master/secrets/secrets_int.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/secrets.h"
#include "store/features.h"

#define LEVEL        8
#define FEATURE      "sealed values of Compose services"
/* A stored definition begins with its id, unless it is sealed. */
#define SEALED_START "{\"sealed\":\""

void definition_begin_sealing(struct secret_store *v)
{
	v->seals_definitions = true;
	(void)store_use_feature(v->master->store, LEVEL, FEATURE,
				&(struct err){ 0 }); /* for the next leader */
}

bool definition_has_sealing(const struct secret_store *v)
{
	return v->seals_definitions || store_has_feature(v->master->store, LEVEL, FEATURE);
}

bool definition_is_of_project(const char *json)
{
	return strstr(json, "\"" GROUP_LABEL_PROJECT "\":");
}

/* It is compressed, so that Base64 does not take a change beyond its limit. */
int definition_seal(const struct secret_store *v, struct arena *a, struct str hidden, rec_App *row,
		    struct err *e)
{
	AUTO_BUF struct buf packed = BUF_INIT;
	const char *sealed = NULL;
	if (store_use_feature(v->master->store, LEVEL, FEATURE, e) != 0 ||
	    gzip_write(str_of(row->json), &packed, e) != 0 ||
	    sealed_write(v, a, row->id, buf_view(&packed), &sealed, e) != 0)
		return e->code;
	row->json = arena_printf(a, SEALED_START "%s\"," STR_FMT, sealed,
				 STR_ARG(str_from(hidden, strlen("{"))));
	return 0;
}

void definition_open(const struct secret_store *v, struct arena *a, rec_App *row)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	AUTO_BUF struct buf whole = BUF_INIT;
	struct err e = { 0 };
	struct str packed;
	if (!row->json || !cstr_starts(row->json, SEALED_START))
		return;
	struct str rest = str_of(row->json + strlen(SEALED_START));
	const char *sealed = arena_str(&scratch, str_cut(&rest, '"'));
	const bool is_open = sealed_open(v, &scratch, row->id, sealed, &packed, &e) == 0 &&
			     gzip_read(packed, &whole, &e) == 0;
	row->json = is_open ? arena_str(a, buf_view(&whole))
			    : arena_printf(a, "{" STR_FMT, STR_ARG(str_from(rest, strlen(","))));
}

/* A value that was lost with the keys gets a name that cannot be opened, so the launch fails. */
static int seal_variable(const struct secret_store *v, struct arena *a, const char *app,
			 mesos_v1_Environment_Variable *variable, struct err *e)
{
	const char *name = SECRET_SEALED;
	if (!cstr_eq(variable->value, HIDDEN_VALUE) &&
	    sealed_write(v, a, app, str_of(variable->value), &name, e) != 0)
		return e->code;
	mesos_v1_Secret *secret = variable->secret = arena_new(a, mesos_v1_Secret);
	secret->has_type = true;
	secret->type = mesos_v1_Secret_Type_REFERENCE;
	secret->reference = arena_new(a, mesos_v1_Secret_Reference);
	secret->reference->name = (char *)name;
	variable->type = mesos_v1_Environment_Variable_Type_SECRET;
	variable->value = NULL;
	return 0;
}

int definition_seal_task(const struct secret_store *v, struct arena *a, const char *app,
			 const char *json, mesos_v1_TaskInfo *task, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct map own = { .borrows = true };
	yyjson_val *name, *value;
	size_t i, n;
	if (!definition_is_of_project(json))
		return 0;
	if (json_parse(json, strlen(json), &doc, e) != 0)
		return e->code;
	yyjson_obj_foreach(json_at(yyjson_doc_get_root(doc), "env"), i, n, name, value)
		if (yyjson_is_str(value) && yyjson_get_len(value) > 0)
			(void)map_put_c(&own, yyjson_get_str(name), value);
	mesos_v1_Environment *env = task->command->environment;
	int rc = 0;
	for (i = 0; rc == 0 && i < env->variables_count; i++)
		if (map_find_c(&own, env->variables[i].name))
			rc = seal_variable(v, a, app, &env->variables[i], e);
	map_fini(&own);
	return rc;
}
