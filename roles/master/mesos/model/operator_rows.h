/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts view rows to the operator API's tasks, agents, frameworks and offers. Pure; runs on
 * worker threads. The results point into the rows and the arena. Source: Mesos' master.proto and
 * how its master fills it in.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/cluster.pb.h"
#include "proto/mesos_master.pb.h"

/* Returns the user that the task specifies, or NULL for the framework's user. */
char *operator_task_user(const mesos_v1_TaskInfo *info);
/* Whether the task is unreachable, or LOST because its agent is. */
bool operator_task_unreachable(const dcos_ViewTask *row);
void operator_row_task(struct arena *a, const dcos_ViewTask *row, mesos_v1_Task *out);
void operator_row_agent(struct arena *a, const dcos_ViewAgent *row, const dcos_ViewHolding *holding,
			mesos_v1_master_Response_GetAgents_Agent *out);
/* Omits the framework's offers, which are in the agents' rows. */
void operator_row_framework(struct arena *a, const dcos_ViewFramework *row, mesos_v1_master_Response_GetFrameworks_Framework *out);
void operator_row_offer(struct arena *a, const dcos_ViewAgent *agent, const dcos_ViewOffer *row, mesos_v1_Offer *out);
