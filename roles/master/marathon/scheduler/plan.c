/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/plan.h"

#include "net/base/array.h"
#include "net/base/map.h"
#include "roles/master/marathon/definition/ids.h"

const char *action_name(const struct action *a)
{
	static const char *const names[][2] = {
		[ACTION_START] = { "StartApplication", "StartPod" },
		[ACTION_STOP] = { "StopApplication", "StopPod" },
		[ACTION_SCALE] = { "ScaleApplication", "ScalePod" },
		[ACTION_RESTART] = { "RestartApplication", "RestartPod" },
	};
	return a->kind >= 0 && (size_t)a->kind < ARRAY_LEN(names) ? names[a->kind][a->pod] : "Unknown";
}

/*
 * The dependency graph of apps and their groups: an app comes after its dependencies, and a group
 * after its contents. Kahn's algorithm sorts it in linear time.
 */
struct graph_node {
	int64_t depth;          /* app: deepest dependency plus 1; group: deepest member, -1 if empty */
	uint32_t waits;         /* number of predecessors not yet visited */
	uint32_t edge;          /* first outgoing edge; 0: none */
};

struct graph_edge { uint32_t to, next; };

struct graph {
	const struct app_change *apps;
	size_t count;                           /* number of apps, the first nodes; groups follow */
	struct graph_node *nodes;
	struct graph_edge *edges;                     /* from 1 */
	size_t node_count, node_cap, edge_count, edge_cap;
	struct map app_at, group_at;            /* path -> its node */
};

static void *node_value(size_t node) { return (void *)(uintptr_t)(node + 1); }
static size_t value_node(const void *value) { return (size_t)(uintptr_t)value - 1; }

static size_t node_add(struct graph *g, int64_t depth)
{
	ARRAY_GROW(g->nodes, g->node_count, g->node_cap, 64);
	g->nodes[g->node_count] = (struct graph_node){ .depth = depth };
	return g->node_count++;
}

/* `to` waits for `from`. */
static void edge_add(struct graph *g, size_t from, size_t to)
{
	if (g->edge_cap == 0)
		ARRAY_GROW(g->edges, g->edge_count, g->edge_cap, 64);    /* edge 0 ends a list */
	ARRAY_GROW(g->edges, g->edge_count + 1, g->edge_cap, 64);
	g->edges[++g->edge_count] = (struct graph_edge){ (uint32_t)to, g->nodes[from].edge };
	g->nodes[from].edge = (uint32_t)g->edge_count;
	g->nodes[to].waits++;
}

/* Makes the groups above a path depend on it. */
static void add_groups(struct graph *g, struct arena *a, const char *path, size_t node)
{
	while (strcmp(path, "/") != 0) {
		path = path_parent(a, path);
		void *known = map_find_c(&g->group_at, path);
		size_t group = known ? value_node(known) : node_add(g, -1);
		edge_add(g, node, group);
		if (known)
			return;
		(void)map_put_c(&g->group_at, path, node_value(group));
		node = group;
	}
}

static size_t dependency_count(const struct app_change *c)
{
	return c->after ? c->after->dependency_count + c->group_dependency_count : 0;
}

static const char *dependency(const struct app_change *c, size_t k)
{
	size_t own = c->after->dependency_count;
	return k < own ? c->after->dependencies[k] : c->group_dependencies[k - own];
}

/* Adds an app's edges. A dependency on a group that contains the app is ignored. */
static void add_dependencies(struct graph *g, size_t i)
{
	const struct app_change *c = &g->apps[i];
	for (size_t k = 0; k < dependency_count(c); k++) {
		const char *path = dependency(c, k);
		void *app = map_find_c(&g->app_at, path), *group = map_find_c(&g->group_at, path);
		if (app)
			edge_add(g, value_node(app), i);
		else if (group && !path_within(c->id, path))
			edge_add(g, value_node(group), i);
	}
}

/* Whether the node needs a step. Groups and unchanged apps only pass on the order. */
static bool takes_step(const struct graph *g, size_t node)
{
	return node < g->count && g->apps[node].before != g->apps[node].after;
}

static void take(struct graph *g, size_t from, uint32_t *ready, size_t *ready_count)
{
	for (uint32_t e = g->nodes[from].edge; e != 0; e = g->edges[e].next) {
		size_t to = g->edges[e].to;
		g->nodes[to].depth = MAX(g->nodes[to].depth, g->nodes[from].depth + takes_step(g, to));
		if (--g->nodes[to].waits == 0)
			ready[(*ready_count)++] = (uint32_t)to;
	}
}

#define CIRCLE_APPS_MAX 10     /* at most this many are named */

/*
 * Walks from the unvisited node `at` into a cycle and returns an app on it. waits_for holds an
 * unvisited predecessor of each node, plus 1.
 */
static size_t enter_circle(const struct graph *g, const uint32_t *waits_for, size_t at)
{
	for (size_t i = 0; i < g->node_count || at >= g->count; i++)
		at = waits_for[at] - 1;
	return at;
}

/* Writes "/api -> /db -> /api": each app depends on the next, or on a group that contains it. */
static void write_circle(const struct graph *g, struct buf *out)
{
	uint32_t *waits_for = xcalloc(g->node_count + 1, sizeof(*waits_for));
	size_t first = 0, named = 0;
	for (size_t from = 0; from < g->node_count; from++)
		for (uint32_t e = g->nodes[from].waits > 0 ? g->nodes[from].edge : 0; e != 0; e = g->edges[e].next)
			waits_for[g->edges[e].to] = (uint32_t)from + 1;
	while (g->nodes[first].waits == 0)
		first++;
	size_t start = enter_circle(g, waits_for, first), at = start;
	do {
		if (at < g->count && named++ < CIRCLE_APPS_MAX)
			buf_printf(out, "%s -> ", g->apps[at].id);
		at = waits_for[at] - 1;
	} while (at != start);
	buf_printf(out, "%s%s", named > CIRCLE_APPS_MAX ? "... -> " : "", g->apps[start].id);
	free(waits_for);
}

/*
 * Computes each app's dependency depth. If there is a cycle, writes it to `circle` (may be NULL)
 * and returns false.
 */
static bool depths(const struct app_change *apps, size_t count, uint32_t *out, struct buf *circle)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct graph g = { .apps = apps, .count = count };
	size_t ready_count = 0;
	for (size_t i = 0; i < count; i++)
		(void)map_put_c(&g.app_at, apps[i].id, node_value(node_add(&g, takes_step(&g, i) ? 0 : -1)));
	for (size_t i = 0; i < count; i++)
		add_groups(&g, &a, apps[i].id, i);
	for (size_t i = 0; i < count; i++)
		add_dependencies(&g, i);
	uint32_t *ready = xcalloc(g.node_count + 1, sizeof(*ready));
	for (size_t i = 0; i < g.node_count; i++)
		if (g.nodes[i].waits == 0)
			ready[ready_count++] = (uint32_t)i;
	for (size_t i = 0; i < ready_count; i++)
		take(&g, ready[i], ready, &ready_count);
	for (size_t i = 0; i < count; i++)
		out[i] = (uint32_t)g.nodes[i].depth;
	if (ready_count < g.node_count && circle)
		write_circle(&g, circle);
	free(ready);
	free(g.nodes);
	free(g.edges);
	map_fini(&g.app_at);
	map_fini(&g.group_at);
	return ready_count == g.node_count;
}

bool plan_circle(const struct app_change *apps, size_t count, struct buf *out)
{
	uint32_t *depth = xcalloc(count + 1, sizeof(*depth));
	bool ok = depths(apps, count, depth, out);
	free(depth);
	return !ok;
}

static bool is_pod(const struct app_change *c) { return spec_is_pod(c->after ? c->after : c->before); }

static int changed_kind(const struct app_change *c)
{
	if (!c->after)
		return -1;
	if (!c->before)
		return ACTION_SCALE;
	bool config = strcmp(c->before->last_config_change_at, c->after->last_config_change_at) != 0;
	if (config && c->after->instances > 0)
		return ACTION_RESTART;
	return config || c->before->instances != c->after->instances ? ACTION_SCALE : -1;
}

static bool add_step(const struct app_change *changes, size_t count, int kind, uint32_t step, struct action *out, size_t *n)
{
	size_t before = *n;
	for (size_t i = 0; i < count; i++) {
		const struct app_change *c = &changes[i];
		if (kind == ACTION_STOP ? c->before && !c->after : !c->before && c->after)
			out[(*n)++] = (struct action){ (char *)c->id, kind, step, is_pod(c) };
	}
	return *n > before;
}

/* Whether the deployment updates an app that may roll it back automatically. */
static bool is_on_trial(const struct app_change *changes, size_t count)
{
	for (const struct app_change *c = changes; c < changes + count; c++)
		if (changed_kind(c) == ACTION_RESTART && spec_may_roll_back(c->after))
			return true;
	return false;
}

/*
 * A removed app loses its persistent volumes with its last action. A second stop at the end keeps
 * them for a rollback.
 */
static bool add_last_stops(const struct app_change *changes, size_t count, uint32_t step, struct action *out, size_t *n)
{
	size_t before = *n;
	for (const struct app_change *c = changes; c < changes + count; c++)
		if (c->before && !c->after && c->before->volume_count > 0)
			out[(*n)++] = (struct action){ (char *)c->id, ACTION_STOP, step, is_pod(c) };
	return *n > before;
}

/* Returns the apps' indexes in a stable order by depth. */
static uint32_t *by_depth(const uint32_t *depth, size_t count)
{
	uint32_t *out = xcalloc(count + 1, sizeof(*out)), *ends = xcalloc(count + 2, sizeof(*ends));
	for (size_t i = 0; i < count; i++)
		ends[MIN(depth[i], (uint32_t)count) + 1]++;
	for (size_t d = 1; d < count + 2; d++)
		ends[d] += ends[d - 1];
	for (size_t i = 0; i < count; i++)
		out[ends[MIN(depth[i], (uint32_t)count)]++] = (uint32_t)i;
	free(ends);
	return out;
}

size_t plan_make(const struct app_change *changes, size_t count, struct action *out, uint32_t *out_step_count)
{
	uint32_t *depth = xcalloc(count + 1, sizeof(*depth)), step = 0;
	size_t n = 0, level_start;
	step += add_step(changes, count, ACTION_STOP, step, out, &n);
	step += add_step(changes, count, ACTION_START, step, out, &n);
	(void)depths(changes, count, depth, NULL);     /* callers reject cycles */
	uint32_t *order = by_depth(depth, count);
	level_start = n;
	for (size_t k = 0; k < count; k++) {
		const struct app_change *c = &changes[order[k]];
		if (k > 0 && depth[order[k]] != depth[order[k - 1]]) {
			step += n > level_start;
			level_start = n;
		}
		if (changed_kind(c) >= 0)
			out[n++] = (struct action){ (char *)c->id, changed_kind(c), step, is_pod(c) };
	}
	step += n > level_start;
	if (is_on_trial(changes, count))
		step += add_last_stops(changes, count, step, out, &n);
	free(order);
	free(depth);
	*out_step_count = step;
	return n;
}

size_t plan_step_start(const struct action *actions, size_t count, uint32_t step)
{
	size_t from = 0, to = count;
	while (from < to) {
		size_t mid = from + (to - from) / 2;
		if (actions[mid].step < step)
			from = mid + 1;
		else
			to = mid;
	}
	return from;
}

void plan_write_step(struct jw *w, const char *key, const struct action *actions, size_t count, uint32_t step)
{
	jw_obj(w, key);
	jw_arr(w, "actions");
	for (size_t i = plan_step_start(actions, count, step); i < count && actions[i].step == step; i++) {
		jw_obj(w, NULL);
		jw_str(w, "action", action_name(&actions[i]));
		jw_str(w, actions[i].pod ? "pod" : "app", actions[i].app);
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}
