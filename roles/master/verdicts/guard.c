/* SPDX-License-Identifier: Apache-2.0 */
/* Decides about the instances that wait for admission (marathon/admission.h). */
#include "roles/master/marathon/admission.h"
#include "roles/master/verdicts/verdicts_int.h"

static struct watched_instance *find_predecessor(const struct watched_service *s,
						 const struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!instance_current(i, app->spec) && !i->is_withheld &&
		    map_find_c(&s->instances, i->task_id))
			return map_find_c(&s->instances, i->task_id);
	}
	return NULL;
}

static bool is_acceptable(const struct watched_instance *w)
{
	const struct service_facts f = watched_instance_facts(w);
	const struct service_verdict v = verdict_of(&f);
	return v.state != SERVICE_FAILING && !v.is_pending;
}

/* If the old version fails too, the cause lies elsewhere, and a rollback would mend nothing. */
static void judge_failing(struct instance *i, struct watched_instance *w,
			  const struct site_facts *site)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct watched_instance *old = find_predecessor(w->service, i->app);
	if (w->failed_us == 0)
		w->failed_us = watched_now_us(w->service);
	if (old && (old->probe || old->round_us < w->failed_us))
		watched_instance_ask(old);
	else if (old && !is_acceptable(old))
		admission_grant(i);
	else
		admission_refuse(i,
				 arena_printf(&a, "GET %s answered %s", sites_path(site->site->url),
					      verdict_say_answer(&a, site)));
}

static void judge(struct watched_service *s, struct instance *i)
{
	struct watched_instance *w = map_find_c(&s->instances, i->task_id);
	if (!w || is_acceptable(w)) {
		admission_grant(i);
		return;
	}
	const struct service_facts f = watched_instance_facts(w);
	const struct service_verdict v = verdict_of(&f);
	if (v.state == SERVICE_FAILING)
		judge_failing(i, w, v.site);
}

void guard_step(struct watched_service *s)
{
	struct app *app = watched_app(s);
	s->is_guarded &= s->is_released || (app && app->deployment);
	if (!app)
		return;
	admission_require(app, s->is_guarded);
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		if (admission_is_due(i) && instance_running(i) && !i->killing)
			judge(s, i);
	}
}

const char *guard_say_wait(const struct watched_service *s, struct arena *a)
{
	const struct app *app = watched_app(s);
	for (size_t k = 0; app && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		const struct watched_instance *w = map_find_c(&s->instances, i->task_id);
		if (!w || !admission_is_due(i) || !instance_ready(i))
			continue;
		const struct service_facts f = watched_instance_facts(w);
		return verdict_say(a, &f, verdict_of(&f));
	}
	return NULL;
}
