/* SPDX-License-Identifier: Apache-2.0 */
/* Queries on an instance's health. */
#include "roles/master/marathon/health.h"

#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/model.h"
#include "roles/mesos/causes.h"
#include "roles/mesos/reach_checks.h"

enum health health_of(const struct instance *i)
{
	enum health h = i->check_count > 0 ? HEALTH_GOOD : HEALTH_UNKNOWN;
	for (size_t k = 0; k < i->check_count; k++) {
		if (i->checks[k].has_healthy && !i->checks[k].healthy)
			return HEALTH_BAD;
		if (!i->checks[k].has_healthy)
			h = HEALTH_UNKNOWN;
	}
	return h;
}

bool health_check_failed(const struct instance *i, size_t check)
{
	const mesos_v1_CheckResult *c = &i->checks[check];
	bool early = i->app->spec && check < 64 && i->app->spec->early_checks >> check & 1 && c->last_failure_us != 0;
	return !c->healthy && (c->has_healthy || early);
}

void health_explain(struct causes *out, const struct instance *i)
{
	AUTO_BUF struct buf output = BUF_INIT;
	for (size_t k = 0; k < i->check_count; k++) {
		const mesos_v1_CheckResult *c = &i->checks[k];
		const char *next = k + 1 < i->check_count && !c[1].healthy ? c[1].cause : NULL;
		if (c->healthy || (!c->cause && next && strstr(next, REACH_ONLY_PORT)))      /* both await that port */
			continue;
		if (c->cause)
			check_cause_say(&output, c->cause, i->app->spec);
		else if (!c->has_healthy && i->awaited_port != 0)
			buf_printf(&output, "no check has succeeded yet; the instance before listened on port %u", i->awaited_port);
		else
			buf_puts(&output, c->has_healthy ? "the last check failed" : "no check has succeeded yet");
		/* compose/translate/life.c gives a service with a domain a second check */
		causes_add(out, i->check_count == 1 ? DUE_ONLY_CHECK : k == 1 ? DUE_SECOND_CHECK : DUE_OTHER_CHECK,
			   .task = i->task_id, .number = (double)k + 1, .output = buf_cstr(&output));
		return;
	}
}

bool health_killed(const struct instance *i, const mesos_v1_TaskStatus *s)
{
	return !i->killing && s->has_healthy && !s->healthy &&
	       (s->state == mesos_v1_TaskState_TASK_KILLED || s->state == mesos_v1_TaskState_TASK_FAILED);
}

bool health_ever_good(const struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		if (i->checks[k].first_success_us == 0)
			return false;
	return true;
}
