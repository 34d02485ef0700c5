/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/order.h"

#include "roles/master/marathon/definition/ids.h"

#define VISITS_MAX 1000 /* of dependencies, for one app; beyond that it waits for its step */
#define RETURN_US  (2 * MINUTE) /* so that a broken health check keeps no other app down */

static bool has_to_run(const struct app *app)
{
	return app && app->spec && app->spec->run_once &&
	       (app_wanted(app) > 0 || app_has_failed(app));
}

/* That run may belong to another deployment. */
static bool awaits_run(const struct cluster_facts *f, const struct app *app)
{
	const struct spec *s = app->spec;
	for (size_t k = 0; s && s->instances > 0 && k < s->dependency_count; k++)
		if (has_to_run(facts_app(f, s->dependencies[k])))
			return true;
	return false;
}

static bool is_early(const struct app *app)
{
	return app->deployment_step > app->deployment->step;
}

bool order_holds(const struct cluster_facts *f, const struct app *app)
{
	return app->deployment && !app->released && (is_early(app) || awaits_run(f, app));
}

bool order_has_conditions(const struct app *app)
{
	return app->spec && (app->spec->start_suffices || !is_early(app));
}

static bool has_started(const struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_running(app->instances[k]) &&
		    instance_current(app->instances[k], app->spec))
			return true;
	return false;
}

static bool inherits_dependencies(const struct cluster_facts *f, const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (const char *at = path_parent(&a, app->id); !cstr_eq(at, "/");
	     at = path_parent(&a, at)) {
		const struct group *g = map_find_c(f->groups, at);
		if (g && g->dependency_count > 0)
			return true;
	}
	return false;
}

/* Apps outside the deployment pass on their own dependencies. Those on groups are left to the plan. */
static bool conditions_met(const struct cluster_facts *f, const struct app *app,
			   const struct deployment *d, int *visits)
{
	const struct spec *s = app->spec;
	for (size_t k = 0; k < s->dependency_count; k++) {
		const struct app *other = facts_app(f, s->dependencies[k]);
		if (!other || !other->spec || ++*visits > VISITS_MAX)
			return false;
		if (other->deployment == d && s->start_suffices && s->start_suffices[k] &&
		    has_started(other))
			continue;
		if (has_to_run(other) ||
		    !(other->deployment == d ? other->done : conditions_met(f, other, d, visits)))
			return false;
	}
	return !inherits_dependencies(f, app);
}

bool order_releases(const struct cluster_facts *f, const struct deployment *d,
		    const struct app *app)
{
	int visits = 0;
	if (app->deployment != d || app->waits != WAIT_TURN || !order_has_conditions(app))
		return false;
	return !order_holds(f, app) || conditions_met(f, app, d, &visits);
}

static bool serves(const struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_ready(app->instances[k]) && app->instances[k]->visible)
			return true;
	return false;
}

static bool lacks_service(const struct cluster_facts *f, const struct app *app, int *visits)
{
	for (size_t k = 0; k < app->spec->dependency_count && ++*visits <= VISITS_MAX; k++) {
		const struct app *other = facts_app(f, app->spec->dependencies[k]);
		if (!other || !other->spec)
			continue;
		if (other->spec->run_once
			    ? lacks_service(f, other, visits)
			    : (app_wanted(other) > 0 || app_has_failed(other)) && !serves(other))
			return true;
	}
	return false;
}

bool order_awaits_service(const struct cluster_facts *f, const struct app *app)
{
	for (size_t k = 0; app->deployment && k < app->spec->dependency_count; k++) {
		const struct app *other = facts_app(f, app->spec->dependencies[k]);
		if (other && other->deployment == app->deployment && !other->done)
			return true;
	}
	return false;
}

bool order_lacks_service(const struct cluster_facts *f, const struct app *app)
{
	int visits = 0;
	return lacks_service(f, app, &visits);
}

static bool awaits_return(const struct cluster_facts *f, const struct spec *s, int *visits)
{
	for (size_t k = 0; s->start_suffices && k < s->dependency_count; k++) {
		const struct app *other = facts_app(f, s->dependencies[k]);
		if (!other || !other->spec || ++*visits > VISITS_MAX)
			continue;
		const bool is_due = other->volume_stop_us != 0 && app_wanted(other) > 0 &&
				    f->unix_us < other->volume_stop_us + RETURN_US;
		if (is_due && !(s->start_suffices[k] ? has_started(other) : serves(other)))
			return true;
		if (other->spec->run_once && awaits_return(f, other->spec, visits))
			return true;
	}
	return false;
}

bool order_awaits_return(const struct cluster_facts *f, const struct app *app)
{
	int visits = 0;
	return app->spec && !app->deployment && app->volume_stop_us != 0 &&
	       awaits_return(f, app->spec, &visits);
}
