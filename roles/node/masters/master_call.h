/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking calls to the masters over the cluster RPC, for commands that run as root on a node. */
#pragma once

#include "roles/node/node.h"

struct master_caller {
	struct node *node;  /* borrowed; its identity is loaded */
	const char *master; /* IP[:PORT] to ask first; NULL: the known masters */
	struct loop *loop;
	struct buf reply; /* of the last call that succeeded */

	/* The call in progress: */
	struct rpc_peer *peer;
	struct rpc_call call;
	struct loop_timer timer;
	uint32_t method;
	struct str payload;
	struct err err;
	bool ended;
};

void master_caller_init(struct master_caller *c, struct node *n, const char *master);
void master_caller_fini(struct master_caller *c);

int master_call_at(struct master_caller *c, const struct sock_addr *to, uint32_t method,
		   struct str payload, struct err *e);
/* Tries the masters in turn until one call succeeds. */
int master_call_any(struct master_caller *c, uint32_t method, struct str payload,
		    struct sock_addr *out_at, struct err *e);
int master_call_find_leader(struct master_caller *c, struct sock_addr *out, struct err *e);
/* Calls the current leader. Repeats the call for a few seconds during an election. */
int master_call_leader(struct master_caller *c, uint32_t method, struct str payload, struct err *e);
