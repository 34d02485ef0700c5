/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Events for subscribers of /api/v1, as acts of the model. Each event is encoded once for all
 * subscribers, and not at all when there are none. api/operator_stream.c sends them.
 */
#include "proto/mesos_master.pb.h"
#include "roles/master/mesos/model/operator_rows.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/mesos/hidden.h"

static void tell(struct model *m, const mesos_v1_master_Event *ev)
{
	outbox_put(&m->out, (struct act){ .kind = ACT_OPERATOR, .payload = outbox_encode(&m->out, mesos_v1_master_Event_fields, ev) });
}

/* ---- tasks ---- */

void operator_task_added(struct model *m, const struct task *t)
{
	struct arena arena = ARENA_INIT;
	dcos_ViewTask row;
	mesos_v1_Task task;
	mesos_v1_master_Event_TaskAdded added = { &task };
	if (!m->followed)
		return;
	publish_task_row(t, &arena, &row);
	hidden_in_task(row.info);
	operator_row_task(&arena, &row, &task);
	tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_TASK_ADDED, .task_added = &added });
	arena_fini(&arena);
}

void operator_task_updated(struct model *m, const struct task *t)
{
	struct arena arena = ARENA_INIT;
	mesos_v1_FrameworkID framework_id = { t->framework->id };
	mesos_v1_TaskStatus status;
	mesos_v1_master_Event_TaskUpdated updated = { .framework_id = &framework_id, .status = &status, .state = t->state };
	if (!m->followed || t->status_count == 0)
		return;
	blob_unpack(&t->statuses[t->status_count - 1], &arena, mesos_v1_TaskStatus_fields, &status);
	tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_TASK_UPDATED, .task_updated = &updated });
	arena_fini(&arena);
}

/* ---- agents ---- */

void operator_agent_added(struct model *m, const struct agent *a)
{
	struct arena arena = ARENA_INIT;
	dcos_ViewAgent row;
	dcos_ViewHolding holding;
	mesos_v1_master_Response_GetAgents_Agent agent;
	mesos_v1_master_Event_AgentAdded added = { &agent };
	if (!m->followed)
		return;
	publish_agent_row(m, a, &arena, &row);
	publish_holding_row(a, &arena, &holding);
	operator_row_agent(&arena, &row, &holding, &agent);
	tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_AGENT_ADDED, .agent_added = &added });
	arena_fini(&arena);
}

void operator_agent_removed(struct model *m, const struct agent *a)
{
	mesos_v1_AgentID id = { a->id };
	mesos_v1_master_Event_AgentRemoved removed = { &id };
	if (m->followed)
		tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_AGENT_REMOVED,
						  .agent_removed = &removed });
}

/* ---- frameworks ---- */

static void describe(struct arena *arena, const struct framework *f, mesos_v1_master_Response_GetFrameworks_Framework *out)
{
	dcos_ViewFramework *row = arena_new(arena, dcos_ViewFramework);
	publish_framework_row(f, arena, row);
	operator_row_framework(arena, row, out);
}

void operator_framework_added(struct model *m, const struct framework *f)
{
	struct arena arena = ARENA_INIT;
	mesos_v1_master_Response_GetFrameworks_Framework framework;
	mesos_v1_master_Event_FrameworkAdded added = { &framework };
	if (!m->followed)
		return;
	describe(&arena, f, &framework);
	tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_FRAMEWORK_ADDED, .framework_added = &added });
	arena_fini(&arena);
}

void operator_framework_updated(struct model *m, const struct framework *f)
{
	struct arena arena = ARENA_INIT;
	mesos_v1_master_Response_GetFrameworks_Framework framework;
	mesos_v1_master_Event_FrameworkUpdated updated = { &framework };
	if (!m->followed)
		return;
	describe(&arena, f, &framework);
	tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_FRAMEWORK_UPDATED,
					  .framework_updated = &updated });
	arena_fini(&arena);
}

void operator_framework_removed(struct model *m, const struct framework *f)
{
	mesos_v1_master_Event_FrameworkRemoved removed = { f->info };
	if (m->followed)
		tell(m, &(mesos_v1_master_Event){ .has_type = true, .type = mesos_v1_master_Event_Type_FRAMEWORK_REMOVED,
						  .framework_removed = &removed });
}
