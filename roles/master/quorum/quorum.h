/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Membership of the masters: who may take part (by key), their addresses and connections, and the
 * commands that change them. The store implements consensus; this module provides its transport and
 * admission control.
 */
#pragma once

#include "proto/cluster.pb.h"
#include "roles/master/master.h"

/*
 * File in the state directory of a recovered or restored master. It lists the masters to remove,
 * one fingerprint per line, or "all" for all others.
 */
#define QUORUM_RECOVERED_FILE "recovered"
#define QUORUM_RECOVERED_ALL  "all"

struct quorum;

/*
 * Call order: quorum_new, then open the store with quorum_net in its configuration, then
 * quorum_attach, store_start, and quorum_start once the RPC listener is running.
 */
struct quorum *quorum_new(struct master *m);
const struct store_net *quorum_net(struct quorum *q);
void quorum_attach(struct quorum *q);
void quorum_start(struct quorum *q);
void quorum_free(struct quorum *q);                /* NULL ok; after freeing the listener, before store_close */

extern const struct kv_table *const book_tables[];         /* tables of the replicated state */
/* RPC methods, JOIN and WHO_LEADS among them; rpc arg is struct master *. */
extern const struct rpc_method quorum_rpc_methods[];
extern const size_t quorum_rpc_method_count;
/* For rpc_handlers.closed. Logs a warning if the peer was dropped for bad input. */
void quorum_peer_closed(struct quorum *q, struct rpc_peer *p, const struct err *e);
/* Add the masters' addresses to a WHO_LEADS reply. */
void quorum_addresses(struct quorum *q, struct arena *a, dcos_Leader *out);
/* For rpc_handlers.refused. */
void quorum_peer_refused(struct rpc_peer *p, const struct err *e);

/*
 * Move this master's untrusted state aside so that it refetches it from the others. E_CORRUPT if
 * there are no others.
 */
int quorum_forget(struct master *m, const char *dir, struct err *e);
/* Whether this master has learned that it was excluded and must not take part. */
bool quorum_is_excluded(const struct master *m);
/*
 * Call quorum_forget if a previous run found that the state differs from the other masters'. Call
 * before opening the store.
 */
int quorum_check_mark(struct master *m, const char *dir, struct err *e);

/* Run `dcos-node master VERB …`. Returns true and sets *exit_code if argv[1] is a verb. */
bool quorum_command(int argc, char **argv, int *exit_code);
/* The verbs, for --help. */
void quorum_command_help(struct buf *out);

/* ---- for other subsystems (list.c) ---- */
#define TROUBLE_BYTES 200
struct quorum_master {
	char host[80];               /* address, or key fingerprint if never seen */
	char name[64];               /* node name; "" if never seen */
	char id[40];                 /* master.id; "" if not connected */
	char public_ip[INET_ADDRSTRLEN];     /* of another, connected master; else "" */
	uint16_t mesos_port, marathon_port;
	bool voter, leads, self;
	uint32_t feature_level;      /* of its release; 0 if never seen */
	bool connected;              /* to this master, or is this one */
	bool lags;                   /* connected, but behind the log; known only to the leader */
	char trouble[TROUBLE_BYTES]; /* why its store cannot write, or "" */
};
/* List the known members, sorted by address. Returns their number. */
size_t quorum_masters(struct quorum *q, struct quorum_master out[STORE_MEMBERS_MAX]);
/* The connection to the master at this address, borrowed for this turn, or NULL. */
struct rpc_peer *quorum_peer(struct quorum *q, const char *ip);

/* ---- trouble.c ---- */
/* If this master leads, start a transfer to the most up-to-date healthy voter, if there is one. */
void quorum_hand_over(struct quorum *q, const char *reason);
