/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The view may be slightly stale. Until its agent reports, a task has the state from before that
 * agent was lost.
 */
#include "roles/master/mesos/model/stored_task.h"

#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/model/tasks_int.h"

static bool by_master(const mesos_v1_TaskStatus *s)
{
	return s->has_source && s->source == mesos_v1_TaskStatus_Source_SOURCE_MASTER;
}

static bool reports_removal(const mesos_v1_TaskStatus *s)
{
	return by_master(s) && s->has_reason &&
	       s->reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED;
}

/* ---- decoding ---- */

static void read_last_known(struct stored_task *s, const dcos_ViewTask *last)
{
	struct task *t = s->task;
	s->removed = last->statuses_count > 0 &&
		     reports_removal(&last->statuses[last->statuses_count - 1]);
	s->live = !last->completed;
	if (!s->live)
		return;
	for (size_t i = 0; i < last->statuses_count; i++) {
		tasks_add_status(t, &last->statuses[i]);
		t->state = t->last_status;
		s->by_master |= by_master(&last->statuses[i]);
	}
	if (last->has_state)
		t->state = (mesos_v1_TaskState)last->state;
	t->container_id = last->container_id ? xstrdup(last->container_id) : NULL;
	t->sandbox = last->sandbox ? xstrdup(last->sandbox) : NULL;
	t->updated_us = last->status_update_us;
	s->whole = last->has_state && t->status_count == last->statuses_count;
}

static void read_name(struct stored_task *s, const dcos_ViewName *name)
{
	s->name.exists = true;
	s->name.suspect = name->suspect;
	s->name.lost = name->lost;
	s->name.opening = name->opening;
	s->name.serving = task_takes_connections(name);
	s->name.has_ports = publish_has_ports(name);
	if (name->draining) { /* the previous leader may not have sent this kill */
		s->task->kill_requested = s->task->draining = true;
		s->task->kill_grace_us = name->has_kill_grace_us ? name->kill_grace_us : -1;
	}
}

void stored_task_init(struct stored_task *s, const rec_Intent *row, const dcos_ViewTask *last,
		      const dcos_ViewName *name)
{
	const mesos_v1_TaskInfo *info = row->task;
	struct err e = { 0 };
	struct task *t = info && row->framework_id ? tasks_detached_new(info, &e) : NULL;
	*s = (struct stored_task){ .task = t };
	if (!t)
		return;
	const char *role = tasks_allocation_role(info->resources, info->resources_count);
	s->framework_id = xstrdup(row->framework_id);
	t->role = role ? xstrdup(role) : NULL;
	t->launched = true;
	tasks_set_needs(t, info, true);
	if (last)
		read_last_known(s, last);
	if (name)
		read_name(s, name);
}

void stored_task_fini(struct stored_task *s)
{
	if (s->task)
		tasks_detached_free(s->task);
	free(s->framework_id);
	*s = (struct stored_task){ 0 };
}

/* ---- loading ---- */

static bool is_back(const struct agent *a)
{
	return a->sm.state != AGENT_UNREACHABLE;
}

/*
 * Whether `s` is about an absence that has ended. It stays valid while the agent's machine does not
 * answer (tasks_agent_lost).
 */
static bool is_outdated(const struct agent *a, const mesos_v1_TaskStatus *s)
{
	bool away = s->state == mesos_v1_TaskState_TASK_UNREACHABLE ||
		    s->state == mesos_v1_TaskState_TASK_LOST;
	return is_back(a) && (reports_removal(s) || (a->lost_us == 0 && by_master(s) && away));
}

static void drop_outdated(struct stored_task *s, const struct agent *a)
{
	struct task *t = s->task;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_FREE struct blob *all = MOVE(t->statuses);
	size_t count = t->status_count;
	t->status_count = 0;
	t->last_status = mesos_v1_TaskState_TASK_STAGING;
	for (size_t i = 0; i < count; i++) {
		mesos_v1_TaskStatus status;
		blob_unpack(&all[i], &arena, mesos_v1_TaskStatus_fields, &status);
		if (!is_outdated(a, &status))
			tasks_add_status(t, &status);
		else if (i == count - 1)
			t->state = t->last_status;
		blob_fini(&all[i]);
	}
	s->whole &= t->status_count == count;
}

/* Whether the view's rows already match what this leader would write. */
static bool is_shown(const struct stored_task *s, const struct agent *a)
{
	return s->whole && s->name.exists && s->name.suspect == a->suspect &&
	       s->name.lost == (a->lost_us != 0);
}

void stored_task_load(struct stored_task *s, struct model *m, struct str key)
{
	struct task *t = s->task;
	struct framework *f = t ? frameworks_find(m, s->framework_id) : NULL;
	struct agent *a = t ? agents_find(m, t->agent_id) : NULL;
	if (!f || !a || tasks_find(f, t->id)) {
		tasks_end_intent(m, str_dup(key));
		return;
	}
	if (s->name.lost && a->lost_us == 0 && !(s->removed && is_back(a))) {
		a->lost_us = m->unix_us;
		a->suspect = true;
	}
	if (s->by_master)
		drop_outdated(s, a);
	if (!t->role)
		t->role = xstrdup(tasks_role(f, NULL, 0));
	if (t->executor_id[0] && executors_live(a, f, t->executor_id, t))
		resource_set_fini(&t->executor_used);

	mesos_v1_TaskState shown = t->state;
	t->state = mesos_v1_TaskState_TASK_STAGING;
	tasks_attach(m, f, a, MOVE(s->task));
	tasks_set_state(m, t, shown); /* counts an end */
	if (!is_back(a))
		tasks_set_state(m, t, tasks_state_for(f, mesos_v1_TaskState_TASK_UNREACHABLE));
	publish_loaded_task(m, t, t->state == shown && is_shown(s, a));
	if (t->shown) {
		t->opening = s->name.opening;
		publish_serving(m, t, s->name.serving, s->name.has_ports);
	}
}
