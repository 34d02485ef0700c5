/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the facts for departure.h, and marks instances as it says. step.c then stops them. */
#include "roles/master/marathon/drain.h"

#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/mesos/maintenance.h"

#define LOOK_US      (500 * MSEC)
#define IDLE_LOOK_US (5 * SEC) /* for maintenance windows */

struct drain_round {
	struct arena arena;
	struct map plans; /* agent id -> struct drain_plan */
};

static void add_if_leaving(void *arg, const struct agent_standing *agent)
{
	struct drain_round *round = arg;
	if (!agent->draining && !agent->in_window)
		return;
	struct drain_plan *p = arena_new(&round->arena, struct drain_plan);
	p->agent_id = agent->id;
	(void)map_put_c(&round->plans, agent->id, p);
}

static void evict(struct instance *i)
{
	if (i->eviction != EVICT_NOT)
		return;
	i->eviction = EVICT_STOP;
	app_touch(i->app);
}

static void mark(const struct drain_row *row, enum departure_move move)
{
	struct app *app = row->app;
	for (const struct drain_instance *at = row->here; move != DEPARTURE_STAYS && at;
	     at = at->next) {
		struct instance *i = at->instance;
		if (i->killing)
			continue;
		if (move == DEPARTURE_EVICTED)
			evict(i);
		if (i->leaving)
			continue;
		i->leaving = true;
		free(app->left_agent);
		app->left_agent = xstrdup(i->agent_id);
		app_touch(app);
	}
}

static void evict_runs(struct marathon *ma, const char *agent_id)
{
	instance_each_on(ma, agent_id, i)
		if (drain_awaits(i->app->spec))
			evict(i);
}

static struct drain_facts gather(struct marathon *ma, const struct drain_plan *p)
{
	struct agent_standing agent;
	(void)mesos_standing(ma->master->mesos, p->agent_id, &agent);
	bool busy = p->finishing || p->runs > 0 ||
		    mesos_agent_tasks(ma->master->mesos, p->agent_id, DRAIN_WAITS) > 0;
	for (size_t i = 0; i < p->count; i++)
		busy |= departure_holds_others(&p->rows[i].is);
	return (struct drain_facts){
		.unix_us = loop_unix_us(ma->loop),
		.elected_us = ma->master->elected_unix_us,
		.since_us = agent.since_us,
		.notice_us = agent.notice_us,
		.grace_us = agent.grace_us,
		.bounded = agent.bounded,
		.draining = agent.draining,
		.connected = agent.connected,
		.busy = busy,
	};
}

static void carry_out(struct marathon *ma, const struct drain_plan *p)
{
	const struct drain_facts facts = gather(ma, p);
	if (p->runs > 0 && departure_evicts_runs(&facts))
		evict_runs(ma, p->agent_id);
	for (const struct drain_row *row = p->rows; row && row < p->rows + p->count; row++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		bool host_data = !facts.draining && drain_host_data(&a, row->is.spec);
		mark(row, departure_decide(&facts, &row->is, host_data));
	}
}

static void set_forced(struct instance *i, int64_t since_us)
{
	if (i->forced_us == since_us)
		return;
	i->forced_us = since_us;
	records_put_instance(i->app->ma, i);
}

/* After a drain was cancelled or a window has closed. */
static void unmark_staying(struct marathon *ma, const struct map *plans)
{
	map_each(&ma->instances, entry) {
		struct instance *i = entry->value;
		if ((!i->leaving && i->forced_us == 0) || map_find_c(plans, i->agent_id))
			continue;
		i->leaving = false;
		set_forced(i, 0);
		app_touch(i->app);
	}
}

/* Offers that were declined during a window are of use again. */
static void ask_for_offers(struct marathon *ma)
{
	list_each(&ma->queue, it)
		roles_ask(list_entry(it, struct app, queued));
	step_soon(ma);
}

static void on_look(struct loop_timer *t);

static void look(struct marathon *ma, bool may_have_marks)
{
	struct drain_round round = { .arena = ARENA_INIT };
	mesos_each_standing(ma->master->mesos, add_if_leaving, &round);
	size_t count = map_count(&round.plans);
	if (may_have_marks)
		unmark_staying(ma, &round.plans);
	if (count < ma->leaving_agents)
		ask_for_offers(ma);
	ma->leaving_agents = count;

	if (count > 0)
		drain_plan_all(ma, &round.arena, &round.plans, DRAIN_TOGETHER);
	map_each(&round.plans, entry)
		carry_out(ma, entry->value);
	map_fini(&round.plans);
	arena_fini(&round.arena);
	loop_timer_start_lazy(ma->loop, &ma->drain_look, count > 0 ? LOOK_US : IDLE_LOOK_US,
			      on_look);
}

static void on_look(struct loop_timer *t)
{
	struct marathon *ma = container_of(t, struct marathon, drain_look);
	look(ma, ma->leaving_agents > 0);
}

static void on_drain_changed(void *arg)
{
	struct marathon *ma = arg;
	loop_timer_start(ma->loop, &ma->drain_look, 0, on_look);
}

void drain_force(const struct drain_row *row, bool on)
{
	int64_t since_us = row->is.forced_us ? row->is.forced_us : loop_unix_us(row->app->ma->loop);
	for (const struct drain_instance *at = row->here; at; at = at->next)
		set_forced(at->instance, on ? since_us : 0);
}

void drain_begin(struct marathon *ma)
{
	mesos_on_drain(ma->master->mesos, on_drain_changed, ma);
	look(ma, true); /* before the first step takes replacements for surplus */
}

void drain_end(struct marathon *ma)
{
	mesos_on_drain(ma->master->mesos, NULL, NULL);
	loop_timer_stop(&ma->drain_look);
}
