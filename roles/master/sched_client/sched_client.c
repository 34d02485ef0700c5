/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/sched_client/sched_client.h"

#include "net/base/array.h"
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/master.h"
#include "roles/master/mesos/maintenance.h"

#define RETRY_US     SEC
#define RECONCILE_US (600 * SEC) /* Marathon's --reconciliation_interval */
#define CONFIRM_US   (5 * SEC)
#define PORTION_US   (100 * MSEC)
#define PORTION      10000 /* tasks in one call: about 10 ms */
#define FAILOVER_S   604800.0

#define CALL(TYPE, ...)                                                                            \
	(&(mesos_v1_scheduler_Call){                                                               \
		.has_type = true, .type = mesos_v1_scheduler_Call_Type_##TYPE, __VA_ARGS__ })

/* ---- calls ---- */

int sched_client_call(struct sched_client *c, mesos_v1_scheduler_Call *call)
{
	mesos_v1_FrameworkID id = { .value = c->id };
	struct err e = { 0 };
	call->framework_id = &id;
	int rc = c->sched ? mesos_call(c->master->mesos, c->sched, call, &e)
			  : err_set(&e, E_CLOSED, "not subscribed");
	call->framework_id = NULL;
	if (rc != 0)
		LOG(WARN, "call refused by the master", "framework=%s type=%s error=\"%s\"",
		    c->kind ? c->kind->name : "", mesos_v1_scheduler_Call_Type_name(call->type),
		    e.text);
	return rc;
}

void sched_client_kill(struct sched_client *c, const char *task_id, const char *agent_id)
{
	sched_client_kill_within(c, task_id, agent_id, -1);
}

void sched_client_kill_within(struct sched_client *c, const char *task_id, const char *agent_id,
			      int64_t grace_us)
{
	mesos_v1_DurationInfo grace = { grace_us * 1000 };
	mesos_v1_KillPolicy policy = { .grace_period = &grace };
	mesos_v1_TaskID task = { .value = (char *)task_id };
	mesos_v1_AgentID agent = { .value = (char *)agent_id };
	mesos_v1_scheduler_Call_Kill body = {
		.task_id = &task,
		.agent_id = agent_id && *agent_id ? &agent : NULL,
		.kill_policy = grace_us >= 0 ? &policy : NULL,
	};
	if (c->registered)
		(void)sched_client_call(c, CALL(KILL, .kill = &body));
}

mesos_v1_scheduler_Call_Acknowledge *sched_client_ack_of(struct arena *a,
							 const mesos_v1_TaskStatus *s)
{
	mesos_v1_scheduler_Call_Acknowledge *ack =
		arena_new(a, mesos_v1_scheduler_Call_Acknowledge);
	ack->task_id = arena_new(a, mesos_v1_TaskID);
	ack->task_id->value = arena_strdup(a, s->task_id->value);
	if (!s->agent_id || pb_bytes_view(s->uuid).len == 0)
		return ack; /* the master's own updates need none */
	ack->agent_id = arena_new(a, mesos_v1_AgentID);
	ack->agent_id->value = arena_strdup(a, s->agent_id->value);
	ack->uuid = pb_bytes_put(a, pb_bytes_view(s->uuid));
	return ack;
}

void sched_client_ack(struct sched_client *c, mesos_v1_scheduler_Call_Acknowledge *ack,
		      const struct err *stored)
{
	if (stored && stored->code != 0)
		LOG(WARN, "task update not recorded, not acknowledged", "task=%s error=\"%s\"",
		    ack->task_id->value, stored->text);
	else if (ack->uuid)
		(void)sched_client_call(c, CALL(ACKNOWLEDGE, .acknowledge = ack));
}

/* ---- reconciliation ---- */

struct task_questions {
	struct arena arena;
	mesos_v1_scheduler_Call_Reconcile_Task *rows; /* heap */
	size_t count, cap;
	size_t listed, skipped;
};

void sched_client_ask_about(struct task_questions *q, char *task_id, char *agent_id)
{
	if (q->listed++ < q->skipped || q->count == PORTION)
		return;
	mesos_v1_scheduler_Call_Reconcile_Task row = {
		.task_id = arena_new(&q->arena, mesos_v1_TaskID),
		.agent_id = arena_new(&q->arena, mesos_v1_AgentID),
	};
	row.task_id->value = task_id;
	row.agent_id->value = agent_id;
	ARRAY_GROW(q->rows, q->count, q->cap, 64);
	q->rows[q->count++] = row;
}

/*
 * Asks for the state of the next portion of all tasks, or of the unconfirmed ones. Returns whether
 * there are any. A task that a changing list moves out of its portion comes up in the next round.
 */
static bool reconcile(struct sched_client *c, bool all)
{
	struct task_questions q = { .arena = ARENA_INIT, .skipped = c->asked[all] };
	c->kind->list_tasks(c, all, &q);
	c->asked[all] = q.skipped + q.count < q.listed ? q.skipped + q.count : 0;
	mesos_v1_scheduler_Call_Reconcile body = { .tasks = q.rows,
						   .tasks_count = (pb_size_t)q.count };
	if (q.count > 0)
		(void)sched_client_call(c, CALL(RECONCILE, .reconcile = &body));
	body.tasks_count = 0;
	if (all && c->asked[all] == 0) /* finds tasks unknown to us */
		(void)sched_client_call(c, CALL(RECONCILE, .reconcile = &body));
	free(q.rows);
	arena_fini(&q.arena);
	return q.listed > 0;
}

static bool is_launching(struct sched_client *c)
{
	return c->kind->launching && c->kind->launching(c);
}

/*
 * The master says nothing about a task it does not know until that task's agent is back, and it
 * does not know a pending launch yet. In both cases the round for all tasks waits.
 */
static void client_on_reconcile(struct loop_timer *t)
{
	struct sched_client *c = container_of(t, struct sched_client, reconcile);
	bool waits = !c->registered || reconcile(c, false) || is_launching(c);
	if (!waits)
		(void)reconcile(c, true);
	const bool goes_on = c->registered && c->asked[!waits] > 0;
	const int64_t pause_us = waits ? CONFIRM_US : RECONCILE_US;
	loop_timer_start_lazy(c->master->node.loop, t, goes_on ? PORTION_US : pause_us,
			      client_on_reconcile);
}

/* ---- the session ---- */

mesos_v1_FrameworkInfo *sched_client_info(const struct sched_client *c, struct arena *a,
					  bool region_aware)
{
	static const mesos_v1_FrameworkInfo_Capability_Type all[] = {
		mesos_v1_FrameworkInfo_Capability_Type_TASK_KILLING_STATE,
		mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE,
		mesos_v1_FrameworkInfo_Capability_Type_MULTI_ROLE,
		mesos_v1_FrameworkInfo_Capability_Type_RESERVATION_REFINEMENT,
		mesos_v1_FrameworkInfo_Capability_Type_REGION_AWARE,
		mesos_v1_FrameworkInfo_Capability_Type_GPU_RESOURCES,
	};
	mesos_v1_FrameworkInfo *f = arena_new(a, mesos_v1_FrameworkInfo);
	f->user = arena_strdup(a, "root");
	f->name = arena_strdup(a, c->kind->name);
	f->principal = arena_printf(a, "dcos_%s", c->kind->name);
	f->hostname = arena_strdup(a, c->master->node.hostname);
	f->has_failover_timeout = f->has_checkpoint = f->checkpoint = true;
	f->failover_timeout = FAILOVER_S;
	f->capabilities = arena_array(a, mesos_v1_FrameworkInfo_Capability, ARRAY_LEN(all));
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (region_aware || all[i] != mesos_v1_FrameworkInfo_Capability_Type_REGION_AWARE)
			f->capabilities[f->capabilities_count++] =
				(mesos_v1_FrameworkInfo_Capability){ true, all[i] };
	if (c->id) {
		f->id = arena_new(a, mesos_v1_FrameworkID);
		f->id->value = arena_strdup(a, c->id);
	}
	return f;
}

static void become_registered(struct sched_client *c, bool again)
{
	c->registered = true;
	mesos_drain_policy(c->master->mesos, c->id, c->kind->drain);
	c->kind->registered(c, again);
	c->asked[false] = c->asked[true] = 0;
	if (!is_launching(c))
		(void)reconcile(c, true);
	loop_timer_start(c->master->node.loop, &c->reconcile, c->kind->first_reconcile_us,
			 client_on_reconcile);
}

static void take_id(struct sched_client *c, const char *id)
{
	if (cstr_eq(c->id, id) && !c->id_unstored) {
		become_registered(c, true);
		return;
	}
	free(c->id);
	c->id = xstrdup(id);
	c->id_unstored = true;
	c->kind->store_id(c);
}

static void client_on_event(void *arg, const mesos_v1_scheduler_Event *ev)
{
	struct sched_client *c = arg;
	if (ev->type == mesos_v1_scheduler_Event_Type_ERROR)
		LOG(ERROR, "error from the master", "framework=%s message=\"%s\"", c->kind->name,
		    ev->error ? ev->error->message : "");
	else if (ev->type != mesos_v1_scheduler_Event_Type_SUBSCRIBED)
		c->kind->event(c, ev);
	else if (ev->subscribed && ev->subscribed->framework_id)
		take_id(c, ev->subscribed->framework_id->value);
}

static void client_on_visible(void *arg, const char *task_id)
{
	struct sched_client *c = arg;
	c->kind->visible(c, task_id);
}

static void client_on_retry(struct loop_timer *t)
{
	struct sched_client *c = container_of(t, struct sched_client, retry);
	sched_client_start(c, c->master, c->kind);
}

static void client_on_closed(void *arg, const char *reason)
{
	struct sched_client *c = arg;
	LOG(WARN, "session of a framework closed", "name=%s reason=\"%s\"", c->kind->name,
	    reason ? reason : "");
	c->sched = NULL;
	c->registered = false;
	if (c->kind->closed)
		c->kind->closed(c);
	loop_timer_start(c->master->node.loop, &c->retry, RETRY_US, client_on_retry);
}

void sched_client_start(struct sched_client *c, struct master *m,
			const struct sched_client_kind *kind)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	struct sched_sink sink = {
		.event = client_on_event,
		.closed = client_on_closed,
		.visible = kind->visible ? client_on_visible : NULL,
		.arg = c,
	};
	loop_timer_stop(&c->retry);
	if (c->sched)
		return;
	c->master = m;
	c->kind = kind;
	if (!loop_timer_active(&c->reconcile))
		loop_timer_start_lazy(m->node.loop, &c->reconcile, CONFIRM_US, client_on_reconcile);
	mesos_drain_policy(m->mesos, c->id, kind->drain); /* agents may return first */
	c->sched = mesos_subscribe(m->mesos, kind->info(c, &a), true, sink, &e);
	if (c->sched)
		return;
	LOG(WARN, "framework cannot subscribe, trying again", "name=%s error=\"%s\"", kind->name,
	    e.text);
	loop_timer_start(m->node.loop, &c->retry, RETRY_US, client_on_retry);
}

void sched_client_stop(struct sched_client *c)
{
	if (c->sched)
		mesos_disconnect(MOVE(c->sched));
	loop_timer_stop(&c->retry);
	loop_timer_stop(&c->reconcile);
	c->registered = c->id_unstored = false;
	c->kind = NULL;
}

void sched_client_id_stored(struct sched_client *c, const struct err *e)
{
	if (!c->sched)
		return; /* the next session stores it again */
	if (e->code == 0) {
		c->id_unstored = false;
		become_registered(c, false);
		return;
	}
	LOG(ERROR, "framework id not recorded", "name=%s error=\"%s\"", c->kind->name, e->text);
	mesos_disconnect(MOVE(c->sched));
	loop_timer_start(c->master->node.loop, &c->retry, RETRY_US, client_on_retry);
}
