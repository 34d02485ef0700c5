/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/spread.h"

#include "net/base/map.h"

#define LOAD_MARGIN 150                 /* thousandths of load; a smaller gain is not worth a move */

/* The levels at which instances are counted, most important first. */
enum level { BY_GROUP, BY_REGION, BY_ZONE, BY_AGENT, LEVELS };

/* The values that spots have at one level, numbered from 0. */
struct values {
	struct map numbers;             /* value -> number + 1 */
	uint32_t *of;                   /* value number per spot */
	size_t count;
};

struct spots {
	const struct spot *all;
	size_t count;
	struct values values[LEVELS];   /* BY_GROUP is computed per app */
};

struct spread {
	const struct spots *spots;
	const uint32_t *of[LEVELS];     /* value number per spot */
	int64_t *counts[LEVELS];        /* instances by value */
	bool *refused;                  /* by spot */
	struct distrust { bool shunned; uint8_t failures; } *distrust;      /* by spot */
};

int64_t spot_load(const struct spot *s)
{
	int64_t cpus = s->cpus > 0 ? s->cpus_used * 1000 / s->cpus : 0, mem = s->mem > 0 ? s->mem_used * 1000 / s->mem : 0;
	return MAX(cpus, mem);
}

/* ---- places ---- */

/* Returns "" if the place has no such value, so all such places count as one. */
static const char *value_at(struct arena *a, struct place at, const char *agent_id, enum level level, const char *group)
{
	const char *value = level == BY_GROUP ? place_value(a, at, group) : level == BY_AGENT ? agent_id : place_value(a, at, "@region");
	const char *zone = level == BY_ZONE ? place_value(a, at, "@zone") : NULL;
	return zone ? arena_printf(a, "%s/%s", value ? value : "", zone) : value ? value : "";
}

static void number(struct arena *a, const struct spots *spots, enum level level, const char *group, struct values *out)
{
	*out = (struct values){ .of = arena_array(a, uint32_t, spots->count + 1) };
	for (size_t i = 0; i < spots->count; i++) {
		const char *value = value_at(a, spots->all[i].at, spots->all[i].agent_id, level, group);
		uintptr_t known = (uintptr_t)map_find_c(&out->numbers, value);
		if (!known) {
			known = ++out->count;
			(void)map_put_c(&out->numbers, value, (void *)known);
		}
		out->of[i] = (uint32_t)known - 1;
	}
}

struct spots *spots_new(struct arena *a, const struct spot *all, size_t count)
{
	struct spots *s = arena_new(a, struct spots);
	*s = (struct spots){ .all = all, .count = count };
	for (enum level level = BY_REGION; level < LEVELS; level++)
		number(a, s, level, NULL, &s->values[level]);
	return s;
}

void spots_fini(struct spots *s)
{
	for (enum level level = 0; level < LEVELS; level++)
		map_fini(&s->values[level].numbers);
}

/* ---- an app's instances ---- */

static const char *group_field(const struct spec *s)
{
	for (size_t i = 0; i < s->constraint_count; i++)
		if (s->constraints[i].op == OP_GROUP_BY)
			return s->constraints[i].field;
	return NULL;
}

static bool counts(const struct instance *i, const struct spec *s)
{
	return instance_stays(i, s) && !i->killing && i->state != mesos_v1_TaskState_TASK_UNREACHABLE;
}

/* Instances at places without a spot are ignored. */
static void count_level(struct arena *a, struct spread *sp, enum level level, const struct values *v, const char *group, struct placed placed)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	sp->of[level] = v->of;
	sp->counts[level] = arena_array(a, int64_t, v->count + 1);
	if (level != BY_AGENT && v->count < 2)      /* all spots are alike there */
		return;
	for (size_t i = 0; i < placed.count; i++) {
		const struct instance *in = placed.instances[i];
		struct place at = { .hostname = in->host, .attributes = in->attributes, .attribute_count = in->attribute_count };
		uintptr_t known = (uintptr_t)map_find_c(&v->numbers, value_at(&scratch, at, in->agent_id, level, group));
		if (known)
			sp->counts[level][known - 1]++;
	}
}

struct spread *spread_new(struct arena *a, const struct spots *spots, const struct spec *s, struct placed placed)
{
	struct spread *sp = arena_new(a, struct spread);
	const char *group = group_field(s);
	*sp = (struct spread){ .spots = spots, .refused = arena_array(a, bool, spots->count + 1) };
	sp->distrust = arena_array(a, struct distrust, spots->count + 1);
	AUTO_FREE struct instance **counted = xcalloc(placed.count + 1, sizeof(struct instance *));
	size_t count = 0;
	for (size_t i = 0; i < placed.count; i++)
		if (counts(placed.instances[i], s))
			counted[count++] = placed.instances[i];
	placed = (struct placed){ counted, count };
	for (enum level level = BY_REGION; level < LEVELS; level++)
		count_level(a, sp, level, &spots->values[level], NULL, placed);
	if (group) {
		struct values v;
		number(a, spots, BY_GROUP, group, &v);
		count_level(a, sp, BY_GROUP, &v, group, placed);
		map_fini(&v.numbers);
	}
	return sp;
}

void spread_mind(struct spread *sp, const struct strikes *s, int64_t now_us)
{
	for (size_t i = 0; s->count > 0 && i < sp->spots->count; i++) {
		const char *agent_id = sp->spots->all[i].agent_id;
		const struct strike *row = strikes_find(s, agent_id, now_us);
		if (row)
			sp->distrust[i] = (struct distrust){ strikes_shun(s, agent_id, now_us), (uint8_t)MIN(row->count, (unsigned)UINT8_MAX) };
	}
}

void spread_refuse(struct spread *sp, size_t spot) { sp->refused[spot] = true; }

static void add(struct spread *sp, size_t spot, int64_t n)
{
	for (enum level level = 0; level < LEVELS; level++)
		if (sp->of[level])
			sp->counts[level][sp->of[level][spot]] += n;
}

void spread_take(struct spread *sp, size_t spot) { add(sp, spot, 1); }
void spread_leave(struct spread *sp, size_t spot) { add(sp, spot, -1); }

/* ---- choosing ---- */

/* The app's own experience weighs more than that of others. */
static int shunned(const struct spread *sp, size_t spot) { return 2 * sp->distrust[spot].shunned + sp->spots->all[spot].avoided; }

static int64_t tries(const struct spread *sp, size_t spot)
{
	return sp->distrust[spot].failures + sp->counts[BY_AGENT][sp->of[BY_AGENT][spot]];
}

/* Negative if x is less shunned, has fewer instances, or has had fewer failures. */
static int64_t compare(const struct spread *sp, size_t x, size_t y)
{
	if (shunned(sp, x) != shunned(sp, y))
		return shunned(sp, x) - shunned(sp, y);
	if (sp->distrust[x].shunned && tries(sp, x) != tries(sp, y))      /* they take turns, as one may have recovered */
		return tries(sp, x) - tries(sp, y);
	for (enum level level = 0; level < LEVELS; level++) {
		int64_t order = sp->of[level] ? sp->counts[level][sp->of[level][x]] - sp->counts[level][sp->of[level][y]] : 0;
		if (order != 0)
			return order;
	}
	return sp->distrust[x].failures - sp->distrust[y].failures;
}

/* Orders by instance counts, then by load, then by order of offer. */
static bool comes_before(const struct spread *sp, size_t x, size_t y)
{
	int64_t order = compare(sp, x, y);
	if (order == 0)
		order = spot_load(&sp->spots->all[x]) - spot_load(&sp->spots->all[y]);
	return order < 0 || (order == 0 && x < y);
}

ssize_t spread_next(const struct spread *sp)
{
	ssize_t best = -1;
	for (size_t i = 0; i < sp->spots->count; i++)
		if (!sp->refused[i] && (best < 0 || comes_before(sp, i, (size_t)best)))
			best = (ssize_t)i;
	return best;
}

static int by_order(const void *x, const void *y, void *sp)
{
	return comes_before(sp, *(const uint32_t *)x, *(const uint32_t *)y) ? -1 : 1;
}

size_t spread_order(struct arena *a, struct spread *sp, uint32_t **out)
{
	uint32_t *order = arena_array(a, uint32_t, sp->spots->count + 1);
	size_t n = 0;
	for (size_t i = 0; i < sp->spots->count; i++)
		if (!sp->refused[i])
			order[n++] = (uint32_t)i;
	qsort_r(order, n, sizeof(*order), by_order, sp);
	*out = order;
	return n;
}

bool spread_better(const struct spread *sp, size_t spot, size_t than)
{
	int64_t order = compare(sp, spot, than);
	return order < 0 || (order == 0 && spot_load(&sp->spots->all[spot]) + LOAD_MARGIN < spot_load(&sp->spots->all[than]));
}

char *spread_reason(struct arena *a, const struct spread *sp, size_t spot)
{
	const struct spot *chosen = &sp->spots->all[spot];
	const char *zone = value_at(a, chosen->at, "", BY_ZONE, NULL);
	const char *where = *zone ? arena_printf(a, " in zone %s", zone) : "";
	size_t open = 0, equal = 0, passed = 0;
	for (size_t i = 0; i < sp->spots->count; i++) {
		open += !sp->refused[i];
		passed += !sp->refused[i] && shunned(sp, i) > shunned(sp, spot);
		equal += !sp->refused[i] && compare(sp, i, spot) == 0;
	}
	long long here = sp->counts[BY_AGENT][sp->of[BY_AGENT][spot]];
	if (passed > 0)
		return arena_printf(a, "of %zu agents it was the best%s, apart from %zu on which tasks have failed lately", open, where, passed);
	if (open == 1)
		return arena_printf(a, "the only agent offered that could take it%s", where);
	if (equal == 1)
		return arena_printf(a, "of %zu agents it had the fewest instances of the app (%lld)%s", open, here, where);
	return arena_printf(a,
			    "of %zu agents %zu had the fewest instances of the app (%lld), and it "
			    "was the least in use of these (%lld %%)%s",
			    open, equal, here, (long long)spot_load(chosen) / 10, where);
}
