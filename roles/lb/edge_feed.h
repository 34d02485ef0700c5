/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lb's feed for the edges on its node. It pushes the rows of tasks with edge labels as they change,
 * tagged with the view's version, and tracks which version all edges have applied. Edges send no
 * credentials, so only clients on this node are served.
 */
#pragma once

#include "net/http/http.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/private_range.h"
#include "store/view.h"

struct edge_feed;

/*
 * own_ip is accepted as a client address in addition to loopback. `moved` is called from the event
 * loop when the result of edge_feed_applied changes.
 */
struct edge_feed *edge_feed_new(struct loop *l, const char *own_ip, void (*moved)(void *arg), void *arg);
/* Report a row of the view's agents, for this node's drain. value.p NULL: removed. */
void edge_feed_agent(struct edge_feed *f, struct str value);
/* Tell the edges whose PROXY lines count if they name no senders themselves. Borrows; NULL ok. */
void edge_feed_name_proxies(struct edge_feed *f, const char *networks);
/* Tell the edges from where to relay visitors. Call it before edge_feed_end. */
void edge_feed_visitor_source(struct edge_feed *f, struct visitor_source source);
void edge_feed_free(struct edge_feed *f);      /* NULL ok; call before freeing the http_server */

/*
 * Record a changed view row. `task` is the decoded `value`, or NULL if the row was removed. Rows
 * without edge labels are ignored.
 */
void edge_feed_row(struct edge_feed *f, struct str key, struct str value, const dcos_ViewName *task);
/* Send the changes up to version `v`. Edges that connect before the first call wait for it. */
void edge_feed_end(struct edge_feed *f, struct view_version v);

/*
 * Return the newest version that all connected edges have applied. An edge that takes over a second
 * is not waited for until it acknowledges again. Without edges, returns the version of the last
 * edge_feed_end.
 */
struct view_version edge_feed_applied(const struct edge_feed *f);

/* arg: the feed. */
extern const struct route edge_feed_routes[];
