/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tasks that a follower has decoded, so that it need not do so when it is elected. The registry
 * still decides which tasks exist: a task whose rows have changed or that is missing here costs
 * only time.
 */
#pragma once

#include "roles/master/mesos/model/stored_task.h"
#include "store/kv.h"

struct task_cache;

struct task_cache *task_cache_new(void);
void task_cache_free(struct task_cache *c);          /* NULL ok */
size_t task_cache_count(const struct task_cache *c); /* tasks that are ready; NULL ok */

/* Notes what has changed in the view. Call it with each new transaction, before those below. */
void task_cache_follow(struct task_cache *c, struct kv_txn *view);
/* Decodes at most `rows` tasks. Returns whether there is more to do. */
bool task_cache_fill(struct task_cache *c, struct kv_txn *state, struct kv_txn *view, size_t rows);
/* Takes the task of a registry row out of the cache, which may be NULL, or else decodes it now. */
int task_cache_take(struct task_cache *c, struct kv_txn *view, struct str key, struct str intent,
		    struct stored_task *out, struct err *e);
