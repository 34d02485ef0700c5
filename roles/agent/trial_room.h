/* SPDX-License-Identifier: Apache-2.0 */
/* Kills the containers of trials and proofs before they fill a disk that production needs. */
#pragma once

#include "roles/agent/agent.h"

/* Watches the disks while such containers run. `task` has begun to run. */
void trial_room_watch(struct agent *a, const mesos_v1_TaskInfo *task);
