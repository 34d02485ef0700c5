/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's connections to the masters that do not lead, each with a long poll for the next leader.
 * They tell of an election even if the old leader is cut off or hung and closes nothing. The
 * winner's connection then becomes the one to the leader, which saves it a key exchange.
 */
#pragma once

#include "proto/cluster.pb.h"
#include "roles/node/node.h"

struct standbys;

/*
 * The master `at` reports a leader, possibly itself. It may be behind, so compare terms. The
 * callback may use all functions below; none of them calls it.
 */
typedef void standby_fn(void *arg, const struct sock_addr *at, const dcos_Leader *answer);

struct standbys *standbys_new(struct node *n, standby_fn *fn, void *arg);
void standbys_free(struct standbys *all); /* NULL ok */
/* Keeps connections to exactly these masters, except the leader. New ones wait up to spread_us. */
void standbys_set(struct standbys *all, const struct sock_addr *masters, size_t count,
		  const struct sock_addr *leader, int64_t spread_us);
/* Finds out within seconds whether the connection to `at`, if any, is broken. */
void standbys_probe(const struct standbys *all, const struct sock_addr *at);
/* Whether the master `at`, or any if that is NULL, would report its election. */
bool standbys_reach(const struct standbys *all, const struct sock_addr *at);
/* Hands over the connection whose report the callback is handling. */
struct rpc_peer *standbys_take(struct standbys *all, const struct sock_addr *at,
			       const struct rpc_handlers *h, void *arg);
