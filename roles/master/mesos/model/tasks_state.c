/* SPDX-License-Identifier: Apache-2.0 */
/* One task's state, counters, statuses, visibility to other nodes, and memory. */
#include "net/base/array.h"
#include "net/limits.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/model/tasks_int.h"

static double *state_gauge(struct model *m, mesos_v1_TaskState s)
{
	switch (s) {
	case mesos_v1_TaskState_TASK_STAGING:     return &m->metrics.tasks_staging;
	case mesos_v1_TaskState_TASK_STARTING:    return &m->metrics.tasks_starting;
	case mesos_v1_TaskState_TASK_RUNNING:     return &m->metrics.tasks_running;
	case mesos_v1_TaskState_TASK_KILLING:     return &m->metrics.tasks_killing;
	case mesos_v1_TaskState_TASK_UNREACHABLE: return &m->metrics.tasks_unreachable;
	default:                                  return NULL;
	}
}

static double *state_counter(struct model *m, mesos_v1_TaskState s)
{
	switch (s) {
	case mesos_v1_TaskState_TASK_FINISHED:         return &m->metrics.tasks_finished;
	case mesos_v1_TaskState_TASK_FAILED:           return &m->metrics.tasks_failed;
	case mesos_v1_TaskState_TASK_KILLED:           return &m->metrics.tasks_killed;
	case mesos_v1_TaskState_TASK_LOST:             return &m->metrics.tasks_lost;
	case mesos_v1_TaskState_TASK_ERROR:            return &m->metrics.tasks_error;
	case mesos_v1_TaskState_TASK_DROPPED:          return &m->metrics.tasks_dropped;
	case mesos_v1_TaskState_TASK_GONE:             return &m->metrics.tasks_gone;
	case mesos_v1_TaskState_TASK_GONE_BY_OPERATOR: return &m->metrics.tasks_gone_by_operator;
	default:                                       return NULL;
	}
}

void tasks_count(struct model *m, struct framework *f, mesos_v1_TaskState s, int by)
{
	f->counts.active[s] += (uint32_t)by;
	double *g = state_gauge(m, s);
	if (g)
		*g += by;
}

void tasks_set_state(struct model *m, struct task *t, mesos_v1_TaskState state)
{
	double *ended = state_counter(m, state);
	if (t->state == state)
		return;
	tasks_count(m, t->framework, t->state, -1);
	tasks_count(m, t->framework, state, 1);
	if (ended)
		*ended += 1;
	t->framework->counts.ended[state] += task_state_terminal(state);
	t->state = state;
}

void tasks_count_end(struct model *m, const mesos_v1_TaskStatus *s)
{
	if (task_state_terminal(s->state) && s->has_source && s->has_reason && (size_t)s->reason < _mesos_v1_TaskStatus_Reason_ARRAYSIZE)
		m->ends[s->state][s->source][s->reason]++;
}

void tasks_add_status(struct task *t, const mesos_v1_TaskStatus *status)
{
	mesos_v1_TaskStatus kept = *status;
	struct err e = { 0 };
	kept.data = NULL;
	bool new_state = t->status_count == 0 || t->last_status != status->state;
	t->last_status = status->state;
	if (new_state && t->status_count == LIMIT_STATUSES) {
		blob_fini(&t->statuses[0]);
		memmove(&t->statuses[0], &t->statuses[1], (LIMIT_STATUSES - 1) * sizeof(*t->statuses));
		t->statuses[LIMIT_STATUSES - 1] = (struct blob){ 0 };
	} else if (new_state) {
		ARRAY_GROW_ONE(t->statuses, t->status_count);
		t->statuses[t->status_count++] = (struct blob){ 0 };
	}
	int rc = blob_pack(&t->statuses[t->status_count - 1], mesos_v1_TaskStatus_fields, &kept, &e);
	assert(rc == 0);
}

void tasks_await(struct model *m, struct task *t)
{
	list_remove(&t->await_link);
	list_push(&m->awaiting, &t->await_link);
	t->await = m->awaits;
	m->awaits_more = true;
}

void tasks_await_no_more(struct task *t)
{
	list_remove(&t->await_link);
	t->await = 0;
}

void tasks_now_visible(struct model *m, struct task *t)
{
	struct sched *s = t->framework->session;
	tasks_await_no_more(t);
	t->visible = true;
	if (s)
		outbox_put(&m->out, (struct act){ .kind = ACT_VISIBLE, .to = s, .payload = outbox_text(&m->out, t->id) });
}

void tasks_leave_agent(struct task *t)
{
	list_remove(&t->agent_link);
	t->agent = NULL;
}

void tasks_free(struct model *m, struct task *t)
{
	if (!t->completed) {
		map_remove_c(&t->framework->tasks, t->id);
		tasks_count(m, t->framework, t->state, -1);
	}
	tasks_leave_agent(t);
	list_remove(&t->completed_link);
	list_remove(&t->history_link);
	list_remove(&t->launch_link);
	list_remove(&t->await_link);
	list_remove(&t->dirty_link);
	tasks_detached_free(t);
}

void tasks_detached_free(struct task *t)
{
	for (size_t i = 0; i < t->status_count; i++)
		blob_fini(&t->statuses[i]);
	free(t->statuses);
	blob_fini(&t->info);
	blob_fini(&t->whole);
	resource_set_fini(&t->used);
	resource_set_fini(&t->executor_used);
	free(t->container_id);
	free(t->sandbox);
	free(t->role);
	free(t->executor_id);
	free(t->agent_id);
	free(t->id);
	free(t);
}
