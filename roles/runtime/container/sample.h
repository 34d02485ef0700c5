/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repeated measurements of one container. All figures take a dozen files, but those of a sleeping
 * container do not change. So once they have stayed the same for a while, only its pulse is read
 * until that moves. A container that is stalled does not count as sleeping: its pressure rises.
 */
#pragma once

#include "net/base/time.h"
#include "roles/runtime/container/pressure.h"

#define SAMPLE_SETTLED_US (5 * SEC)   /* the kernel updates memory.stat up to 2 s late */
#define SAMPLE_AGE_MAX_US (300 * SEC) /* for what the pulse misses, as a process moved in by hand */

/* Starts as zeros. */
struct container_sample {
	struct cgroup_pulse pulse;
	struct cgroup_usage usage;
	struct pressure pressure;
	int64_t oom_kills, oom_us;   /* oom_us: the reading that found the last kill */
	int64_t read_us, changed_us; /* the last full reading, and the last that found a change */
};

void sample_refresh(struct container_sample *s, const struct cgroup_host *h, const char *cgroup,
		    int64_t now_us);
