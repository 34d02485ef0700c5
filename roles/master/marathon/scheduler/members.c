/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/members.h"

#include "net/limits.h"
#include "roles/mesos/task.h"

char *member_instance_id(struct arena *a, const char *task_id)
{
	const char *dot = strrchr(task_id, '.');
	return dot ? arena_str(a, str_n(task_id, (size_t)(dot - task_id))) : NULL;
}

struct member *member_find(const struct instance *i, const char *task_id)
{
	for (size_t k = 0; k < i->member_count; k++)
		if (strcmp(i->members[k].task_id, task_id) == 0)
			return &i->members[k];
	return NULL;
}

void member_take(struct member *m, const mesos_v1_TaskStatus *s, int64_t unix_us)
{
	if (m->state != s->state)
		m->since_us = unix_us;
	m->state = s->state;
	free(m->message);
	m->message = s->message ? xstrndup(s->message, strnlen(s->message, LIMIT_CHECK_CAUSE_BYTES)) : NULL;
}

/* The member with the highest weight determines the instance's state. */
static int weight(mesos_v1_TaskState s)
{
	switch (s) {
	case mesos_v1_TaskState_TASK_FINISHED:
		return 0;
	case mesos_v1_TaskState_TASK_KILLED:
		return 1;
	case mesos_v1_TaskState_TASK_RUNNING:
		return 3;
	case mesos_v1_TaskState_TASK_STARTING:
		return 4;
	case mesos_v1_TaskState_TASK_STAGING:
		return 5;
	case mesos_v1_TaskState_TASK_KILLING:
		return 6;
	case mesos_v1_TaskState_TASK_UNREACHABLE:
		return 7;
	default:
		return 2;     /* failed, lost, gone */
	}
}

const struct member *members_decisive(const struct instance *i)
{
	const struct member *out = &i->members[0];
	for (size_t k = 1; k < i->member_count; k++)
		if (weight(i->members[k].state) > weight(out->state))
			out = &i->members[k];
	return out;
}
