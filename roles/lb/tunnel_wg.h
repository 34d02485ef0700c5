/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The encrypted tunnel: one WireGuard interface, to which the used parts of all networks are routed.
 * WireGuard drops packets for a node whose key it lacks, so nothing is sent in plain text. If the
 * interface cannot be created, the routes lead to an interface that drops everything.
 */
#pragma once

#include "net/linux/wireguard.h"
#include "roles/discovery/overlay.h"
#include "roles/node/node.h"

struct tunnel_wg {
	struct wg_device device;
	struct wg_key public_key;
	bool six;                            /* it carries IPv6 */
};

struct tunnel_wg_config {
	const struct overlay_network *networks;
	size_t network_count;
	uint32_t number, mtu;                /* of this node */
	uint32_t highest;                    /* of all nodes' numbers */
	uint32_t private_gateway;            /* this node's address in the last network (private_range.h); 0: none */
};

/* Give a tunnel's interface, of either kind, this node's IPv4 addresses. */
int tunnel_set_addresses(const struct tunnel_wg_config *c, const char *device, struct err *e);

/* Replace the VXLAN interface. After an error the overlay is blocked; call again later. */
int tunnel_wg_open(struct tunnel_wg *w, struct node *n, const struct tunnel_wg_config *c,
		   struct err *e);
/* Delete the interfaces with their routes; harmless when there are none. */
int tunnel_wg_delete(struct err *e);
/* Build the peer for the node with that number and address. Pure. */
struct wg_peer tunnel_wg_peer(const struct tunnel_wg_config *c, uint32_t number, uint32_t ip4,
			      const struct wg_key *key);
/* Remove all peers whose key is not in `wanted`, including those left by an earlier lb. */
int tunnel_wg_keep_only(const struct tunnel_wg *w, const struct map *wanted, struct err *e);
