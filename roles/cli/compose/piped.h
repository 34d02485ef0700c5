/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a blocking function in a child process, at the other end of a pipe. */
#pragma once

#include <sys/types.h>

#include "net/base/err.h"

typedef int piped_fn(const void *arg, int fd, struct err *e);

struct piped {
	pid_t pid;
	int fd;          /* our end */
	struct err *err; /* the function's, in shared memory */
};

/* `writes`: the function gets the pipe's writing end. After success, call piped_wait. */
int piped_start(struct piped *p, piped_fn *fn, const void *arg, bool writes, struct err *e);
/* Closes our end, and returns the function's result. */
int piped_wait(struct piped *p, struct err *e);
/* When one side fails, the other misses the end of the stream. The sender knows the real cause. */
int piped_first_cause(const struct err *sender, const struct err *receiver, struct err *e);
