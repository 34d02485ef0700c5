/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the task group of a pod instance, like Marathon's TaskGroupBuilder. Pure. */
#pragma once

#include "proto/mesos_scheduler.pb.h"
#include "roles/master/marathon/scheduler/match.h"

/* Like task_build, for all members. Divides `taken` among them and the executor. */
int pod_build(struct arena *a, const char *framework_id, const struct spec *s, const struct instance *in, const struct taken *taken,
	      mesos_v1_Offer_Operation_LaunchGroup *out, struct err *e);
