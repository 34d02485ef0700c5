/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/sides.h"

#include "roles/master/marathon/model.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/standing.h"

#define NEW_LEADER_US (30 * SEC)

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

/* No site needs a standby. */
static bool may_serve(const struct app *app)
{
	const struct spec *s = app->spec;
	return s && !s->run_once &&
	       !(s->mounts.count > 0 &&
		 volume_index_is_standby(app->ma->master->volumes, s->mounts.rows[0].name));
}

unsigned marathon_sides_score(struct marathon *ma, const struct map *unreached)
{
	AUTO_FREE struct standing_app *apps = xcalloc(map_count(&ma->apps) + 1, sizeof(*apps));
	size_t n = 0;
	map_each(&ma->apps, row) {
		const struct app *app = row->value;
		if (!may_serve(app))
			continue;
		apps[n] = sides_of(app, "", false);
		for (size_t k = 0; k < app->instance_count; k++) {
			const struct instance *i = app->instances[k];
			apps[n].here |= instance_ready(i) && i->agent_ip &&
					!map_find_c(unreached, i->agent_ip);
		}
		n++;
	}
	return standing_score(apps, n);
}

bool marathon_sides_has_lone_neighbour(struct marathon *ma, const char *app_id,
				       const char *agent_id)
{
	const struct str group =
		str_head(str_of(app_id), (size_t)str_rfind(str_of(app_id), '/') + 1);
	map_each(&ma->apps, row) {
		const struct app *app = row->value;
		bool is_here = false, is_elsewhere = false;
		if (!may_serve(app) || cstr_eq(app->id, app_id) ||
		    !str_starts(str_of(app->id), group))
			continue;
		for (size_t k = 0; k < app->instance_count; k++)
			if (instance_ready(app->instances[k]))
				*(cstr_eq(app->instances[k]->agent_id, agent_id) ? &is_here
										 : &is_elsewhere) =
					true;
		if (is_here && !is_elsewhere)
			return true;
	}
	return false;
}

/* A new leader sees all instances become ready, so at first only their launch counts. */
static int64_t ready_since_us(const struct instance *i)
{
	const int64_t warm_us = i->app->ma->master->elected_unix_us + NEW_LEADER_US;
	return i->visible_us > warm_us ? i->visible_us : i->staged_us;
}

bool marathon_sides_site_is_newer(struct marathon *ma, int64_t age_us)
{
	const int64_t since_us = loop_unix_us(ma->loop) - age_us;
	map_each(&ma->apps, row) {
		const struct app *app = row->value;
		int64_t oldest_us = INT64_MAX;
		for (size_t k = 0; app->spec && app->spec->edge_labels && k < app->instance_count;
		     k++)
			if (instance_ready(app->instances[k]))
				oldest_us = MIN(oldest_us, ready_since_us(app->instances[k]));
		if (oldest_us != INT64_MAX && oldest_us > since_us)
			return true;
	}
	return false;
}
