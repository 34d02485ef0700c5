/* SPDX-License-Identifier: Apache-2.0 */
#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam.h"
#include "roles/master/iam/table.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/metronome/job.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/tenants/tenants.h"
#include "roles/node/access/host_needs.h"
#include "roles/node/access/tenant.h"

struct tenant_survey {
	const struct access_door *door;
	struct problem_list *list;
};

static void check_definition(const struct tenant_survey *s, enum problem_code code, const char *id,
			     const char *path, const char *json)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	const struct str tenant = tenant_of(s->door, path);
	const bool is_job = code == PROBLEM_JOB_UNCONFINED;
	if (tenant.len == 0 || json_parse(json, strlen(json), &doc, NULL) != 0)
		return;
	yyjson_val *whole = yyjson_doc_get_root(doc);
	const char *fault = confine_fault(is_job ? yyjson_obj_get(whole, "run") : whole);
	if (!fault && !json_at(whole, "labels." HOST_LIMITS_LABEL))
		problems_add(s->list, code, id, "it has no limits on processes, disk and logs")
			->remedy = "give it the label " HOST_LIMITS_LABEL "=true";
	if (!fault)
		return;
	struct problem *p = problems_add(s->list, code, id, "it %s", fault);
	p->remedy = arena_printf(
		&s->list->arena,
		"read `dcos-node help tenants`, then set %snetworks to [{\"name\": \"" STR_FMT
		"/default\", \"labels\": {\"reach\": \"outside\"}}]",
		is_job ? "run." : "", STR_ARG(tenant));
}

static void check_job(void *arg, const char *id, const char *json)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	check_definition(arg, PROBLEM_JOB_UNCONFINED, id, job_run_path(&a, id, "run"), json);
}

/* A group in which somebody was allowed to start apps. */
static bool check_grants(void *arg, struct str rid, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct tenant_survey *s = arg;
	iam_Resource row;
	if (!str_starts(rid, STR(PERMISSION_APPS ":/")))
		return false;
	if (pb_read(&a, iam_Resource_fields, value, &row, NULL) != 0)
		return true;
	const char *group = row.rid + strlen(PERMISSION_APPS ":");
	if (cstr_eq(group, "/") || tenant_of(s->door, group).len > 0)
		return true;
	for (const iam_Grant *g = row.grants; g && g < row.grants + row.grants_count; g++) {
		if (!(g->actions & (MAY_CREATE | MAY_FULL)))
			continue;
		(void)problems_add(s->list, PROBLEM_GROUP_UNCONFINED, group,
				   "the %s %s may start [apps|services] in it that reach those of "
				   "all other groups",
				   g->uid ? "user" : "group", g->uid ? g->uid : g->gid);
		break;
	}
	return true;
}

void tenants_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct tenant_survey s = { iam_door(m->iam, IAM_MARATHON), l };
	if (!access_is_closed(s.door))
		return;
	map_each(&m->marathon->apps, entry) {
		const struct app *app = entry->value;
		if (app->spec)
			check_definition(&s, PROBLEM_APP_UNCONFINED, app->id, app->id,
					 app->spec->json);
	}
	metronome_each_job(m->metronome, check_job, &s);
	if (store_read(m->store, &txn, NULL) == 0)
		(void)kv_each(txn, &iam_resources, STR(PERMISSION_APPS ":/"), check_grants, &s,
			      NULL);
}
