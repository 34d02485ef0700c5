/* SPDX-License-Identifier: Apache-2.0 */
/* Metronome's calls to the master: KILL, REVIVE and SUPPRESS. */
#include "net/base/log.h"
#include "roles/master/metronome/metronome_int.h"

#define ASK_EVERY_US (100 * MSEC)            /* rate limit: each REVIVE brings offers from all agents */

int job_call(struct metronome *me, mesos_v1_scheduler_Call *call)
{
	mesos_v1_FrameworkID id = { .value = me->framework_id };
	struct err e = { 0 };
	call->framework_id = &id;
	int rc = me->sched ? mesos_call(me->master->mesos, me->sched, call, &e) : err_set(&e, E_CLOSED, "not subscribed");
	call->framework_id = NULL;
	if (rc != 0)
		LOG(WARN, "call of metronome refused by the master", "type=%s error=\"%s\"", mesos_v1_scheduler_Call_Type_name(call->type), e.text);
	return rc;
}

void job_call_kill(struct metronome *me, const char *task_id, const char *agent_id)
{
	mesos_v1_TaskID id = { .value = (char *)task_id };
	mesos_v1_AgentID agent = { .value = (char *)agent_id };
	mesos_v1_scheduler_Call_Kill k = { .task_id = &id, .agent_id = agent_id && *agent_id ? &agent : NULL };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_KILL, .kill = &k };
	if (me->registered)
		(void)job_call(me, &call);     /* logged; the run retries while its task is alive */
}

static void on_ask_again(struct loop_timer *t) { job_call_want_offers(container_of(t, struct metronome, ask_again)); }

static void tell_what_is_wanted(struct loop_defer *d)
{
	struct metronome *me = container_of(d, struct metronome, want);
	bool want = !list_empty(&me->queue);
	int64_t too_early_us = me->asked_us + ASK_EVERY_US - loop_now_us(me->loop);
	mesos_v1_scheduler_Call_Revive revive = { .roles_count = 0 };
	mesos_v1_scheduler_Call_Suppress suppress = { .roles_count = 0 };
	mesos_v1_scheduler_Call call = { .has_type = true };
	if (!me->registered || (want ? !me->asks && !me->suppressed : me->suppressed))
		return;
	if (want && me->asked_us > 0 && too_early_us > 0) {
		loop_timer_start(me->loop, &me->ask_again, too_early_us, on_ask_again);
		return;
	}
	call.type = want ? mesos_v1_scheduler_Call_Type_REVIVE : mesos_v1_scheduler_Call_Type_SUPPRESS;
	if (want)
		call.revive = &revive;
	else
		call.suppress = &suppress;
	if (job_call(me, &call) != 0)
		return;
	me->suppressed = !want;
	me->asks = false;
	if (want)
		me->asked_us = loop_now_us(me->loop);
}

void metronome_ask_again(struct metronome *me)
{
	me->asks = true;
	job_call_want_offers(me);
}

void job_call_want_offers(struct metronome *me) { loop_defer(me->loop, &me->want, tell_what_is_wanted); }
