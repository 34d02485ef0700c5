/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks what a handshake cannot tell about the overlay's way to a peer. The peer's kernel answers,
 * however busy or old its agent is. Nothing waits: the answers are read a beat later.
 */
#pragma once

#include "net/sock.h"

/* All zeros: no question is open. */
struct link_packets {
	bool is_open;
	int echo_fd, port_fd; /* -1: that question was not asked */
};

struct link_answers {
	bool small, full;   /* an echo of that size has come back */
	bool has_no_tunnel; /* nothing listens at its tunnel port, as on a node without `lb` */
};

/* Sends pings through `device`. With a `node`, also tries the tunnel port at that address. */
void link_packets_send(struct link_packets *p, const char *device,
		       const struct sock_addr *tunnel_end, const struct sock_addr *node);
/* Ends the questions. A peer that ignores pings gives no echo of either size. */
struct link_answers link_packets_take(struct link_packets *p);
