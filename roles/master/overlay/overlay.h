/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Assigns each node its number in the overlay networks (roles/discovery/overlay.h) and stores it in
 * the replicated state. Nodes read the numbers from the view; the role `lb` builds the tunnels
 * between them.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"
#include "roles/mesos/published.h"

struct overlay;

extern const struct kv_table *const overlay_tables[];
int overlay_check(const struct master_config *c, struct err *e);       /* validates the flags */
/* Registers its table and command; call before store_start. */
struct overlay *overlay_new(struct master *m);
void overlay_free(struct overlay *o);                        /* NULL ok */
void overlay_lead(struct overlay *o, bool leads);
/* One definition more or less publishes this port. Nodes learn of those that components have too. NULL ok. */
void overlay_count_published(struct overlay *o, const struct published_port *p, int change);
/* Gives the node further blocks of addresses if so many containers would leave it short. NULL ok. */
void overlay_expect_containers(struct overlay *o, const char *ip, size_t count);
/* OVERLAY_KEY: a node announces its public WireGuard key, or why its overlay does not work. */
void overlay_serve_key(struct rpc_peer *p, struct rpc_req *req, struct str payload);
extern const struct route overlay_routes[];                  /* arg: struct overlay */
void overlay_find_problems(struct master *m, struct problem_list *l);
/* Whether the node's tunnel fails while those of most nodes work. */
bool overlay_cuts_off(const struct master *m, const char *ip);
/* On the leader: the cluster's private range (roles/discovery/private_range.h), or NULL. */
const char *overlay_private_range(const struct master *m);
