/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The subnets that the other nodes route to this node. They belong to the node's address, so a node
 * with a new address gets new subnets, and no other node reaches the containers that it had before.
 */
#pragma once

#include "roles/discovery/private_range.h"
#include "store/view.h"

struct own_subnets {
	struct overlay_network networks[OVERLAY_NETWORKS_MAX + 1]; /* with the private range */
	size_t count;
	uint32_t number;
	struct further_numbers further;
};

/* Returns false while the view has no subnets for the node with this address. */
bool own_subnets_read(struct view *view, const char *ip, struct own_subnets *out);
/* Whether `network` is one of the cluster's, and the cluster routes `ip4` to another node. Pure. */
bool own_subnets_lack(const struct own_subnets *s, const char *network, uint32_t ip4);
