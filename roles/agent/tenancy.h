/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a task is kept away from, by the cluster's security mode. */
#pragma once

#include "roles/agent/agent.h"

/* The result points into the arena. */
struct runtime_tenancy tenancy_of(const struct agent *a, struct arena *arena,
				  const mesos_v1_TaskInfo *task, bool has_image);
