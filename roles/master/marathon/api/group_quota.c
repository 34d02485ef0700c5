/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Enforces group quotas. Usage is what the definitions request, including instances that wait for
 * an offer. Changes that are being stored count too, so two of them cannot both take what is left.
 * A group above its quota keeps its apps; only increases are rejected.
 */
#include "roles/master/iam/quota.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/definition/usage.h"
#include "roles/master/marathon/standby.h"
#include "roles/master/volume_index/volume_index.h"

enum { CPUS, MEM, INSTANCES, DISK, KINDS };
static const struct { const char *unit; int64_t one; } kinds[KINDS] = {
	{ "cpus", 1000 }, { "MB of memory", 1000 }, { "instances", 1 }, { "MB of volumes and disk", 1 },
};

struct quota_usage { int64_t of[KINDS]; };

static struct quota_usage limits_of(const struct group_quota *q) { return (struct quota_usage){ { q->cpus_milli, q->mem_milli, q->instances, q->disk_mb } }; }

/* Saturates: a definition may ask for any amount. */
static void add_times(int64_t *sum, int64_t count, int64_t each)
{
	int64_t all;
	if (ckd_mul(&all, count, each) || ckd_add(sum, *sum, all))
		*sum = INT64_MAX;
}

static void add(struct quota_usage *u, const struct spec *s)
{
	if (!s)
		return;
	const bool all = usage_counts_all(s->json);
	add_times(&u->of[CPUS], s->instances, s->cpus_milli);
	add_times(&u->of[MEM], s->instances, s->mem_milli + (all ? spec_burst_milli(s) : 0));
	add_times(&u->of[INSTANCES], s->instances, 1);
	add_times(&u->of[DISK], s->instances, all ? s->disk_milli / 1000 : 0);
	for (size_t i = 0; i < s->volume_count; i++)
		add_times(&u->of[DISK], s->instances, s->volumes[i].size_milli / 1000);
}

/* What a standby takes that is made from this definition. */
static struct quota_usage standby_usage(const struct spec *s)
{
	const int64_t burst_milli = usage_counts_all(s->json) ? spec_burst_milli(s) : 0;
	return (struct quota_usage){ { [CPUS] = s->cpus_milli, [MEM] = s->mem_milli + burst_milli, [INSTANCES] = 1 } };
}

static const struct spec *coming_spec(const struct app *app, const struct map *rows)
{
	const struct change_row *row = app ? map_find_c(rows, app->id) : NULL;
	if (row)
		return row->after;
	return app ? app->spec : NULL;
}

/*
 * A standby follows the resources of its app, so an app that grows needs the room for both. The
 * room is also kept while the standby is rebuilt, or waits for a second node.
 */
static void add_with_standby(struct quota_usage *u, struct marathon *ma, const char *id, const struct spec *primary, const struct map *rows)
{
	const struct spec *standby = coming_spec(standby_find(ma, id), rows);
	struct quota_usage has = { 0 };
	add(u, primary);
	if (!primary || (!standby && !standby_is_wanted(ma, id, primary)))
		return;
	const struct quota_usage needs = standby_usage(primary);
	add(&has, standby);
	for (int k = 0; k < KINDS; k++)
		add_times(&u->of[k], 1, MAX(needs.of[k] - has.of[k], (int64_t)0));
}

/* Adds the change's rows to `rows`, by id. */
static void put_rows(struct map *rows, const struct change *c)
{
	for (size_t i = 0; i < c->count; i++)
		(void)map_put_c(rows, c->rows[i].id, &c->rows[i]);
}

static struct quota_usage usage_of(struct marathon *ma, const char *group, const struct map *rows)
{
	struct group_quota others = { .disk_mb = volume_index_sizes_mb(ma->master->volumes, group) };
	if (ma->add_runs)
		ma->add_runs(ma->master->metronome, group, &others);
	struct quota_usage out = limits_of(&others);
	map_each(&ma->apps, entry) {
		const struct app *app = entry->value;
		if (path_within(app->id, group) && !map_find_c(rows, app->id))
			add_with_standby(&out, ma, app->id, app->spec, rows);
	}
	map_each(rows, entry) {
		const struct change_row *row = entry->value;
		if (path_within(row->id, group))
			add_with_standby(&out, ma, row->id, row->after, rows);
	}
	return out;
}

static double amount(int kind, int64_t n) { return (double)n / (double)kinds[kind].one; }

static bool refuse(const struct change *c, const char *group, const struct group_quota *q, const struct map *stored, const struct map *coming)
{
	struct quota_usage before = usage_of(c->ma, group, stored), after = usage_of(c->ma, group, coming), most = limits_of(q);
	struct arena *a = &c->req->arena;
	struct faults f = { .arena = a };
	for (int k = 0; k < KINDS; k++)
		if (after.of[k] > most.of[k] && after.of[k] > before.of[k])
			fault_add(&f, "/", "the quota of group %s is %.10g %s: %.10g are taken, and this change would make it %.10g", group,
				  amount(k, most.of[k]), kinds[k].unit, amount(k, before.of[k]), amount(k, after.of[k]));
	if (f.count > 0)
		api_faults(c->req, &f);
	return f.count > 0;
}

bool quota_refuses(const struct change *c)
{
	AUTO_TXN struct kv_txn *state = NULL;
	struct map stored = { 0 }, coming = { 0 }, looked_at = { 0 };
	struct group_quota q;
	bool refused = false;
	if (!c->req || store_read(c->ma->store, &state, NULL) != 0)
		return false;                    /* nothing can be stored either */
	list_each(&c->ma->changes, it) {
		const struct change *other = list_entry(it, struct change, link);
		if (!other->is_started)
			continue;                /* still being read; its own check comes later */
		put_rows(&stored, other);
		put_rows(&coming, other);
	}
	put_rows(&coming, c);
	for (size_t i = 0; i < c->count && !refused; i++)
		for (const char *at = c->rows[i].id; !refused && strcmp(at, "/") != 0; at = path_parent(&c->req->arena, at)) {
			if (map_put_c(&looked_at, at, &looked_at))
				break;           /* its parents were checked too */
			refused = group_quota_get(state, at, &q, NULL) == 0 && refuse(c, at, &q, &stored, &coming);
		}
	map_fini(&looked_at);
	map_fini(&coming);
	map_fini(&stored);
	return refused;
}

int quota_admit_standby(struct marathon *ma, const char *app_id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *state = NULL;
	const struct app *app = app_id ? app_find(ma, app_id) : NULL;
	struct group_quota q;
	if (!app || !app->spec || standby_of(app) || standby_is_wanted(ma, app_id, app->spec))
		return 0;
	if (store_read(ma->store, &state, e) != 0)
		return e->code;
	if (group_quota_get(state, app_id, &q, NULL) == 0)
		return err_set(e, E_NOSPACE, "the standby would be outside the quota of %s; run the database as %s/db", app_id, app_id);
	const struct quota_usage needs = standby_usage(app->spec);
	for (const char *at = path_parent(&a, app_id); strcmp(at, "/") != 0; at = path_parent(&a, at)) {
		if (group_quota_get(state, at, &q, NULL) != 0)
			continue;
		const struct quota_usage used = usage_of(ma, at, &(struct map){ 0 }), most = limits_of(&q);
		for (int k = 0; k < KINDS; k++)
			if (needs.of[k] > 0 && needs.of[k] > most.of[k] - used.of[k])
				return err_set(e, E_NOSPACE, "the quota of group %s is %.10g %s: %.10g are taken, and the standby needs %.10g; raise the quota",
					       at, amount(k, most.of[k]), kinds[k].unit, amount(k, used.of[k]), amount(k, needs.of[k]));
	}
	return 0;
}

struct group_quota group_quota_used(struct marathon *ma, const char *group)
{
	struct quota_usage used = usage_of(ma, group, &(struct map){ 0 });
	return (struct group_quota){ used.of[CPUS], used.of[MEM], used.of[INSTANCES], used.of[DISK], .images_mb = 0 };
}

void quotas_say(struct buf *out, struct marathon *ma, const char *app_id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *state = NULL;
	struct group_quota q;
	if (store_read(ma->store, &state, NULL) != 0)
		return;
	for (const char *at = app_id; strcmp(at, "/") != 0; at = path_parent(&a, at)) {
		if (group_quota_get(state, at, &q, NULL) != 0)
			continue;
		struct quota_usage used = usage_of(ma, at, &(struct map){ 0 }), most = limits_of(&q);
		const char *before = " ";
		buf_printf(out, "; of its quota, group %s has taken", at);
		for (int k = 0; k < KINDS; k++) {
			if (most.of[k] == INT64_MAX)
				continue;
			buf_printf(out, "%s%.10g of %.10g %s", before, amount(k, used.of[k]), amount(k, most.of[k]), kinds[k].unit);
			before = ", ";
		}
	}
}
