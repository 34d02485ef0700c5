/* SPDX-License-Identifier: Apache-2.0 */
/* Starts another program, and waits for it. Blocks, so use it only in commands and worker threads. */
#pragma once

#include <sys/types.h>

#include "net/base/buf.h"

#define SPAWN_NULL (-1) /* in place of a descriptor: /dev/null */

struct spawn_spec {
	const char *path; /* NULL: look argv[0] up in PATH */
	const char *const *argv;
	char *const *envp; /* NULL: ours */
	int fds[3];        /* become its standard input, output and error, in this order */
	/* It leads a process group, blocks no signal, and does not ignore SIGPIPE as roles do. */
	bool is_detached;
};

/* All three return -1 and set errno on failure. */
pid_t spawn_start(const struct spawn_spec *spec);
int spawn_wait(pid_t pid); /* the status of waitpid */
/* Does both. `out`, unless NULL, takes the place of fds[1]; EFBIG if the output does not fit. */
int spawn_run(struct spawn_spec spec, struct buf *out);
