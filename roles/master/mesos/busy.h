/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a task that is being killed finish the requests that edges have sent to it. */
#pragma once

#include "net/base/str.h"

struct mesos;

/*
 * Counts one more or one fewer edge with running requests. While any is counted, the task's agent
 * does not get the kill, for DRAIN_BUSY_US at most. `key` is "FRAMEWORK/TASK", as in the view.
 * Unknown tasks are ignored.
 */
void mesos_task_busy(struct mesos *ms, struct str key, bool busy);
