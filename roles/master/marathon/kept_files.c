/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/kept_files.h"

#include "net/base/time.h"
#include "roles/data/kept_files.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/marathon/records.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/volume_index/volume_index.h"

#define RESUMED_VERSIONS_MAX 20        /* each is read in this turn */
#define RESUMED_REMOVAL_US   DAY       /* since an undo of data has removed the app */
#define FIRST_REPORTS_US     (5 * SEC) /* for running agents to find a new leader */

/* One app's layers on one agent. */
struct layer_range {
	const volume_Layer *first, *end;
};

/* With `is_prefix`, those of all apps whose ids begin so. */
static struct layer_range find_layers(const volume_Report *r, const char *id, bool is_prefix)
{
	size_t low = 0, high = r->layers_count;
	if (high == 0)
		return (struct layer_range){ 0 };
	while (low < high) {
		const size_t middle = (low + high) / 2;
		if (strcmp(r->layers[middle].app, id) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	while (high < r->layers_count &&
	       strncmp(r->layers[high].app, id, strlen(id) + !is_prefix) == 0)
		high++;
	return (struct layer_range){ r->layers + low, r->layers + high };
}

static struct layer_range layers_of(const volume_Report *r, const char *app_id)
{
	return find_layers(r, app_id, false);
}

static const volume_Report *report_of(const struct marathon *ma, const char *agent_id)
{
	const struct agent_volumes *has = volume_index_report(ma->master->volumes, agent_id);
	return has ? &has->report : NULL;
}

static bool is_in_use(const struct marathon *ma, const volume_Layer *l)
{
	return l->task && map_find_c(&ma->instances, l->task);
}

static bool has_written(const volume_Report *r, const char *app_id)
{
	const struct layer_range own = r ? layers_of(r, app_id) : (struct layer_range){ 0 };
	for (const volume_Layer *l = own.first; l != own.end; l++)
		if (l->directories_count > 0)
			return true;
	return false;
}

/* Whether the next launch creates this volume. */
static bool is_new(const struct marathon *ma, const struct spec *s, size_t mount)
{
	const char *name = s->mounts.rows[mount].name;
	return !cstr_eq(name, s->anchor) && !map_find_c(&ma->master->volumes->homes, name);
}

/* ---- stopping first ---- */

/* Restarts lie between a generation's first version and its last, and after a rollback others too. */
static bool is_of_generation(const struct app *app, const char *version)
{
	const struct spec *s = app->spec;
	struct spec *other = NULL;
	if (cstr_eq(version, s->last_config_change_at) || strcmp(version, s->generation) <= 0)
		return strcmp(version, s->generation) >= 0;
	if (records_version(app->ma, app->id, version, &other, &(struct err){ 0 }) != 0)
		return strcmp(version, s->last_config_change_at) < 0; /* too old to be kept */
	const bool same = cstr_eq(other->generation, s->generation);
	spec_free(other);
	return same;
}

/* An instance that moves is replaced before it stops, so its files stay behind. */
static bool restarts(const struct app *app)
{
	const char *replaced = app_replaced_version(app);
	bool any = replaced && is_of_generation(app, replaced);
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (i->leaving || i->state == mesos_v1_TaskState_TASK_UNREACHABLE ||
		    !is_of_generation(app, i->config))
			return false;
		any |= i->killing || !instance_current(i, app->spec);
	}
	return any;
}

static bool fills_new_volume(const struct app *app)
{
	const struct spec *s = app->spec;
	bool has_new = false;
	for (size_t i = 0; i < s->mounts.count; i++)
		has_new |= is_new(app->ma, s, i);
	for (size_t k = 0; has_new && k < app->instance_count; k++)
		if (has_written(report_of(app->ma, app->instances[k]->agent_id), app->id))
			return true;
	return false;
}

bool kept_files_need_stop(const struct app *app)
{
	return app->spec && app->spec->keeps_files && app->ma->master->volumes &&
	       (restarts(app) || fills_new_volume(app));
}

/* ---- placing ---- */

/* An instance that has just been placed on the agent takes a layer that the report still calls spare. */
static bool has_spare(const struct app *app, const struct spec *s, const char *agent_id,
		      struct layer_range own)
{
	int64_t spare = 0;
	for (const volume_Layer *l = own.first; l != own.end; l++)
		spare += cstr_eq(l->generation, s->generation) || is_in_use(app->ma, l);
	for (size_t k = 0; k < app->instance_count; k++)
		spare -= cstr_eq(app->instances[k]->agent_id, agent_id);
	return spare > 0;
}

static bool has_in_trash(const struct spec *s, const volume_Report *r)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (cstr_eq(s->generation, s->last_config_change_at)) /* it is new */
		return false;
	const char *dir = volume_dir_of_name(&a, arena_printf(&a, "%s" KEPT_TRASH_ENDING, s->id));
	for (size_t i = 0; i < r->copies_count; i++)
		if (cstr_eq(r->copies[i].generation, s->generation) &&
		    cstr_eq(r->copies[i].dir, dir))
			return true;
	return false;
}

static bool is_within(const char *path, const char *directory)
{
	return cstr_starts(path, directory) && strchr("/", path[strlen(directory)]);
}

/* A directory without code is one row with all below it. */
static bool has_files_at(const volume_Layer *l, const char *target)
{
	bool has = false;
	for (size_t i = 0; i < l->directories_count; i++)
		has |= is_within(l->directories[i].path, target) ||
		       (!l->directories[i].has_code && is_within(target, l->directories[i].path));
	for (size_t i = 0; i < l->databases_count; i++)
		has |= cstr_starts(target, l->databases[i].path) &&
		       cstr_eq(target + strlen(l->databases[i].path), KEPT_SQLITE_ENDING);
	return has;
}

static bool mounts(const struct app *app, const char *name)
{
	for (size_t i = 0; app && app->spec && i < app->spec->mounts.count; i++)
		if (cstr_eq(app->spec->mounts.rows[i].name, name))
			return true;
	return false;
}

static bool feeds(struct marathon *ma, const volume_Layer *l, const char *name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app *app = app_find(ma, l->app);
	yyjson_val *definition = NULL, *row;
	size_t i, n;
	if (l->directories_count == 0 || !mounts(app, name) ||
	    json_parse_in(&a, str_of(app->spec->json), &definition, NULL) != 0)
		return false;
	yyjson_arr_foreach(json_at(definition, "container.volumes"), i, n, row)
		if (cstr_eq(json_str(row, "external.name", ""), name) &&
		    has_files_at(l, json_str(row, "containerPath", "")))
			return true;
	return false;
}

/* The first of the services that share a new volume places it for all of them. */
static bool feeds_new_volume(struct marathon *ma, const struct spec *s, const volume_Report *r)
{
	for (size_t i = 0; i < s->mounts.count; i++)
		for (size_t k = 0; k < r->layers_count && is_new(ma, s, i); k++)
			if (feeds(ma, &r->layers[k], s->mounts.rows[i].name))
				return true;
	return false;
}

/* A service that keeps crashing tries other agents, unless it has files to lose. */
static bool is_fit(const struct app *app, const char *agent_id, const volume_Report *r)
{
	struct master *m = app->ma->master;
	const int64_t now_us = loop_unix_us(app->ma->loop);
	const struct strike *strike = strikes_find(&app->strikes, agent_id, now_us);
	struct agent_standing agent;
	if (strike && (strike->launch_error || (strike->count > 1 && !has_written(r, app->id))))
		return false;
	return mesos_standing(m->mesos, agent_id, &agent) && !agent.deactivated &&
	       !agent.in_window && !mesos_agent_is_silent(m->mesos, agent_id) &&
	       !avoid_agent(m, &agent) && !strikes_shun(&app->strikes, agent_id, now_us) &&
	       volume_index_admits(m->volumes, &app->spec->mounts, agent_id);
}

void kept_files_find_agents(const struct app *app, const struct spec *s, struct map *out)
{
	struct marathon *ma = app->ma;
	if (!s->keeps_files || !ma->master->volumes)
		return;
	map_each(&ma->master->volumes->reports, row) {
		const volume_Report *r = report_of(ma, row->key);
		if (r &&
		    (has_spare(app, s, row->key, layers_of(r, app->id)) || has_in_trash(s, r)) &&
		    is_fit(app, row->key, r))
			(void)map_put_c(out, row->key, out);
	}
}

bool kept_files_may_be_unreported(const struct app *app, const struct spec *s)
{
	const int64_t elected_us = app->ma->master->elected_unix_us;
	return s->keeps_files && s->unix_us < elected_us &&
	       loop_unix_us(app->ma->loop) - elected_us < FIRST_REPORTS_US;
}

const char *kept_files_feeder(const struct app *app, const struct spec *s)
{
	struct marathon *ma = app->ma;
	if (!s->keeps_files || !ma->master->volumes || s->mounts.count == 0)
		return NULL;
	map_each(&ma->master->volumes->reports, row) {
		const volume_Report *r = report_of(ma, row->key);
		if (r && feeds_new_volume(ma, s, r) && is_fit(app, row->key, r))
			return row->key;
	}
	return NULL;
}

/* ---- rollbacks ---- */

struct generation_search {
	struct spec *spec;
	yyjson_mut_doc *doc;
	yyjson_mut_val *definition;
	const char *found; /* the newest version with that definition so far, in the spec's arena */
};

/* Frees `old`. */
static void consider(struct generation_search *g, struct spec *old)
{
	if ((!g->found || strcmp(old->version, g->found) > 0) &&
	    !app_config_differs(g->definition, spec_definition(g->doc, old))) {
		g->found = arena_strdup(&g->spec->arena, old->version);
		g->spec->generation = arena_strdup(&g->spec->arena, old->generation);
	}
	spec_free(old);
}

static void search_on_removed(void *search, const rec_App *app, const char *removed_at UNUSED)
{
	struct generation_search *g = search;
	struct spec *old = NULL;
	if (cstr_eq(app->id, g->spec->id) && spec_new(app, &old, &(struct err){ 0 }) == 0)
		consider(g, old);
}

/* A version that cannot be read only leaves its files in the trash. */
void kept_files_resume(struct marathon *ma, yyjson_mut_doc *doc, yyjson_mut_val *definition,
		       struct spec *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct generation_search g = { .spec = s, .doc = doc, .definition = definition };
	struct err ignored = { 0 };
	struct spec *old = NULL;
	char **versions = NULL, since[32];
	size_t count = 0;
	if (!s->keeps_files)
		return;
	(void)records_versions(ma, &a, s->id, &versions, &count, &ignored);
	for (size_t i = 0; !g.found && i < MIN(count, (size_t)RESUMED_VERSIONS_MAX); i++)
		if (records_version(ma, s->id, versions[i], &old, &ignored) == 0)
			consider(&g, old);
	time_iso(loop_unix_us(ma->loop) - RESUMED_REMOVAL_US, since);
	if (!g.found)
		(void)records_removed(ma, since, search_on_removed, &g, &ignored);
}

/* ---- the trash ---- */

/* Its rollback brings the old generation back, even after the app's own step. */
static bool is_being_deployed(const struct marathon *ma, const char *app_id)
{
	list_each(&ma->deployments, it) {
		const struct deployment *d = list_entry(it, struct deployment, link);
		for (size_t i = 0; i < d->original_count; i++)
			if (cstr_eq(d->originals[i].id, app_id))
				return true;
	}
	return false;
}

/* A service that is stopped, has ended or lacks an instance may still come for each of its layers. */
static bool runs_without(const struct app *app, const char *agent_id)
{
	int64_t running = 0;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		running += instance_running(i) && !i->killing && instance_stays(i, app->spec) &&
			   (!app->spec->every_node || cstr_eq(i->agent_id, agent_id));
	}
	return running > 0 && running >= app->spec->instances;
}

bool kept_files_are_left(struct marathon *ma, const char *agent_id, const volume_Layer *layer)
{
	const struct app *app = app_find(ma, layer->app);
	if (is_in_use(ma, layer))
		return false;
	return (!app || !app->spec || !cstr_eq(layer->generation, app->spec->generation) ||
		runs_without(app, agent_id)) &&
	       !is_being_deployed(ma, layer->app);
}

static void visit(struct marathon *ma, const char *prefix, bool left,
		  void (*fn)(void *arg, const char *agent_id, const volume_Layer *layer), void *arg)
{
	if (!ma->loaded || !ma->master->volumes)
		return;
	map_each(&ma->master->volumes->reports, row) {
		const volume_Report *r = report_of(ma, row->key);
		const struct layer_range some =
			r ? find_layers(r, prefix, true) : (struct layer_range){ 0 };
		for (const volume_Layer *l = some.first; l != some.end; l++)
			if (kept_files_are_left(ma, row->key, l) == left)
				fn(arg, row->key, l);
	}
}

static void retire(void *marathon, const char *agent_id, const volume_Layer *layer)
{
	struct marathon *ma = marathon;
	const struct app *app = app_find(ma, layer->app);
	const bool is_replaced =
		!app || !app->spec || !cstr_eq(layer->generation, app->spec->generation);
	volume_index_tell(ma->master->volumes, agent_id,
			  &(volume_Ask){ .verb = volume_Ask_Verb_RETIRE,
					 .session = layer->id,
					 .tag = is_replaced ? layer->generation : NULL });
}

void kept_files_retire(struct marathon *ma)
{
	visit(ma, "", true, retire, ma);
}

void kept_files_each(struct marathon *ma, const char *group,
		     void (*fn)(void *arg, const char *agent_id, const volume_Layer *layer),
		     void *arg)
{
	AUTO_FREE char *prefix = xasprintf("%s/", group);
	visit(ma, prefix, false, fn, arg);
}
