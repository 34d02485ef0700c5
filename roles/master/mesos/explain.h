/* SPDX-License-Identifier: Apache-2.0 */
/* What those who wait for an agent need to know of it. */
#pragma once

#include "roles/master/mesos/mesos.h"

/* Whether the agent is disconnected or has stopped answering. False if it is unknown. */
bool mesos_agent_is_silent(struct mesos *ms, const char *agent_id);
