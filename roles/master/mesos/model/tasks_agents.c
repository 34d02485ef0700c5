/* SPDX-License-Identifier: Apache-2.0 */
/* Handles tasks whose agent is lost, removed or back. */
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/launch_seal.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/model/tasks_int.h"
#include "roles/master/mesos/model/validate.h"
#include "roles/mesos/task_status.h"

/* Frees the tasks' resources, so that replacements fit within their role's quota. */
void tasks_agent_lost(struct model *m, struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (!framework_partition_aware(t->framework) || !t->launched || task_state_terminal(t->state) ||
		    t->state == mesos_v1_TaskState_TASK_UNREACHABLE)
			continue;
		tasks_release(m, t);
		tasks_report(m, t, (struct task_report){ mesos_v1_TaskState_TASK_UNREACHABLE,
			mesos_v1_TaskStatus_Reason_REASON_AGENT_DISCONNECTED, "The agent's machine does not answer" });
	}
}

void tasks_agent_unreachable(struct model *m, struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		tasks_release(m, t);
		if (list_linked(&t->launch_link))       /* not sent yet: ends once its intent is recorded */
			continue;
		if (task_state_terminal(t->state))
			tasks_complete(m, t);           /* no agent is left to take the acknowledgement */
		else
			tasks_report(m, t, (struct task_report){
				tasks_state_for(t->framework, mesos_v1_TaskState_TASK_UNREACHABLE),
				mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED, "Agent is unreachable" });
	}
	executors_agent_gone(m, a);
}

void tasks_agent_removed(struct model *m, struct agent *a, const char *message)
{
	AUTO_FREE char *text = xasprintf("Agent %s removed: %s", a->info->hostname, message);
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (!task_state_terminal(t->state))
			tasks_report(m, t, (struct task_report){ mesos_v1_TaskState_TASK_LOST,
				mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED, text });
		tasks_complete(m, t);
	}
	executors_agent_gone(m, a);
}

void tasks_agent_gone(struct model *m, struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		bool aware = framework_partition_aware(t->framework);
		if (!task_state_terminal(t->state))
			tasks_report(m, t, (struct task_report){
				tasks_state_for(t->framework, mesos_v1_TaskState_TASK_GONE_BY_OPERATOR),
				aware ? mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED_BY_OPERATOR :
					mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED, "Agent has been marked gone" });
		tasks_complete(m, t);
	}
	executors_agent_gone(m, a);
}

void tasks_framework_removed(struct model *m, struct framework *f)
{
	dcos_FrameworkShutdown msg = { f->id };
	list_each(&m->agent_list, it)
		model_send(m, list_entry(it, struct agent, link), dcos_Method_FRAMEWORK_SHUTDOWN, dcos_FrameworkShutdown_fields, &msg);
	map_each(&f->tasks, entry) {
		struct task *t = entry->value;
		if (!task_state_terminal(t->state))
			tasks_set_state(m, t, mesos_v1_TaskState_TASK_KILLED);
		tasks_complete(m, t);
	}
	executors_framework_removed(m, f);
}

static void set_where(struct task *t, const dcos_AgentTask *from)
{
	if (from->container_id) {
		free(t->container_id);
		t->container_id = xstrdup(from->container_id);
	}
	if (from->sandbox) {
		free(t->sandbox);
		t->sandbox = xstrdup(from->sandbox);
	}
}

/* Whether the task is live but its resources are not allocated. */
static bool wants_resources(const struct task *t) { return !t->holds && !task_state_terminal(t->state); }

/* Sets the task's resources. The first task of an executor also gets the executor's. */
static void set_needs(const struct agent *a, struct task *t, const mesos_v1_TaskInfo *info)
{
	tasks_set_needs(t, info, info->executor && !executors_live(a, t->framework, t->executor_id, t));
}

static void take_resources(struct model *m, const struct agent *a, struct task *t)
{
	struct resource_set sum = { 0 };
	bool alone = resource_set_empty(&t->executor_used);
	if (!alone) {
		resource_set_add(&sum, &t->used);
		resource_set_add(&sum, &t->executor_used);
	}
	allocator_take(m->alloc, t->framework->slot, t->role, a->slot, alone ? &t->used : &sum);
	tasks_hold(m, t);
	resource_set_fini(&sum);
}

static void report_one(struct model *m, struct agent *a, struct framework *f, const dcos_AgentTask *from, bool was_unreachable)
{
	const mesos_v1_TaskInfo *info = from->task;
	mesos_v1_TaskState state = from->status ? from->status->state : mesos_v1_TaskState_TASK_STAGING;
	struct task *t = tasks_find(f, info->task_id->value);
	struct err e = { 0 };
	bool was_lost = t && t->state == mesos_v1_TaskState_TASK_UNREACHABLE;
	if (!t)
		t = tasks_new(m, f, a, tasks_role(f, info->resources, info->resources_count), info, state, &e);
	if (!t)
		return;
	t->seen = m->registrations;
	t->launched = true;
	if (!t->agent) {
		t->agent = a;
		list_push(&a->tasks, &t->agent_link);
	}
	set_where(t, from);
	bool changed = t->state != state;
	tasks_set_state(m, t, state);
	if (from->status)
		tasks_add_status(t, from->status);
	if (from->status && changed)
		operator_task_updated(m, t);
	if (task_state_terminal(state))
		tasks_release(m, t);
	if (wants_resources(t)) {
		set_needs(a, t, info);
		take_resources(m, a, t);
	}
	publish_task(m, t);
	if (was_unreachable || was_lost)
		tasks_report(m, t, (struct task_report){ state, mesos_v1_TaskStatus_Reason_REASON_AGENT_REREGISTERED,
			"Unreachable agent re-reregistered" });
}

static void ask_to_end(dcos_AgentRegistered *reply, const char *framework_id, const char *task_id, int64_t grace_us, const char *reason)
{
	reply->unknown_tasks[reply->unknown_tasks_count++] = (dcos_TaskKill){
		.framework_id = (char *)framework_id, .task_id = (char *)task_id,
		.has_grace_us = grace_us >= 0, .grace_us = grace_us, .reason = (char *)reason,
	};
}

/* Ends launched tasks that the agent does not report: they never started, or a crash lost them. */
static void end_missing(struct model *m, struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (t->seen == m->registrations || !t->launched)
			continue;
		mesos_v1_TaskState state = t->status_count > 0 ? mesos_v1_TaskState_TASK_GONE : mesos_v1_TaskState_TASK_DROPPED;
		if (!task_state_terminal(t->state) || t->state == mesos_v1_TaskState_TASK_LOST)
			tasks_report(m, t, (struct task_report){ tasks_state_for(t->framework, state),
				mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION, "Task is unknown to the agent" });
		tasks_complete(m, t);
	}
}

void tasks_reported(struct model *m, struct agent *a, const dcos_AgentRegister *reg, bool again, dcos_AgentRegistered *reply,
		    struct arena *arena)
{
	bool was_unreachable = a->sm.state == AGENT_UNREACHABLE;
	m->registrations++;
	reply->unknown_tasks = arena_array(arena, dcos_TaskKill, reg->tasks_count);
	for (size_t i = 0; i < reg->tasks_count; i++) {
		const dcos_AgentTask *from = &reg->tasks[i];
		if (!from->task || !from->framework_id || !from->task->task_id || !from->task->agent_id)
			continue;
		struct framework *f = frameworks_find(m, from->framework_id);
		if (!f) {
			ask_to_end(reply, from->framework_id, from->task->task_id->value, -1, "the framework is gone");
			continue;
		}
		if (!cstr_eq(from->task->agent_id->value, a->id) || (from->status && !task_status_known(from->status))) {
			ask_to_end(reply, f->id, from->task->task_id->value, -1, "the task has another agent's id or an unknown state");
			continue;
		}
		if (!validate_id(from->task->task_id->value, &(struct err){ 0 })) {
			ask_to_end(reply, f->id, from->task->task_id->value, -1, "the task's id is invalid");
			continue;
		}
		if (task_is_elsewhere(tasks_find(f, from->task->task_id->value), a)) {
			ask_to_end(reply, f->id, from->task->task_id->value, -1, "a task on another agent has this id");
			continue;
		}
		if (a->conn->own_id_only && !tasks_find(f, from->task->task_id->value) && !launch_seal_fits(m->config.seal_key, from)) {
			ask_to_end(reply, f->id, from->task->task_id->value, -1, "no master has launched this task");
			continue;
		}
		if (from->status)
			task_status_trim(arena, from->status);
		report_one(m, a, f, from, was_unreachable);
		const struct task *t = tasks_find(f, from->task->task_id->value);
		if (t && t->kill_requested && !task_drains(t) && !task_state_terminal(t->state))
			ask_to_end(reply, f->id, t->id, t->kill_grace_us, "killed while the agent was away");
	}
	if (!again)
		end_missing(m, a);
}

/* Finds the UUID in an encoded status, at a fraction of the cost of decoding it. */
static struct str uuid_of(struct str status)
{
	struct str value;
	for (uint32_t tag; pb_next_field(&status, &tag, &value); )
		if (tag == mesos_v1_TaskStatus_uuid_tag)
			return value;
	return STR("");
}

void tasks_digest(const struct agent *a, struct task_digest *out)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	*out = (struct task_digest){ .count = 0 };
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		mesos_v1_TaskStatus latest = { .state = t->last_status };
		if (t->status_count > 0)
			latest.uuid = pb_bytes_put(&arena, uuid_of(blob_view(&t->statuses[t->status_count - 1])));
		if (t->launched)
			task_digest_add(out, t->framework->id, t->id, t->container_id, t->status_count > 0 ? &latest : NULL);
		arena_reset(&arena);
	}
}

static void take_again(struct model *m, const struct agent *a, struct task *t)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_TaskInfo info;
	if (!wants_resources(t))
		return;
	if (t->executor_id[0]) {
		blob_unpack(&t->info, &arena, mesos_v1_TaskInfo_fields, &info);
		set_needs(a, t, &info);
	}
	take_resources(m, a, t);
}

void tasks_confirmed(struct model *m, struct agent *a, dcos_AgentRegistered *reply, struct arena *arena)
{
	size_t count = 0;
	m->registrations++;
	list_each(&a->tasks, it)
		count++;
	reply->unknown_tasks = arena_array(arena, dcos_TaskKill, count);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (!t->launched)
			continue;
		t->seen = m->registrations;
		take_again(m, a, t);
		if (t->status_count == 0)          /* its launch is confirmed only now; other rows are current */
			publish_task(m, t);
		if (t->kill_requested && !task_drains(t) && !task_state_terminal(t->state))
			ask_to_end(reply, t->framework->id, t->id, t->kill_grace_us, "killed while the agent was away");
	}
}

static void set_opening(struct model *m, struct task *t, bool opening)
{
	if (t->opening == opening)
		return;
	t->opening = opening;
	publish_task(m, t);
}

void tasks_opening(struct model *m, struct agent *a, const dcos_AgentRegister *reg)
{
	struct map opening = { 0 };
	a->tells_open = reg->has_tells_open && reg->tells_open;
	a->opens_vhosts = reg->opens_vhosts;
	for (size_t i = 0; i < reg->opening_count; i++)
		(void)map_put_c(&opening, reg->opening[i], a);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		AUTO_FREE char *key = reg->opening_count > 0 ? xasprintf("%s/%s", t->framework->id, t->id) : NULL;
		if (t->launched)
			set_opening(m, t, a->tells_open && key && map_find_c(&opening, key) != NULL);
	}
	map_fini(&opening);
}

void tasks_open(struct model *m, struct agent *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskOpen msg;
	struct err e = { 0 };
	if (pb_read(&arena, dcos_TaskOpen_fields, payload, &msg, &e) != 0 || !msg.framework_id || !msg.task_id) {
		m->metrics.dropped_messages++;
		return;
	}
	struct framework *f = frameworks_find(m, msg.framework_id);
	struct task *t = f ? tasks_find(f, msg.task_id) : NULL;
	if (t && t->agent == a)
		set_opening(m, t, false);
}
