/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds this machine's log files, including rotated ones: those of components in the state
 * directory and those of tasks in their sandboxes, or where the agent keeps them afterwards.
 */
#pragma once

#include <sys/stat.h>

#include "net/base/arena.h"

struct log_source {
	const char *component;           /* "agent"; NULL for a task's log */
	/*
	 * task: the executor ID, which equals the task ID unless the framework has its own executor
	 */
	const char *task, *framework, *container;
	const char *file;                /* "stdout" */
	unsigned age;                    /* 0: being written; N: rotated N times */
	const char *path;                /* relative to the top directory */
	struct stat st;
};

struct log_files {
	struct log_source *rows;         /* all in the arena */
	size_t count, cap;
	struct arena *arena;
};
/* Collects the files modified at or after since_us. Blocks. */
void log_files_of_components(const char *state_dir, int64_t since_us, struct log_files *out);
void log_files_of_tasks(const char *work_dir, int64_t since_us, struct log_files *out);
/*
 * Opens `path` under `top` without following symlinks, because tasks control their sandboxes.
 * Returns -1 if it is missing or not a regular file.
 */
int log_file_below(const char *top, const char *path);
/* Returns scan_zone_shift() for an open log. */
int64_t log_file_zone_shift(int fd);
