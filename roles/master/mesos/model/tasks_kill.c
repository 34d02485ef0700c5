/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kills tasks. A task with ports is first removed from DNS, virtual IPs and edge proxies on every
 * node. After a short delay for its last requests, its agent gets the kill. Edges can extend that
 * delay (../busy.h). Source: Mesos' master.
 */
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/mesos/stopping.h"

void tasks_send_kill(struct model *m, struct task *t)
{
	dcos_TaskKill msg = {
		.framework_id = t->framework->id, .task_id = t->id, .has_grace_us = t->kill_grace_us >= 0, .grace_us = t->kill_grace_us,
	};
	tasks_await_no_more(t);
	if (t->agent && !task_state_terminal(t->state))
		/* if disconnected: sent on re-registration */
		model_send(m, t->agent, dcos_Method_TASK_KILL, dcos_TaskKill_fields, &msg);
}

/*
 * A task that accepts connections is first removed from DNS, VIPs and edges on all nodes, and gets
 * a moment to answer its last clients; this takes at most a second. The kill is sent at once for
 * other tasks (no ports, not running, unhealthy) and for a repeated kill.
 */
static void kill_one(struct model *m, struct task *t, int64_t grace_us)
{
	bool first = !t->draining;
	t->kill_requested = true;
	t->kill_grace_us = grace_us;
	if (!t->launched || task_state_terminal(t->state) || task_drains(t))
		return;
	t->draining = true;
	t->busy_until_us = m->now_us + DRAIN_BUSY_US;
	publish_task(m, t);
	if (first && t->serving && t->has_ports)
		tasks_await(m, t);
	else
		tasks_send_kill(m, t);
}

static void linger(struct model *m, struct task *t);

static bool is_busy(const struct model *m, const struct task *t)
{
	return t->busy_edges > 0 && t->kill_grace_us != 0 && m->now_us < t->busy_until_us;
}

static void linger_over(struct deadline *d, void *arg)
{
	struct model *m = arg;
	while (!list_empty(&m->lingering)) {
		struct task *t = list_entry(m->lingering.next, struct task, await_link);
		if (t->linger_us > m->now_us) {
			deadline_set(&m->deadlines, d, t->linger_us, linger_over);
			return;
		}
		if (is_busy(m, t))
			linger(m, t);
		else
			tasks_send_kill(m, t);
	}
}

static void linger(struct model *m, struct task *t)
{
	if (list_empty(&m->lingering))
		deadline_set(&m->deadlines, &m->linger, m->now_us + DRAIN_LINGER_US, linger_over);
	list_remove(&t->await_link);
	list_push(&m->lingering, &t->await_link);
	t->await = AWAIT_LINGER;
	t->linger_us = m->now_us + DRAIN_LINGER_US;
}

void tasks_in_effect(struct model *m, int await)
{
	while (!list_empty(&m->awaiting)) {
		struct task *t = list_entry(m->awaiting.next, struct task, await_link);
		if (t->await > await)
			return;
		if (t->draining)
			linger(m, t);
		else if (t->serving)
			tasks_now_visible(m, t);
		else
			tasks_await_no_more(t);
	}
}

/* Returns the task's own grace period, capped by its agent's drain; -1 if there is no cap. */
static int64_t drain_grace_us(const struct task *t)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_TaskInfo info;
	int64_t max_us = t->agent && t->agent->life.drain == mesos_v1_DrainState_DRAINING ? t->agent->life.grace_us : -1;
	if (max_us < 0)
		return -1;
	blob_unpack(&t->info, &arena, mesos_v1_TaskInfo_fields, &info);
	return MIN(stopping_grace_us(&info), max_us);
}

void tasks_kill(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Kill *call)
{
	struct task *t = tasks_find(f, call->task_id->value);
	const char *agent_id = call->agent_id ? call->agent_id->value : NULL;
	const mesos_v1_DurationInfo *grace = call->kill_policy ? call->kill_policy->grace_period : NULL;
	m->metrics.messages_kill++;
	if (!t)
		reconcile_one(m, f, call->task_id->value, agent_id);
	else if (!agent_id || strcmp(agent_id, t->agent_id) == 0)
		kill_one(m, t, grace ? MAX(grace->nanoseconds / 1000, (int64_t)0) : drain_grace_us(t));
}

void tasks_drain(struct model *m, struct agent *a, enum drain_policy policy)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (!task_state_terminal(t->state) && framework_drain_policy(m, t->framework) == policy)
			kill_one(m, t, drain_grace_us(t));
	}
}

/*
 * A command task's executor has the task's ID. A custom executor may run without a task, so the
 * call is passed to its agent.
 */
void tasks_shutdown_executor(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Shutdown *call)
{
	struct agent *a = agents_find(m, call->agent_id->value);
	const char *id = call->executor_id->value;
	struct task *t = tasks_find(f, id);
	dcos_ExecutorEnd msg = { f->id, (char *)id };
	if (t && t->agent == a && !t->executor_id[0])
		kill_one(m, t, -1);
	else if (a)
		model_send(m, a, dcos_Method_EXECUTOR_END, dcos_ExecutorEnd_fields, &msg);
}
