/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Before Linux 5.11, the eBPF maps and programs of all of root's processes count against the
 * RLIMIT_MEMLOCK of whichever process loads the next one. The usual limit is 64 KiB.
 */
#pragma once

#include <sys/resource.h>

/* Lift the limit if this process may. Returns the limit for memlock_restore. */
static inline struct rlimit memlock_lift(void)
{
	struct rlimit before = { 0, 0 };
	if (getrlimit(RLIMIT_MEMLOCK, &before) == 0)
		(void)setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY });
	return before;
}

/* Keeps errno: lowering a limit cannot fail. */
static inline void memlock_restore(struct rlimit before)
{
	(void)setrlimit(RLIMIT_MEMLOCK, &before);
}
