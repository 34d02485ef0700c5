/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/pulls.h"

#include "roles/master/marathon/scheduler/departure.h"

char *pulls_key(const struct app *app, const char *agent_id)
{
	return xasprintf("%s %s %s", agent_id, app->id, app->spec->last_config_change_at);
}

static bool is_somewhere(const struct cluster_facts *f, const struct app *app,
			 enum pull_state state)
{
	if (!f->pulls)
		return false;
	map_each(f->pulls, entry) {
		const struct pull_status *p = entry->value;
		if (p->state == state && cstr_eq(p->app_id, app->id) &&
		    cstr_eq(p->config, app->spec->last_config_change_at))
			return true;
	}
	return false;
}

enum pull_state pulls_state(const struct cluster_facts *f, const struct app *app,
			    const char *agent_id, const char **out_error)
{
	if (!f->pulls || (!app->spec->image && !spec_is_pod(app->spec)))
		return PULL_DONE;
	AUTO_FREE char *key = pulls_key(app, agent_id);
	const struct pull_status *p = map_find_c(f->pulls, key);
	if (!p || p->state != PULL_FAILED)
		return p ? p->state : PULL_UNKNOWN;
	if (!pulls_guard_data(app->spec) && is_somewhere(f, app, PULL_RUNNING))
		return PULL_RUNNING;
	*out_error = p->error;
	return PULL_FAILED;
}

bool pulls_guard_data(const struct spec *s)
{
	return departure_is_bound(s) || s->claim_count > 0;
}

bool pulls_must_succeed(const struct cluster_facts *f, const struct app *app)
{
	const struct spec *s = app->spec;
	if (pulls_guard_data(s))
		return true;
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_current(app->instances[k], s) && instance_running(app->instances[k]))
			return false;
	return s->rolls_back && app_replaced_version(app) && !app->deployment->for_good &&
	       !is_somewhere(f, app, PULL_DONE);
}

const char *pulls_failure(const struct cluster_facts *f, const struct app *app)
{
	const char *error = NULL;
	if (!app->spec || app->waits != WAIT_IMAGE || !pulls_must_succeed(f, app))
		return NULL;
	for (size_t k = 0; k < app->instance_count; k++)
		if (pulls_state(f, app, app->instances[k]->agent_id, &error) == PULL_FAILED)
			break;
	return error;
}
