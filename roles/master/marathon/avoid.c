/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/avoid.h"

#include "roles/master/overlay/overlay.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/supplies.h"

#define NEW_LEADER_US (3 * SEC)

static bool is_full(const struct agent_volumes *disk)
{
	return disk && supply_find_used_up(&disk->report, NULL);
}

bool avoid_agent(const struct master *m, const struct agent_standing *agent)
{
	return agent->avoided || overlay_cuts_off(m, agent->ip) ||
	       volume_index_is_isolated(m->volumes, agent->ip) ||
	       (agent->id && m->volumes && is_full(volume_index_report(m->volumes, agent->id)));
}

bool avoid_for_a_moment(const struct master *m, const char *agent_id)
{
	if (!m->volumes || llabs(loop_unix_us(m->node.loop) - m->elected_unix_us) > NEW_LEADER_US)
		return false;
	const struct agent_volumes *disk = volume_index_report(m->volumes, agent_id);
	return !disk || is_full(disk);
}

void avoid_forget_mended(struct master *m, struct strikes *s)
{
	struct agent_standing agent;
	for (size_t i = s->count; i-- > 0;)
		if (mesos_standing(m->mesos, s->rows[i].agent_id, &agent) &&
		    agent.reactivated_us > s->rows[i].last_us)
			strikes_drop(s, &s->rows[i]);
}

static void report_culprit(struct master *m, struct strikes *s, const char *id)
{
	avoid_forget_mended(m, s);
	int64_t now = loop_unix_us(m->node.loop);
	const struct strike *row = strikes_culprit(s, now);
	if (row)
		mesos_avoid(m->mesos, row->agent_id, id, row->launch_error,
			    row->last_us + STRIKE_US - now);
	for (size_t i = 0; !row && i < s->count; i++)
		mesos_avoid_end(m->mesos, s->rows[i].agent_id, id);
}

static bool failed_to_launch(const mesos_v1_TaskStatus *s)
{
	return s->has_reason &&
	       s->reason == mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LAUNCH_FAILED;
}

void avoid_note_failure(struct master *m, struct strikes *s, const char *id, const char *agent_id,
			const mesos_v1_TaskStatus *status)
{
	const char *message = status->message ? status->message : "";
	strikes_fail(s, agent_id, failed_to_launch(status) ? message : NULL,
		     loop_unix_us(m->node.loop));
	report_culprit(m, s, id);
}

void avoid_note_start(struct master *m, struct strikes *s, const char *id, const char *agent_id)
{
	strikes_work(s, agent_id);
	mesos_avoid_end(m->mesos, agent_id, id);
	report_culprit(m, s, id);
}
