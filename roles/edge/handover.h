/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes listening sockets from a worker to the worker that replaces it (upgrade.h). Both then
 * accept from the same queues, so no client is refused or reset.
 *
 * Each worker has a line, a pair of sockets. It holds one end; the edge's first process holds the
 * other and lends it to the successor. Different versions talk over it, so this must not change:
 *
 *   to the worker     a port (2 bytes) and a socket: send the listener on that port there, if any
 *   to the worker     end of file: retire, which is to stop accepting and finish open connections
 *   from worker 0     one byte: all workers of this generation serve
 */
#pragma once

#include "net/loop/loop.h"
#include "net/sock.h"

struct edge_handover {
	int own, predecessor;            /* ends of this worker's line and of the old worker's; -1: none */
	struct loop_fd *watch;
	int (*listener)(struct edge_handover *h, uint16_t port);         /* returns it borrowed, or -1 */
	void (*retire)(struct edge_handover *h);
};

/* Answer on `own`. Set all other fields but `watch` first. */
void edge_handover_start(struct edge_handover *h, struct loop *l);
void edge_handover_fini(struct edge_handover *h);
/* Return the predecessor's listener on this address, or -1. Blocks until it has answered or ended. */
int edge_handover_take(const struct edge_handover *h, const struct sock_addr *a);
/* Report that all workers serve. */
void edge_handover_ready(const struct edge_handover *h);
/* Whether this worker was told to retire, even if the callback has not run yet. */
bool edge_handover_over(const struct edge_handover *h);
