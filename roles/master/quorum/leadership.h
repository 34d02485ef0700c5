/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tracks and follows the leader. A follower keeps a full copy of the leader's view and forwards
 * requests that only the leader can answer. While there is no leader, requests may wait here
 * briefly.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct leadership;

/* The leader, possibly this master. The strings are valid until the end of the loop iteration. */
struct leader_info {
	bool self;
	const char *ip, *hostname, *id;
	uint16_t rpc_port, mesos_port, marathon_port, adminrouter_port;
};

struct leadership *leadership_new(struct master *m);
void leadership_free(struct leadership *l);
/* Start following, unless this master already leads. Needs a readable store and the identity. */
void leadership_start(struct leadership *l);
/*
 * Called from store_on_role: after the subsystems when gaining leadership, before them when losing
 * it.
 */
void leadership_set(struct leadership *l, bool leads);
/* The store reports that the leader is at `to`. */
void leadership_changed(struct leadership *l, const struct sock_addr *to);

/* The set of masters has changed: send the new addresses to waiting clients. */
void leadership_masters_changed(struct leadership *l);

/* Returns false if no leader is known. */
bool leadership_current(const struct leadership *l, struct leader_info *out);
/* Return the connection to the leader; NULL if there is none or this master leads. */
struct rpc_peer *leadership_peer(const struct leadership *l);
/*
 * Hold r until a leader is known, then call fn(r); after LEADER_WAIT_US call late(r) instead. Uses
 * r->user meanwhile.
 */
#define LEADER_WAIT_US (2500 * MSEC)           /* as long as Marathon's ten retries */
void leadership_wait(struct leadership *l, struct http_req *r, void (*fn)(struct http_req *r), void (*late)(struct http_req *r));
/*
 * Proxy r to a service of the leader, which must be another master. If the leader dies meanwhile,
 * requests that are safe to repeat go to the next leader: to `local` if that is this master, or to
 * `late` if none is elected in time. path_and_query, headers (see struct proxy_spec) and their
 * strings must be in r's arena.
 */
struct leader_service {
	enum { LEADER_MESOS, LEADER_MARATHON, LEADER_METRONOME, LEADER_ADMINROUTER } port;
	const char *path_and_query;
	const char *const *headers;
	void (*local)(struct http_req *r), (*late)(struct http_req *r);
};
void leadership_proxy(struct leadership *l, struct http_req *r, const struct leader_service *to);

/* Agents per second that may return with a key exchange or a list of their tasks. */
int64_t leadership_return_rate(const struct master *m);
/* RPC handlers for WHO_LEADS and for closed connections. */
void leadership_serve(struct leadership *l, struct rpc_peer *p, struct rpc_req *req, struct str payload);
void leadership_peer_closed(struct leadership *l, const struct rpc_peer *p);
