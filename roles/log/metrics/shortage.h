/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs when a machine or task starts to run short of a resource and when it recovers; `dcos explain
 * --since` shows these lines. Three consecutive samples must agree, so short peaks are not
 * reported.
 */
#pragma once

#include "net/base/base.h"

enum shortage_of { SHORT_OF_DISK, SHORT_OF_MEMORY, TASK_SHORT_OF_CPU, TASK_SHORT_OF_MEMORY };

/* One per subject and resource; starts zeroed. */
struct shortage {
	unsigned samples;                /* consecutive samples that contradict `reported` */
	bool reported;                   /* a shortage was logged and has not ended */
};

/*
 * Takes a sample and returns whether it logged a line. subject: path, node or task. percent: usage,
 * NAN if unknown. by: the task that uses the most, NULL if unknown.
 */
bool shortage_sample(struct shortage *s, enum shortage_of what, const char *subject, double percent, const char *by);
