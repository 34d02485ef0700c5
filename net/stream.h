/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A buffered, non-blocking byte stream over a socket, plain or TLS, with watermarks for
 * back-pressure. Received bytes go to `in`, and the owner consumes them with buf_drop. Writes are
 * appended to `out` and flushed at the end of the loop iteration. stream_full() is true while more
 * than LIMIT_STREAM_HIGH_BYTES are pending; `drained` is called once the backlog falls below
 * LIMIT_STREAM_LOW_BYTES. Callbacks may call stream_free.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/loop/loop.h"
#include "net/sock.h"

struct tls_conn;
struct tls_ctx;
struct stream;

struct stream_events {
	void (*opened)(struct stream *s);                       /* connected (and TLS done); not called for accepted plain sockets */
	void (*data)(struct stream *s);                         /* new bytes in stream_in(s) */
	void (*drained)(struct stream *s);                      /* may be NULL */
	void (*eof)(struct stream *s);                          /* peer will send no more; NULL: closed() is called */
	void (*closed)(struct stream *s, const struct err *e);  /* broken or refused; call stream_free here or later. e->code 0: orderly end */
};
/*
 * Callbacks run from the loop, never inside a function below. data() also runs after an unpause if
 * stream_in has bytes.
 */

/* Server side. Takes ownership of fd. tls NULL: plain. */
struct stream *stream_accepted(struct loop *l, int fd, struct tls_ctx *tls, const struct stream_events *ev, void *arg);
/* Client side; server_name: SNI and verified name, NULL for none. Never fails at once: errors come through closed(). */
struct stream *stream_connect(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const char *server_name,
			      int64_t timeout_us, const struct stream_events *ev, void *arg);
/* Likewise without TLS, and from an IPv4 address of this machine; 0: any. */
struct stream *stream_connect_from(struct loop *l, uint32_t from4, const struct sock_addr *a, int64_t timeout_us,
				   const struct stream_events *ev, void *arg);
/*
 * Create an in-memory pair: what is written to one end appears in stream_in of the other. The ends
 * behave like connected sockets but have no descriptor; freeing one without stream_shutdown breaks
 * the other. With `waits`, the returned end stays connecting until stream_pair_open. Give the other
 * end its callbacks with stream_set before the loop runs again.
 */
struct stream *stream_pair(struct loop *l, bool waits, const struct stream_events *ev, void *arg, struct stream **out_other);
void stream_pair_open(struct stream *other);
/*
 * Upgrade a client's open plain stream to TLS; opened() is called again. Both buffers must be
 * empty.
 */
void stream_start_tls(struct stream *s, struct tls_ctx *tls, const char *server_name);
void stream_free(struct stream *s);            /* NULL ok; closes at once; safe in callbacks; no callback afterwards */
void *stream_arg(const struct stream *s);
void stream_set(struct stream *s, const struct stream_events *ev, void *arg);    /* hand over, e.g. after an upgrade */
struct buf *stream_in(struct stream *s);
void stream_write(struct stream *s, const void *data, size_t len);
struct buf *stream_out(struct stream *s);      /* append only, then stream_kick; use stream_backlog, not its len */
void stream_kick(struct stream *s);            /* flush at the end of the turn */
bool stream_full(const struct stream *s);
size_t stream_backlog(const struct stream *s);
void stream_shutdown(struct stream *s);        /* no more writes: flush, then FIN / close_notify */
void stream_close_after_flush(struct stream *s); /* flush what waits (as stream_end.h says), then close; owner must not touch s afterwards; no callbacks */
void stream_pause(struct stream *s, bool paused);    /* pause or resume reading */
void stream_bulk(struct stream *s, bool bulk);       /* low priority: write only a little per loop iteration */
int stream_fd(const struct stream *s);
struct tls_conn *stream_tls(const struct stream *s); /* NULL when plain */
struct loop *stream_loop(const struct stream *s);
