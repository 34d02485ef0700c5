/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Renews this node's certificate after two thirds of its lifetime. A master signs its own; other
 * nodes ask the leader. The key stays, because it identifies the node in the quorum and in the list
 * of removed nodes. The node's other processes find the new file by tls_config.cert_file.
 */
#pragma once

#include "roles/node/node.h"

struct renewal {
	struct node *node;
	struct rpc_peer *(*leader)(struct renewal *r);
	struct loop_timer timer;
	struct rpc_call call;
};

/* `leader` returns the connection to the leader, or NULL. Masters pass NULL for it. */
void renewal_start(struct renewal *r, struct node *n, struct rpc_peer *(*leader)(struct renewal *r));
void renewal_stop(struct renewal *r);        /* zeroed r ok */

/* Serve CERTIFICATE_RENEW on a master: the same name and key as in p's certificate. */
void renewal_serve(struct node *n, struct rpc_peer *p, struct rpc_req *req, struct str request_pem);
