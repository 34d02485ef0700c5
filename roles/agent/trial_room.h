/* SPDX-License-Identifier: Apache-2.0 */
/* Kills the containers of trials and proofs before they fill a disk that production needs. */
#pragma once

#include "roles/agent/agent.h"

/* Watches the disks while such containers run, such as those that a restarted agent has recovered. */
void trial_room_start(struct agent *a);
/* The same, if the task that has begun to run is of a trial. */
void trial_room_watch(struct agent *a, const mesos_v1_TaskInfo *task);
