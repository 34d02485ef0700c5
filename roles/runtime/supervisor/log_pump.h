/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies a task's stdout and stderr from their pipes to the sandbox's files (log_file.h). Runs in
 * the task's supervisor, so that a slow disk or a flood of output affects no other task.
 */
#pragma once

#include "net/base/err.h"
#include "net/base/str.h"
#include "net/loop/loop.h"
#include "proto/container.pb.h"

struct log_pump;
/*
 * Receives every chunk written to the files. Returning false pauses the stream until
 * log_pump_resume.
 */
typedef bool log_pump_tee(void *arg, bool is_stderr, struct str piece);
/*
 * Starts pumping. fds: read ends of the stdout and stderr pipes; takes ownership and makes them
 * non-blocking. A session has no files. E_IO.
 */
int log_pump_start(struct loop *l, const dcos_ContainerSpec *s, int fds[2], log_pump_tee *tee, void *arg, struct log_pump **out,
		   struct err *e);
void log_pump_resume(struct log_pump *p, bool is_stderr);
/* Replaces both pipes by the master end of a terminal; takes ownership of fd. */
void log_pump_terminal(struct log_pump *p, int fd);
/* Forwards pending output. Returns false if the tee has paused a stream. True for NULL. */
bool log_pump_drained(struct log_pump *p);
/* Writes the remaining output and frees the pump after the task has ended. NULL ok. */
void log_pump_finish(struct log_pump *p);
