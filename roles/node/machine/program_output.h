/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a program and captures its output. Blocks, so use it only in worker threads and commands. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

#define STATUS_SIGNALLED 256             /* above every exit status */

/* Append from fd until EOF, the monotonic deadline until_us, or `out` is full. */
void output_read(int fd, int64_t until_us, struct buf *out);
/*
 * Run argv[0] from PATH with envp (NULL: ours) and kill it after timeout_us. Its stdout and stderr
 * go to `out`, as far as they fit. *out_status is the exit status, -1 after the timeout, or
 * STATUS_SIGNALLED plus the number of the signal that ended the program.
 */
int program_output(char *const argv[], char *const envp[], int64_t timeout_us, struct buf *out, int *out_status, struct err *e);
