/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Blocking calls to a master, for commands and child processes that have a node's identity. Each
 * call runs the loop until it is answered.
 */
#pragma once

#include "net/protobuf/pb_util.h"
#include "proto/keyval.pb.h"
#include "roles/node/node.h"

struct master_client {
	struct node *node;     /* borrowed */
	struct rpc_peer *peer; /* NULL: closed */
	char host[SOCK_ADDR_TEXT];
	struct rpc_call call;
	struct buf reply; /* of the last call or request */
	int64_t length;   /* Content-Length of the last request's response */
	struct err err;
	bool has_ended;     /* the call or request, with `err` */
	const char *master; /* for master_choice.h */
};

struct master_method {
	uint32_t number;
	const pb_msgdesc_t *in, *out;
	int64_t timeout_us; /* 0: as long as the connection lasts */
};

/* Loads the identity from the node's state directory and creates its loop. */
int master_client_init(struct master_client *c, struct node *n, struct err *e);
void master_client_fini(struct master_client *c);
/* Replaces the current connection, if any. A connection that breaks is never made again. */
int master_client_connect(struct master_client *c, const struct sock_addr *to, struct err *e);
/* One call on a connection of its own, with short timeouts. The reply is in c->reply. */
int master_call_at(struct master_client *c, const struct sock_addr *to, uint32_t method,
		   struct str payload, struct err *e);
/* Decodes the reply into *out, in the arena. */
int master_client_call(struct master_client *c, const struct master_method *m, const void *in,
		       struct arena *a, void *out, struct err *e);
int master_client_kv(struct master_client *c, const keyval_Call *in, struct arena *a,
		     keyval_Answer *out, struct err *e);
/* An HTTPS request to any node, with the node token. `header` may be NULL. E_NOTFOUND: 404. */
int master_client_http(struct master_client *c, enum http_method method, const char *url,
		       const char *header, int64_t timeout_us, struct err *e);
void master_client_pause(struct master_client *c, int64_t delay_us);
