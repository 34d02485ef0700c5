/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the output of ended tasks after their sandboxes are deleted. The files move to
 * <work dir>/old-logs, where they have the same paths as below the work directory, and the log role
 * searches them. old_logs_save and old_logs_trim block, and must not run at the same time.
 */
#pragma once

#include "net/base/str.h"

/* The logs of one container. */
struct old_log {
	const char *path;
	struct str owner; /* its app, job or framework */
	int64_t ended_unix_us, bytes;
	int64_t rank; /* private: the bytes of this log and of its owner's newer ones */
};

/*
 * Sorts `logs` so that those to keep come first, and returns their number. Owners get equal shares
 * of `budget_bytes`, so a service that crashes every second displaces only its own logs. Pure.
 */
size_t old_logs_choose(struct old_log *logs, size_t count, int64_t budget_bytes);

/* Moves the logs out of `sandbox`. Returns the bytes that they count for. Errors lose the logs. */
int64_t old_logs_save(const char *work_dir, const char *sandbox, int64_t ended_unix_us);
/* Deletes the logs that ended before a time or exceed the budget. Returns the remaining bytes. */
int64_t old_logs_trim(const char *work_dir, int64_t before_unix_us, int64_t budget_bytes);
