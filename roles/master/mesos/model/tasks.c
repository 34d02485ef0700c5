/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tasks, from their launch to their end:
 *
 *   accepted (launching list) -> intent proposed -> recorded: TASK_LAUNCH sent -> updates -> terminal -> acknowledged: completed
 *        tasks_launch.c                                                            tasks_status.c
 *
 * A task's resources are allocated from its offer until its newest state is terminal; the task
 * itself stays until the scheduler has acknowledged the end.
 */
#include "net/base/array.h"
#include "net/limits.h"
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/model/tasks_int.h"

/* ---- resources ---- */

void tasks_hold(struct model *m, struct task *t)
{
	assert(!t->holds);
	t->holds = true;
	resource_set_add_scalars(&t->framework->used, &t->used);
	resource_set_add_scalars(&t->framework->used, &t->executor_used);
	executors_wake(t);                         /* those resources are already counted */
	publish_holding(m, t->agent);
	publish_framework(m, t->framework);
}

void tasks_release(struct model *m, struct task *t)
{
	struct resource_set r = { 0 };
	if (!t->holds)
		return;
	struct task *heir = t->agent ? executors_heir(t->agent, t->framework, t->executor_id, t) : NULL;
	/* another task of the executor takes over its resources */
	if (heir && !resource_set_empty(&t->executor_used)) {
		resource_set_add(&heir->executor_used, &t->executor_used);
		resource_set_fini(&t->executor_used);
	} else if (t->agent && t->agent->conn && t->launched && !resource_set_empty(&t->executor_used)) {
		executors_rest(t);
	}
	resource_set_add(&r, &t->used);
	resource_set_add(&r, &t->executor_used);
	resource_set_sub_scalars(&t->framework->used, &r);
	if (t->agent && t->agent->slot != ALLOC_NONE)
		allocator_recover(m->alloc, t->framework->slot, t->role, t->agent->slot, &r, 0, m->now_us);
	t->holds = false;
	if (t->agent)
		publish_holding(m, t->agent);
	publish_framework(m, t->framework);
	resource_set_fini(&r);
	if (t->agent)
		agents_drain_look(m, t->agent);
}

/* ---- creating ---- */

/* Deletes a completed task with this ID: IDs may be reused, and they are the view's keys. */
static void forget_completed(struct model *m, struct framework *f, const char *id)
{
	list_each_safe(&f->completed, it) {
		struct task *t = list_entry(it, struct task, completed_link);
		if (strcmp(t->id, id) != 0)
			continue;
		f->completed_count--;
		history_task_forgotten(m, t);
		tasks_free(m, t);
	}
}

struct task *tasks_new(struct model *m, struct framework *f, struct agent *a, const char *role, const mesos_v1_TaskInfo *info,
		      mesos_v1_TaskState state, struct err *e)
{
	struct blob packed = { 0 };
	if (blob_pack(&packed, mesos_v1_TaskInfo_fields, info, e) != 0)
		return NULL;
	if (packed.len > LIMIT_TASK_INFO_BYTES) {
		err_set(e, E_TOOBIG, "Task is larger than %d bytes", LIMIT_TASK_INFO_BYTES);
		blob_fini(&packed);
		return NULL;
	}
	forget_completed(m, f, info->task_id->value);
	struct task *t = xcalloc(1, sizeof(*t));
	*t = (struct task){
		.id = xstrdup(info->task_id->value), .framework = f, .agent = a, .agent_id = xstrdup(info->agent_id->value),
		.executor_id = xstrdup(info->executor ? info->executor->executor_id->value : ""), .role = xstrdup(role),
		.info = packed, .state = state, .kill_grace_us = -1, .updated_us = m->unix_us,
	};
	tasks_count(m, f, state, 1);
	map_put_c(&f->tasks, t->id, t);
	if (a)
		list_push(&a->tasks, &t->agent_link);
	publish_task(m, t);
	operator_task_added(m, t);
	return t;
}

void tasks_end_intent(struct model *m, const char *framework_id, const char *task_id)
{
	ARRAY_GROW(m->ended, m->ended_count, m->ended_cap, 16);
	m->ended[m->ended_count++] = xasprintf("%s/%s", framework_id, task_id);
}

/* ---- completing ---- */

void tasks_complete(struct model *m, struct task *t)
{
	struct framework *f = t->framework;
	struct agent *a = t->agent;
	tasks_release(m, t);
	list_remove(&t->launch_link);
	tasks_await_no_more(t);
	tasks_leave_agent(t);
	if (a)
		agents_drain_look(m, a);
	tasks_end_intent(m, f->id, t->id);
	map_remove_c(&f->tasks, t->id);
	tasks_count(m, t->framework, t->state, -1);
	t->completed = true;
	list_push(&f->completed, &t->completed_link);
	f->completed_count++;
	history_task_ended(m, t);
	publish_task(m, t);
	history_trim(m, f);
}
