/* SPDX-License-Identifier: Apache-2.0 */
/*
 * This node's end of the overlay networks: the tunnel, routes to the containers of other nodes, and
 * the agent's CNI configuration in `networks` of the state directory. All of it remains when lb
 * exits.
 */
#pragma once

#include "roles/discovery/overlay.h"
#include "roles/discovery/private_range.h"
#include "roles/node/node.h"

struct tunnel;

struct tunnel *tunnel_new(struct node *n);
/* Take the flags of tunnel_ports.h, before the first row. */
void tunnel_encrypt_ports(struct tunnel *t, const char *setting, const char *direct);
void tunnel_free(struct tunnel *t);                                    /* NULL ok */
void tunnel_row(struct tunnel *t, struct str key, struct str value);   /* a VIEW_OVERLAY row; value.p NULL: removed */
void tunnel_settle(struct tunnel *t);                                  /* call after a batch of rows */
bool tunnel_has_ip6(const struct tunnel *t);                           /* this node reaches containers by IPv6; NULL ok */
/*
 * The address from which the proxy connects to this backend for that client; 0: any. Visitors
 * come from the tunnel's address, which no app takes for a private one or a sibling's. NULL ok.
 */
uint32_t tunnel_visitor_source(const struct tunnel *t, const struct sock_addr *client, uint32_t backend4);
/* The same for edges: the address for containers in the private range; all zeros without one. NULL ok. */
struct visitor_source tunnel_edge_source(const struct tunnel *t);
/* The address from which a UDP socket on all addresses of that node answers visitors; 0: it is no node. */
uint32_t tunnel_reply_source(const struct tunnel *t, uint32_t node4);
/* Get the networks that must be kept apart, and return their number. They last as long as t. */
size_t tunnel_isolated(const struct tunnel *t, const struct overlay_network **out);
