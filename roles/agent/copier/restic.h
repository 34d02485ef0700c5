/* SPDX-License-Identifier: Apache-2.0 */
/* Runs restic for restic.c and restic_log.c. restic finds its settings in the environment. */
#pragma once

#include "net/json.h"
#include "roles/agent/copier/copier.h"

#define RESTIC_WORDS(...) ((const char *[]){ "restic", __VA_ARGS__, "--quiet", NULL })
/* restic retries for a quarter of an hour, also if a bucket does not exist. */
#define RESTIC_ANSWER_MS  (45 * 1000)
#define RESTIC_NO_LIMIT   (-1)

struct restic_call {
	const char *const *argv;
	char *const *env; /* NULL: that of restic_prepare */
	int limit_ms;     /* for its first output or its end */
};

void restic_prepare(const volume_Ask *work); /* puts work->env into this process's environment */
int restic_run(struct restic_call call, struct err *e);
int restic_ask(struct arena *a, struct restic_call call, yyjson_val **out, struct err *e);
/* Adds each line of `ids` as an argument. Without any, nothing runs. */
int restic_run_on(struct arena *a, struct restic_call call, const struct buf *ids, struct err *e);
int64_t restic_time_of(yyjson_val *snapshot); /* 0: unknown */
/* Returns a descriptor with that flock, or -1. restic fails if it adds and forgets snapshots at once. */
int restic_lock_store(const char *store, int how);
/* The option that chooses the cache for reading. */
const char *restic_cache_for(struct arena *a, const volume_Ask *work);
