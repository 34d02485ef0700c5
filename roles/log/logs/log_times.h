/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Estimates the times of lines without a timestamp. The size of each task's output is noted
 * periodically with the time, and a line gets the time of the first note that covers it. Notes are
 * stored in <state dir>/log-times and log-times.1, whose size is bounded.
 */
#pragma once

#include <sys/stat.h>

#include "net/base/base.h"

#define LOG_TIMES_EVERY_US MINUTE
#define LOG_TIMES_BYTES_MAX (4 * MIB)

struct log_note {
	uint64_t inode;
	int64_t bytes;
	int64_t unix_us;
};

/* Appends notes. If the write fails, the affected lines get the time of the next note. */
void log_times_add(const char *state_dir, const struct log_note *notes, size_t count);
/*
 * Notes the logs of a sandbox and its nested containers, such as the tasks of a pod, that have
 * changed since since_us. Returns false if none has.
 */
bool log_times_note(const char *state_dir, const char *sandbox, int64_t since_us, int64_t now_us);

struct log_times {
	struct log_note *rows;           /* sorted by inode, then time */
	size_t count;
};
void log_times_load(const char *state_dir, struct log_times *out);
void log_times_fini(struct log_times *t);
/* Returns the time of the first note at which the file had `bytes` bytes, or else its mtime. */
int64_t log_times_of(const struct log_times *t, const struct stat *file, int64_t bytes);
