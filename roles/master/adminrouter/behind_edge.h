/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Admin Router on a server, whose ports 80 and 443 belong to the edge. The edge passes it the
 * sockets of connections for the cluster's own names, so it sees the real client and ends TLS
 * itself. In return the edge gets its certificates. Both go through the directory --edge-dir.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct behind_edge;
/* `routes` is copied. Call it after iam_has_tls. */
int behind_edge_listen(struct master *m, const struct http_routes *routes, struct behind_edge **out,
		       struct err *e);
struct http_server *behind_edge_server(struct behind_edge *b); /* borrowed */
/* Write the edge's bundle anew. */
void behind_edge_publish(struct behind_edge *b);
/* Append ",ADDRESS" for each address by which clients may reach this machine. */
void behind_edge_addresses(const struct node *n, struct buf *out);
void behind_edge_free(struct behind_edge *b); /* NULL ok */
