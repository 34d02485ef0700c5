/* SPDX-License-Identifier: Apache-2.0 */
/* Listening sockets of the edge: one for each port in each worker. The kernel spreads connections over them. */
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>

#include "net/base/log.h"
#include "net/budget.h"
#include "roles/discovery/edge_ports.h"
#include "roles/edge/edge_int.h"

#define ACCEPTS_PER_TURN 64
#define BACKLOG 1024
#define CONNECTION_BYTES (64 * KIB)      /* what a new one may soon use */
#define CONNECTIONS_ANYWAY 16            /* with so few, something else has taken the memory */

struct edge_front *edge_front_new(struct edge *e, enum edge_front_kind kind, uint16_t port, struct tls_ctx *tls)
{
	struct edge_front *f = xcalloc(1, sizeof(*f));
	*f = (struct edge_front){ .refs = 1, .edge = e, .kind = kind, .port = port, .tls = tls, .fd = -1 };
	(void)snprintf(f->port_text, sizeof(f->port_text), "%u", port);
	list_push(&e->fronts, &f->link);
	return f;
}

void edge_front_unlisten(struct edge_front *f)
{
	const struct edge_shared *shared = &f->edge->shared;
	loop_fd_free(MOVE(f->watch));
	edge_shared_lock(shared, EDGE_LOCK_PORTS);
	if (f->fd >= 0)
		(void)close(MOVE_FD(f->fd));
	edge_slot_drop(shared, MOVE(f->claim));
	edge_shared_unlock(shared, EDGE_LOCK_PORTS);
}

void edge_front_close(struct edge_front *f)
{
	edge_front_unlisten(f);
	list_remove(&f->link);
	edge_conn_end_soon(f);
	edge_h2_end_soon(f);
	edge_front_unref(f);
}

/* ---- accepting ---- */

/* Close idle connections of the protocol that has the longest idle one. Returns false if all are busy. */
static bool make_room(struct edge *e)
{
	return edge_greetings_close(e, loop_now_us(e->loop) - SEC) ||
	       edge_h2_make_room(e, edge_conn_idle_since_us(e)) || edge_conn_make_room(e);
}

static bool is_full(struct edge *e)
{
	const uint64_t count = e->counts->connections;
	const int64_t now_us = loop_now_us(e->loop);
	/* After a refusal, measure anew: connections may have ended. */
	e->short_of_memory = budget_level(e->short_of_memory ? budget_bytes() : CONNECTION_BYTES) != BUDGET_AMPLE;
	if (e->short_of_memory && now_us >= e->memory_warning_us) {
		LOG(WARN, "memory is short, so new clients wait; give the edge more", "connections=%llu worker_mb=%zu",
		    (unsigned long long)count, budget_bytes() >> 20);
		e->memory_warning_us = now_us + MINUTE;
	}
	return count >= e->max_connections || (e->short_of_memory && count > CONNECTIONS_ANYWAY);
}

/* See stall.h. */
static void reopen(struct edge_front *f)
{
	if (listen(f->fd, BACKLOG) == 0)
		LOG(WARN, "a port was closed while this worker was blocked, as by a hung disk", "port=%u", f->port);
	else
		edge_accept_off(f->edge);
}

/*
 * Room is made only for the first client of a turn. No other is known to wait, and the connections
 * just accepted look idle until they have been read.
 */
static void front_on_accept(struct loop_fd *w, int events UNUSED)
{
	struct edge_front *f = loop_fd_arg(w);
	struct edge *e = f->edge;
	for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
		struct sock_addr peer = { .len = sizeof(peer.storage) };
		bool full = is_full(e);
		if (full && i > 0)
			return;
		if (full && !make_room(e)) {
			edge_accept_off(e);
			return;
		}
		int fd = accept4(f->fd, &peer.sa, &peer.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0) {
			const struct edge_client client = edge_client_of(&peer);
			if (f->tls)
				edge_certs_follow(e);
			edge_greet(f, fd, &client);
		} else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
			if (i == 0)
				(void)make_room(e);
			edge_accept_off(e);
			return;
		} else if (errno == EINVAL) {
			reopen(f);
			return;
		} else if (errno == EAGAIN) {
			return;
		}   /* other errors affect only one aborted connection */
	}
}

void edge_front_finish(struct edge_front *f)
{
	if (f->watch)
		front_on_accept(f->watch, LOOP_READ);
	edge_front_unlisten(f);
	f->failed = false;
}

/* ---- restarts ---- */

static struct edge_port port_of(const struct edge_front *f)
{
	return (struct edge_port){ f->port, (uint16_t)f->edge->shared.worker, (uint16_t)f->edge->shared.workers };
}

void edge_front_leave(struct edge_front *f)
{
	if (f->fd >= 0)
		edge_ports_leave(port_of(f), f->fd);
	edge_front_unlisten(f);
}

/* Return the socket that an earlier edge has left on this address, or -1. It may have had one worker. */
static int fetch_left(const struct edge_front *f, const struct sock_addr *a)
{
	const int on = 1;
	AUTO_FD int fd = loop_now_us(f->edge->loop) < f->edge->fetches_until_us ? edge_ports_fetch(port_of(f)) : -1;
	struct sock_addr bound;
	if (fd < 0 || sock_local_addr(fd, &bound, NULL) != 0 || bound.len != a->len || memcmp(&bound.sa, &a->sa, a->len) != 0)
		return -1;
	if (f->edge->shared.workers > 1)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
	return MOVE_FD(fd);
}

/* ---- listening ---- */

/* Create and bind a socket. Returns -1 and sets errno on failure. */
static int bound_socket(const struct sock_addr *a, int reuse_port)
{
	const int on = 1;
	AUTO_FD int fd = socket(a->sa.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	bool ok = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
		  setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &reuse_port, sizeof(reuse_port)) == 0 &&
		  bind(fd, &a->sa, a->len) == 0;
	return ok ? MOVE_FD(fd) : -1;
}

static bool is_free(const struct sock_addr *a)
{
	AUTO_FD int fd = bound_socket(a, false);
	return fd >= 0;
}

/*
 * With SO_REUSEPORT a second edge on this machine would silently get a part of the connections. So the
 * first worker that wants a port checks that no other process listens on it.
 */
static int listen_together(struct edge_front *f, const struct sock_addr *a, struct err *e)
{
	const struct edge_shared *shared = &f->edge->shared;
	char text[SOCK_ADDR_TEXT];
	int rc = 0;
	sock_addr_text(a, text);
	edge_shared_lock(shared, EDGE_LOCK_PORTS);
	f->claim = edge_slot_take(shared, "port %u", f->port);
	if (f->fd < 0 && (f->claim->holders > 1 || is_free(a)))
		f->fd = bound_socket(a, true);
	if (f->fd < 0 || listen(f->fd, BACKLOG) != 0) {
		rc = errno == EADDRINUSE ? err_set(e, E_BUSY, "listen on %s: the address is in use by another process", text)
					 : err_sys(e, "listen on %s", text);
		edge_slot_drop(shared, MOVE(f->claim));
	}
	edge_shared_unlock(shared, EDGE_LOCK_PORTS);
	if (rc != 0)
		edge_front_unlisten(f);
	return rc;
}

int edge_front_listen(struct edge_front *f, struct err *e)
{
	struct sock_addr a = f->public ? f->edge->listen : f->edge->internal;
	a.in.sin_port = htons(f->port);
	if (f->ip4 != 0)
		a = (struct sock_addr){ .in = { .sin_family = AF_INET, .sin_port = htons(f->port), .sin_addr.s_addr = htonl(f->ip4) }, .len = sizeof(a.in) };
	if (f->edge->retired)
		return 0;
	int rc = 0;
	f->fd = edge_handover_take(&f->edge->handover, &a);
	if (f->fd < 0)
		f->fd = fetch_left(f, &a);
	if (f->edge->shared.workers > 1)
		rc = listen_together(f, &a, e);
	else if (f->fd < 0)
		rc = sock_listen(&a, SOCK_STREAM, &f->fd, e);
	if (rc != 0)
		return rc;
	f->watch = loop_fd_new(f->edge->loop, f->fd, f->edge->accept_paused ? 0 : LOOP_READ, front_on_accept, f);
	return 0;
}
