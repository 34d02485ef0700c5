/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nf_tables rules for containers with their own network. They are in dedicated tables: `dcos` while
 * any port is mapped, and `dcos-BRIDGE` for each bridge. All changes are atomic and idempotent.
 */
#pragma once

#include "net/base/map.h"
#include "net/sock.h"
#include "net/linux/nft.h"

struct rules_port {
	uint8_t protocol;                /* IPPROTO_TCP, IPPROTO_UDP */
	uint16_t host, container;
	uint32_t ip4;                    /* host address, in host byte order; 0: all */
};
/* Whether the two mappings would match the same packets. Pure. */
bool rules_ports_clash(const struct rules_port *a, const struct rules_port *b);
/*
 * Replace the host ports that are mapped to the container at ip4/prefix; an empty list removes
 * them. A port that is mapped to another container is taken over. Containers in that network can
 * use the mappings too, including their own. `owner` is the container ID and identifies the
 * mappings later. Errors: E_IO, E_NOTFOUND (no nf_tables).
 */
int rules_ports(const char *owner, uint32_t ip4, int prefix, const struct rules_port *ports, size_t count, struct err *e);
/* Count the host ports that are mapped to that container. */
int rules_count_ports(const char *owner, size_t *out, struct err *e);
/* Check whether the host port is mapped to any container. */
int rules_port_taken(const struct rules_port *port, bool *out, struct err *e);
/*
 * Delete the conntrack entries of UDP flows to these ports. The kernel applies NAT rules only to
 * the first packet of a flow, so an existing flow would never reach the new container. Best effort.
 */
void rules_forget_flows(const struct rules_port *ports, size_t count);
/*
 * Likewise for containers that have ended, given as struct in_addr: their UDP flows, and those that
 * NAT led to them. Their clients then reach a successor, or are reset by it.
 */
void rules_forget_containers(const struct map *addresses);
/*
 * Undo this machine's NAT: replace the IPv4 addresses of an outgoing TCP connection, as its server
 * sees them, by those of the client's socket.
 */
int rules_flow_origin(struct sock_addr *client, struct sock_addr *server, struct err *e);
/* A flow that this machine's NAT leads to another server than the client asked for, or gives another source. */
struct rules_diverted { struct sockaddr_in client, asked, server, seen; };       /* the server sees the client as `seen` */
/* Call fn for each of them that is TCP. Without connection tracking there are none. */
void rules_each_diverted(void (*fn)(void *arg, const struct rules_diverted *flow), void *arg);
/* Delete the conntrack entries of the UDP flows, diverted or not, that `chooses` picks. Best effort. */
void rules_forget_udp(bool (*chooses)(void *arg, const struct rules_diverted *flow), void *arg);

struct rules_network { uint32_t ip4; int prefix; };     /* host byte order */
/*
 * Block access to the host's 127.0.0.0/8 through the bridge. With `masquerade`, packets that leave
 * the subnet get the host's address, except those to the `near` networks, which have a route back.
 * That exception covers neither mapped ports nor the parts of these networks that no node has.
 */
int rules_bridge(const char *bridge, uint32_t net4, int prefix, bool masquerade, const struct rules_network *near, size_t near_count, struct err *e);
/* How the names of the links begin that lead to overlay addresses: bridges, VXLAN, WireGuard. */
#define RULES_OVERLAY_LINKS "m-", "vtep1024", "dcos-"
/* Part of a rule: the packet is routed to none of them. */
void rules_if_leaves_overlay(struct nft *t);
/* Add the chains of rules_bridge, with `masquerade`, to a transaction. */
void rules_add_gateway(struct nft *t, struct rules_network own, const struct rules_network *near, size_t near_count);
/* DNS queries to the bridge's address go to this machine's server at 127.x.x.x, which sees them as local. */
int rules_names(const char *bridge, uint32_t gateway4, uint32_t server4, struct err *e);
int rules_bridge_gone(const char *bridge, struct err *e);
/*
 * Whether a table has been deleted since the last call, even if it exists again. The arguments
 * start as 0 and keep the highest handle and the number of the tables.
 */
bool rules_were_lost(uint64_t *newest, size_t *count);
