/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Overlay networks, as in DC/OS: containers on different agents reach each other by their own
 * addresses. A master assigns each node a permanent number, starting at 0. All addresses are
 * derived from it, so nodes only need to know each other's numbers:
 *
 *   network "dcos", 9.0.0.0/8    node 2 has 9.0.2.0/24; its containers 9.0.2.0/25
 *   tunnel (VXLAN)               node 2 has 44.128.0.3, fd01:a::2c80:3 and 70:b3:d5:80:00:03
 *
 * Containers in the additional network "dcos6" also have an IPv6 address, derived from their IPv4
 * address. That one comes from the upper half of the node's subnet in the first network:
 *
 *   network "dcos6", fd01:b::/64    node 2 has fd01:b:0:0:2::/80 and 9.0.2.128/25; its container 9.0.2.130 has fd01:b::2:0:900:282
 *
 * Its name, addresses and node prefix can be configured.
 *
 * Pure.
 */
#pragma once

#include "net/base/err.h"
#include "net/base/str.h"

#define OVERLAY_DEFAULT "dcos=9.0.0.0/8"
#define OVERLAY_NETWORKS_MAX 8
#define OVERLAY_NAME_MAX 13                /* the bridge name m-NAME is limited to 15 characters */
#define OVERLAY_NODE_PREFIX 24             /* default for a node's subnet */
#define OVERLAY_NODE_PREFIX_MIN 16
#define OVERLAY_NODE_PREFIX_MAX 28         /* leaves addresses for five containers */
#define OVERLAY_TUNNEL_PREFIX 16           /* of 44.128.0.0 */
#define OVERLAY_NODES_MAX 65534
/* In the state directory: the agent lists the nodes that `lb` must reach through the leader, an address a line. */
#define OVERLAY_DETOURS_FILE "detours"
#define OVERLAY_DEVICE "vtep1024"          /* name, port and VNI are those of DC/OS */
#define OVERLAY_WG_DEVICE "dcos-wg"        /* replaces it when the overlay is encrypted */
#define OVERLAY_BLOCK_DEVICE "dcos-no-wg"  /* drops packets if required WireGuard fails */
#define OVERLAY_WG_REMEDY "run `modprobe wireguard` (Linux 5.6 or newer), or give the masters --overlay-encryption off"
#define OVERLAY_NETWORKS_KEY "networks"    /* a key in the view, beside the node addresses */
#define OVERLAY_SHARED_KEY "shared-ports"  /* another one */
#define OVERLAY_VNI 1024
#define OVERLAY_PORT 64000                 /* UDP, for VXLAN and WireGuard */
#define OVERLAY_MTU 1420                   /* upper limit, as in DC/OS */

#define OVERLAY6_NAME "dcos6"
#define OVERLAY6_NODE_PREFIX_MAX 96        /* leaves room for the IPv4 address */
#define OVERLAY6_TUNNEL_PREFIX 64          /* of fd01:a:: */
#define OVERLAY6_MTU_MIN 1280              /* the minimum for IPv6 (RFC 8200) */

struct overlay_network6 {
	char name[OVERLAY_NAME_MAX + 1];
	uint8_t ip6[16];
	int prefix, node_prefix;
};

struct overlay_network {
	char name[OVERLAY_NAME_MAX + 1];
	uint32_t ip4;                      /* host byte order */
	int prefix;
	int node_prefix;                   /* a node's subnet; containers use the lower half */
	struct overlay_network6 six;       /* only in the first network */
};

/*
 * Parse a list such as "dcos=9.0.0.0/8,other=10.64.0.0/16/26", which may be empty. A second prefix
 * is that of each node's subnet. One entry may have IPv6 addresses, "dcos6=fd02::/64/80"; it becomes
 * out[0].six. Rejects overlapping networks and reserved names.
 */
int overlay_read(const char *text, struct overlay_network out[OVERLAY_NETWORKS_MAX], size_t *out_count, struct err *e);
bool overlay_has(const struct overlay_network *n, uint32_t ip4);
bool overlay_fits(const struct overlay_network *n, uint32_t number);         /* whether that node has a subnet */
/* The prefix length of the network's beginning that holds the subnets of the nodes up to that number. */
int overlay_used_prefix(const struct overlay_network *n, uint32_t highest_number);
/* Return the number of nodes that fit into the smallest network. */
uint32_t overlay_room(const struct overlay_network *networks, size_t count);

/*
 * Return the MTU for containers: link_mtu less the tunnel overhead of 50 bytes (60 if encrypted),
 * at most OVERLAY_MTU. Returns 0 if link_mtu is too small.
 */
uint32_t overlay_mtu(uint32_t link_mtu, bool encrypted);
/* Whether the interface is one of the overlay's tunnel devices. */
bool overlay_is_device(const char *name);

/* Return the subnet and the tunnel addresses of the node with this number. */
uint32_t overlay_subnet(const struct overlay_network *n, uint32_t number);
uint32_t overlay_tunnel_ip(uint32_t number);
void overlay_tunnel_mac(uint32_t number, uint8_t out[6]);

/*
 * Whether the IPv6 network exists: there is an IPv4 network, and none has the same name.
 */
bool overlay_has6(const struct overlay_network *networks, size_t count);
/* Return the node's IPv4 subnet in "dcos6". Its prefix length is first->node_prefix + 1. */
uint32_t overlay_subnet_of6(const struct overlay_network *first, uint32_t number);
/* Derive a container's IPv6 address from its IPv4 address. ip4 0 gives the node's subnet. */
void overlay_ip6(const struct overlay_network *first, uint32_t number, uint32_t ip4, uint8_t out[16]);
bool overlay_overlaps6(const struct overlay_network6 *n, const uint8_t ip6[16], int prefix);
void overlay_tunnel_ip6(uint32_t number, uint8_t out[16]);
