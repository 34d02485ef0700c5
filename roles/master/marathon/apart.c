/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/apart.h"

#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/match.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/safeguards/defaults.h"

struct apart_search {
	const struct app *app;
	bool found;
};

bool apart_is_stateless_site(const struct spec *s)
{
	return s && s->edge_labels && !departure_is_bound(s) && s->claim_count == 0 &&
	       !s->unreachable_kept;
}

bool apart_is_rebalanced(const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!apart_is_stateless_site(app->spec))
		return false;
	const struct safeguard_choices c = safeguards_read(app->ma->master, &a);
	const char *set = app->spec->managed_by ? app->spec->managed_by : "";
	/* Marathon has never moved a task, so its own apps move only after a command. */
	return safeguards_hold(&c, GUARD_REBALANCING, path_parent(&a, app->id)) &&
	       (cstr_starts(set, "compose:") || safeguards_are_named(&c, GUARD_REBALANCING, true));
}

static bool runs_on(const struct app *app, const char *agent_id)
{
	for (size_t k = 0; k < app->instance_count; k++)
		if (!app->instances[k]->killing && cstr_eq(app->instances[k]->agent_id, agent_id))
			return true;
	return false;
}

static void look_for_empty_agent(void *arg, const struct agent_standing *agent)
{
	struct apart_search *search = arg;
	struct unreachable_agent lost;
	search->found |= !agent->deactivated && !runs_on(search->app, agent->id) &&
			 !mesos_unreachable(search->app->ma->master->mesos, agent->id, &lost);
}

bool apart_awaits_other_agent(const struct app *app, const char *agent_id)
{
	const struct master *m = app->ma->master;
	struct apart_search search = { .app = app };
	if (loop_unix_us(app->ma->loop) - m->elected_unix_us >= APART_BOOT_US || app->deployment ||
	    !apart_is_stateless_site(app->spec) || app->spec->unix_us >= m->elected_unix_us ||
	    app->spec->constraint_count > 0 || !runs_on(app, agent_id))
		return false;
	mesos_each_standing(m->mesos, look_for_empty_agent, &search);
	return search.found;
}

static bool look_for_room(void *arg, const mesos_v1_AgentInfo *info,
			  const struct resources *total UNUSED, const struct resources *left)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct apart_search *search = arg;
	const struct master *m = search->app->ma->master;
	struct agent_standing agent;
	if (!mesos_standing(m->mesos, info->id->value, &agent) || !agent.connected ||
	    agent.deactivated || mesos_agent_is_silent(m->mesos, agent.id) ||
	    runs_on(search->app, agent.id))
		return true;
	const struct place at = place_of(&a, info->hostname, info->attributes,
					 info->attributes_count, info->domain, m->config.region);
	struct tally *none = tally_new(search->app->spec, (struct placed){ 0 });
	search->found = match_agent(search->app->spec, none, at, info, left) == 0;
	tally_free(none);
	return !search->found;
}

/* Without room elsewhere, giving an instance up would only kill it when its server returns. */
bool apart_replaces_at_once(const struct app *app)
{
	struct apart_search search = { .app = app };
	for (size_t k = 0; k < app->instance_count; k++)
		if (app->instances[k]->state != mesos_v1_TaskState_TASK_UNREACHABLE)
			return false;
	if (app->instance_count > 0 && apart_is_rebalanced(app))
		mesos_each_agent(app->ma->master->mesos, look_for_room, &search);
	return search.found;
}
