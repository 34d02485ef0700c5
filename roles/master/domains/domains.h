/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Automatic HTTPS. The leader orders a certificate for each host name of the apps and of the
 * cluster, and stores it encrypted in the replicated state. Every master reads them from its own
 * copy, for its Admin Router and the edges, so serving needs neither a leader nor the authority.
 */
#pragma once

#include "net/http/http.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/master/master.h"

/* Validate the flags when the master starts. E_USAGE. */
int domains_check_flags(const struct master_config *c, struct err *e);
struct domains *domains_new(struct master *m);
/* Read the state. Call it after store_start. */
void domains_start(struct domains *d);
void domains_free(struct domains *d); /* NULL ok */

/* False for a moment after the start, while the state may lack the newest certificates. */
bool domains_are_current(const struct domains *d);
/* What edges need now. It is valid until the loop's next turn. */
const struct edge_bundle *domains_bundle(const struct domains *d);
/* The chain and key for a name, or NULL; valid as long. */
const char *domains_pem(const struct domains *d, const char *name);
/* Append the value of the secret SECRET_EDGE. */
void domains_write_secret(const struct domains *d, struct buf *out);
/* Set the only listener, which is called when those have changed; NULL removes it. */
void domains_follow(struct domains *d, void (*fn)(void *arg), void *arg);

struct site_visits;
/* On the leader: what the app's visitors got. NULL if it had none, or is stopped. */
const struct site_visits *domains_visits(const struct domains *d, const char *app);

struct problem_list;
void domains_find_problems(struct master *m, struct problem_list *l);

extern const struct route domains_routes[];      /* arg: struct domains */
extern const struct route domains_node_routes[]; /* the same; for Mesos' port, which nodes know */
