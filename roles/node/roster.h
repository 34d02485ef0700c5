/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's nodes by address, as the view has them. It catches up whenever it is asked. */
#pragma once

#include "net/base/map.h"
#include "store/view.h"

struct roster_node {
	bool is_master;
	bool agent_connected;
	bool agent_presumed_up; /* connected, or expected back after a change of leader */
	struct map keys;        /* of its agents, in hex */
};

/* All zero: empty. */
struct roster {
	struct map nodes; /* address -> struct roster_node, owned */
	struct map keys;  /* of all agents */
	struct view_version seen;
	bool complete;
};

void roster_fini(struct roster *r);
/* The result is valid until the next call. NULL: no node has this address. */
const struct roster_node *roster_find(struct roster *r, struct view *v, const char *ip);
/* The same without catching up. */
const struct roster_node *roster_recall(const struct roster *r, const char *ip);
bool roster_has_key(struct roster *r, struct view *v, const char *key);
