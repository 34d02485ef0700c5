/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The processes of an edge. A parent that serves no client starts the workers with its own command
 * line, and replaces one that crashes while the others serve. The first worker also serves the
 * statistics and contacts the ACME CA. Each worker subscribes to lb separately, so lb waits for all
 * of them to apply a change.
 *
 * Workers are processes because musl's malloc has one lock for all threads.
 */
#pragma once

#include "net/base/arena.h"
#include "net/loop/loop.h"
#include "roles/edge/upgrade.h"

struct edge_parent_config {
	char **argv;                     /* of edge_main */
	unsigned workers;                /* 0: by the task's CPUs */
	const char *executable, *flags_file;     /* to follow (upgrade.h); may be NULL */
	int64_t stop_us;                 /* what workers may take after SIGTERM */
};

/*
 * Return one worker per CPU of the task, rounded up, and at most `cores`. `cpus` is NULL outside a
 * task. Pure.
 */
unsigned edge_workers_for(const char *cpus, unsigned cores);
bool edge_is_worker(void);
/* In a worker: map the memory that it shares with the others. */
int edge_workers_join(struct edge_shared *s, struct err *e);
/* Be the parent until all workers have ended. Returns the exit status, or an error. */
int edge_workers_run(struct loop *l, const struct edge_parent_config *c, struct err *e);
