/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RECONCILE reports the state of the tasks that a scheduler names, or of all its tasks. Long lists
 * are answered one batch per turn, and only as fast as the scheduler reads. Source: Mesos'
 * reconciliation rules.
 */
#include "net/limits.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/tasks.h"

#define PORTION 1000             /* replies per scheduler and turn: 1 to 2 ms */

struct asked_task {
	const char *task_id, *agent_id;      /* agent_id may be NULL */
};

/* The unanswered part of one call. */
struct reconcile {
	struct list link;            /* sched.answers */
	struct arena arena;
	struct asked_task *asked;
	size_t count, at;
	bool all;                    /* implicit: skip tasks that were removed since */
};

/* Sends the task's last forwarded state, or its current state if none was forwarded. */
static void tell_latest(struct model *m, struct task *t)
{
	struct arena arena = ARENA_INIT;
	struct task_report r = { t->state, mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION, "Reconciliation: Latest task state" };
	mesos_v1_TaskStatus last = mesos_v1_TaskStatus_init_zero;
	if (t->status_count == 0 && t->agent && t->agent->sm.state == AGENT_RECOVERED)
		return;                  /* only its launch is known; as in Mesos, schedulers ask again */
	if (t->status_count > 0) {
		blob_unpack(&t->statuses[t->status_count - 1], &arena, mesos_v1_TaskStatus_fields, &last);
		r.state = last.state;
	}
	mesos_v1_TaskStatus *s = tasks_status_new(m, &arena, t->id, t->agent_id, r);
	tasks_status_place(&arena, t, s);
	s->has_healthy = last.has_healthy;
	s->healthy = last.healthy;
	s->check_status = last.check_status;
	s->labels = last.labels;
	s->dcos_check_results = last.dcos_check_results;
	s->dcos_check_results_count = last.dcos_check_results_count;
	s->container_status = last.container_status;
	tasks_tell_status(m, t->framework, s);
	arena_fini(&arena);
}

/* Whether an agent that has yet to re-register may have the task, so there is no answer yet. */
static bool undecided(const struct model *m, const struct agent *a, bool agent_given)
{
	if (agent_given)
		return a && a->sm.state == AGENT_RECOVERED;
	return m->recovered_count > 0;
}

void reconcile_one(struct model *m, struct framework *f, const char *task_id, const char *agent_id)
{
	struct arena arena = ARENA_INIT;
	struct task *t = tasks_find(f, task_id);
	const struct agent *a = agent_id ? agents_find(m, agent_id) : NULL;
	struct task_report r = { mesos_v1_TaskState_TASK_UNKNOWN, mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION,
				 "Reconciliation: Task is unknown" };
	if (t) {
		tell_latest(m, t);
		return;
	}
	if (undecided(m, a, agent_id != NULL))
		return;
	if (a && a->sm.state == AGENT_UNREACHABLE) {
		r.state = mesos_v1_TaskState_TASK_UNREACHABLE;
		r.message = "Reconciliation: Task is unreachable";
	} else if (a) {
		r.state = mesos_v1_TaskState_TASK_GONE;
		r.message = "Reconciliation: Task is unknown to the agent";
	} else if (agent_id && agents_gone_us(m, agent_id) != 0) {
		r.state = mesos_v1_TaskState_TASK_GONE_BY_OPERATOR;
		r.message = "Reconciliation: Task is gone";
	}
	r.state = tasks_state_for(f, r.state);
	mesos_v1_TaskStatus *s = tasks_status_new(m, &arena, task_id, agent_id, r);
	if (a && a->sm.state == AGENT_UNREACHABLE) {
		s->unreachable_time = arena_new(&arena, mesos_v1_TimeInfo);
		s->unreachable_time->nanoseconds = a->unreachable_us * 1000;
	}
	tasks_tell_status(m, f, s);
	arena_fini(&arena);
}

/* ---- batches ---- */

static void reconcile_free(struct reconcile *r)
{
	list_remove(&r->link);
	arena_fini(&r->arena);
	free(r);
}

static struct reconcile *reconcile_new(const struct framework *f, const mesos_v1_scheduler_Call_Reconcile *call)
{
	struct reconcile *r = xcalloc(1, sizeof(*r));
	*r = (struct reconcile){ .arena = ARENA_INIT, .all = call->tasks_count == 0 };
	r->asked = arena_array(&r->arena, struct asked_task, r->all ? map_count(&f->tasks) : call->tasks_count);
	for (size_t i = 0; i < call->tasks_count; i++) {
		const mesos_v1_AgentID *agent = call->tasks[i].agent_id;
		r->asked[r->count++] = (struct asked_task){ arena_strdup(&r->arena, call->tasks[i].task_id->value),
						       agent ? arena_strdup(&r->arena, agent->value) : NULL };
	}
	if (!r->all)
		return r;
	map_each(&f->tasks, entry)
		r->asked[r->count++].task_id = arena_strdup(&r->arena, ((const struct task *)entry->value)->id);
	return r;
}

static void answer_some(struct model *m, struct sched *s)
{
	size_t left = PORTION;
	while (left > 0 && !list_empty(&s->answers)) {
		struct reconcile *r = list_entry(s->answers.next, struct reconcile, link);
		for (; left > 0 && r->at < r->count; left--, r->at++)
			if (!r->all || tasks_find(s->framework, r->asked[r->at].task_id))
				reconcile_one(m, s->framework, r->asked[r->at].task_id, r->asked[r->at].agent_id);
		if (r->at == r->count)
			reconcile_free(r);
	}
	if (list_empty(&s->answers))
		list_remove(&s->answers_link);
}

/* only triggers a turn, which does the work */
static void on_more(struct deadline *d, void *arg) { (void)d; (void)arg; }

void reconcile_more(struct model *m)
{
	bool more = false;
	list_each_safe(&m->answering, it) {
		struct sched *s = list_entry(it, struct sched, answers_link);
		if (s->full)
			continue;                /* resumes when its send buffer drains */
		answer_some(m, s);
		more |= !list_empty(&s->answers);
	}
	if (more)
		deadline_set(&m->deadlines, &m->answer_more, m->now_us, on_more);
}

void reconcile_tasks(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Reconcile *call)
{
	struct sched *s = f->session;
	size_t waiting = 0;
	m->metrics.messages_reconcile++;
	list_each(&s->answers, it)
		waiting++;
	if (waiting == LIMIT_RECONCILE_CALLS) {
		m->metrics.dropped_messages++;
		return;
	}
	list_push(&s->answers, &reconcile_new(f, call)->link);
	if (!list_linked(&s->answers_link))
		list_push(&m->answering, &s->answers_link);
}

void reconcile_forget(struct model *m, struct sched *s)
{
	(void)m;
	list_remove(&s->answers_link);
	list_each_safe(&s->answers, it)
		reconcile_free(list_entry(it, struct reconcile, link));
}
