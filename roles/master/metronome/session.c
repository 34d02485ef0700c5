/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metronome as a framework: subscribes with its stored id, takes offers while runs wait, and
 * acknowledges each update after storing it.
 *
 *   away --subscribe--> SUBSCRIBED event --id stored--> registered --closed--> away (again in RETRY_US)
 */
#include "net/base/log.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/mesos/task.h"

#define RETRY_US SEC
#define RECONCILE_US (600 * SEC)
#define CONFIRM_US (5 * SEC)
#define FAILOVER_S 604800.0

/* ---- updates ---- */

struct queued_ack { char *task_id, *agent_id; struct str uuid; };

static void acknowledge(struct metronome *me, const struct queued_ack *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_TaskID task = { .value = a->task_id };
	mesos_v1_AgentID agent = { .value = a->agent_id };
	mesos_v1_scheduler_Call_Acknowledge body = { .task_id = &task, .agent_id = &agent, .uuid = pb_bytes_put(&arena, a->uuid) };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_ACKNOWLEDGE, .acknowledge = &body };
	if (a->uuid.len > 0)
		(void)job_call(me, &call);     /* logged; the update will be resent */
}

static void on_stored(struct job_change *c, const struct err *e)
{
	if (e->code == 0)
		acknowledge(c->me, c->arg);
	else
		LOG(WARN, "task update not recorded, not acknowledged", "task=%s error=\"%s\"", ((struct queued_ack *)c->arg)->task_id, e->text);
}

/* Store the run as it is now, then acknowledge. */
static void store_and_ack(struct metronome *me, const struct run *r, const mesos_v1_TaskStatus *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Run row = r ? run_record(&a, r) : (metronome_Run){ .id = NULL };
	struct job_change *c = job_store_change(me, &(metronome_Change){ .runs = &row, .runs_count = r != NULL }, on_stored, NULL);
	struct queued_ack *ack = arena_new(&c->arena, struct queued_ack);
	struct str uuid = pb_bytes_view(s->uuid);
	*ack = (struct queued_ack){ arena_strdup(&c->arena, s->task_id->value), arena_strdup(&c->arena, s->agent_id ? s->agent_id->value : ""),
			     str_n(uuid.len ? memcpy(arena_alloc(&c->arena, uuid.len), uuid.p, uuid.len) : NULL, uuid.len) };
	c->arg = ack;
}

/* Whether the previous leader stored the launch but never sent it, so the task never ran. */
static bool never_left(const struct attempt *a, const mesos_v1_TaskStatus *s)
{
	return a->started_us == 0 && s->has_reason && s->reason == mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION &&
	       s->state != mesos_v1_TaskState_TASK_FAILED && s->state != mesos_v1_TaskState_TASK_FINISHED && task_state_terminal(s->state);
}

/* Records how the task fared. Returns whether it was the first to find its agent broken, and never ran. */
static bool hit_broken_agent(struct job *j, const struct attempt *a, const mesos_v1_TaskStatus *s)
{
	if (a->started_us != 0 || task_state_terminal(a->state))
		return false;
	if (s->state == mesos_v1_TaskState_TASK_RUNNING)
		avoid_note_start(j->me->master, &j->strikes, j->definition->id, a->agent_id);
	if (s->state != mesos_v1_TaskState_TASK_FAILED)
		return false;
	avoid_note_failure(j->me->master, &j->strikes, j->definition->id, a->agent_id, s);
	const struct strike *culprit = strikes_culprit(&j->strikes, loop_unix_us(j->me->loop));
	return culprit && culprit->count == 1;
}

static void take_status(struct run *r, struct attempt *a, const mesos_v1_TaskStatus *s)
{
	int64_t now = loop_unix_us(r->job->me->loop);
	if (a->state != s->state) {
		LOG(INFO, "task update", "job=%s run=%s task=%s state=%s", r->job->definition->id, r->id, a->task_id, task_state_name(s->state));
		a->since_us = now;
	}
	a->state = s->state;
	a->unconfirmed = false;
	if (s->state == mesos_v1_TaskState_TASK_RUNNING && a->started_us == 0)
		a->started_us = now;
	if (task_state_terminal(s->state)) {
		a->ended_us = now;
		free(a->message);
		bool drained = s->has_reason && s->reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_DRAINING;
		a->message = drained ? xstrdup("its node was drained before it had finished") :
			     s->message && *s->message ? xstrdup(s->message) : NULL;
	}
}

void job_session_update(struct metronome *me, const mesos_v1_TaskStatus *s)
{
	struct run *r = s->task_id ? map_find_c(&me->tasks, s->task_id->value) : NULL;
	struct attempt *a = r ? run_attempt(r, s->task_id->value) : NULL;
	if (!s->task_id)
		return;
	if (!a) {                                  /* its run has ended, so kill the task */
		if (!task_state_terminal(s->state))
			job_call_kill(me, s->task_id->value, s->agent_id ? s->agent_id->value : NULL);
		store_and_ack(me, NULL, s);
		return;
	}
	if (a != &r->attempts[r->attempt_count - 1] && !task_state_terminal(s->state))
		job_call_kill(me, a->task_id, a->agent_id);     /* it was lost and has been replaced */
	if (never_left(a, s) || hit_broken_agent(r->job, a, s))
		run_drop_attempt(r, a);
	else
		take_status(r, a, s);
	store_and_ack(me, r, s);
	run_step(r);
}

/* ---- the session ---- */

/* Asks for the state of all tasks, or of the unconfirmed ones. Returns whether there are any. */
static bool reconcile(struct metronome *me, bool all)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_scheduler_Call_Reconcile body = { .tasks = arena_array(&a, mesos_v1_scheduler_Call_Reconcile_Task, map_count(&me->tasks) + 1) };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_RECONCILE, .reconcile = &body };
	map_each(&me->tasks, entry) {
		const struct attempt *t = run_attempt(entry->value, entry->key);
		if (task_state_terminal(t->state) || !(all || t->unconfirmed))
			continue;
		mesos_v1_scheduler_Call_Reconcile_Task *row = &body.tasks[body.tasks_count++];
		row->task_id = arena_new(&a, mesos_v1_TaskID);
		row->task_id->value = t->task_id;
		row->agent_id = arena_new(&a, mesos_v1_AgentID);
		row->agent_id->value = t->agent_id;
	}
	bool any = body.tasks_count > 0;
	if (any)
		(void)job_call(me, &call);
	body.tasks_count = 0;
	if (all)
		(void)job_call(me, &call);     /* implicit: finds tasks unknown to us */
	return any;
}

/* The master says nothing about a task it does not know until that task's agent is back. */
static void on_reconcile(struct loop_timer *t)
{
	struct metronome *me = container_of(t, struct metronome, reconcile);
	bool waits = !me->registered || reconcile(me, false);
	if (!waits)
		(void)reconcile(me, true);
	loop_timer_start_lazy(me->loop, t, waits ? CONFIRM_US : RECONCILE_US, on_reconcile);
}

static void on_registered(struct metronome *me)
{
	me->registered = true;
	mesos_drain_policy(me->master->mesos, me->framework_id, DRAIN_WAITS);
	me->suppressed = false;
	LOG(INFO, "metronome subscribed", "framework=%s jobs=%zu tasks=%zu", me->framework_id, map_count(&me->jobs), map_count(&me->tasks));
	(void)reconcile(me, true);
	job_call_want_offers(me);
}

static void on_id_stored(struct job_change *c, const struct err *e)
{
	struct metronome *me = c->me;
	if (e->code == 0 && me->sched) {
		on_registered(me);
	} else if (me->leads) {
		LOG(ERROR, "framework id of metronome not recorded", "error=\"%s\"", e->text);
		job_session_stop(me);
		job_session_start(me);
	}
}

static void on_subscribed(struct metronome *me, const mesos_v1_scheduler_Event_Subscribed *s)
{
	if (!s || !s->framework_id)
		return;
	if (cstr_eq(me->framework_id, s->framework_id->value)) {
		on_registered(me);
		return;
	}
	free(me->framework_id);
	me->framework_id = xstrdup(s->framework_id->value);
	(void)job_store_change(me, &(metronome_Change){ .framework_id = me->framework_id }, on_id_stored, NULL);
}

static void on_event(void *arg, const mesos_v1_scheduler_Event *ev)
{
	struct metronome *me = arg;
	if (ev->type == mesos_v1_scheduler_Event_Type_SUBSCRIBED)
		on_subscribed(me, ev->subscribed);
	else if (ev->type == mesos_v1_scheduler_Event_Type_OFFERS && ev->offers)
		job_launch_offers(me, ev->offers->offers, ev->offers->offers_count);
	else if (ev->type == mesos_v1_scheduler_Event_Type_UPDATE && ev->update && ev->update->status)
		job_session_update(me, ev->update->status);
	else if (ev->type == mesos_v1_scheduler_Event_Type_ERROR)
		LOG(ERROR, "error from the master", "framework=metronome message=\"%s\"", ev->error ? ev->error->message : "");
}

static void on_retry(struct loop_timer *t) { job_session_start(container_of(t, struct metronome, retry)); }

static void on_closed(void *arg, const char *reason)
{
	struct metronome *me = arg;
	LOG(WARN, "metronome's session closed", "reason=\"%s\"", reason ? reason : "");
	me->sched = NULL;
	me->registered = false;
	if (me->leads)
		loop_timer_start(me->loop, &me->retry, RETRY_US, on_retry);
}

static mesos_v1_FrameworkInfo *framework(const struct metronome *me, struct arena *a)
{
	static const mesos_v1_FrameworkInfo_Capability_Type capabilities[] = {
		mesos_v1_FrameworkInfo_Capability_Type_TASK_KILLING_STATE, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE,
		mesos_v1_FrameworkInfo_Capability_Type_MULTI_ROLE, mesos_v1_FrameworkInfo_Capability_Type_RESERVATION_REFINEMENT,
		mesos_v1_FrameworkInfo_Capability_Type_GPU_RESOURCES,
	};
	mesos_v1_FrameworkInfo *f = arena_new(a, mesos_v1_FrameworkInfo);
	f->user = arena_strdup(a, "root");
	f->name = arena_strdup(a, "metronome");
	f->has_failover_timeout = f->has_checkpoint = f->checkpoint = true;
	f->failover_timeout = FAILOVER_S;
	f->roles = arena_array(a, char *, 1);
	f->roles[f->roles_count++] = arena_strdup(a, "*");
	f->hostname = arena_strdup(a, me->master->node.hostname);
	f->principal = arena_strdup(a, "dcos_metronome");
	f->capabilities = arena_array(a, mesos_v1_FrameworkInfo_Capability, ARRAY_LEN(capabilities));
	for (size_t i = 0; i < ARRAY_LEN(capabilities); i++)
		f->capabilities[f->capabilities_count++] = (mesos_v1_FrameworkInfo_Capability){ true, capabilities[i] };
	if (me->framework_id) {
		f->id = arena_new(a, mesos_v1_FrameworkID);
		f->id->value = arena_strdup(a, me->framework_id);
	}
	return f;
}

void job_session_start(struct metronome *me)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct sched_sink sink = { .event = on_event, .closed = on_closed, .arg = me };
	struct err e = { 0 };
	loop_timer_stop(&me->retry);
	if (me->sched)
		return;
	if (!loop_timer_active(&me->reconcile))
		loop_timer_start_lazy(me->loop, &me->reconcile, CONFIRM_US, on_reconcile);
	mesos_drain_policy(me->master->mesos, me->framework_id, DRAIN_WAITS);      /* agents may return first */
	me->sched = mesos_subscribe(me->master->mesos, framework(me, &a), true, sink, &e);
	if (me->sched)
		return;
	LOG(WARN, "metronome cannot subscribe, trying again", "error=\"%s\"", e.text);
	loop_timer_start(me->loop, &me->retry, RETRY_US, on_retry);
}

void job_session_stop(struct metronome *me)
{
	loop_timer_stop(&me->retry);
	loop_timer_stop(&me->reconcile);
	loop_timer_stop(&me->ask_again);
	loop_defer_cancel(&me->want);
	if (me->sched)
		mesos_disconnect(me->sched);
	me->sched = NULL;
	me->registered = false;
}
