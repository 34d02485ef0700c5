/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends this node's TCP connections to tasks that were given up (given_up.h), in the machine's
 * network and in those of its containers. The edge and the proxy of published ports pass the error
 * on to their clients.
 */
#pragma once

#include "roles/lb/given_up.h"
#include "roles/lb/l4_sweep.h"

struct resets {
	struct given_up given_up; /* the owner feeds it with rows */
	struct sock_reset sockets;
	struct l4_sweep sweep;
	struct loop_timer repeat;
	struct map
		diverted; /* struct tcp_ends of a client -> the struct tcp_end that NAT leads it to, owned */
	struct map networks;        /* a set: the namespaces that this sweep has done */
	struct ifaddrs *interfaces; /* owned; as of the last resets_prepare */
	char *cgroup_dir;           /* owned */
	uint32_t node4;
	bool own_network; /* leave other namespaces alone */
};

/* The containers are found by the processes in and below the cgroup. */
void resets_init(struct resets *r, struct loop *l, const char *cgroup_dir, uint32_t node4,
		 bool own_network);
/* Call after a group of rows, before the NAT entries of tasks that have ended are deleted. */
void resets_prepare(struct resets *r);
/* Call after that, once new connections go elsewhere. */
void resets_settle(struct resets *r);
void resets_fini(struct resets *r);
