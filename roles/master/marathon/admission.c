/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/admission.h"

#include "roles/master/marathon/outcomes.h"
#include "roles/master/marathon/rollback.h"
#include "roles/master/mesos/withhold.h"
#include "roles/mesos/deployment_outcome.h"

bool admission_applies(const struct app *app)
{
	return app_replaced_version(app) && !outcomes_undone_by(app->ma, app->deployment->id);
}

void admission_require(struct app *app, bool is_required)
{
	if (app->needs_admission != is_required)
		app_touch(app);
	app->needs_admission = is_required;
}

/* A withheld instance keeps waiting, or it would replace the old one just before a rollback. */
bool admission_is_due(const struct instance *i)
{
	const struct app *app = i->app;
	return (app->needs_admission || i->is_withheld) && i->admission != ADMISSION_GRANTED &&
	       i->visible_us == 0 && admission_applies(app) && instance_current(i, app->spec);
}

void admission_grant(struct instance *i)
{
	i->admission = ADMISSION_GRANTED;
	app_touch(i->app);
}

void admission_refuse(struct instance *i, const char *why)
{
	assert(admission_is_due(i));
	i->admission = ADMISSION_REFUSED;
	if (i->app->spec->rolls_back)
		rollback_fail(i->app, i->task_id, why);
}

/* An instance of a version that was given up stays without clients until its end. */
static bool is_unwanted(const struct instance *i)
{
	const struct spec *s = i->app->spec;
	return admission_is_due(i) || (i->is_withheld && !(s && instance_current(i, s)));
}

void admission_route(struct app *app)
{
	bool is_served = false;
	for (size_t k = 0; k < app->instance_count && !is_served; k++) {
		const struct instance *i = app->instances[k];
		is_served = instance_ready(i) && !i->killing && !is_unwanted(i);
	}
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		const bool withholds = is_served && is_unwanted(i);
		if (withholds || i->is_withheld) /* Mesos may not have known the task before */
			mesos_task_withhold(app->ma->master->mesos, app->ma->client.id, i->task_id,
					    withholds);
		i->is_withheld = withholds;
	}
}

void admission_hold_deployment(struct marathon *ma, struct deployment *d, bool is_held)
{
	d->is_held = is_held;
	step_soon(ma);
}

bool admission_delays_end(struct marathon *ma, struct deployment *d)
{
	const bool delays = d->is_held && !d->for_good && d->step + 1 == d->step_count;
	if (delays && d->complete_us == 0)
		d->complete_us = loop_now_us(ma->loop);
	return delays;
}

void admission_refuse_deployment(struct deployment *d, const struct app *broken, const char *why)
{
	const struct deployment_cause cause = { .code = BLAME_SITE,
						.app = broken->id,
						.output = why };
	rollback_fail_deployment(broken->ma, d, &cause);
}
