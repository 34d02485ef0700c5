/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the apps on agents, and room for their replacements. */
#include "net/base/array.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/volume_index/volume_index.h"

#define INSTANCES_A_TURN 2000 /* each may need a search for room */
#define EXACT_VISITS     20000 /* after so many agents, an app that found no room is not tried again */

struct room_search {
	struct map roomless;   /* by app id */
	struct map departures; /* app id -> departure_of */
	struct map tallies;    /* app id -> struct tally of all its instances */
	size_t visits;
	enum drain_case which;
	struct arena *arena;
	struct map promised; /* agent id -> struct resources: scalars that earlier rows will use */
	const char *from;    /* the agent to leave */
	struct drain_row *row;
	struct tally *placed;
	struct drain_instance *imagined; /* the row's replacements, which `placed` counts */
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

static void add_instance(struct arena *a, struct drain_instance **list, struct instance *i)
{
	struct drain_instance *first = arena_new(a, struct drain_instance);
	*first = (struct drain_instance){ .next = *list, .instance = i };
	*list = first;
}

static void count_instances(struct tally *t, const struct drain_instance *list, int change)
{
	for (; list; list = list->next)
		tally_count(t, list->instance, change);
}

static void imagine(struct room_search *s, const struct instance *i)
{
	if (s->row->app->spec->constraint_count == 0)
		return;
	struct instance *kept = arena_new(s->arena, struct instance);
	*kept = *i;
	add_instance(s->arena, &s->imagined, kept);
	tally_count(s->placed, kept, 1);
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

	struct place at = place_of_agent(app, s->arena, info);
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
		imagine(s, &imagined);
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

static struct tally *tally_of(struct room_search *s, const struct app *app)
{
	struct tally *t = map_find_c(&s->tallies, app->id);
	if (!t) {
		t = tally_new(app->spec, (struct placed){ app->instances, app->instance_count });
		(void)map_put_c(&s->tallies, app->id, t);
	}
	return t;
}

static void find_room(struct room_search *s, struct drain_row *row)
{
	const struct app *app = row->app;
	s->row = row;
	s->wanted = departure_needs(&row->is);
	if (s->wanted == 0 || departure_is_bound(app->spec) || !quota_allows(app))
		return;
	if (s->visits > EXACT_VISITS && map_find_c(&s->roomless, app->id))
		return;
	s->placed = tally_of(s, app);
	count_instances(s->placed, row->here, -1);
	mesos_each_agent(app->ma->master->mesos, search_agent, s);
	count_instances(s->placed, MOVE(s->imagined), -1);
	count_instances(s->placed, row->here, 1);
	if (row->is.room == 0)
		(void)map_put_c(&s->roomless, app->id, row);
}

bool drain_awaits(const struct spec *s)
{
	return s && (s->run_once || s->at_most_once);
}

/* As seen from an agent without an instance. A loss does not wait for replacements that may fail. */
static struct departure departure_of(const struct app *app, enum drain_case which)
{
	struct departure d = {
		.spec = app->spec,
		.fails =
			which != DRAIN_EACH_LOST && (app->waits == WAIT_TURN || app_is_stuck(app) ||
						     (app_fails(app) && app->failure.times > 2)),
	};
	departure_count(&d, app->instances, app->instance_count, NULL);
	note_protection(app, &d);
	return d;
}

static void count_as_here(struct arena *a, struct drain_row *row, struct instance *i)
{
	struct departure counted = { 0 };
	departure_count(&counted, &i, 1, NULL);
	row->is.elsewhere -= counted.elsewhere;
	row->is.ready_elsewhere -= counted.ready_elsewhere;
	departure_count(&row->is, &i, 1, i->agent_id);
	add_instance(a, &row->here, i);
}

/* An app's instances are counted once, however many agents run it. */
static struct drain_row new_row(struct room_search *s, struct app *app)
{
	struct departure *all = map_find_c(&s->departures, app->id);
	if (!all) {
		all = arena_new(s->arena, struct departure);
		*all = departure_of(app, s->which);
		(void)map_put_c(&s->departures, app->id, all);
	}
	return (struct drain_row){ .app = app, .is = *all };
}

static int by_app(const void *left, const void *right)
{
	const struct instance *const *a = left, *const *b = right;
	return (*a)->app == (*b)->app ? 0 : strcmp((*a)->app->id, (*b)->app->id);
}

/* Those that get a row, by app. */
static struct instance **list_leavers(struct marathon *ma, struct arena *a, struct drain_plan *p,
				      size_t *out_count)
{
	struct instance **all = NULL;
	size_t count = 0, cap = 0;
	instance_each_on(ma, p->agent_id, i) {
		const struct spec *spec = i->app->spec;
		p->runs += drain_awaits(spec);
		if (!spec || drain_awaits(spec))
			continue;
		p->finishing |= i->killing && !departure_is_bound(spec);
		ARRAY_GROW_IN(a, all, count, cap, 32);
		all[count++] = i;
	}
	if (count > 1)
		qsort(all, count, sizeof(struct instance *), by_app);
	*out_count = count;
	return all;
}

/* An app whose instances there are all being killed gets none. */
static void add_rows(struct room_search *s, struct marathon *ma, struct drain_plan *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count;
	struct instance **all = list_leavers(ma, &a, p, &count);
	for (size_t k = 0; k < count;) {
		struct drain_row row = new_row(s, all[k]->app);
		for (; k < count && all[k]->app == row.app; k++)
			count_as_here(s->arena, &row, all[k]);
		if (row.is.here == 0)
			continue;
		ARRAY_GROW_IN(s->arena, p->rows, p->count, p->cap, 8);
		p->rows[p->count++] = row;
	}
}

void drain_plan_all(struct marathon *ma, struct arena *a, const struct map *plans,
		    enum drain_case which)
{
	struct room_search search = { .arena = a, .which = which, .departures.borrows = true };
	map_each(plans, entry) {
		struct drain_plan *p = entry->value;
		struct agent_standing agent;
		(void)mesos_standing(ma->master->mesos, p->agent_id, &agent);
		add_rows(&search, ma, p);
		search.from = p->agent_id;
		if (which != DRAIN_TOGETHER)
			map_clear(&search.promised);
		for (struct drain_row *row = p->rows; row && row < p->rows + p->count; row++) {
			if (row->is.forced_us == 0 && agent.draining && agent.bounded)
				row->is.forced_us = agent.since_us;
			if (which != DRAIN_EACH_LOST || row->is.ready_elsewhere == 0)
				find_room(&search, row);
		}
	}
	map_each(&search.tallies, entry)
		tally_free(entry->value);
	map_fini(&search.tallies);
	map_fini(&search.departures);
	map_fini(&search.promised);
	map_fini(&search.roomless);
}

bool drain_plan_all_is_long(const struct marathon *ma)
{
	return map_count(&ma->instances) > INSTANCES_A_TURN;
}

struct drain_plan drain_plan_of(struct marathon *ma, struct arena *a, const char *agent_id)
{
	struct drain_plan p = { .agent_id = agent_id };
	struct map one = { 0 };
	(void)map_put_c(&one, agent_id, &p);
	drain_plan_all(ma, a, &one, DRAIN_TOGETHER);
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
