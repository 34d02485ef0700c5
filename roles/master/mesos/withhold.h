/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps clients from a task that runs and is healthy. */
#pragma once

#include "net/base/base.h"

struct mesos;

/* The task's row of the view is `opening` meanwhile. Unknown tasks are ignored. */
void mesos_task_withhold(struct mesos *ms, const char *framework_id, const char *task_id,
			 bool withholds);
