/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's durable state. All writes of one loop iteration form one transaction, which a worker
 * thread commits and syncs. Writes that arrive meanwhile form the next transaction. Order is
 * preserved. A failed commit is retried with the same rows.
 */
#pragma once

#include "net/loop/loop.h"
#include "proto/records.pb.h"
#include "store/kv.h"

struct checkpoint;
extern const struct kv_table checkpoint_agent_table, checkpoint_task_table, checkpoint_resources_table;

int checkpoint_open(struct loop *l, const char *dir, struct checkpoint **out, struct err *e);
/* Flushes pending writes. NULL ok. Call after the loop and its workers have stopped. */
void checkpoint_close(struct checkpoint *c);
/*
 * Writes a row (value.len > 0, takes ownership) or removes it. Returns the write's sequence number;
 * done(arg, seq) runs on the loop once it is on disk. On a full disk the write is retried until it
 * succeeds, and nothing is acknowledged before that. 8 MiB are reserved, enough for more than 1,000
 * tasks.
 */
uint64_t checkpoint_write(struct checkpoint *c, const struct kv_table *t, const char *key, struct buf *value,
			  void (*done)(void *arg, uint64_t seq), void *arg);
/*
 * Writes the row of a task or container. `task` is the encoded row->task if the row lacks it. Logs
 * and returns 0 if the row cannot be encoded.
 */
uint64_t checkpoint_write_task(struct checkpoint *c, const char *key, const rec_CheckpointTask *row,
			       struct str task, void (*done)(void *arg, uint64_t seq), void *arg);
/* Iterates over a table. Only for use at startup. */
int checkpoint_each(struct checkpoint *c, const struct kv_table *t, bool (*fn)(void *arg, struct str key, struct str value), void *arg,
		    struct err *e);
