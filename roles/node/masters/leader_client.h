/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps one RPC connection to the leading master across failures and leader changes, with backoff
 * and jitter. If this process is the view's writer (node->view is open and its lock is free), it
 * also subscribes to the view over that connection.
 */
#pragma once

#include "net/rpc.h"
#include "proto/cluster.pb.h"
#include "roles/node/node.h"

struct leader_client;

struct leader_events {
	void (*up)(void *arg, struct rpc_peer *p);      /* connected to the leader */
	void (*down)(void *arg);                        /* connection lost; reconnects automatically */
};

/*
 * `methods` are served on the connection (agents: TASK_LAUNCH …), besides VIEW_DELTA and VIEW_ASK,
 * which are built in. Needs node->identity.
 */
struct leader_client *leader_start(struct node *n, const struct rpc_method *methods, size_t count,
				   const struct leader_events *ev, void *arg);
/*
 * Like leader_start, for a follower master: subscribes to the whole view and never dials `own`, its
 * own RPC address.
 */
struct leader_client *leader_start_master(struct node *n, const struct sock_addr *own,
					  const struct leader_events *ev, void *arg);
/* Switch to `to` at once; the caller knows that it is the leader. */
void leader_point(struct leader_client *l, const struct sock_addr *to);
/* Return the leader's details, valid until the connection ends, or NULL if not connected. */
const dcos_Leader *leader_facts(const struct leader_client *l);
void leader_stop(struct leader_client *l);              /* NULL ok */
struct rpc_peer *leader_peer(struct leader_client *l);  /* NULL if not connected */
void *leader_arg(struct rpc_peer *p);                   /* leader_start's arg, for method handlers */

/*
 * For roles that only read the view (dns, lb): join the cluster and follow the leader whenever no
 * other process of this node writes the view. On a master's node the master writes it, so call this
 * only if --masters is given. Needs node->view.
 */
void view_follower_start(struct node *n);
void view_follower_stop(struct node *n);                /* ok if never started */
