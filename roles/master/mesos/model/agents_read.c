/* SPDX-License-Identifier: Apache-2.0 */
/* Queries about an agent: its used resources, and whether it is draining or gone. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/executors.h"

void agents_used(const struct agent *a, struct resource_set *out)
{
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		if (!t->holds)
			continue;
		resource_set_add(out, &t->used);
		resource_set_add(out, &t->executor_used);
	}
	executors_used(a, out);
}

size_t agents_live_tasks(const struct model *m, const struct agent *a, enum drain_policy policy)
{
	size_t n = 0;
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		n += !task_state_terminal(t->state) && framework_drain_policy(m, t->framework) == policy;
	}
	return n;
}

int64_t agents_gone_us(const struct model *m, const char *id)
{
	const struct gone *g = map_find_c(&m->gone, id);
	return g ? g->since_us : 0;
}

mesos_v1_DrainInfo *agents_drain_info(struct arena *arena, const struct agent *a)
{
	const struct agent_life *l = &a->life;
	if (l->drain == mesos_v1_DrainState_UNKNOWN)
		return NULL;
	mesos_v1_DrainInfo *out = arena_new(arena, mesos_v1_DrainInfo);
	out->state = l->drain;
	out->config = arena_new(arena, mesos_v1_DrainConfig);
	out->config->has_mark_gone = true;
	out->config->mark_gone = l->mark_gone;
	if (l->grace_us >= 0) {
		out->config->max_grace_period = arena_new(arena, mesos_v1_DurationInfo);
		out->config->max_grace_period->nanoseconds = l->grace_us * 1000;
	}
	return out;
}

void agents_drain_reason(const struct model *m, const struct agent *a, const struct framework *f, dcos_TaskUpdate *u)
{
	mesos_v1_TaskStatus *s = u->status;
	if (a->life.drain != mesos_v1_DrainState_DRAINING ||
	    (s->state != mesos_v1_TaskState_TASK_KILLED && s->state != mesos_v1_TaskState_TASK_KILLING))
		return;
	s->has_reason = true;
	s->reason = mesos_v1_TaskStatus_Reason_REASON_AGENT_DRAINING;
	/* A task that is still stopping may still write, so Marathon must not replace it yet. */
	bool early = s->state == mesos_v1_TaskState_TASK_KILLING && framework_drain_policy(m, f) != DRAIN_KILLS;
	if (a->life.mark_gone && framework_partition_aware(f) && !early) {
		s->state = mesos_v1_TaskState_TASK_GONE_BY_OPERATOR;
		u->has_latest_state = false;
	}
}
