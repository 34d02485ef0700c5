/* SPDX-License-Identifier: Apache-2.0 */
/* Measures this machine's supplies (roles/mesos/supplies.h). Reads only figures of the kernel. */
#pragma once

#include "proto/protect.pb.h"
#include "roles/agent/agent.h"

/* Of the machine or of all tasks together, whichever leaves less. Names no taker. */
protect_Supply gauges_read(const struct agent *a, protect_Supply_Kind kind);
int64_t gauges_kernel_processes(void);       /* the most that the kernel allows */
int64_t gauges_available_memory_bytes(void); /* -1: unknown */
int64_t gauges_total_memory_bytes(void);     /* 0: unknown */
/* What a cgroup has of processes, or of memory that the kernel cannot take back. */
int64_t gauges_taken(const struct agent *a, const char *cgroup, protect_Supply_Kind kind);
