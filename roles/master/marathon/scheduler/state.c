/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/state.h"

int64_t app_ended(const struct app *app)
{
	return app->spec && cstr_eq(app->ends.config, app->spec->last_config_change_at)
		       ? app->ends.count
		       : 0;
}

bool app_has_failed(const struct app *app)
{
	return app_ended(app) > 0 && app->ends.failed;
}

int64_t app_wanted(const struct app *app)
{
	const struct spec *s = app->spec;
	if (s->every_node)
		return s->instances > 0 ? app->nodes : 0;
	/* A step that was rolled back must not run on the result of a later one. */
	if (s->run_once && app->ends.config &&
	    strcmp(app->ends.config, s->last_config_change_at) > 0)
		return 0;
	return MAX(s->instances - app_ended(app), (int64_t)0);
}

const char *app_replaced_version(const struct app *app)
{
	const struct deployment *d = app->deployment;
	for (size_t i = 0; app->spec && d && i < d->original_count; i++) {
		const char *old = d->originals[i].version;
		if (old && strcmp(d->originals[i].id, app->id) == 0)
			return strcmp(app->spec->last_config_change_at, old) > 0 ? old : NULL;
	}
	return NULL;
}

const struct instance *app_longest_unready(const struct app *app)
{
	const struct instance *first = NULL;
	for (size_t k = 0; app->deployment && app->spec->ready_us > 0 && !app->spec->run_once &&
			   k < app->instance_count;
	     k++) {
		const struct instance *i = app->instances[k];
		if (instance_current(i, app->spec) && instance_running(i) && !i->killing &&
		    !instance_has_served(i) && (!first || i->started_us < first->started_us))
			first = i;
	}
	return first;
}
