/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the check results of status updates to the model and sends events. Executors run the
 * checks, as configured by task_checks.c. Only verdicts (healthy, ready) are stored; the details
 * arrive again with the next update.
 */
#include "roles/master/marathon/health.h"

#include "net/limits.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/model.h"
#include "roles/mesos/second_check.h"

/* Returns true if the verdict changed. */
static bool take_result(struct instance *i, size_t k, const mesos_v1_CheckResult *seen)
{
	mesos_v1_CheckResult before = i->checks[k];
	bool flipped = before.healthy != seen->healthy, failed_again = seen->last_failure_us > before.last_failure_us;
	instance_set_check(i, k, seen);
	if (flipped)
		event_health(i, seen->healthy);
	if (failed_again && seen->has_healthy)
		event_health_failed(i, k);
	return flipped || before.has_healthy != seen->has_healthy;
}

static bool take_verdict(struct instance *i, size_t k, bool healthy)
{
	mesos_v1_CheckResult r = i->checks[k];
	int64_t now = loop_unix_us(i->app->ma->loop);
	r.has_healthy = r.has_consecutive_failures = true;
	r.healthy = healthy;
	r.consecutive_failures = healthy ? 0 : r.consecutive_failures + 1;
	r.cause = NULL;
	if (healthy) {
		r.has_first_success_us = r.has_last_success_us = true;
		r.first_success_us = r.first_success_us ? r.first_success_us : now;
		r.last_success_us = now;
	} else {
		r.has_last_failure_us = true;
		r.last_failure_us = now;
	}
	return take_result(i, k, &r);
}

static bool take_health(struct instance *i, const struct member *m, const mesos_v1_TaskStatus *s)
{
	enum health before = health_of(i);
	bool changed = false;
	size_t first = m ? m->first_check : 0, count = m ? m->check_count : i->check_count;
	for (size_t k = 0; k < count && k < s->dcos_check_results_count; k++)
		changed |= take_result(i, first + k, &s->dcos_check_results[k]);
	/* An app's own executor reports only one verdict, which stands for all checks. */
	bool own = i->app->spec && i->app->spec->executor && s->dcos_check_results_count == 0;
	for (size_t k = 0; own && s->has_healthy && k < count; k++)
		changed |= take_verdict(i, first + k, s->healthy);
	if (health_of(i) != before)
		event_instance_health(i);
	return changed;
}

static bool passes(const struct spec *s, int64_t status)
{
	if (s->readiness_code_count == 0)      /* an empty list means the default */
		return status == 200;
	for (size_t k = 0; k < s->readiness_code_count; k++)
		if (s->readiness_codes[k] == status)
			return true;
	return false;
}

/* Returns true if the instance became ready. */
static bool take_readiness(struct instance *i, const mesos_v1_CheckStatusInfo *c)
{
	const struct spec *old = i->app->fallback.spec, *s = old && instance_current(i, old) ? old : i->app->spec;
	if (!c->http || !c->http->has_status_code)
		return false;     /* no result yet */
	i->readiness_status = c->http->status_code;
	if (!i->awaits_readiness || !s || !instance_current(i, s) || !passes(s, i->readiness_status))
		return false;
	i->awaits_readiness = false;
	return true;
}

static void take_check(struct instance *i, const mesos_v1_CheckStatusInfo *c)
{
	if (c->command && c->command->has_exit_code)
		i->check_value = c->command->exit_code;
	else if (c->http && c->http->has_status_code)
		i->check_value = c->http->status_code;
	else if (c->tcp && c->tcp->has_succeeded)
		i->check_value = c->tcp->succeeded;
	else
		return;     /* no result yet */
	i->check_type = c->command ? mesos_v1_CheckInfo_Type_COMMAND :
			c->http	   ? mesos_v1_CheckInfo_Type_HTTP :
				     mesos_v1_CheckInfo_Type_TCP;
}

bool health_take(struct instance *i, const struct member *m, const mesos_v1_TaskStatus *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_CheckStatusInfo second;
	bool changed = false;
	if (!s->has_reason || s->reason != mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION) {
		free(i->message);
		i->message = s->message ? xstrndup(s->message, strnlen(s->message, LIMIT_CHECK_CAUSE_BYTES)) : NULL;
	}
	/* A container that has done its work is not checked any more; its pod must not wait for that. */
	if (m && m->check_count > 0 && s->state == mesos_v1_TaskState_TASK_FINISHED)
		return take_verdict(i, m->first_check, true);
	if (s->state != mesos_v1_TaskState_TASK_RUNNING)
		return false;
	changed |= take_health(i, m, s);
	if (s->check_status && i->check_reads_readiness)
		changed |= take_readiness(i, s->check_status);
	else if (s->check_status)
		take_check(i, s->check_status);
	if (second_check_get(&a, s->labels, &mesos_v1_CheckStatusInfo_json, &second))
		take_check(i, &second);
	return changed;
}
