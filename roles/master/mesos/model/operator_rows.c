/* SPDX-License-Identifier: Apache-2.0 */
/* See operator_rows.h. */
#include "roles/master/mesos/model/operator_rows.h"

#include "roles/mesos/v1_shapes.h"

/* Returns NULL for 0, which means never. */
static mesos_v1_TimeInfo *operator_time(struct arena *a, int64_t unix_us)
{
	if (unix_us == 0)
		return NULL;
	mesos_v1_TimeInfo *t = arena_new(a, mesos_v1_TimeInfo);
	t->nanoseconds = unix_us * 1000;
	return t;
}

static mesos_v1_FrameworkID *framework_id(struct arena *a, const char *id)
{
	mesos_v1_FrameworkID *out = arena_new(a, mesos_v1_FrameworkID);
	out->value = (char *)id;
	return out;
}

/* ---- tasks ---- */

char *operator_task_user(const mesos_v1_TaskInfo *info)
{
	if (info->command && info->command->user)
		return info->command->user;
	return info->executor && info->executor->command ? info->executor->command->user : NULL;
}

/* Without PARTITION_AWARE, an unreachable task is TASK_LOST with REASON_AGENT_REMOVED. */
bool operator_task_unreachable(const dcos_ViewTask *row)
{
	const mesos_v1_TaskStatus *last = row->statuses_count > 0 ? &row->statuses[row->statuses_count - 1] : NULL;
	if (row->completed)
		return false;
	return row->state == mesos_v1_TaskState_TASK_UNREACHABLE ||
	       (row->state == mesos_v1_TaskState_TASK_LOST && last && last->reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED);
}

void operator_row_task(struct arena *a, const dcos_ViewTask *row, mesos_v1_Task *out)
{
	const mesos_v1_TaskInfo *info = row->info;
	v1_task(a, info, (mesos_v1_TaskState)row->state, row->statuses, row->statuses_count, out);
	out->framework_id = framework_id(a, row->framework_id);
	out->executor_id = info->executor ? info->executor->executor_id : NULL;
	out->user = operator_task_user(info);
}

/* ---- agents ---- */

void operator_row_agent(struct arena *a, const dcos_ViewAgent *row, const dcos_ViewHolding *holding,
			mesos_v1_master_Response_GetAgents_Agent *out)
{
	*out = (mesos_v1_master_Response_GetAgents_Agent){
		.agent_info = row->info, .active = row->active, .version = MESOS_VERSION,
		.pid = arena_printf(a, "slave(1)@%s:%u", row->ip ? row->ip : "", row->port),
		.registered_time = operator_time(a, row->registered_us), .reregistered_time = operator_time(a, row->reregistered_us),
		.total_resources = row->info->resources, .total_resources_count = row->info->resources_count,
		.allocated_resources = holding->used, .allocated_resources_count = holding->used_count,
		.offered_resources = holding->offered, .offered_resources_count = holding->offered_count,
		.has_deactivated = true, .deactivated = row->deactivated, .drain_info = row->drain,
		.estimated_drain_start_time = operator_time(a, row->drain_us),
	};
	out->capabilities = arena_array(a, mesos_v1_AgentInfo_Capability, agent_capability_count);
	for (size_t i = 0; i < agent_capability_count; i++)
		out->capabilities[out->capabilities_count++] = (mesos_v1_AgentInfo_Capability){ true, agent_capabilities[i] };
}

/* ---- frameworks ---- */

void operator_row_framework(struct arena *a, const dcos_ViewFramework *row, mesos_v1_master_Response_GetFrameworks_Framework *out)
{
	*out = (mesos_v1_master_Response_GetFrameworks_Framework){
		.framework_info = row->info, .active = row->active, .connected = row->connected,
		.recovered = !row->active && !row->connected && !row->has_reregistered_us && !row->has_unregistered_us,
		.registered_time = operator_time(a, row->registered_us), .reregistered_time = operator_time(a, row->reregistered_us),
		.unregistered_time = operator_time(a, row->unregistered_us),
		.allocated_resources = row->used, .allocated_resources_count = row->used_count,
		.offered_resources = row->offered, .offered_resources_count = row->offered_count, .offer_constraints = row->constraints,
	};
}

void operator_row_offer(struct arena *a, const dcos_ViewAgent *agent, const dcos_ViewOffer *row, mesos_v1_Offer *out)
{
	*out = (mesos_v1_Offer){
		.id = arena_new(a, mesos_v1_OfferID), .framework_id = framework_id(a, row->framework_id), .agent_id = agent->info->id,
		.hostname = agent->info->hostname, .allocation_info = arena_new(a, mesos_v1_Resource_AllocationInfo),
		.resources = row->resources, .resources_count = row->resources_count,
	};
	out->id->value = row->id;
	out->allocation_info->role = row->role;
}
