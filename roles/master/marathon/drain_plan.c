/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the apps on agents, and room for their replacements. */
#include "net/base/array.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/volume_index/volume_index.h"

#define EXACT_VISITS 20000 /* after so many agents, an app that found no room is not tried again */

struct room_search {
	struct arena scratch; /* of one row */
	struct map roomless;  /* by app id */
	size_t visits;
	struct arena *arena;
	struct map promised; /* agent id -> struct resources: scalars that earlier rows will use */
	const char *from;    /* the agent to leave */
	int64_t forced_us;   /* since when its drain is bounded; 0: it is not */
	struct drain_row *row;
	struct tally *placed;
	int64_t wanted;
};

static struct resources *promised_on(struct room_search *s, const char *agent_id)
{
	struct resources *r = map_find_c(&s->promised, agent_id);
	if (!r) {
		r = arena_new(s->arena, struct resources);
		(void)map_put_c(&s->promised, agent_id, r);
	}
	return r;
}

static void add_scalars(struct resources *to, const struct resources *r, int sign)
{
	to->cpus_milli += sign * r->cpus_milli;
	to->mem_milli += sign * r->mem_milli;
	to->disk_milli += sign * r->disk_milli;
	to->gpus_milli += sign * r->gpus_milli;
}

static bool search_agent(void *arg, const mesos_v1_AgentInfo *info, const struct resources *total,
			 const struct resources *free_)
{
	static const struct resources nothing;
	struct room_search *s = arg;
	const struct app *app = s->row->app;
	const struct spec *spec = app->spec;
	struct agent_standing agent;
	(void)total;
	(void)free_; /* includes the reservations of others */
	s->visits++;
	(void)mesos_standing(app->ma->master->mesos, info->id->value, &agent);
	if (agent.deactivated || agent.in_window || cstr_eq(agent.id, s->from))
		return true;

	struct place at = place_of_agent(app, &s->scratch, info);
	const struct instance imagined = {
		.config = (char *)spec->last_config_change_at,
		.host = info->hostname,
		.attributes = (mesos_v1_Attribute *)at.attributes,
		.attribute_count = at.attribute_count,
	};
	const struct resources one = {
		.cpus_milli = spec->cpus_milli,
		.mem_milli = spec->mem_milli,
		.disk_milli = spec->disk_milli,
		.gpus_milli = spec->gpus_milli,
	};
	struct resources left, *promised = map_find_c(&s->promised, agent.id);
	(void)mesos_agent_usable(app->ma->master->mesos, agent.id, spec->roles, spec->role_count,
				 &left);
	add_scalars(&left, promised ? promised : &nothing, -1);
	while (s->row->is.room < s->wanted && match_agent(spec, s->placed, at, info, &left) == 0) {
		s->row->is.room++;
		add_scalars(&left, &one, -1);
		add_scalars(promised_on(s, agent.id), &one, 1);
		tally_count(s->placed, &imagined, 1);
		if (match_missing_port(spec, &nothing) > 0)
			break; /* fixed ports fit once */
	}
	resources_fini(&left);
	return s->row->is.room < s->wanted;
}

/* One instance must fit into the quota, unless an old one may stop first. */
static bool quota_allows(const struct app *app)
{
	const struct spec *s = app->spec;
	struct resources left = mesos_quota_left(app->ma->master->mesos, s->role);
	return reconcile_health_floor(s) < (int64_t)app->instance_count ||
	       (s->cpus_milli <= left.cpus_milli && s->mem_milli <= left.mem_milli &&
		s->disk_milli <= left.disk_milli);
}

static void note_protection(const struct app *app, struct departure *d)
{
	const struct volume_index *x = app->ma->master->volumes;
	const struct volume_mounts *mounts = &app->spec->mounts;
	const char *key = mounts->count > 0 ? mounts->rows[0].name : app->instances[0]->reservation;
	d->switches = key && (mounts->count > 0 || app->instance_count == 1) &&
		      volume_index_is_switchable(x, key);
	d->is_standby = key && volume_index_is_standby(x, key);
}

static void fill_row(struct room_search *s, struct drain_row *row)
{
	const struct app *app = row->app;
	row->is = (struct departure){
		.spec = app->spec,
		.fails = app->waits == WAIT_TURN || app_is_stuck(app) ||
			 (app_fails(app) && app->failure.times > 2),
	};
	departure_count(&row->is, app->instances, app->instance_count, s->from);
	note_protection(app, &row->is);
	if (row->is.forced_us == 0)
		row->is.forced_us = s->forced_us;
	s->row = row;
	s->wanted = departure_needs(&row->is);
	if (s->wanted == 0 || departure_is_bound(app->spec) || !quota_allows(app))
		return;
	if (s->visits > EXACT_VISITS && map_find_c(&s->roomless, app->id))
		return;
	s->scratch = (struct arena)ARENA_INIT;
	s->placed = tally_new(app->spec, (struct placed){ 0 });
	for (size_t k = 0; k < app->instance_count; k++)
		if (!cstr_eq(app->instances[k]->agent_id, s->from))
			tally_count(s->placed, app->instances[k], 1);
	mesos_each_agent(app->ma->master->mesos, search_agent, s);
	tally_free(s->placed);
	arena_fini(&s->scratch);
	if (row->is.room == 0)
		(void)map_put_c(&s->roomless, app->id, row);
}

bool drain_awaits(const struct spec *s)
{
	return s && (s->run_once || s->at_most_once);
}

static void add_rows(struct arena *a, const struct map *plans, struct app *app)
{
	for (size_t k = 0; app->spec && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		struct drain_plan *p = map_find_c(plans, i->agent_id);
		if (p && drain_awaits(app->spec)) {
			p->runs++;
			continue;
		}
		if (p && i->killing && !departure_is_bound(app->spec))
			p->finishing = true;
		if (!p || i->killing || (p->count > 0 && p->rows[p->count - 1].app == app))
			continue;
		ARRAY_GROW_IN(a, p->rows, p->count, p->cap, 8);
		p->rows[p->count++] = (struct drain_row){ .app = app };
	}
}

void drain_plan_all(struct marathon *ma, struct arena *a, const struct map *plans, bool at_once)
{
	struct room_search search = { .arena = a };
	size_t count;
	struct app *const *apps = apps_by_id(ma, &count);
	for (size_t i = 0; i < count; i++)
		add_rows(a, plans, apps[i]);
	map_each(plans, entry) {
		struct drain_plan *p = entry->value;
		struct agent_standing agent;
		(void)mesos_standing(ma->master->mesos, p->agent_id, &agent);
		search.from = p->agent_id;
		search.forced_us = agent.draining && agent.bounded ? agent.since_us : 0;
		if (!at_once)
			map_clear(&search.promised);
		for (size_t i = 0; i < p->count; i++)
			fill_row(&search, &p->rows[i]);
	}
	map_fini(&search.promised);
	map_fini(&search.roomless);
}

struct drain_plan drain_plan_of(struct marathon *ma, struct arena *a, const char *agent_id)
{
	struct drain_plan p = { .agent_id = agent_id };
	struct map one = { 0 };
	(void)map_put_c(&one, agent_id, &p);
	drain_plan_all(ma, a, &one, true);
	map_fini(&one);
	return p;
}

int64_t drain_serving(const struct app *app)
{
	int64_t n = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		n += instance_ready(app->instances[k]) && app->instances[k]->visible;
	return n;
}

bool drain_app_serves(struct marathon *ma, const char *app_id, int64_t count)
{
	const struct app *app = app_find(ma, app_id);
	return !app || !app->spec || drain_serving(app) >= MIN(count, app_wanted(app));
}

/* Several instances that may run anywhere cannot rely on the files of one node. */
const char *drain_host_data(struct arena *a, const struct spec *s)
{
	yyjson_val *app;
	if (s->instances > 1 && s->constraint_count == 0)
		return NULL;
	return json_parse_in(a, str_of(s->json), &app, NULL) == 0 ? mounts_host_data(app) : NULL;
}

/* Adds to the words what an app that moves cannot take along. */
static void write_message(struct jw *w, const struct departure *d, const char *words)
{
	static const struct resources nothing;
	AUTO_ARENA struct arena a = ARENA_INIT;
	bool moves = departure_fate(d) == FATE_MOVES || departure_fate(d) == FATE_RESTARTS;
	const char *path = moves ? drain_host_data(&a, d->spec) : NULL;
	long long port = moves ? match_missing_port(d->spec, &nothing) : 0;
	if (path) {
		jw_str(w, "leavesPath", path);
		words = arena_printf(&a, "%s, WITHOUT its files in %s", words, path);
	}
	if (port > 0) {
		jw_int(w, "movesPort", port);
		words = arena_printf(&a, "%s; its port %lld gets another address", words, port);
	}
	jw_str(w, "message", words_choose(&a, WORDS_OF_DCOS, words));
	jw_str(w, "messageForCompose", words_choose(&a, WORDS_OF_COMPOSE, words));
}

static bool has_data(const struct spec *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return departure_is_bound(s) || drain_host_data(&a, s);
}

static void write_row(struct jw *w, const struct drain_row *row)
{
#define FATE_ROW(name, code, words) { code, words },
	static const struct {
		const char *code, *words;
	} fates[] = { FATE_TABLE(FATE_ROW) };
	jw_obj(w, NULL);
	jw_str(w, "id", row->app->id);
	jw_int(w, "instances", row->is.spec->instances);
	jw_int(w, "here", row->is.here);
	jw_int(w, "remaining", departure_remaining(&row->is));
	jw_str(w, "fate", fates[departure_fate(&row->is)].code);
	write_message(w, &row->is, fates[departure_fate(&row->is)].words);
	jw_bool(w, "blocked", departure_is_blocked(&row->is));
	jw_bool(w, "downtime", departure_has_downtime(&row->is));
	jw_bool(w, "hasData", has_data(row->is.spec));
	out_waiting(w, row->app);
	jw_end(w);
}

void drain_plan_write(struct jw *w, struct marathon *ma, const struct drain_plan *p)
{
	struct mesos *ms = ma->master->mesos;
	jw_arr(w, "apps");
	for (size_t i = 0; i < p->count; i++)
		write_row(w, &p->rows[i]);
	jw_end(w);
	jw_int(w, "jobs", (int64_t)(p->runs + mesos_agent_tasks(ms, p->agent_id, DRAIN_WAITS)));
	jw_int(w, "otherTasks", (int64_t)mesos_agent_tasks(ms, p->agent_id, DRAIN_KILLS));
}
