/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a task is kept away from, by the cluster's security mode. */
#pragma once

#include "roles/agent/agent.h"

/*
 * Beside a master, a task without an image and a user runs as --default-user:
 * root on the host's files could get at the cluster's keys in many ways.
 */
void tenancy_choose_user(const struct agent *a, const mesos_v1_FrameworkInfo *framework,
			 mesos_v1_TaskInfo *task);
/* The result points into the arena. */
struct runtime_tenancy tenancy_of(const struct agent *a, struct arena *arena,
				  const mesos_v1_TaskInfo *task, bool has_image);
