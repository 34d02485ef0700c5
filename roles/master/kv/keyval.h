/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A small key-value service on the replicated state: configuration, locks and leader election for
 * scripts and services. Every master serves it over RPC (KV_CALL, KV_WATCH) and HTTP (/kv/v1/…),
 * answers reads itself and forwards changes to the leader.
 */
#pragma once

#include "net/http/http.h"
#include "net/rpc.h"
#include "roles/master/master.h"

struct access_door;
struct keyval;

struct keyval *keyval_new(struct master *m);         /* before store_start */
void keyval_free(struct keyval *kv);                 /* NULL ok; after the listeners, before the store closes */
void keyval_lead(struct keyval *kv, bool leads);
void keyval_peer_gone(struct keyval *kv, struct rpc_peer *p);    /* ends the peer's watches */

extern const struct rpc_method keyval_rpc_methods[];
extern const size_t keyval_rpc_method_count;
extern const struct route keyval_routes[];           /* arg: struct keyval */
/* Whether the request changes a key that only administrators may change. row: of any table. */
bool keyval_needs_superuser(const struct route *row, struct http_req *r);
/* Adds keyval_routes for Mesos' port. In a closed cluster the --authenticate-http-… flags apply. */
void keyval_mesos_routes_add(struct http_routes *rs, struct keyval *kv);
/* Sets the doors of Admin Router and Mesos' port. Call it before the routes are served. */
void keyval_set_doors(struct keyval *kv, const struct access_door *router,
		      const struct access_door *mesos);
