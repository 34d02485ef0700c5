/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the version that a service runs is at fault, so that no plain rollback returns to it. */
#include "roles/master/marathon/failing.h"
#include "roles/master/verdicts/verdicts_int.h"

#define LOOP_CRASHES 3 /* in a row, the last of them within LOOP_US */
#define LOOP_US      (2 * MINUTE)

/* The age of its oldest ready instance, or -1. */
static int64_t served_us(const struct app *app)
{
	int64_t longest_us = -1;
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_ready(app->instances[k]))
			longest_us = MAX(longest_us, loop_unix_us(app->ma->loop) -
							     app->instances[k]->started_us);
	return longest_us;
}

static bool lacks_dependency(const struct app *app)
{
	for (size_t k = 0; k < app->spec->dependency_count; k++) {
		const struct app *other = app_find(app->ma, app->spec->dependencies[k]);
		if (!other || !other->spec || other->spec->run_once)
			continue;
		const bool has_finished = app_ended(other) > 0 && !app_has_failed(other);
		if (!has_finished && (served_us(other) < 0 || app_fails(other)))
			return true;
	}
	return false;
}

static bool has_crashed(const struct app *app)
{
	const bool loops = app->failure.times >= LOOP_CRASHES &&
			   loop_unix_us(app->ma->loop) - app->failure.unix_us < LOOP_US &&
			   (app_fails(app) || app_relapses(app));
	const bool is_dead = app_has_failed(app) && app_wanted(app) == 0;
	return (loops || is_dead) && !failure_is_full_disk(&app->failure);
}

enum service_conduct conduct_of(struct watched_service *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app *app = watched_app(s);
	if (!app || app->spec->run_once)
		return CONDUCT_UNKNOWN;
	const struct verdict_facts f = watched_service_facts(s, &a);
	const struct service_verdict v = verdict_of(&f);
	const bool answers_badly = v.evidence == EVIDENCE_PROBE || v.evidence == EVIDENCE_DOUBTFUL;
	if (lacks_dependency(app)) {
		s->excused_us = app->failure.unix_us;
		return CONDUCT_UNKNOWN;
	}
	if ((has_crashed(app) && app->failure.unix_us != s->excused_us) ||
	    (answers_badly && !s->has_passed))
		return CONDUCT_FAULTY;
	const bool is_suspect =
		loop_unix_us(app->ma->loop) - app->failure.unix_us < FAILURES_APART_US;
	const bool is_steady = served_us(app) >= (is_suspect ? LOOP_US : 0);
	return is_steady && v.state != SERVICE_FAILING && !v.is_pending ? CONDUCT_SOUND
									: CONDUCT_UNKNOWN;
}
