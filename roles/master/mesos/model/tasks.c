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

void tasks_set_needs(struct task *t, const mesos_v1_TaskInfo *info, bool with_executor)
{
	struct err e = { 0 };
	resource_set_fini(&t->used);
	resource_set_fini(&t->executor_used);
	/* validated at launch */
	(void)resource_set_from_v1(&t->used, info->resources, info->resources_count, &e);
	if (info->executor && with_executor)
		(void)resource_set_from_v1(&t->executor_used, info->executor->resources,
					   info->executor->resources_count, &e);
}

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

struct task *tasks_detached_new(const mesos_v1_TaskInfo *info, struct err *e)
{
	struct blob packed = { 0 };
	if (blob_pack(&packed, mesos_v1_TaskInfo_fields, info, e) != 0)
		return NULL;
	if (packed.len > LIMIT_TASK_INFO_BYTES) {
		err_set(e, E_TOOBIG, "Task is larger than %d bytes", LIMIT_TASK_INFO_BYTES);
		blob_fini(&packed);
		return NULL;
	}
	struct task *t = xcalloc(1, sizeof(*t));
	*t = (struct task){
		.id = xstrdup(info->task_id->value), .agent_id = xstrdup(info->agent_id->value),
		.executor_id = xstrdup(info->executor ? info->executor->executor_id->value : ""),
		.info = packed, .state = mesos_v1_TaskState_TASK_STAGING, .kill_grace_us = -1,
	};
	return t;
}

void tasks_attach(struct model *m, struct framework *f, struct agent *a, struct task *t)
{
	forget_completed(m, f, t->id);
	t->framework = f;
	t->agent = a;
	if (t->updated_us == 0)
		t->updated_us = m->unix_us;
	tasks_count(m, f, t->state, 1);
	map_put_c(&f->tasks, t->id, t);
	if (a)
		list_push(&a->tasks, &t->agent_link);
	publish_task(m, t);
	operator_task_added(m, t);
}

struct task *tasks_new(struct model *m, struct framework *f, struct agent *a, const char *role, const mesos_v1_TaskInfo *info,
		      mesos_v1_TaskState state, struct err *e)
{
	struct task *t = tasks_detached_new(info, e);
	if (!t)
		return NULL;
	t->role = xstrdup(role);
	t->state = state;
	tasks_attach(m, f, a, t);
	return t;
}

void tasks_end_intent(struct model *m, char *key)
{
	ARRAY_GROW(m->ended, m->ended_count, m->ended_cap, 16);
	m->ended[m->ended_count++] = key;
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
	tasks_end_intent(m, xasprintf("%s/%s", f->id, t->id));
	map_remove_c(&f->tasks, t->id);
	tasks_count(m, t->framework, t->state, -1);
	t->completed = true;
	list_push(&f->completed, &t->completed_link);
	f->completed_count++;
	history_task_ended(m, t);
	publish_task(m, t);
	history_trim(m, f);
}
