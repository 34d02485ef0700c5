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

void deployment_lock_app(struct deployment *d, struct app *app, uint32_t step)
{
	app->deployment = d;
	app->deployment_step = step;
	app->original_version = NULL;
	app->released = false;
}

void deployment_note_originals(const struct deployment *d, const struct map *apps)
{
	for (size_t i = 0; i < d->original_count; i++) {
		struct app *app = map_find_c(apps, d->originals[i].id);
		if (app && app->deployment == d)
			app->original_version = d->originals[i].version;
	}
}

const char *app_replaced_version(const struct app *app)
{
	const char *old = app->spec && app->deployment ? app->original_version : NULL;
	return old && strcmp(app->spec->last_config_change_at, old) > 0 ? old : NULL;
}

/* The shell's status for a program that the image lacks. */
bool instance_lacks_checker(const struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		if (i->checks[k].cause &&
		    cstr_starts(i->checks[k].cause, "command exited with status 127"))
			return true;
	return false;
}

void app_note_check(struct app *app, const struct instance *i, int64_t unix_us)
{
	bool any_ready = false;
	if (!app->spec || app->spec->ready_us == 0 || !instance_running(i) || i->killing)
		return;
	if (instance_ready(i))
		app->check_failed_us = 0;
	if (instance_healthy(i) || app->check_failed_us != 0)
		return;
	for (size_t k = 0; k < app->instance_count; k++)
		any_ready |= instance_ready(app->instances[k]);
	/* The instance on trial is no predecessor; and a check that never passed may well be right. */
	bool is_on_trial = instance_current(i, app->spec) && app_replaced_version(app);
	if (!any_ready && !is_on_trial && (instance_has_served(i) || instance_lacks_checker(i)))
		app->check_failed_us = unix_us;
}

const struct instance *app_longest_unready(const struct app *app, int64_t unix_us)
{
	const struct instance *first = NULL;
	for (size_t k = 0;
	     app->spec->ready_us > 0 && !app->spec->run_once && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (instance_current(i, app->spec) && instance_running(i) && !i->killing &&
		    !instance_is_excused(i, app->spec, app->check_failed_us, unix_us) &&
		    !instance_has_served(i) && (!first || i->started_us < first->started_us))
			first = i;
	}
	return first;
}
