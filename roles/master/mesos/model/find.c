/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up agents, frameworks and tasks by ID. */
#include "roles/master/mesos/model/model.h"

struct agent *agents_find(const struct model *m, const char *id) { return map_find_c(&m->agents, id); }

mesos_v1_AgentID *agents_id(struct arena *a, const char *id)
{
	mesos_v1_AgentID *out = arena_new(a, mesos_v1_AgentID);
	out->value = arena_strdup(a, id);
	return out;
}

struct framework *frameworks_any(const struct model *m, const char *id) { return map_find_c(&m->frameworks, id); }

struct framework *frameworks_find(const struct model *m, const char *id)
{
	struct framework *f = frameworks_any(m, id);
	return f && f->sm.state != FRAMEWORK_COMPLETED ? f : NULL;
}

bool frameworks_completed(const struct model *m, const char *id)
{
	const struct framework *f = frameworks_any(m, id);
	return f && f->sm.state == FRAMEWORK_COMPLETED;
}

struct task *tasks_find(const struct framework *f, const char *id) { return map_find_c(&f->tasks, id); }

const char *tasks_allocation_role(const mesos_v1_Resource *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i].allocation_info && rows[i].allocation_info->role)
			return rows[i].allocation_info->role;
	return NULL;
}

const char *tasks_role(const struct framework *f, const mesos_v1_Resource *rows, size_t count)
{
	const char *role = tasks_allocation_role(rows, count);
	return role ? role : f->role_count > 0 ? f->roles[0] : "*";
}
