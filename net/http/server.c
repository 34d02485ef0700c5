/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The HTTP server's connections: accept, read a head, route it, deliver the body, and start over
 * when the response has ended. See struct http_conn in http_int.h for the states. A connection
 * handles one request at a time; pipelined ones wait unread. All reading goes through conn_step,
 * which callbacks call after recording their event. Spec: RFC 9110, RFC 9112.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>

#include "net/http/both.h"
#include "net/http/gzip.h"
#include "net/http/held.h"
#include "net/http/http_int.h"
#include "net/http/inherit.h"
#include "net/http/util.h"
#include "net/sock_pass.h"
#include "net/stream_end.h"

#define ACCEPTS_PER_TURN 64
#define ACCEPT_RETRY_US (100 * MSEC)
#define ROOM_CONNECTIONS 1000          /* idle connections closed at once at the limit */
#define ARRIVALS_MAX 4096              /* connections waiting for the first byte, which tells TLS from plain */
/* first byte of a handshake (RFC 8446, 5.1); no method starts with it */
#define TLS_HANDSHAKE 0x16

struct http_server {
	struct loop *loop;                 /* borrowed */
	struct tls_ctx *tls;               /* borrowed; NULL: plain */
	struct tls_ctx *also_tls;          /* borrowed; set if a plain server also accepts TLS */
	struct list arrivals;              /* oldest first */
	size_t arrival_count;
	const struct http_routes *routes;  /* borrowed */
	struct http_patience patience;
	http_answered_fn *watcher;         /* NULL: none */
	void *watcher_arg;
	int fd;                            /* owned */
	bool behind;                       /* see http_server_behind */
	struct loop_fd *watch;
	struct loop_timer accept_retry;
	struct list conns;                 /* open connections, longest idle first */
	size_t conn_count;
	struct list h2_sessions;           /* server_h2.c */
	int64_t date_s;                    /* second that `date` shows */
	char date[32];
};

static void conn_step(struct http_conn *c);
static void conn_on_timer(struct loop_timer *t);
static http_h2_serve serve_h2_request;

/* ---- Connection lifetime ---- */

static void tell_watcher(struct http_conn *c)
{
	int status = c->status;
	c->status = 0;
	if (status == 0 || !c->stream || !c->server->watcher)
		return;
	struct http_answered a = { c->req, status, c->taken_bytes - c->taken_before_bytes, c->given_bytes - c->given_before_bytes,
				   loop_now_us(c->loop) - c->begun_us };
	c->taken_before_bytes = c->taken_bytes;
	c->given_before_bytes = c->given_bytes;
	c->server->watcher(c->server->watcher_arg, &a);
}

static void req_end(struct http_conn *c)
{
	if (!c->req)
		return;
	held_end(MOVE(c->req), c->body);
	c->body = (struct buf)BUF_INIT;
	buf_fini(&c->headers);
	c->collected = NULL;
	c->piece = NULL;
	c->end = NULL;
	c->started = c->chunked = c->no_body = c->has_content_type = c->with_handler = c->body_paused = false;
}

static void conn_enter(struct http_conn *c) { c->depth++; }

static void conn_leave(struct http_conn *c)
{
	assert(c->depth > 0);
	if (--c->depth > 0 || c->stream || c->req)
		return;
	loop_timer_stop(&c->timer);
	loop_defer_cancel(&c->defer);
	http_parser_fini(&c->parser);
	free(c);
}

/* Remove a connection whose stream is gone. Call between conn_enter and conn_leave. */
static void conn_unlink(struct http_conn *c)
{
	struct http_server *s = MOVE(c->server);
	loop_timer_stop(&c->timer);
	http_parser_fini(&c->parser);
	list_remove(&c->link);
	s->conn_count--;
}

static void conn_cut(struct http_conn *c)
{
	stream_free(MOVE(c->stream));
	conn_unlink(c);
}

static void conn_close_flushed(struct http_conn *c)
{
	stream_close_after_flush(MOVE(c->stream));
	conn_unlink(c);
}

/* The client disconnected. A handler without `gone` keeps the request until it replies. */
static void conn_lost(struct http_conn *c)
{
	struct http_req *r = c->req;
	conn_cut(c);
	if (r && c->with_handler && !r->gone)
		return;
	if (r && c->with_handler)
		r->gone(r);
	req_end(c);
}

static void conn_on_defer(struct loop_defer *d)
{
	struct http_conn *c = container_of(d, struct http_conn, defer);
	conn_enter(c);
	if (c->stream && c->doomed)
		conn_lost(c);
	else
		conn_step(c);
	conn_leave(c);
}

void http_conn_doom(struct http_conn *c)
{
	c->doomed = true;
	loop_defer(c->loop, &c->defer, conn_on_defer);
}

void http_conn_abort(struct http_conn *c, bool flush)
{
	conn_enter(c);
	req_end(c);
	if (c->stream) {
		(flush ? stream_break_off : stream_free)(MOVE(c->stream));
		conn_unlink(c);
	}
	conn_leave(c);
}

struct stream *http_conn_detach(struct http_conn *c)
{
	tell_watcher(c);
	struct stream *s = MOVE(c->stream);
	conn_enter(c);
	req_end(c);
	if (s) {
		buf_drop(stream_in(s), c->read);
		stream_set_patience(s, 0);
		conn_unlink(c);
	}
	conn_leave(c);
	return s;
}

/* Stop writing, but read on for a while: closing a connection with unread bytes resets it, and the client may lose the answer. */
static void conn_linger(struct http_conn *c)
{
	c->input = INPUT_LINGER;
	c->discarded_bytes = 0;
	stream_pause(c->stream, false);
	stream_shutdown(c->stream);
	loop_timer_start(c->loop, &c->timer, c->server->patience.linger_us, conn_on_timer);
}

void http_conn_answered(struct http_conn *c)
{
	conn_enter(c);
	tell_watcher(c);
	req_end(c);
	if (!c->stream) {
		conn_leave(c);
		return;
	}
	stream_kick(c->stream);
	c->sink = BODY_DISCARD;
	c->discarded_bytes = 0;
	if (c->keep_alive)
		loop_defer(c->loop, &c->defer, conn_on_defer);
	else if (c->eof)
		conn_close_flushed(c);
	else
		conn_linger(c);
	conn_leave(c);
}

/* ---- Requests ---- */

static void conn_on_revoked(void *c) { http_conn_doom(c); }

static struct http_req *req_new(struct http_conn *c)
{
	struct http_req *r = held_new(c, conn_on_revoked);
	r->peer = c->peer;
	r->tls = c->in_tls || stream_tls(c->stream) != NULL;
	r->method = GET;
	r->path = STR("/");
	c->begun_us = loop_now_us(c->loop);
	c->status = 0;
	return r;
}

/* Reject a request that has not reached a handler, and close the connection. */
static void conn_refuse(struct http_conn *c, int status, const char *fmt, ...) PRINTF(3, 4);
static void conn_refuse(struct http_conn *c, int status, const char *fmt, ...)
{
	char text[256];
	va_list ap;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);   /* truncates a long message */
	va_end(ap);
	assert(!c->with_handler);
	c->keep_alive = false;
	if (!c->req)
		c->req = req_new(c);
	http_reply_message(c->req, status, "%s", text);
}

static void call_handler(struct http_req *r, void (*fn)(struct http_req *r))
{
	r->conn->with_handler = true;
	fn(r);
}

static void give_continue(struct http_conn *c)
{
	static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";
	if (c->expects_continue)
		stream_write(c->stream, text, sizeof(text) - 1);
	c->expects_continue = false;
}

static void refuse_large(struct http_req *r, size_t body_max)
{
	http_reply_message(r, 413, "The request body is larger than the %zu bytes allowed for %s " STR_FMT, body_max,
			   http_method_name(r->method), STR_ARG(r->path));
}

void http_req_dispatch(struct http_req *r, size_t body_max, void (*fn)(struct http_req *r))
{
	struct http_conn *c = r->conn;
	int64_t length = c->stream && c->input == INPUT_BODY ? http_parser_body_length(&c->parser) : 0;
	bool unread = c->input == INPUT_BODY && c->sink == BODY_HELD && length != 0;
	if (body_max == 0)
		body_max = LIMIT_HTTP_BODY_IGNORED;
	r->gone = NULL;
	r->drained = NULL;
	c->with_handler = false;
	if (!c->stream) {
		http_conn_answered(c);           /* re-dispatched after the client left */
	} else if (body_max == HTTP_BODY_STREAM || (!unread && r->body.len <= body_max)) {
		call_handler(r, fn);
	} else if (!unread || length > (int64_t)MIN(body_max, (size_t)INT64_MAX)) {
		refuse_large(r, body_max);
	} else {
		buf_init(&c->body, body_max);
		c->collected = fn;
		c->sink = BODY_COLLECT;
		give_continue(c);
		loop_defer(c->loop, &c->defer, conn_on_defer);
	}
}

int64_t http_body_length(const struct http_req *r)
{
	struct http_conn *c = r->conn;
	return c->input == INPUT_BODY && c->stream ? http_parser_body_length(&c->parser) : (int64_t)r->body.len;
}

void http_body_start(struct http_req *r, void (*piece)(struct http_req *r, struct str piece),
		     void (*end)(struct http_req *r))
{
	struct http_conn *c = r->conn;
	assert(!c->end);
	c->piece = piece;
	c->end = end;
	if (c->input == INPUT_BODY)
		c->sink = BODY_PIECES;
	if (c->stream)
		give_continue(c);
	loop_defer(c->loop, &c->defer, conn_on_defer);
}

void http_body_pause(struct http_req *r, bool paused)
{
	struct http_conn *c = r->conn;
	c->body_paused = paused;
	if (!paused)
		loop_defer(c->loop, &c->defer, conn_on_defer);
}

static size_t host_count(const struct http_headers *h)
{
	size_t n = 0;
	for (size_t i = 0; i < h->count; i++)
		n += str_ieq(h->rows[i].name, STR("Host"));
	return n;
}

static void skip_empty_body(struct http_conn *c)
{
	size_t taken;
	if (http_parser_body_length(&c->parser) != 0)
		return;
	enum http_parsed ev = http_parser_step(&c->parser, stream_in(c->stream)->data, 0, &taken);
	assert(ev == PARSED_END);
	c->input = INPUT_DONE;
}

static void conn_begin(struct http_conn *c)
{
	struct http_req *r = c->req = req_new(c);
	struct http_head head;
	struct str method = str_of(llhttp_method_name(c->parser.ll.method));
	http_parser_head(&c->parser, &r->arena, &head);
	r->headers = head.headers;
	r->target = head.target;
	c->input = INPUT_BODY;
	c->sink = BODY_HELD;
	c->http10 = c->parser.ll.http_minor == 0;
	c->keep_alive = http_parser_keep_alive(&c->parser);
	loop_timer_start_lazy(c->loop, &c->timer, c->server->patience.stall_us, conn_on_timer);

	struct str expect = http_req_header(r, "Expect"), coding = http_req_header(r, "Transfer-Encoding");
	c->expects_continue = expect.p && !c->http10 && str_ieq(expect, STR("100-continue"));
	if (c->parser.ll.http_major != 1)
		conn_refuse(c, 505, "Only HTTP/1.0 and HTTP/1.1 are served here");
	else if (!http_method_parse(method, &r->method) || (r->method & (CONNECT | TRACE)))
		conn_refuse(c, 501, "Method " STR_FMT " is not served here", STR_ARG(method));
	else if (host_count(&r->headers) > 1 || (host_count(&r->headers) == 0 && !c->http10))
		conn_refuse(c, 400, "Malformed request: exactly one Host header is needed");
	else if (!http_target_split(&r->arena, r->target, &r->path, &r->query))
		conn_refuse(c, 400, "Malformed request: the target is not a path with valid percent-coding");
	else if (coding.p && !str_ieq(coding, STR("chunked")))
		conn_refuse(c, 501, "Only the transfer coding chunked is known here");
	else if (expect.p && !c->expects_continue && !c->http10)
		conn_refuse(c, 417, "Only the expectation 100-continue is known here");
	if (c->req != r)
		return;
	r->head = r->method == HEAD;
	if (r->head)
		r->method = GET;
	skip_empty_body(c);
	http_routes_serve(c->server->routes, r);
}

/* ---- Reading ---- */

static struct str unread(const struct http_conn *c) { return str_from(buf_view(stream_in(c->stream)), c->read); }

static enum http_parsed parse(struct http_conn *c, size_t at, size_t *out_taken)
{
	struct str in = str_from(unread(c), at);
	enum http_parsed ev = http_parser_step(&c->parser, in.len > 0 ? (const uint8_t *)in.p : NULL, in.len, out_taken);
	c->taken_bytes += *out_taken;
	return ev;
}

/* Returns true if it made progress and the caller should continue, like read_body. */
static bool read_head(struct http_conn *c)
{
	size_t taken;
	const char *why;
	if (unread(c).len == 0 && c->eof) {
		conn_close_flushed(c);
		return false;
	}
	if (unread(c).len == 0)
		return false;
	if (http_parser_idle(&c->parser))
		loop_timer_start(c->loop, &c->timer, c->server->patience.head_us, conn_on_timer);
	enum http_parsed ev = parse(c, 0, &taken);
	c->read += taken;
	if (ev == PARSED_HEAD) {
		conn_begin(c);
		return true;
	}
	if (ev == PARSED_BROKEN) {
		int status = http_parser_refusal(&c->parser, &why);
		conn_refuse(c, status, "Malformed request: %s", why);
		return true;
	}
	return unread(c).len > 0 || c->eof;
}

static void take_piece(struct http_conn *c, struct str piece)
{
	if (c->sink == BODY_PIECES) {
		c->piece(c->req, piece);
		return;
	}
	if (c->sink == BODY_COLLECT) {
		if (!buf_append(&c->body, piece.p, piece.len))
			refuse_large(c->req, c->body.max);
		return;
	}
	assert(c->sink == BODY_DISCARD);
	c->discarded_bytes += piece.len;
	if (c->discarded_bytes > LIMIT_HTTP_LINGER_BYTES)
		conn_linger(c);
}

/* Decompress a gzip body in place. On failure, reply with the error and return false. */
static bool decompress(struct http_conn *c)
{
	struct buf plain;
	struct err e = { 0 };
	for (size_t i = 0; i < c->req->headers.count; i++) {
		struct http_header *h = &c->req->headers.rows[i];
		if (!str_ieq(h->name, STR("Content-Encoding")) || !str_ieq(str_trim(h->value), STR("gzip")))
			continue;
		buf_init(&plain, c->body.max);
		if (gzip_read(buf_view(&c->body), &plain, &e) != 0) {
			buf_fini(&plain);
			http_reply_err(c->req, &e);
			return false;
		}
		buf_fini(&c->body);
		c->body = plain;
		h->value = STR("identity");      /* for handlers that read the header */
	}
	return true;
}

static void body_ended(struct http_conn *c)
{
	c->input = INPUT_DONE;
	if (c->sink == BODY_COLLECT) {
		struct http_req *r = c->req;
		if (!decompress(c))
			return;
		r->body = str_n(buf_cstr(&c->body), c->body.len);
		call_handler(r, c->collected);
	} else if (c->sink == BODY_PIECES) {
		void (*end)(struct http_req *r) = MOVE(c->end);
		end(c->req);
	}
}

/* The body is malformed, or the client disconnected in the middle of it. */
static void body_broken(struct http_conn *c)
{
	const char *why = "the client left in the middle of the body";
	if (!c->eof)
		(void)http_parser_refusal(&c->parser, &why);
	if (c->sink == BODY_COLLECT && !c->eof)
		conn_refuse(c, 400, "Malformed request body: %s", why);
	else
		conn_lost(c);
}

static bool body_wanted(const struct http_conn *c)
{
	return c->stream && c->input == INPUT_BODY && c->sink != BODY_HELD && !(c->sink == BODY_PIECES && c->body_paused);
}

static bool read_body(struct http_conn *c)
{
	enum http_parsed ev = PARSED_BODY;
	size_t at = 0, taken;
	while (ev == PARSED_BODY && body_wanted(c)) {
		ev = parse(c, at, &taken);
		at += taken;
		if (ev == PARSED_BODY)
			take_piece(c, c->parser.piece);
	}
	if (!c->stream)
		return false;
	c->read += at;
	if (ev == PARSED_END)
		body_ended(c);
	else if (ev == PARSED_BROKEN || (ev == PARSED_MORE && c->eof))
		body_broken(c);
	return ev == PARSED_END || c->input == INPUT_LINGER;
}

/* Deliver a body that was already collected when the handler called http_body_start. */
static bool give_collected(struct http_conn *c)
{
	struct http_req *r = c->req;
	if (!r || !c->end || c->body_paused)
		return false;
	void (*end)(struct http_req *r) = MOVE(c->end);
	if (r->body.len > 0)
		c->piece(r, r->body);
	if (c->req == r)
		end(r);
	return true;
}

static void read_linger(struct http_conn *c)
{
	size_t len = unread(c).len;
	c->discarded_bytes += len;
	c->read += len;
	if (c->eof)
		conn_close_flushed(c);                /* the response may not have been sent yet */
	else if (c->discarded_bytes > LIMIT_HTTP_LINGER_BYTES && stream_undelivered(c->stream) == 0)
		conn_cut(c);
}

static void next_request(struct http_conn *c)
{
	http_parser_init(&c->parser, false, false);
	c->input = INPUT_HEAD;
	list_remove(&c->link);
	list_push(&c->server->conns, &c->link);
	if (c->patient)
		loop_timer_stop(&c->timer);
	else
		loop_timer_start_lazy(c->loop, &c->timer, c->server->patience.idle_us, conn_on_timer);
}

static bool step_once(struct http_conn *c)
{
	switch (c->input) {
	case INPUT_HEAD:
		/* do not queue more responses than the client reads */
		return !stream_full(c->stream) && read_head(c);
	case INPUT_BODY:
		return body_wanted(c) && read_body(c);
	case INPUT_DONE:
		if (c->req)
			return give_collected(c);
		next_request(c);
		return true;
	case INPUT_LINGER:
		read_linger(c);
		return false;
	}
	return false;
}

static void conn_step(struct http_conn *c)
{
	while (c->stream && !c->doomed && step_once(c))
		;
	if (!c->stream)
		return;
	buf_drop(stream_in(c->stream), c->read);
	c->read = 0;
	/* leave unneeded input in the socket, but read a little ahead to notice a disconnect */
	stream_pause(c->stream, stream_in(c->stream)->len > LIMIT_HTTP_PIPELINE_BYTES);
}

/* ---- Connection callbacks ---- */

/*
 * Detect HTTP/2 from the first bytes and hand the connection over; its requests come back as
 * separate connections. Returns true for HTTP/2, or if more bytes are needed to tell.
 */
static bool is_h2(struct http_conn *c)
{
	bool more;
	if (c->in_h2 || c->taken_bytes > 0)
		return false;
	if (!http_begins_h2(stream_in(c->stream), &more))
		return more;
	struct http_server *server = c->server;
	struct stream *client = MOVE(c->stream);
	conn_unlink(c);
	http_h2_begin(server, &server->h2_sessions, client, &c->peer, server->patience.idle_us, serve_h2_request);
	return true;
}

static void conn_on_data(struct stream *s)
{
	struct http_conn *c = stream_arg(s);
	conn_enter(c);
	if (!is_h2(c))
		conn_step(c);
	conn_leave(c);
}

static void conn_on_drained(struct stream *s)
{
	struct http_conn *c = stream_arg(s);
	conn_enter(c);
	if (c->req && c->started && c->req->drained)
		c->req->drained(c->req);
	else
		conn_step(c);
	conn_leave(c);
}

static void conn_on_eof(struct stream *s)
{
	struct http_conn *c = stream_arg(s);
	conn_enter(c);
	c->eof = true;
	/*
	 * The client may still wait for the answer. But if that may take forever, it counts as gone, as
	 * with nginx.
	 */
	if (c->with_handler && (c->started ? c->left <= 0 : c->req->gone != NULL))
		conn_lost(c);
	else
		conn_step(c);
	conn_leave(c);
}

static void conn_on_closed(struct stream *s, const struct err *e)
{
	struct http_conn *c = stream_arg(s);
	(void)e;   /* clients come and go */
	conn_enter(c);
	conn_lost(c);
	conn_leave(c);
}

static const struct stream_events conn_events = {
	.data = conn_on_data, .drained = conn_on_drained, .eof = conn_on_eof, .closed = conn_on_closed,
};

/* Whether we wait for a body of which nothing has arrived since the last check. */
static bool body_stalled(struct http_conn *c)
{
	bool stalled = body_wanted(c) && c->taken_bytes == c->taken_seen_bytes;
	c->taken_seen_bytes = c->taken_bytes;
	return stalled;
}

static void conn_late(struct http_conn *c)
{
	bool in_head = c->input == INPUT_HEAD;
	if (in_head && !http_parser_idle(&c->parser)) {
		conn_refuse(c, 408, "The request head did not arrive in time");
		return;
	}
	bool at_work = c->input == INPUT_BODY || c->input == INPUT_DONE;
	if ((at_work && !body_stalled(c)) || stream_undelivered(c->stream) > 0)
		loop_timer_start_lazy(c->loop, &c->timer, c->server->patience.stall_us, conn_on_timer);
	else if (c->input == INPUT_BODY && c->sink == BODY_COLLECT)
		conn_refuse(c, 408, "The request body did not arrive in time");
	else
		conn_lost(c);
}

static void conn_on_timer(struct loop_timer *t)
{
	struct http_conn *c = container_of(t, struct http_conn, timer);
	conn_enter(c);
	conn_late(c);
	conn_leave(c);
}

/* ---- The server ---- */

static struct http_conn *conn_alloc(struct http_server *s, const struct sock_addr *peer)
{
	struct http_conn *c = xcalloc(1, sizeof(*c));
	c->server = s;
	c->loop = s->loop;
	c->peer = *peer;
	buf_init(&c->headers, LIMIT_HTTP_HEAD_BYTES);
	s->conn_count++;
	return c;
}

static void conn_new(struct http_server *s, int fd, const struct sock_addr *peer, struct tls_ctx *tls)
{
	struct http_conn *c = conn_alloc(s, peer);
	int on = 1;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));   /* fails on a Unix socket */
	c->stream = stream_accepted(s->loop, fd, tls, &conn_events, c);
	stream_set_patience(c->stream, s->patience.stall_us);
	next_request(c);
}

/* Serve a request of an HTTP/2 connection. */
static void serve_h2_request(struct http_server *s, struct stream *client, const struct sock_addr *peer, bool tls)
{
	struct http_conn *c = conn_alloc(s, peer);
	c->in_h2 = true;
	c->in_tls = tls;
	c->stream = client;
	stream_set(client, &conn_events, c);
	next_request(c);
}

/* ---- Ports for HTTP and HTTPS: waiting for the first byte ---- */

struct new_client {
	struct list link;
	struct http_server *server;
	int fd;                            /* owned until the connection begins */
	struct sock_addr peer;
	struct loop_fd *watch;
	struct loop_timer timer;
};

static void arrival_free(struct new_client *a, bool close_it)
{
	loop_timer_stop(&a->timer);
	loop_fd_free(a->watch);
	list_remove(&a->link);
	a->server->arrival_count--;
	if (close_it)
		(void)close(a->fd);
	free(a);
}

static void arrival_late(struct loop_timer *t) { arrival_free(container_of(t, struct new_client, timer), true); }

/*
 * Start a plain or TLS connection according to its first byte. Returns false if none has arrived.
 */
static bool begin_by_first_byte(struct http_server *s, int fd, const struct sock_addr *peer)
{
	uint8_t first = 0;
	ssize_t n = recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	conn_new(s, fd, peer, first == TLS_HANDSHAKE ? s->also_tls : NULL);
	return true;
}

static void arrival_on_data(struct loop_fd *w, int events)
{
	struct new_client *a = loop_fd_arg(w);
	struct http_server *s = a->server;
	struct sock_addr peer = a->peer;
	int fd = a->fd;
	uint8_t first;
	(void)events;
	if (recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	arrival_free(a, false);
	(void)begin_by_first_byte(s, fd, &peer);
}

static void arrive(struct http_server *s, int fd, const struct sock_addr *peer)
{
	if (begin_by_first_byte(s, fd, peer))
		return;
	if (s->arrival_count >= ARRIVALS_MAX)
		arrival_free(list_entry(s->arrivals.next, struct new_client, link), true);
	struct new_client *a = xcalloc(1, sizeof(*a));
	*a = (struct new_client){ .server = s, .fd = fd, .peer = *peer };
	list_push(&s->arrivals, &a->link);
	s->arrival_count++;
	a->watch = loop_fd_new(s->loop, fd, LOOP_READ, arrival_on_data, a);
	loop_timer_start_lazy(s->loop, &a->timer, s->patience.idle_us, arrival_late);
}

static void server_on_retry(struct loop_timer *t)
{
	loop_fd_set(container_of(t, struct http_server, accept_retry)->watch, LOOP_READ);
}

static void server_accept_later(struct http_server *s)
{
	loop_fd_set(s->watch, 0);
	loop_timer_start(s->loop, &s->accept_retry, ACCEPT_RETRY_US, server_on_retry);
}

/* Close some idle connections to make room, longest idle first. False: none is idle. */
static bool server_make_room(struct http_server *s)
{
	size_t count = s->conn_count;
	list_each_safe(&s->conns, it) {
		struct http_conn *c = list_entry(it, struct http_conn, link);
		if (count - s->conn_count == ROOM_CONNECTIONS)
			break;
		if (c->input != INPUT_HEAD || c->patient || stream_backlog(c->stream) > 0)
			continue;
		conn_enter(c);
		conn_lost(c);
		conn_leave(c);
	}
	return s->conn_count < count;
}

/* Returns -1 and sets errno, as accept does. */
static int server_accept(struct http_server *s, struct sock_addr *peer)
{
	AUTO_FD int fd = -1;
	char note;
	if (!s->behind)
		return accept4(s->fd, &peer->sa, &peer->len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (sock_pass_receive(s->fd, &note, 1, &fd) < 0 || getpeername(fd, &peer->sa, &peer->len) != 0)
		return -1;
	/* The sender may listen for both families; our rules know IPv4 clients by their own form. */
	if (peer->sa.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&peer->in6.sin6_addr)) {
		const struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = peer->in6.sin6_port,
						.sin_addr.s_addr = peer->in6.sin6_addr.s6_addr32[3] };
		*peer = (struct sock_addr){ .in = in, .len = sizeof(in) };
	}
	return MOVE_FD(fd);
}

static void server_on_ready(struct loop_fd *w, int events)
{
	struct http_server *s = loop_fd_arg(w);
	(void)events;
	for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
		struct sock_addr peer = { .len = sizeof(peer.storage) };
		if (s->conn_count >= LIMIT_HTTP_CONNECTIONS && !server_make_room(s)) {
			server_accept_later(s);
			return;
		}
		int fd = server_accept(s, &peer);
		if (fd >= 0 && s->also_tls) {
			arrive(s, fd, &peer);
		} else if (fd >= 0) {
			conn_new(s, fd, &peer, s->tls);
		} else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
			(void)server_make_room(s);
			server_accept_later(s);
			return;
		} else if (errno == EAGAIN) {
			return;
		}   /* other errors affect only one aborted connection */
	}
}

void http_server_set_patience(struct http_server *s, const struct http_patience *p) { s->patience = *p; }

const char *http_server_date(struct http_server *s)
{
	time_t now_s = (time_t)(loop_unix_us(s->loop) / SEC);
	struct tm tm;
	if (now_s != s->date_s || !s->date[0]) {
		/* always 29 characters */
		(void)strftime(s->date, sizeof(s->date), "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&now_s, &tm));
		s->date_s = now_s;
	}
	return s->date;
}

struct http_server *http_server_on(struct loop *l, int fd, struct tls_ctx *tls, const struct http_routes *routes)
{
	struct http_server *s = xcalloc(1, sizeof(*s));
	*s = (struct http_server){
		.loop = l, .tls = tls, .routes = routes, .fd = fd,
		.patience = {
			.head_us = LIMIT_HTTP_HEAD_US, .idle_us = LIMIT_HTTP_IDLE_US, .stall_us = LIMIT_HTTP_STALL_US,
			.linger_us = LIMIT_HTTP_LINGER_US,
		},
	};
	list_init(&s->conns);
	list_init(&s->arrivals);
	list_init(&s->h2_sessions);
	s->watch = loop_fd_new(l, fd, LOOP_READ, server_on_ready, s);
	return s;
}

struct http_server *http_server_behind(struct loop *l, int fd, const struct http_routes *routes)
{
	struct http_server *s = http_server_on(l, fd, NULL, routes);
	s->behind = true;
	return s;
}

int http_listen(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const struct http_routes *routes,
		struct http_server **out, struct err *e)
{
	int fd;
	int rc = sock_listen(a, SOCK_STREAM, &fd, e);
	if (rc == 0)
		*out = http_server_on(l, fd, tls, routes);
	return rc;
}

int http_server_fd(const struct http_server *s) { return s->fd; }

void http_server_stop_accepting(struct http_server *s)
{
	loop_timer_stop(&s->accept_retry);
	loop_fd_set(s->watch, 0);
}

void http_server_set_tls(struct http_server *s, struct tls_ctx *tls) { s->tls = tls; }
void http_server_take_tls(struct http_server *s, struct tls_ctx *tls) { s->also_tls = tls; }

uint16_t http_server_port(const struct http_server *s)
{
	struct sock_addr a;
	return sock_local_addr(s->fd, &a, NULL) == 0 ? sock_addr_port(&a) : 0;
}

void http_server_watch(struct http_server *s, http_answered_fn *fn, void *arg)
{
	s->watcher = fn;
	s->watcher_arg = arg;
}

void http_server_free(struct http_server *s)
{
	if (!s)
		return;
	loop_timer_stop(&s->accept_retry);
	loop_fd_free(MOVE(s->watch));
	(void)close(s->fd);
	while (!list_empty(&s->arrivals))
		arrival_free(list_entry(s->arrivals.next, struct new_client, link), true);
	/* not list_each: `gone` may close other connections */
	for (struct list *at; (at = list_pop(&s->conns));) {
		struct http_conn *c = list_entry(at, struct http_conn, link);
		conn_enter(c);
		if (c->req)
			conn_lost(c);
		else
			conn_close_flushed(c);   /* let a pending response be sent */
		conn_leave(c);
	}
	http_h2_leave_all(&s->h2_sessions);
	free(s);
}
