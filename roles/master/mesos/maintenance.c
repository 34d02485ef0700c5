/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/maintenance.h"

#include "net/base/log.h"
#include "net/limits.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/offers.h"

#define WINDOW_LEAD_US (5 * MINUTE) /* time for instances to move before a window opens */

static struct agent *find(const struct mesos *ms, const char *id)
{
	return ms->model ? agents_find(ms->model, id) : NULL;
}

void mesos_drain_policy(struct mesos *ms, const char *framework_id, enum drain_policy policy)
{
	if (ms->model && framework_id)
		(void)map_put_c(&ms->model->drain_policies, framework_id,
				(void *)(uintptr_t)policy);
}

void mesos_on_drain(struct mesos *ms, void (*fn)(void *arg), void *arg)
{
	ms->drain_changed = fn;
	ms->drain_arg = arg;
}

static struct agent_standing standing_of(const struct mesos *ms, const struct agent *a)
{
	const mesos_v1_Unavailability *window = a->unavailability;
	struct agent_standing s = {
		.id = a->id,
		.host = a->info->hostname,
		.ip = a->ip,
		.public_ip = a->public_ip,
		.connected = a->sm.state == AGENT_ACTIVE,
		.deactivated = a->life.deactivated || a->leaving,
		.draining = a->life.drain == mesos_v1_DrainState_DRAINING,
		.drained = a->life.drain == mesos_v1_DrainState_DRAINED,
		.bounded = a->life.bounded,
		.grace_us = a->life.grace_us,
		.scheduled = window != NULL,
		.reactivated_us = a->reactivated_us,
		.avoided = a->avoided.until_us > loop_now_us(ms->loop),
		.notice_us = a->notice_us,
		.since_us = a->life.drain_us,
	};
	if (!window || s.draining)
		return s;
	int64_t now = loop_unix_us(ms->loop), start = window->start->nanoseconds / 1000;
	int64_t end = window->duration ? start + window->duration->nanoseconds / 1000 : INT64_MAX;
	s.since_us = start - WINDOW_LEAD_US;
	s.in_window = now >= s.since_us && now < end;
	return s;
}

bool mesos_standing(struct mesos *ms, const char *agent_id, struct agent_standing *out)
{
	const struct agent *a = find(ms, agent_id);
	*out = a ? standing_of(ms, a) : (struct agent_standing){ 0 };
	return a != NULL;
}

size_t mesos_agent_count(const struct mesos *ms)
{
	return ms->model ? map_count(&ms->model->agents) : 0;
}

bool mesos_offers_in_batches(const struct mesos *ms)
{
	return mesos_agent_count(ms) > OFFERS_AT_ONCE;
}

void mesos_each_standing(struct mesos *ms, void (*fn)(void *arg, const struct agent_standing *s),
			 void *arg)
{
	if (!ms->model)
		return;
	list_each(&ms->model->agent_list, it) {
		struct agent_standing s = standing_of(ms, list_entry(it, struct agent, link));
		fn(arg, &s);
	}
}

uint32_t mesos_agent_level(const struct mesos *ms, const char *agent_id)
{
	const struct agent *a = find(ms, agent_id);
	return a ? a->feature_level : 0;
}

size_t mesos_agent_tasks(struct mesos *ms, const char *agent_id, enum drain_policy policy)
{
	const struct agent *a = find(ms, agent_id);
	return a ? agents_live_tasks(ms->model, a, policy) : 0;
}

bool mesos_mass_loss(struct mesos *ms)
{
	return ms->model && agents_mass_loss(ms->model);
}

int mesos_set_drained(struct mesos *ms, const char *agent_id, bool drained, struct err *e)
{
	struct agent *a = find(ms, agent_id);
	if (!a || a->going)
		return err_set(e, E_NOTFOUND, "its agent is no longer in the cluster");
	if (drained == (a->wanted.drain != mesos_v1_DrainState_UNKNOWN))
		return 0;
	if (drained)
		return agents_drain(mesos_enter(ms), a, NULL, false, NULL, e);
	agents_resume(mesos_enter(ms), a, NULL);
	return 0;
}

void mesos_set_notice(struct mesos *ms, const char *agent_id, int64_t notice_us)
{
	struct agent *a = find(ms, agent_id);
	if (a)
		a->notice_us = notice_us;
}

void mesos_avoid(struct mesos *ms, const char *agent_id, const char *witness, const char *cause,
		 int64_t for_us)
{
	struct agent *a = find(ms, agent_id);
	if (!a || standing_of(ms, a).avoided)
		return;
	free(a->avoided.witness);
	free(a->avoided.cause);
	a->avoided.witness = xstrdup(witness);
	a->avoided.cause =
		xstrndup(cause, MIN(strcspn(cause, "\n"), (size_t)LIMIT_CHECK_CAUSE_BYTES));
	a->avoided.until_us = loop_now_us(ms->loop) + for_us;
	LOG(WARN, "agent avoided: a task that starts elsewhere fails there",
	    "id=%s ip=%s of=%s cause=\"%s\"", a->id, a->ip, witness, a->avoided.cause);
}

void mesos_avoid_end(struct mesos *ms, const char *agent_id, const char *witness)
{
	struct agent *a = find(ms, agent_id);
	if (a && cstr_eq(a->avoided.witness, witness))
		a->avoided.until_us = 0;
}
