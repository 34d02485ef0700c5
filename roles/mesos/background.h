/* SPDX-License-Identifier: Apache-2.0 */
/* How builds and proofs of backups give way to tasks. */
#pragma once

#include <sys/syscall.h>
#include <unistd.h>

/* See ioprio_set(2). It has an effect where the disk's scheduler is bfq or mq-deadline. */
static inline void background_yield_disk(void)
{
	enum { WHO_PROCESS = 1, CLASS_IDLE = 3 << 13 };
	(void)syscall(SYS_ioprio_set, WHO_PROCESS, 0, CLASS_IDLE);
}
