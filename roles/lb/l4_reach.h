/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which backends a client may reach through the proxy. The proxy connects as a program of the node,
 * so the rules of isolation.h do not see its clients. Pure.
 */
#pragma once

#include "net/base/map.h"
#include "net/sock.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/overlay.h"

/* All zeros allows everything. */
struct l4_reach {
	const struct overlay_network *networks;      /* borrowed; those that are isolated */
	size_t network_count;
	struct map tasks;                            /* key of the view -> struct task_addresses, owned */
};

/* Add or replace a task of this node, which may be in several networks. NULL removes it. */
void l4_reach_put(struct l4_reach *r, struct str key, const dcos_ViewName *task);
void l4_reach_fini(struct l4_reach *r);
/* False if both are in overlay networks, and the client is not in the backend's. r NULL: true. */
bool l4_reach_allows(const struct l4_reach *r, const struct sock_addr *client, uint32_t backend_ip4);
