/* SPDX-License-Identifier: Apache-2.0 */
/* When an agent's disk counts as filling or full. Agents and masters judge alike. */
#pragma once

#include "net/base/base.h"

enum disk_space { DISK_SPACE_AMPLE, DISK_SPACE_LOW, DISK_SPACE_NONE };

/* What copies and trials leave free. */
static inline int64_t disk_space_reserve(int64_t total_bytes)
{
	return MIN(total_bytes / 20, (int64_t)GIB);
}

static inline int64_t disk_space_low(int64_t total_bytes)
{
	return MIN(total_bytes / 10, (int64_t)(20 * GIB));
}

/* Low is below a tenth, or 20 GiB of a large disk; full is below a tenth of that. */
static inline enum disk_space disk_space_of(int64_t free_bytes, int64_t total_bytes)
{
	int64_t low_bytes = disk_space_low(total_bytes);
	if (free_bytes >= low_bytes)
		return DISK_SPACE_AMPLE;
	return free_bytes >= low_bytes / 10 ? DISK_SPACE_LOW : DISK_SPACE_NONE;
}
