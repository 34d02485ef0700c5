/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends TCP connections of other processes, whose next or current call on the socket then fails.
 * The kernel does it if it has SOCK_DESTROY (CONFIG_INET_DIAG_DESTROY). Otherwise the socket is
 * borrowed from its process (Linux 5.6) and disconnected. A connection whose peer has closed it is
 * never touched, so its last bytes can still be read.
 */
#pragma once

#include <netinet/in.h>

#include "net/base/err.h"
#include "net/base/map.h"

/* One end of a connection. These two structs have no padding, so they serve as keys. */
struct tcp_end {
	struct in6_addr ip; /* IPv4 as ::ffff:a.b.c.d */
	uint32_t port;
};
struct tcp_ends {
	struct tcp_end own, peer;
};

/* Both arguments are in network byte order. */
struct tcp_end sock_reset_end4(uint32_t ip4, uint16_t port);

struct sock_reset {
	/* Whether to end a connection. unread: it has received bytes that nobody has read yet. */
	bool (*chooses)(const struct sock_reset *r, const struct tcp_ends *ends, bool unread);
	bool only_by_process; /* as on a kernel without SOCK_DESTROY */
	struct map pending;   /* "socket:[INODE]" of the chosen ones that are still open */
	size_t ended;
};

/*
 * Ends the chosen connections of a network namespace, or adds them to r->pending.
 * netns: its path, or NULL for the current one. E_IO.
 */
int sock_reset_in_network(struct sock_reset *r, const char *netns, struct err *e);
/* Ends the pending connections that this process has open. */
void sock_reset_in_process(struct sock_reset *r, int pid);
