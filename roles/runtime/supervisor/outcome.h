/* SPDX-License-Identifier: Apache-2.0 */
/* The terminal status of a task: state, reason and message as Mesos' command executor and isolators give them. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "proto/mesos.pb.h"

struct outcome {
	mesos_v1_TaskState state;
	bool has_reason;
	mesos_v1_TaskStatus_Reason reason;
	struct buf message;
};

struct outcome_facts {
	const char *start_error;       /* why the program could not be started, or NULL */
	bool kill_wanted;              /* a kill was requested */
	bool out_of_time;              /* killed for exceeding max_completion_time */
	const char *unhealthy;         /* why a health check killed it, or NULL */
	int wait_status;               /* from waitpid; -1: unknown */
	bool out_of_memory, is_below_limit;
	int64_t mem_bytes, mem_max_bytes;
	int64_t disk_bytes, disk_limit_bytes;    /* set if killed for exceeding its disk quota, else 0 */
	const char *memory_stat;
};

void outcome_of(const struct outcome_facts *f, struct outcome *out);

/*
 * Whether signo would terminate the process if it were not PID 1 of its namespace, judging by the
 * text of /proc/PID/status.
 */
bool outcome_dies_of(struct str proc_status, int signo);
/* Describes the usage at which the task was killed. */
mesos_v1_TaskResourceLimitation *outcome_limitation(struct arena *a, char *name, int64_t bytes);
