/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maps requests of frameworks and operators to Mesos' actions and objects, which access_approves
 * checks. If `who` is NULL, everything is allowed. E_DENIED names the missing permission.
 */
#pragma once

#include "proto/mesos.pb.h"
#include "roles/node/access/access.h"

int approve_roles(const struct subject *who, const mesos_v1_FrameworkInfo *info, struct err *e);
/* executor: of the task or of its group; may be NULL. */
int approve_task(const struct subject *who, const mesos_v1_FrameworkInfo *framework,
		 const mesos_v1_TaskInfo *task, const mesos_v1_ExecutorInfo *executor, struct err *e);
/* Authorizes an operation on reservations or volumes, which need not have been validated. */
int approve_operation(const struct subject *who, const mesos_v1_Offer_Operation *op, struct err *e);
