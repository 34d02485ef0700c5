/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ZooKeeper protocol (3.4 to 3.8) on every master, backed by the replicated state. Third-party
 * clients connect to port 2181 as they would to an ensemble. Each member answers reads itself and
 * forwards changes to the leader. A zxid is a log index.
 *
 * A changing request is one replicated command. Exhibitor's API changes the same tree.
 */
#pragma once

#include "net/rpc.h"
#include "roles/master/master.h"

struct zookeeper;

int zookeeper_check(const struct zookeeper_config *c, struct err *e);     /* E_USAGE */
struct zookeeper *zookeeper_new(struct master *m);               /* before store_start */
int zookeeper_listen(struct zookeeper *zk, struct err *e);       /* once the state is readable; no-op for port 0 */
void zookeeper_free(struct zookeeper *zk);                       /* NULL ok; before the store is closed */
void zookeeper_lead(struct zookeeper *zk, bool leads);
/* Starts or stops publishing this master as the leader of Mesos and Marathon in ZooKeeper. */
void zookeeper_publish(struct zookeeper *zk, bool leads);

/* ---- for Exhibitor's API ---- */

/* Runs a four-letter command. Returns false if it is unknown. */
bool zookeeper_word(struct zookeeper *zk, struct str name, struct buf *out);
/*
 * zookeeper_put sets a node's data, creating the node and its ancestors. zookeeper_remove deletes a
 * subtree of any size, even while clients add to it. Both ignore ACLs if `super`, and
 * otherwise act as "world:anyone". done runs once, asynchronously, unless the master stops first.
 */
void zookeeper_put(struct zookeeper *zk, struct str path, struct str data, bool super,
		   void (*done)(void *arg, const struct err *e), void *arg);
void zookeeper_remove(struct zookeeper *zk, struct str path, bool super,
		      void (*done)(void *arg, const struct err *e), void *arg);

extern const struct rpc_method zookeeper_rpc_methods[];
extern const size_t zookeeper_rpc_method_count;
