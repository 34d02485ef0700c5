/* SPDX-License-Identifier: Apache-2.0 */
/*
 * POST /v2/rebalance?id= moves instances that now have a better agent, for example after a node
 * returns. Under the safeguard `rebalancing`, the leader does that for crowded sites by itself.
 * An instance that should move is treated as an old version
 * (reconcile.c): its replacement is placed as usual, upgradeStrategy limits how many move at once,
 * and it is killed once DNS names and virtual IPs point to the new one.
 */
#include "roles/master/marathon/api/rebalance.h"

#include "net/base/log.h"
#include "roles/master/marathon/apart.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/spread.h"
#include "roles/master/mesos/maintenance.h"

#define MOVED "moved"                    /* an instance's `config` that matches no version */
#define SURVIVING_AGENTS 3
#define CROWDED_MAX 20                   /* sites that one search tests against all agents */
#define STEADY_US (20 * SEC)             /* the better agent has been there for so long; less than the problem's patience */
#define AGAIN_US (5 * MINUTE)            /* a site that comes back to its agent must not restart all the time */

struct agents {
	struct arena *arena;
	struct marathon *ma;
	struct spot *spots;
	struct room { const mesos_v1_AgentInfo *info; struct resources left; } *rooms;      /* free resources */
	size_t count, cap;
	size_t known;                    /* also those that take no tasks now */
	struct map numbers;              /* agent id -> index + 1 */
};

static bool add_agent(void *arg, const mesos_v1_AgentInfo *info, const struct resources *total, const struct resources *left)
{
	struct agents *all = arg;
	struct agent_standing agent;
	all->known++;
	if (!mesos_standing(all->ma->master->mesos, info->id->value, &agent) || agent.deactivated || agent.in_window ||
	    avoid_agent(all->ma->master, &agent))
		return true;
	if (all->count == all->cap) {
		all->cap = MAX(2 * all->cap, (size_t)64);
		all->spots = xrealloc(all->spots, all->cap * sizeof(*all->spots));
		all->rooms = xrealloc(all->rooms, all->cap * sizeof(*all->rooms));
	}
	struct room *room = &all->rooms[all->count];
	*room = (struct room){ .info = info };
	resources_copy(&room->left, left);
	all->spots[all->count++] = (struct spot){
		.at = place_of(all->arena, info->hostname, info->attributes, info->attributes_count, info->domain, all->ma->master->config.region),
		.agent_id = info->id->value, .cpus = total->cpus_milli, .mem = total->mem_milli,
		.cpus_used = total->cpus_milli - left->cpus_milli, .mem_used = total->mem_milli - left->mem_milli,
	};
	(void)map_put_c(&all->numbers, info->id->value, (void *)(uintptr_t)all->count);
	return true;
}

static void agents_fini(struct agents *all)
{
	for (size_t i = 0; i < all->count; i++)
		resources_fini(&all->rooms[i].left);
	map_fini(&all->numbers);
	free(all->spots);
	free(all->rooms);
}

/* Accounts for an instance that joins (sign 1) or leaves (-1) the agent. */
static void hold(struct agents *all, size_t at, const struct spec *s, int sign)
{
	all->spots[at].cpus_used += sign * s->cpus_milli;
	all->spots[at].mem_used += sign * s->mem_milli;
	all->rooms[at].left.cpus_milli -= sign * s->cpus_milli;
	all->rooms[at].left.mem_milli -= sign * s->mem_milli;
	all->rooms[at].left.disk_milli -= sign * s->disk_milli;
}

/* Returns a better agent that has room, or -1. */
static ssize_t better(struct agents *all, struct spread *sp, const struct spec *s, struct tally *others, size_t now)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	uint32_t *order;
	ssize_t best = spread_next(sp);
	if (best < 0 || !spread_better(sp, (size_t)best, now))
		return -1;               /* the common case */
	size_t count = spread_order(&a, sp, &order);
	for (size_t i = 0; i < count && spread_better(sp, order[i], now); i++)
		if (match_agent(s, others, all->spots[order[i]].at, all->rooms[order[i]].info, &all->rooms[order[i]].left) == 0)
			return order[i];
	return -1;
}

static void move(struct instance *i, const char *to, struct jw *w)
{
	jw_obj(w, NULL);
	jw_str(w, "appId", i->app->id);
	jw_str(w, "taskId", i->task_id);
	jw_str(w, "host", i->host);
	jw_str(w, "better", to);
	jw_end(w);
	i->config = arena_strdup(&i->arena, MOVED);
	records_put_instance(i->app->ma, i);
	app_touch(i->app);
}

/* Returns how many instances have a better agent. Without `w` they stay where they are. */
static size_t look_at_app(struct agents *all, const struct spots *spots, struct app *app, struct jw *w)
{
	size_t moves = 0;
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct spec *s = app->spec;
	struct placed placed = { app->instances, app->instance_count };
	struct spread *sp = spread_new(&a, spots, s, placed);
	struct tally *others = tally_new(s, placed);
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		uintptr_t known = (uintptr_t)map_find_c(&all->numbers, i->agent_id);
		if (!known || !instance_current(i, s) || !instance_ready(i))
			continue;
		tally_count(others, i, -1);
		spread_leave(sp, known - 1);
		hold(all, known - 1, s, -1);
		ssize_t to = better(all, sp, s, others, known - 1);
		size_t stands = to >= 0 ? (size_t)to : known - 1;
		spread_take(sp, stands);
		hold(all, stands, s, 1);
		moves += to >= 0;
		if (to >= 0 && w)
			move(i, all->spots[to].at.hostname, w);
		tally_count(others, i, 1);      /* a moved one no longer counts */
	}
	tally_free(others);
	return moves;
}

static bool may_move(const struct app *app)
{
	return !app->deployment && !app->changing && !departure_is_bound(app->spec) && !drain_awaits(app->spec) && app->instance_count > 0;
}

static bool is_crowded_site(const struct app *app)
{
	if (!app->spec || !app->spec->edge_labels || app->instance_count < 2 || !may_move(app))
		return false;
	for (size_t k = 0; k < app->instance_count; k++)
		if (!instance_ready(app->instances[k]) || !cstr_eq(app->instances[k]->agent_id, app->instances[0]->agent_id))
			return false;
	return true;
}

void rebalance_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct agents all = { .arena = &a, .ma = m->marathon };
	struct app *crowded[CROWDED_MAX];
	size_t count = 0;
	map_each(&m->marathon->apps, entry)
		if (count < CROWDED_MAX && is_crowded_site(entry->value))
			crowded[count++] = entry->value;
	if (count == 0)
		return;
	mesos_each_agent(m->mesos, add_agent, &all);
	struct spots *spots = spots_new(&a, all.spots, all.count);
	for (size_t i = 0; i < count; i++)
		if ((all.known >= SURVIVING_AGENTS || apart_is_rebalanced(crowded[i])) && look_at_app(&all, spots, crowded[i], NULL) > 0)
			(void)problems_add(l, PROBLEM_SITE_ONE_NODE, crowded[i]->id,
					   "all %zu instances run on %s, so the loss of that [node|server] would interrupt the site",
					   crowded[i]->instance_count, crowded[i]->instances[0]->host);
	spots_fini(spots);
	agents_fini(&all);
}

static void spread_site(struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf moves = BUF_INIT;
	struct agents all = { .arena = &a, .ma = app->ma };
	struct jw w = jw_start(&moves);
	mesos_each_agent(app->ma->master->mesos, add_agent, &all);
	struct spots *spots = spots_new(&a, all.spots, all.count);
	jw_arr(&w, NULL);
	const size_t count = look_at_app(&all, spots, app, &w);
	LOG(INFO, "a site is spread over the servers", "app=%s moves=%zu", app->id, count);
	spots_fini(spots);
	agents_fini(&all);
}

/* Only an app that starts a replacement first can move without a failed request. */
static bool is_due(const struct rebalancer *r, struct problem_list *l, const struct app *app)
{
	const struct problem *p = is_crowded_site(app) ? problems_find(l, PROBLEM_SITE_ONE_NODE, app->id) : NULL;
	return p && l->unix_us - p->since_us >= STEADY_US && !map_find_c(&r->moves, app->id) &&
	       reconcile_health_floor(app->spec) > 0 && apart_is_rebalanced(app);
}

/* Marathon has declined the offers that apart_awaits_other_agent has kept a site from using. */
static void end_wait_for_agents(struct marathon *ma)
{
	const int64_t late_us = loop_unix_us(ma->loop) - ma->master->elected_unix_us - APART_BOOT_US;
	if (late_us < 0 || late_us > STEADY_US)
		return;
	list_each(&ma->queue, it) {
		struct app *app = list_entry(it, struct app, queued);
		if (!apart_is_stateless_site(app->spec) || app->deployment)
			continue;
		roles_ask(app);
		app_touch(app);
	}
}

void rebalancer_step(struct rebalancer *r, struct master *m, struct problem_list *l)
{
	const int64_t now_us = loop_now_us(m->node.loop);
	if (!m->marathon)
		return;
	end_wait_for_agents(m->marathon);
	map_each(&r->moves, entry)
		if (now_us - *(const int64_t *)entry->value >= AGAIN_US)
			free(map_remove_c(&r->moves, entry->key));
	map_each(&m->marathon->apps, entry) {
		struct app *app = entry->value;
		if (!is_due(r, l, app))
			continue;
		int64_t *moved_us = xmalloc(sizeof(*moved_us));
		*moved_us = now_us;
		(void)map_put_c(&r->moves, app->id, moved_us);
		spread_site(app);
	}
}

void rebalancer_fini(struct rebalancer *r)
{
	map_each(&r->moves, entry)
		free(entry->value);
	map_fini(&r->moves);
	*r = (struct rebalancer){ 0 };
}

static void rebalance(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	AUTO_BUF struct buf out = BUF_INIT;
	struct str id = http_query(r, "id");
	if (!ma)
		return;
	const char *within = id.p && id.len > 0 ? api_app_id(r, id) : "/";
	if (!may_update(r, within))
		return;
	struct agents all = { .arena = &r->arena, .ma = ma };
	size_t count, locked = 0;
	struct app **apps = apps_within(ma, &r->arena, within, &count);
	mesos_each_agent(ma->master->mesos, add_agent, &all);
	struct spots *spots = spots_new(&r->arena, all.spots, all.count);
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "moved");
	for (size_t i = 0; i < count; i++) {
		locked += apps[i]->deployment || apps[i]->changing;
		if (may_move(apps[i]))
			(void)look_at_app(&all, spots, apps[i], &w);
	}
	jw_end(&w);
	jw_int(&w, "apps", (int64_t)count);
	jw_int(&w, "locked", (int64_t)locked);       /* being deployed; retry later */
	jw_end(&w);
	spots_fini(spots);
	agents_fini(&all);
	if (count == 0 && strcmp(within, "/") != 0)
		api_app_missing(r, within);
	else
		http_reply_json(r, 200, &out);
}

const struct route marathon_rebalance_routes[] = {
	{ POST, "/v2/rebalance", rebalance, "marathon:some",   0, "Move instances to better agents. ?id=" },
	{ GET,  "/v2/drain",     api_drain, "marathon:read",   0, "What a drain does to the apps of an agent. ?agent=" },
	{ POST, "/v2/drain",     api_drain, "marathon:update", 0, "Let a drain stop instances that cannot be replaced. ?agent=" },
	ROUTE_END,
};
