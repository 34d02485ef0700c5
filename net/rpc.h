/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RPC between our own processes: length-prefixed frames with nanopb payloads over a stream (mutual TLS between nodes, a plain
 * unix socket inside one). Both sides may call on one connection. Frame layout: rpc.c.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/loop/loop.h"
#include "net/stream.h"

struct rpc_peer;
struct rpc_req;

/* A method that one side serves. Its number comes from the enum in proto/cluster.proto. */
struct rpc_method {
	uint32_t number;
	const char *name;
	/*
	 * Handles a call, or a one-way message if req is NULL. The payload is valid only until
	 * return. Answer with rpc_reply or rpc_fail, now or later; the answer is discarded if the
	 * connection has closed.
	 */
	void (*fn)(struct rpc_peer *p, struct rpc_req *req, struct str payload);
	const char *permission;      /* as in a route: the name of a resource and an action */
};

/*
 * Set the function that decides on the calls to this process; it returns 0 or the error for the
 * caller. A permitted method is not decided again on that connection. Without one, all calls fail.
 */
typedef int rpc_authorize_fn(const struct rpc_peer *p, const struct rpc_method *m, struct err *e);
void rpc_authorize_by(rpc_authorize_fn *fn);

struct rpc_handlers {
	const struct rpc_method *methods;
	size_t count;
	void (*opened)(struct rpc_peer *p);                          /* ready (TLS done); may be NULL */
	void (*closed)(struct rpc_peer *p, const struct err *e);     /* p is freed after it returns; all calls have failed before */
	/*
	 * A request was refused because the peer has no certificate of this cluster: report it and
	 * close p. May be NULL.
	 */
	void (*refused)(struct rpc_peer *p, const struct err *e);
	/*
	 * The final callback, whichever side closed the connection: drop all references to p. May
	 * be NULL.
	 */
	void (*gone)(struct rpc_peer *p);
};

struct rpc_server;
int rpc_listen(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const struct rpc_handlers *h, void *arg,
	       struct rpc_server **out, struct err *e);
void rpc_server_free(struct rpc_server *s);        /* NULL ok; its connections end as if broken: closed() is called */
uint16_t rpc_server_port(const struct rpc_server *s);

/*
 * Connect once; closed() is called on failure. The caller reconnects with backoff
 * (roles/node/masters/leader_client.c).
 */
struct rpc_peer *rpc_connect(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const struct rpc_handlers *h, void *arg);
/* Wrap an existing connected descriptor (socketpair, accepted unix socket); fd is taken. */
struct rpc_peer *rpc_adopt(struct loop *l, int fd, const struct rpc_handlers *h, void *arg);
void rpc_peer_close(struct rpc_peer *p);           /* NULL ok; closed() is not called; pending calls are dropped */
/* Like rpc_peer_close, but pending calls fail with E_CLOSED in a later loop iteration. */
void rpc_peer_give_up(struct rpc_peer *p);
void rpc_peer_break(struct rpc_peer *p, const struct err *why);   /* as if the other side had closed it: closed() is called */
void *rpc_peer_arg(const struct rpc_peer *p);      /* listen's/connect's arg */
/* Give a connection of rpc_connect to another owner. Also allowed within its callbacks. */
void rpc_peer_hand_over(struct rpc_peer *p, const struct rpc_handlers *h, void *arg);
void *rpc_peer_user(const struct rpc_peer *p);     /* per-connection pointer of the owner */
void rpc_peer_set_user(struct rpc_peer *p, void *user);
bool rpc_peer_is_trusted(const struct rpc_peer *p);    /* has a verified certificate, or uses a Unix socket */
bool rpc_peer_name(const struct rpc_peer *p, char *out, size_t size);   /* certificate's common name */
/* SHA-256 of the public key in the peer's verified certificate, in hex: identifies it at any address. */
#define RPC_FINGERPRINT 65
bool rpc_peer_fingerprint(const struct rpc_peer *p, char out[RPC_FINGERPRINT]);
void rpc_peer_addr(const struct rpc_peer *p, struct sock_addr *out);
/* Change an open connection's heartbeat interval, within 5 to 60 s. Both ends must agree on it. */
void rpc_peer_set_beat(struct rpc_peer *p, int64_t interval_us);
/* Probe the peer's kernel every second, independently of its process; see sock.h. */
void rpc_peer_probe_often(const struct rpc_peer *p);
int64_t rpc_peer_silence_us(const struct rpc_peer *p);
bool rpc_peer_full(const struct rpc_peer *p);      /* send queue is full: skip non-urgent messages */

/* One-way message. */
void rpc_send(struct rpc_peer *p, uint32_t method, struct str payload);
/* A call: done runs once with the reply (e->code 0) or an error, unless cancelled. timeout_us 0: as long as the connection. */
struct rpc_call {
	struct list link;
	uint64_t id;
	struct loop_timer timer;
	struct rpc_peer *peer;       /* NULL: not waiting */
	int refused;                 /* error for done if the call was never sent */
	void (*done)(struct rpc_call *c, struct str reply, const struct err *e);
};
void rpc_call_start(struct rpc_peer *p, struct rpc_call *c, uint32_t method, struct str payload, int64_t timeout_us,
		    void (*done)(struct rpc_call *c, struct str reply, const struct err *e));
void rpc_call_cancel(struct rpc_call *c);
/* Whether `done` is still to come. It is not once the peer's owner has closed it. */
bool rpc_call_is_pending(const struct rpc_call *c);
struct rpc_peer *rpc_req_peer(const struct rpc_req *req);     /* NULL: the connection is gone */
void rpc_reply(struct rpc_req *req, struct str payload);
void rpc_fail(struct rpc_req *req, const struct err *e);
