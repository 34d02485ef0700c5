/* SPDX-License-Identifier: Apache-2.0 */
/* Combines the tasks of a pod instance into one state. Pure. */
#pragma once

#include "roles/master/marathon/scheduler/reconcile.h"

/* "<instance>.<container>" -> "<instance>", in the arena; NULL if the id has no dot. */
char *member_instance_id(struct arena *a, const char *task_id);
struct member *member_find(const struct instance *i, const char *task_id);
/* Applies a status update to the member. */
void member_take(struct member *m, const mesos_v1_TaskStatus *s, int64_t unix_us);
/*
 * Returns the member that determines the instance's state: the one that lags behind or, once all
 * have ended, one that failed.
 */
const struct member *members_decisive(const struct instance *i);
