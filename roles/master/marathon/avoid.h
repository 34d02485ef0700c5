/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records how the tasks of an app or job fare on each agent (scheduler/strikes.h), and tells the
 * master about an agent that all should avoid. `id` is the app's or job's.
 */
#pragma once

#include "roles/master/marathon/definition/spec.h"
#include "roles/master/marathon/scheduler/strikes.h"
#include "roles/master/mesos/maintenance.h"

/* Whether all apps and jobs prefer other agents: its launches or tunnel fail, or a supply is used up. */
bool avoid_agent(const struct master *m, const struct agent_standing *agent);
/* A new leader does not know yet whether this agent has room, or whether a better one will return. */
bool avoid_for_a_moment(const struct master *m, const char *agent_id);
void avoid_note_failure(struct master *m, struct strikes *s, const char *id, const char *agent_id,
			const mesos_v1_TaskStatus *status);
void avoid_note_start(struct master *m, struct strikes *s, const char *id, const char *agent_id);
/* Forgets failures on agents that were reactivated since. */
void avoid_forget_mended(struct master *m, struct strikes *s);
