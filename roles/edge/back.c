/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connections to servers. Each carries one request at a time and is then pooled with its server,
 * most recently used first. An idle connection that receives data or an EOF is closed.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "net/http/h2.h"
#include "net/limits.h"
#include "net/stream_end.h"
#include "net/tls/conn.h"
#include "roles/edge/edge_int.h"

/*
 * Idle connections are closed this soon. Each may occupy a thread of its server, for which a new
 * connection waits. And Gunicorn closes them after 2 s, which could lose a request.
 */
#define IDLE_US SEC
#define PATIENT_PROBE_S 4
#define PATIENT_PROBES 10
#define KEPT_US (250 * MSEC)             /* a server that has not closed by then keeps connections */

static void count_idle(struct edge_server *s, bool more)
{
	s->counts->idle += more ? 1 : (uint64_t)-1;
	s->svc->edge->counts->idle += more ? 1 : (uint64_t)-1;
}

void edge_back_free(struct edge_back *b)
{
	if (!b)
		return;
	if (list_linked(&b->link))
		count_idle(b->server, false);
	list_remove(&b->link);
	stream_free(b->stream);
	http_parser_fini(&b->parser);
	edge_server_unref(b->server);
	free(b);
}

static void back_on_opened(struct stream *s)
{
	struct edge_back *b = stream_arg(s);
	b->eof = stream_broken(s);                       /* its HTTP/2 connection has just ended */
	if (b->eof)
		return;
	b->open = true;
	sock_keepalive(stream_fd(s));                    /* the only way to detect an unreachable server */
	b->events->open(b->conn);
}

static void back_on_data(struct stream *s)
{
	struct edge_back *b = stream_arg(s);
	if (b->conn)
		b->events->data(b->conn);
	else
		edge_back_free(b);
}

static void back_on_eof(struct stream *s)
{
	struct edge_back *b = stream_arg(s);
	b->eof = true;
	back_on_data(s);
}

static void back_on_drained(struct stream *s)
{
	struct edge_back *b = stream_arg(s);
	if (b->conn)
		b->events->drained(b->conn);
}

static void back_on_closed(struct stream *s, const struct err *e)
{
	struct edge_back *b = stream_arg(s);
	/* Many servers end a response of unknown length without TLS' close_notify. */
	b->eof |= b->open && tls_ended_by_fin(stream_tls(s));
	if (b->conn)
		b->events->closed(b->conn, e);
	else
		edge_back_free(b);
}

static const struct stream_events back_events = {
	.opened = back_on_opened, .data = back_on_data, .eof = back_on_eof, .drained = back_on_drained, .closed = back_on_closed,
};

static bool still_there(const struct edge_back *b)
{
	char byte;
	return recv(stream_fd(b->stream), &byte, 1, MSG_PEEK | MSG_DONTWAIT) == -1 && errno == EAGAIN;
}

/* Some servers, such as uWSGI, close after each response without announcing it. */
static bool keeps_connections(struct edge_server *s, int64_t now_us)
{
	if (!s->keeps && !list_empty(&s->idle)) {
		const struct edge_back *oldest = list_entry(s->idle.prev, struct edge_back, link);
		s->keeps = oldest->used || (now_us - oldest->idle_since_us >= KEPT_US && still_there(oldest));
	}
	return s->keeps;
}

/* Take an idle connection from the pool, closing expired ones. Returns NULL if there is none. */
static struct edge_back *take_idle(struct edge_server *s, bool fresh)
{
	int64_t now = loop_now_us(s->svc->edge->loop);
	if (fresh && !keeps_connections(s, now))
		return NULL;
	for (struct list *at; (at = list_pop(&s->idle)); ) {
		struct edge_back *b = list_entry(at, struct edge_back, link);
		count_idle(s, false);
		if (now - b->idle_since_us < IDLE_US && (!fresh || still_there(b)))
			return b;
		edge_back_free(b);
	}
	return NULL;
}

static void on_h2_closed(void *arg) { ((struct edge_server *)arg)->h2 = NULL; }

/* Open a stream on the shared HTTP/2 connection. A full or closing one is replaced and drains. */
static struct stream *ask_by_h2(struct edge_server *s, struct edge_back *b)
{
	static const struct h2_events events = { .closed = on_h2_closed };
	const struct edge *e = s->svc->edge;
	struct h2 *full = s->h2 && !h2_has_room(s->h2) ? MOVE(s->h2) : NULL;
	if (!s->h2)
		s->h2 = h2_client(e->loop, &s->addr, e->times.connect_us, &events, s);
	if (full)
		h2_replace(full, s->h2);
	return h2_request(s->h2, &back_events, b);
}

struct tls_ctx *edge_back_tls(struct edge_server *s)
{
	const struct edge_rules *r = &s->svc->rules;
	struct err e;
	if (!r->backend_ca)
		return r->backend_tls ? s->svc->edge->backend_tls : NULL;
	if (!s->tls && tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = r->backend_ca }, &s->tls, &e) != 0)
		(void)tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED }, &s->tls, &e);   /* trusts nobody */
	assert(s->tls);
	return s->tls;
}

struct stream *edge_back_connect(struct edge_server *s, const struct stream_events *events, void *arg)
{
	const struct edge *e = s->svc->edge;
	struct tls_ctx *tls = edge_back_tls(s);
	return stream_connect(e->loop, &s->addr, tls, tls ? s->svc->rules.host : NULL, e->times.connect_us, events, arg);
}

void edge_back_be_patient(struct edge_back *b)
{
	const int fd = stream_fd(b->stream), probe_s = PATIENT_PROBE_S, count = PATIENT_PROBES;
	if (b->patient || fd < 0)
		return;
	b->patient = true;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof(probe_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
}

struct edge_back *edge_back_take(struct edge_server *s, const struct edge_back_events *events, struct edge_conn *c, bool fresh)
{
	struct edge_back *b = take_idle(s, fresh);
	if (b) {
		b->conn = c;
		b->events = events;
		b->used = true;
		return b;
	}
	b = xcalloc(1, sizeof(*b));
	*b = (struct edge_back){ .server = s, .conn = c, .events = events };
	edge_server_ref(s);
	b->stream = s->svc->http2 ? ask_by_h2(s, b) : edge_back_connect(s, &back_events, b);
	return b;
}

static void on_expiry(struct loop_timer *t)
{
	struct edge_server *s = container_of(t, struct edge_server, expiry);
	struct loop *l = s->svc->edge->loop;
	while (!list_empty(&s->idle)) {
		struct edge_back *oldest = list_entry(s->idle.prev, struct edge_back, link);
		int64_t left_us = oldest->idle_since_us + IDLE_US - loop_now_us(l);
		if (left_us > 0) {
			loop_timer_start_lazy(l, t, left_us, on_expiry);
			return;
		}
		edge_back_free(oldest);
	}
}

void edge_back_keep(struct edge_back *b)
{
	struct edge_server *s = b->server;
	struct edge *e = s->svc->edge;
	/* bound to one request or one client */
	bool single = s->svc->http2 || s->svc->rules.send_proxy;
	if (single || s->gone || s->draining || e->stopping || s->counts->idle >= LIMIT_EDGE_IDLE_SERVER || e->counts->idle >= LIMIT_EDGE_IDLE) {
		edge_back_free(b);
		return;
	}
	if (b->patient)
		sock_keepalive(stream_fd(b->stream));
	b->patient = false;
	b->conn = NULL;
	b->idle_since_us = loop_now_us(e->loop);
	list_push_front(&s->idle, &b->link);
	count_idle(s, true);
	stream_pause(b->stream, false);
	if (!loop_timer_active(&s->expiry))
		loop_timer_start_lazy(e->loop, &s->expiry, IDLE_US, on_expiry);
}

void edge_back_drop_idle(struct edge_server *s)
{
	if (s->h2)
		h2_leave(MOVE(s->h2));
	loop_timer_stop(&s->expiry);
	list_each_safe(&s->idle, it)
		edge_back_free(list_entry(it, struct edge_back, link));
}
