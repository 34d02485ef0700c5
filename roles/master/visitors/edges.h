/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the nodes' public addresses, and asks their edges the questions of readiness.h. */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"
#include "roles/master/visitors/readiness.h"

struct edge_question {
	struct http_call *call; /* NULL: not under way */
	enum edge_answer answer;
};

struct public_edge {
	char public_ip[INET_ADDRSTRLEN];
	char host[256]; /* of its agent; "" if unknown */
	bool is_member; /* a mark of public_edges_update */
	bool is_master;
	struct edge_question at_public, at_private;
	struct edge_readiness is;
};

/* All zero at first. */
struct public_edges {
	struct map by_ip; /* private address -> struct public_edge, owned */
	struct readiness readiness;
	bool in_round, only_servers, has_read_own;
	bool lacks_agent; /* that has yet to tell this leader whether it has a public address */
};

/* For followers too: a new leader cannot ask the dead leader for its public address. */
void public_edges_update(struct public_edges *all, struct master *m);
/* A server is a master with an agent, and has an edge. Another node's port 80 may be an app's. */
bool public_edge_is_server(const struct public_edge *edge);
/* Once all questions have ended, judges that round and begins the next. */
void public_edges_probe(struct public_edges *all, struct master *m, bool only_servers);
/* Ends the questions and forgets the verdicts. */
void public_edges_stop(struct public_edges *all);
void public_edges_fini(struct public_edges *all);
