/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/sides.h"

#include "roles/master/marathon/model.h"
#include "roles/mesos/standing.h"

/* An instance that was replaced still serves its own node, unless its data was given away. */
static struct standing_app sides_of(const struct app *app, const char *agent_id, bool agent_runs_it)
{
	struct standing_app out = {
		.id = app->id,
		.is_site = app->spec->edge_labels,
		.has_data = app->spec->volume_count > 0 || app->spec->mounts.count > 0,
	};
	bool is_recorded = false;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		const bool on_agent = cstr_eq(i->agent_id, agent_id);
		is_recorded |= on_agent;
		out.there |= !on_agent && instance_ready(i);
	}
	out.here = agent_runs_it && (is_recorded || !out.has_data);
	return out;
}

bool marathon_sides_favour_others(struct marathon *ma, const char *agent_id, char *const *app_ids,
				  size_t count)
{
	AUTO_FREE struct standing_app *apps = xcalloc(map_count(&ma->apps) + 1, sizeof(*apps));
	struct map on_agent = { .borrows = true };
	size_t n = 0;
	for (size_t i = 0; i < count; i++)
		(void)map_put_c(&on_agent, app_ids[i], app_ids[i]);
	map_each(&ma->apps, row) {
		const struct app *app = row->value;
		if (app->spec && !app->spec->run_once)
			apps[n++] = sides_of(app, agent_id, map_find_c(&on_agent, app->id) != NULL);
	}
	map_fini(&on_agent);
	return standing_should_yield(apps, n);
}
