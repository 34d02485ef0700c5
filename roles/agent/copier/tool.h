/* SPDX-License-Identifier: Apache-2.0 */
/* Runs programs of the machine, in blocking code. */
#pragma once

#include "roles/agent/copier/channel.h"

#define TOOL_WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* in_fd -1: it has no input. */
int tool_spawn(const char *const *argv, int in_fd, int out_fd, int log_fd, pid_t *out_pid,
	       struct err *e);
/* These three fail with the program's complaint, unless its status is 0. */
int tool_run(const char *const *argv, struct err *e);
int tool_to_channel(const char *const *argv, struct copier_channel *c, struct err *e);
int tool_from_channel(const char *const *argv, struct copier_channel *c, struct err *e);
