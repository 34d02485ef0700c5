/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the name server's UDP ports open while it restarts. A query to a closed port is refused at
 * once, and libc then fails the lookup. A query that gets no answer is repeated a second later.
 */
#pragma once

#include <stddef.h>
#include <sys/types.h>

struct name_ports {
	int fds[16];
	size_t count;
};

/* Duplicate the sockets of the dns role `pid`. Finds none before Linux 5.6. */
void name_ports_hold(struct name_ports *out, pid_t pid);
void name_ports_release(struct name_ports *p);
