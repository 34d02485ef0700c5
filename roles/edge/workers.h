/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The processes of an edge. The first worker starts the others with its own command line; it also
 * serves the statistics and contacts the ACME CA. Each worker subscribes to lb separately, so lb
 * waits for all of them to apply a change. When one worker exits the whole edge exits, and Marathon
 * restarts it.
 *
 * Workers are processes because Mbed TLS is built without locks, and musl's malloc has one lock for
 * all threads.
 */
#pragma once

#include "net/base/arena.h"
#include "net/loop/loop.h"
#include "roles/edge/upgrade.h"

struct edge_workers {
	struct edge_worker {
		struct child child;
		struct edge_workers *all;
	} others[EDGE_WORKERS_MAX];
	unsigned running;                /* not counting the first */
	bool failed;                     /* one has crashed or was killed */
	/* called when one exits; set before edge_workers_start */
	void (*ended)(struct edge_workers *w);
};

/*
 * Return one worker per CPU of the task, rounded up, and at most `cores`. `cpus` is NULL outside a
 * task. Pure.
 */
unsigned edge_workers_for(const char *cpus, unsigned cores);
/*
 * Create the shared memory, or map it if the first worker started this process. With `wanted` 0,
 * the task's CPUs determine the number of workers.
 */
int edge_workers_share(struct edge_shared *s, unsigned wanted, struct err *e);
/* Return the command line of a worker, given that of edge_main. */
char **edge_workers_argv(struct arena *a, char **argv);
/* Start the other workers; does nothing unless this is the first. They take their `lines`. */
int edge_workers_start(struct edge_workers *w, struct loop *l, const struct edge_shared *s, char **argv,
		       struct edge_lines *lines, struct err *e);
void edge_workers_stop(struct edge_workers *w);      /* SIGTERM to the others */
void edge_workers_fini(struct edge_workers *w);      /* those still running die with this process */
