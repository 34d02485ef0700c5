/* SPDX-License-Identifier: Apache-2.0 */
/* Visits all processes in a cgroup and below it, one per turn of the loop. */
#pragma once

#include "net/base/buf.h"
#include "net/loop/loop.h"

struct l4_sweep {
	struct loop *loop;
	const char *cgroup_dir;                          /* borrowed */
	void (*visit)(struct l4_sweep *s, int pid);
	void (*done)(struct l4_sweep *s);
	struct buf pids;                                 /* one in each line */
	struct str left;                                 /* of `pids` */
	bool due;                                        /* a further sweep follows this one */
	struct loop_timer timer;
};

/* Set the first four fields and zero the others before the first call. */
void l4_sweep_start(struct l4_sweep *s);
void l4_sweep_stop(struct l4_sweep *s);
/* Call fn for each UDP socket of the process. fd is a borrowed duplicate. */
void l4_sweep_udp_sockets(struct l4_sweep *s, int pid, void (*fn)(struct l4_sweep *s, int fd));
