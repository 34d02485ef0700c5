/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the problems of agents. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

void mesos_find_problems(struct master *m, struct problem_list *l);
/* The host name of the agent if it is silent or drained, else NULL. Borrowed for this turn. */
const char *mesos_absent_host(const struct mesos *ms, const char *agent_id);
