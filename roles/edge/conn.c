/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client's HTTP connection: reads each request, routes it to a server and forwards the response.
 *
 *   HEAD --head--> CHECK, of a password --> CONNECT --open--> ANSWER --head of the answer--> BODY --end--> HEAD
 *     |               ^---- another server: nothing came back yet ----'             `--no keep-alive--> LINGER --> gone
 *     `--refused, no server left--> HEAD or LINGER          101 --> a tunnel (relay.c)
 *
 * Between CHECK and CONNECT, a request is HELD while its service is being replaced (hold.c).
 *
 * A small request is buffered until its response begins, so it can be retried on another server if
 * the first refuses or fails before its first byte. A non-idempotent request (RFC 9110 9.2.2) is
 * retried only if none of it was sent. Bodies are streamed in both directions; a slow reader pauses
 * reading from the other side.
 */
#include <arpa/inet.h>
#include <stdio.h>

#include "net/budget.h"
#include "net/http/h2.h"
#include "net/http/util.h"
#include "net/limits.h"
#include "net/stream_end.h"
#include "roles/discovery/edge_headers.h"
#include "roles/edge/conn_int.h"

#define KEPT_BYTES 1024             /* buffer kept between requests; fits a typical one */
#define QUIET_LOOK_US (10 * SEC)    /* at a request that has no timeout */
#define PAUSED_UPLOAD_US (5 * MINUTE)       /* a client that sends nothing holds memory */
#define TOO_SLOW "the instance was silent for too long; allow more by the label BACKEND_HEAD='timeout server 5m'"

static void conn_step(struct edge_conn *c);
static void conn_on_timer(struct loop_timer *t);
static void conn_try(struct edge_conn *c);

/* ---- lifetime ---- */

static void conn_enter(struct edge_conn *c) { c->depth++; }

static void conn_leave(struct edge_conn *c)
{
	assert(c->depth > 0);
	if (--c->depth > 0 || c->client)
		return;
	loop_timer_stop(&c->timer);
	http_parser_fini(&c->parser);
	arena_fini(&c->arena);
	buf_fini(&c->request);
	free(c);
}

void edge_conn_wake(struct edge_conn *c) { conn_enter(c); }

void edge_conn_go_on(struct edge_conn *c)
{
	conn_step(c);
	conn_leave(c);
}

void edge_conn_release(struct edge_conn *c, bool keep)
{
	struct edge_back *b = MOVE(c->back);
	if (keep)
		edge_back_keep(b);
	else
		edge_back_free(b);
	if (c->server)
		edge_server_end(MOVE(c->server), !c->is_stream);
	c->is_stream = false;
}

/* A small buffer is kept for the next request. */
void edge_conn_drop_request(struct edge_conn *c)
{
	c->repeatable = false;
	if (c->request.cap > KEPT_BYTES)
		buf_fini(&c->request);
	buf_reset(&c->request);
}

static void request_reset(struct edge_conn *c)
{
	list_remove(&c->held_link);
	edge_guard_leave(c);
	edge_forward_auth_leave(c);
	c->identity = c->cookies = NULL;
	c->body_bytes = 0;
	if (c->visit.head_us > 0 && c->edge->log)
		edge_log_request(c->edge->log, c);
	edge_outcome_ended(c);
	edge_app_log_request(c);
	c->visit = (struct edge_visit){ .given_before = c->given_bytes };
	edge_conn_release(c, false);
	if (c->svc)
		edge_svc_unref(MOVE(c->svc));
	arena_reset(&c->arena);
	edge_conn_drop_request(c);
	c->tried_count = c->attempts = 0;
	c->continued = c->interim = c->answered = c->sticky_new = c->streams_events = c->has_gzip_tag = false;
	c->status = 0;
}

void edge_conn_unlink(struct edge_conn *c)
{
	struct edge *e = c->edge;
	request_reset(c);
	loop_timer_stop(&c->timer);
	list_remove(&c->link);
	edge_front_unref(MOVE(c->front));
	e->counts->connections--;
	edge_accept_again(e);
}

void edge_conn_gone(struct edge_conn *c)
{
	stream_break_off(MOVE(c->client));
	edge_conn_unlink(c);
}

void edge_conn_break_off(struct edge_conn *c)
{
	c->svc->counts->answer_errors++;
	c->visit.failure = "the instance broke off its answer";
	edge_conn_gone(c);               /* only a close tells the client of the truncation */
}

/* Close at once, which frees the descriptor. */
static void conn_cut(struct edge_conn *c)
{
	stream_free(MOVE(c->client));
	edge_conn_unlink(c);
}

/* An app's `timeout server` can give its clients more time to read, but never less. */
static void conn_set_patience(struct edge_conn *c, int64_t own_us)
{
	const int64_t common_us = MAX(c->edge->times.idle_us, c->edge->times.server_us);
	stream_set_patience(c->client, MAX(own_us, common_us));
}

/* Return a counter that advances whenever either side sends or accepts a byte. */
static uint64_t progress(const struct edge_conn *c)
{
	size_t waiting = stream_backlog(c->client) + (c->back && c->back->open ? stream_backlog(c->back->stream) : 0);
	return c->given_bytes + c->asked_bytes + c->taken_bytes - waiting;
}

static void conn_timer(struct edge_conn *c, int64_t delay_us)
{
	c->progress_seen = progress(c);
	loop_timer_start_lazy(c->edge->loop, &c->timer, delay_us, conn_on_timer);
}

/*
 * Shut down writing but keep reading for a while: closing with unread input resets the connection
 * and may discard the response.
 */
static void conn_linger(struct edge_conn *c)
{
	request_reset(c);
	c->state = CONN_LINGER;
	c->discarded_bytes = 0;
	stream_pause(c->client, false);
	stream_shutdown(c->client);
	loop_timer_start(c->edge->loop, &c->timer, LIMIT_HTTP_LINGER_US, conn_on_timer);
}

/* Close in order. With unsent output the connection lingers, so it still counts against the limit. */
static void conn_close_flushed(struct edge_conn *c)
{
	if (stream_backlog(c->client) == 0) {
		stream_close_after_flush(MOVE(c->client));
		edge_conn_unlink(c);
	} else if (c->state != CONN_LINGER) {
		conn_linger(c);
	}
}

void edge_conn_give(struct edge_conn *c, struct str bytes)
{
	stream_write(c->client, bytes.p, bytes.len);
	c->given_bytes += bytes.len;
}

/* Also closes a keep-alive connection when new clients are waiting to be accepted. */
void edge_conn_answered(struct edge_conn *c)
{
	bool goes_on = c->keep_alive && c->body_done && !c->end_soon && !c->edge->stopping && !c->edge->accept_paused;
	bool body_done = c->body_done;
	request_reset(c);
	if (goes_on) {
		http_parser_next(&c->parser, false, false);
		c->state = CONN_HEAD;
		c->idle_since_us = loop_now_us(c->edge->loop);
		list_remove(&c->link);
		list_push(&c->edge->conns, &c->link);
		conn_timer(c, c->edge->times.idle_us);
	} else if (c->eof && body_done) {
		conn_close_flushed(c);
	} else {
		conn_linger(c);
	}
}

void edge_conn_count(struct edge_conn *c, int status)
{
	size_t at = status >= 100 && status < 600 ? (size_t)status / 100 : 0;
	c->edge->counts->answers[at]++;
	if (c->svc) {
		edge_outcome_answered(c, status);
		c->svc->counts->answers[at]++;
		edge_svc_judge(c->svc, status);
	}
	if (c->server)
		c->server->counts->answers[at]++;
	c->visit.status = status;
	c->visit.answer_us = loop_now_us(c->edge->loop);
}

/* ---- to the server ---- */

static const struct edge_back_events back_events;

/* Send request bytes if connected, and buffer them for a retry while the request is small. */
static void request_give(struct edge_conn *c, struct str bytes)
{
	const size_t most = MIN(budget_share(BUDGET_SOURCES), (size_t)LIMIT_EDGE_RETRY_BYTES);
	if (c->repeatable && c->request.len + bytes.len > most && c->state != CONN_CONNECT)
		edge_conn_drop_request(c);
	if (c->repeatable)
		(void)buf_str(&c->request, bytes);       /* bounded above, or by body_wanted while connecting */
	if (c->state >= CONN_ANSWER) {
		stream_write(c->back->stream, bytes.p, bytes.len);
		c->asked_bytes += bytes.len;
	}
}

static void request_piece(struct edge_conn *c, struct str piece)
{
	char size[24];
	c->taken_bytes += piece.len;
	c->edge->counts->bytes_in += piece.len;
	c->svc->counts->bytes_in += piece.len;
	if (c->body_length < 0) {
		int n = snprintf(size, sizeof(size), "%zx\r\n", piece.len);
		request_give(c, str_n(size, (size_t)n));
	}
	request_give(c, piece);
	if (c->body_length < 0)
		request_give(c, STR("\r\n"));
}

static void request_trailers(struct edge_conn *c)
{
	struct buf *out = &c->edge->scratch;
	struct http_headers trailers = http_parser_trailers(&c->parser, &c->arena);
	buf_reset(out);
	if (c->svc->rules.request_headers || c->identity)
		trailers.count = 0;                      /* some servers merge them into the head */
	edge_head_trailers(out, &trailers);
	request_give(c, buf_view(out));
}

/* Create a W3C traceparent value: version, trace ID, span ID and the sampled flag. */
static struct str new_trace(struct arena *a)
{
	uint8_t id[24];
	char hex[2 * sizeof(id) + 1];
	rnd_bytes(id, sizeof(id));
	hex_encode(id, sizeof(id), hex);
	return str_of(arena_printf(a, "00-%.32s-%s-01", hex, hex + 32));
}

/* HTTP/1.0 needs no Host, but nginx refuses an empty one: name the address that the client used. */
static struct str own_host(struct edge_conn *c)
{
	char ip[INET6_ADDRSTRLEN];
	edge_client_text(&(struct edge_client){ .ip = c->from.to }, ip);
	return str_of(arena_printf(&c->arena, strchr(ip, ':') ? "[%s]:%u" : "%s:%u", ip, c->from.to_port));
}

static void request_head(struct edge_conn *c)
{
	struct edge_request r = {
		.method = c->method, .target = c->target, .host = c->authority, .headers = &c->head.headers,
		.body_length = c->body_length, .upgrade = c->upgrade, .peer = str_of(c->peer), .port = str_of(c->front->port_text),
		.tls = c->front->tls != NULL, .sticky = c->svc->sticky,
		.expects_continue = !c->http10 && http_header_get(&c->head.headers, "Expect").p && !c->body_done,
	};
	if (c->from.to_port != c->front->port)
		r.port = str_of(arena_printf(&c->arena, "%u", c->from.to_port));
	edge_site_request(c, &r);
	if (!r.host.p)
		r.host = own_host(c);
	r.public_host = r.host;
	if (c->rewritten.p)
		r.target = c->rewritten;
	if (c->svc->rules.strip) {
		r.target = edge_strip(&c->arena, r.target, c->svc->rules.strip);
		r.host = c->svc->rules.host ? str_of(c->svc->rules.host) : r.host;
	}
	struct str trace = http_header_get(&c->head.headers, "traceparent");
	if (c->edge->trace && !trace.p)
		trace = r.trace = new_trace(&c->arena);
	if (trace.p)
		(void)str_put(c->visit.trace, sizeof(c->visit.trace), trace);
	edge_head_request(&c->request, &r);
	edge_site_headers(c, &c->request, c->svc->rules.request_headers);
	edge_rewrite_tell(c, &c->request);
	edge_headers_apply(&c->request, c->identity, NULL);
	c->repeatable = true;
}

static bool has_no_timeout(const struct edge_conn *c)
{
	return c->svc->rules.server_us == 0 && edge_rules_are_modern(&c->svc->rules);
}

static int64_t server_timeout_us(const struct edge_conn *c)
{
	const int64_t common_us = c->streams_events ? c->edge->times.tunnel_us : c->edge->times.server_us;
	return c->svc->rules.server_us > 0 ? c->svc->rules.server_us : common_us;
}

static void conn_await_server(struct edge_conn *c)
{
	conn_timer(c, has_no_timeout(c) ? QUIET_LOOK_US : server_timeout_us(c) / EDGE_LOOKS);
}

static void conn_send(struct edge_conn *c)
{
	c->state = CONN_ANSWER;
	c->visit.asked_us = loop_now_us(c->edge->loop);
	c->back->eof = false;
	http_parser_next(&c->back->parser, true, c->is_head);
	if (c->svc->rules.send_proxy && !c->svc->http2) {
		char line[EDGE_PROXY_LINE_MAX];
		stream_write(c->back->stream, line, edge_proxy_line(line, &c->from));
	}
	stream_write(c->back->stream, c->request.data, c->request.len);
	c->asked_bytes += c->request.len;
	c->unasked_seen = 0;
	c->moved_us = c->visit.asked_us;
	conn_set_patience(c, c->svc->rules.server_us);
	conn_await_server(c);
}

static const char *why_given_up(const struct edge_conn *c)
{
	if (c->state < CONN_ANSWER)
		return edge_svc_why_none(c->svc, c->attempts);
	if (c->back && (!http_parser_idle(&c->back->parser) || c->back->parser.ll.error != HPE_OK))
		return "the instance's answer is not valid HTTP; check the port, and set BACKEND_TLS if it speaks TLS";
	return "the instance closed the connection without an answer; its own log may say why";
}

void edge_conn_give_up(struct edge_conn *c, bool late)
{
	bool asked = c->state >= CONN_ANSWER;            /* the last attempt had a connection */
	c->visit.failure = late ? TOO_SLOW : why_given_up(c);
	edge_conn_release(c, false);
	if (late)
		edge_reply(c, 504, "", "The server did not answer in time");
	else if (asked)
		edge_reply(c, 502, "", "No server of this service has answered");
	else
		edge_reply(c, 503, "", "No server of this service can take the request now");
}

/* Send the request to the next eligible server. */
static void conn_try(struct edge_conn *c)
{
	struct edge_server *s = NULL;
	int64_t now = loop_now_us(c->edge->loop);
	struct str cookie = c->svc->sticky && c->tried_count == 0 ? edge_cookie(&c->head.headers) : (struct str){ NULL, 0 };
	if (cookie.p && c->attempts < EDGE_TRIES)
		s = edge_pick_sticky(c->svc, cookie);
	if (!s && c->attempts < EDGE_TRIES) {
		s = edge_pick_for(c->svc, edge_client_id(&c->visitor), c->tried, c->tried_count, now);
		c->sticky_new = c->svc->sticky;
	}
	if (!s) {
		edge_conn_give_up(c, false);
		return;
	}
	c->attempts++;
	c->tried[c->tried_count++] = s;
	c->server = s;
	(void)str_put(c->visit.server, sizeof(c->visit.server), str_of(s->name));
	edge_server_begin(s, true, now);
	bool small = c->body_length >= 0 && c->request.len + (uint64_t)c->body_length <= LIMIT_EDGE_RETRY_BYTES;
	c->back = edge_back_take(s, &back_events, c, !c->idempotent || !small);
	c->state = CONN_CONNECT;
	if (c->back->open)
		conn_send(c);
	else
		loop_timer_stop(&c->timer);              /* the connect has its own timeout */
}

void edge_conn_forward(struct edge_conn *c)
{
	c->attempts = 0;
	request_head(c);
	conn_try(c);
}

void edge_conn_try_another(struct edge_conn *c)
{
	bool stale = c->back->used;                      /* it probably closed while idle */
	bool refused = c->svc->http2 && c->back->eof;    /* usually by a GOAWAY; see h2_request */
	bool unsent = c->state == CONN_CONNECT || refused;
	struct edge_server *s = c->server;
	s->keeps = s->keeps && !stale;
	if (!c->repeatable || (!unsent && !c->idempotent)) {
		c->svc->counts->answer_errors++;
		edge_conn_give_up(c, false);
		return;
	}
	if (refused) {
		c->tried_count--;
	} else if (stale) {
		edge_back_drop_idle(s);
		c->tried_count--;
	} else {
		edge_server_failed(s, loop_now_us(c->edge->loop));
		*(unsent ? &s->counts->connect_errors : &s->counts->answer_errors) += 1;
		*(unsent ? &c->svc->counts->connect_errors : &c->svc->counts->answer_errors) += 1;
	}
	c->svc->counts->retries++;
	c->interim = false;
	edge_conn_release(c, false);
	conn_try(c);
}

/* ---- from the client ---- */

static size_t host_count(const struct http_headers *h)
{
	size_t n = 0;
	for (size_t i = 0; i < h->count; i++)
		n += str_ieq(h->rows[i].name, STR("Host"));
	return n;
}

static bool may_repeat(struct str method)
{
	static const char *const names[] = { "GET", "HEAD", "PUT", "DELETE", "OPTIONS" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_eq_c(method, names[i]))
			return true;
	return false;
}

/* Validate the request head. Returns false after sending an error response. */
static bool head_ok(struct edge_conn *c)
{
	const struct http_headers *h = &c->head.headers;
	struct str expect = http_header_get(h, "Expect"), coding = http_header_get(h, "Transfer-Encoding");
	c->target = c->head.target;
	c->host = c->authority = http_header_get(h, "Host");
	if (c->parser.ll.http_major != 1)
		edge_refuse(c, 505, "Only HTTP/1.0 and HTTP/1.1 are served here");
	else if (str_ieq(c->method, STR("CONNECT")) || str_ieq(c->method, STR("TRACE")))
		edge_refuse(c, 501, "This method is not served here");
	else if (host_count(h) > 1 || (host_count(h) == 0 && !c->http10))
		edge_refuse(c, 400, "Exactly one Host header is needed");
	else if (coding.p && !str_ieq(coding, STR("chunked")))
		edge_refuse(c, 501, "Only the transfer coding chunked is supported");
	else if (!edge_target(&c->arena, &c->target, &c->authority))
		edge_refuse(c, 400, "The request target is not a path");
	else if (c->authority.len > 0 && !edge_host(c->authority, c->host_text, sizeof(c->host_text), &c->host))
		edge_refuse(c, 400, "The Host header is not a valid host name");
	else if (expect.p && !c->http10 && !str_ieq(expect, STR("100-continue")))
		edge_refuse(c, 417, "Only the expectation 100-continue is supported");
	else
		return true;
	return false;
}

static void begin_body(struct edge_conn *c)
{
	size_t taken;
	c->body_length = http_parser_body_length(&c->parser);
	c->body_done = c->body_length == 0;
	if (!c->body_done)
		return;
	enum http_parsed ev = http_parser_step(&c->parser, NULL, 0, &taken);
	assert(ev == PARSED_END);
}

static void conn_begin(struct edge_conn *c)
{
	http_parser_head(&c->parser, &c->arena, &c->head);
	c->method = str_of(http_parser_method(&c->parser));
	c->http10 = c->parser.ll.http_minor == 0;
	c->keep_alive = http_parser_keep_alive(&c->parser);
	c->is_head = str_eq(c->method, STR("HEAD"));
	c->idempotent = may_repeat(c->method);
	c->body_done = false;
	c->upgrade = (struct str){ NULL, 0 };
	c->edge->counts->requests++;
	c->visit.head_us = loop_now_us(c->edge->loop);
	c->visit.begun_us = c->visit.begun_us > 0 ? c->visit.begun_us : c->visit.head_us;
	if (!head_ok(c))
		return;
	begin_body(c);
	/* Docker's exec upgrades with a body. A tunnel could not continue one that we chunk anew. */
	if (c->body_length >= 0 && !c->http10 && http_header_lists(&c->head.headers, "Connection", "upgrade"))
		c->upgrade = http_header_get(&c->head.headers, "Upgrade");
	if (c->upgrade.p && http_header_lists(&c->head.headers, "Upgrade", "h2c"))
		c->upgrade.p = NULL;                     /* h2c requests would bypass our checks */
	edge_admit(c);
}

static void conn_new_h2(struct edge_front *f, struct stream *client, const struct edge_client *peer);

/* Detect the HTTP/2 preface and hand the connection over. Returns false to continue with HTTP/1. */
static bool is_http2(struct edge_conn *c, struct buf *in)
{
	bool more;
	if (in->data[0] != 'P' || stream_fd(c->client) < 0)
		return false;
	bool http2 = h2_begins(buf_view(in), &more);
	if (http2) {
		struct stream *client = MOVE(c->client);
		edge_h2_new(c->front, client, &c->from, conn_new_h2);
		edge_conn_unlink(c);
	}
	return http2 || (more && !c->eof);
}

/* Parse the request head. Like read_body, returns true if the caller should step again. */
static bool read_head(struct edge_conn *c)
{
	struct buf *in = stream_in(c->client);
	size_t taken;
	const char *why;
	if (in->len == 0 || stream_full(c->client)) {    /* do not pile up unread responses */
		if (in->len == 0 && (c->eof || (c->end_soon && http_parser_idle(&c->parser))))
			conn_close_flushed(c);
		return false;
	}
	bool first = http_parser_idle(&c->parser);
	if (first && is_http2(c, in))
		return false;
	c->parser.forwards = true;
	enum http_parsed ev = http_parser_step(&c->parser, in->data, in->len, &taken);
	buf_drop(in, taken);
	if (ev == PARSED_HEAD) {
		conn_begin(c);
		return true;
	}
	if (ev == PARSED_BROKEN) {
		int status = http_parser_refusal(&c->parser, &why);
		c->http10 = c->is_head = c->body_done = false;
		edge_refuse(c, status, why);
		return true;
	}
	if (first) {
		c->visit.begun_us = loop_now_us(c->edge->loop);
		loop_timer_start(c->edge->loop, &c->timer, c->edge->times.head_us, conn_on_timer);
	}
	return in->len > 0 || c->eof;
}

static bool body_wanted(const struct edge_conn *c)
{
	if (c->body_done)
		return false;
	if (c->state == CONN_CONNECT)
		return c->request.len < LIMIT_EDGE_RETRY_BYTES;
	return (c->state == CONN_ANSWER || c->state == CONN_BODY) && !stream_full(c->back->stream);
}

/*
 * Handle a malformed, truncated or too large body. Closes the server connection, so that the server
 * does not treat the body as complete.
 */
static void body_broken(struct edge_conn *c)
{
	edge_conn_release(c, false);
	if (c->state == CONN_BODY || c->eof) {
		edge_conn_gone(c);
		return;
	}
	c->keep_alive = false;
	if (edge_too_large(c, c->body_bytes))
		edge_reply(c, 413, "", "The body of the request is too large");
	else
		edge_reply(c, 400, "", "The body of the request is malformed");
}

static bool read_body(struct edge_conn *c)
{
	enum http_parsed ev = PARSED_BODY;
	size_t at = 0, taken;
	struct buf *in = stream_in(c->client);
	while (ev == PARSED_BODY && body_wanted(c)) {
		ev = http_parser_step(&c->parser, at < in->len ? in->data + at : NULL, in->len - at, &taken);
		at += taken;
		if (ev == PARSED_BODY && edge_too_large(c, c->body_bytes += c->parser.piece.len))
			ev = PARSED_BROKEN;
		if (ev == PARSED_BODY)
			request_piece(c, c->parser.piece);
	}
	buf_drop(in, at);
	if (ev == PARSED_END) {
		if (c->body_length < 0)
			request_trailers(c);
		c->body_done = true;
	} else if (ev == PARSED_BROKEN || (ev == PARSED_MORE && c->eof)) {
		body_broken(c);
	}
	if (!c->answered || !c->body_done)
		return false;
	edge_answer_late_end(c);
	return true;
}

static void read_linger(struct edge_conn *c)
{
	struct buf *in = stream_in(c->client);
	c->discarded_bytes += in->len;
	buf_drop(in, in->len);
	if (c->eof)
		conn_close_flushed(c);                   /* the response may not be sent yet */
	else if (c->discarded_bytes > LIMIT_HTTP_LINGER_BYTES && stream_undelivered(c->client) == 0)
		conn_cut(c);
}

static bool step_once(struct edge_conn *c)
{
	switch (c->state) {
	case CONN_HEAD:
		return read_head(c);
	case CONN_CHECK:
	case CONN_HELD:
		return false;
	case CONN_CONNECT:
	case CONN_ANSWER:
	case CONN_BODY:
		return body_wanted(c) && read_body(c);
	case CONN_LINGER:
		read_linger(c);
		return false;
	}
	return false;
}

/*
 * Whether the client has closed its connection while it awaits an answer. HAProxy goes on, because
 * the client may still read. Caddy, Traefik and nginx end the request, so that the app can stop too.
 */
static bool client_has_left(const struct edge_conn *c)
{
	const bool awaits = c->state == CONN_HELD || ((c->state == CONN_ANSWER || c->state == CONN_BODY) && c->body_done);
	return c->eof && awaits && !c->h2 && edge_rules_are_modern(&c->svc->rules);
}

/* The app still gets the whole request, and then the end of its connection. */
static void conn_abandon(struct edge_conn *c)
{
	if (c->back && stream_backlog(c->back->stream) > 0)
		stream_close_after_flush(MOVE(c->back->stream));
	edge_conn_gone(c);
}

/* All reading from the client goes through here. */
static void conn_step(struct edge_conn *c)
{
	while (c->client && step_once(c))
		;
	if (c->client && client_has_left(c))
		conn_abandon(c);
	/* Leave unwanted input in the socket, but read ahead a little to notice a disconnect. */
	if (c->client)
		stream_pause(c->client, stream_in(c->client)->len > LIMIT_HTTP_PIPELINE_BYTES);
}

/* ---- from the server ---- */

static void back_on_open(struct edge_conn *c)
{
	conn_enter(c);
	edge_server_worked(c->server);
	conn_send(c);
	conn_step(c);
	conn_leave(c);
}

static void back_on_data(struct edge_conn *c)
{
	conn_enter(c);
	edge_answer_read(c);
	conn_step(c);
	conn_leave(c);
}

static void back_on_drained(struct edge_conn *c)
{
	conn_enter(c);
	conn_step(c);
	conn_leave(c);
}

static void back_on_closed(struct edge_conn *c, const struct err *e)
{
	conn_enter(c);
	c->visit.detail = e->code != 0 ? arena_strdup(&c->arena, e->text) : NULL;
	c->back->broken = true;
	if (c->back->open)
		edge_answer_read(c);                          /* process what arrived before the close */
	const bool pending = c->client && c->back && c->back->broken;        /* not a retry's connection */
	if (pending && c->state == CONN_BODY) {
		edge_conn_break_off(c);
	} else if (pending && http_parser_idle(&c->back->parser)) {
		edge_conn_try_another(c);
	} else if (pending) {
		c->svc->counts->answer_errors++;
		edge_conn_give_up(c, false);
	}
	conn_step(c);
	conn_leave(c);
}

static const struct edge_back_events back_events = {
	.open = back_on_open, .data = back_on_data, .drained = back_on_drained, .closed = back_on_closed,
};

/* ---- events of the client connection ---- */

static void conn_on_data(struct stream *s)
{
	struct edge_conn *c = stream_arg(s);
	conn_enter(c);
	conn_step(c);
	conn_leave(c);
}

static void conn_on_drained(struct stream *s)
{
	struct edge_conn *c = stream_arg(s);
	conn_enter(c);
	if (c->back && (c->state == CONN_ANSWER || c->state == CONN_BODY))
		edge_answer_read(c);
	conn_step(c);
	conn_leave(c);
}

static void conn_on_eof(struct stream *s)
{
	struct edge_conn *c = stream_arg(s);
	conn_enter(c);
	c->eof = true;
	conn_step(c);
	conn_leave(c);
}

static void conn_on_closed(struct stream *s, const struct err *e)
{
	struct edge_conn *c = stream_arg(s);
	conn_enter(c);
	if (e->code == E_BUSY)
		c->visit.failure = "the edge is out of memory, and has cut off the client";
	else if (e->code == E_TIMEOUT && c->svc)
		c->visit.failure = "the client has stopped reading";
	edge_conn_gone(c);
	conn_leave(c);
}

static const struct stream_events conn_events = {
	.data = conn_on_data, .drained = conn_on_drained, .eof = conn_on_eof, .closed = conn_on_closed,
};

/* Without a timeout, only probes end a request whose client or server has vanished. */
static void conn_watch_peers(struct edge_conn *c)
{
	if (!c->probed)
		edge_probe_peer(stream_fd(c->client));
	c->probed = true;
	edge_back_be_patient(c->back);
	stream_mostly_idle(c->back->stream);
}

/*
 * Whether a request may go on. The server's timeout counts only while the server must act next. A
 * client that must read is judged by its stream; one that must write has at least --server-timeout.
 */
static bool request_alive(struct edge_conn *c)
{
	int64_t now_us = loop_now_us(c->edge->loop);
	size_t unasked = stream_undelivered(c->back->stream);
	if (progress(c) != c->progress_seen || unasked != c->unasked_seen || stream_undelivered(c->client) > 0)
		c->moved_us = now_us;
	c->unasked_seen = unasked;
	int64_t quiet_us = now_us - c->moved_us;
	if (has_no_timeout(c)) {
		conn_watch_peers(c);
		/* A gRPC client may stream, with pauses, long before the answer begins. */
		return quiet_us < PAUSED_UPLOAD_US || c->state == CONN_BODY || !body_wanted(c) || c->svc->http2;
	}
	return quiet_us < server_timeout_us(c) || (body_wanted(c) && quiet_us < c->edge->times.server_us);
}

static void conn_late(struct edge_conn *c)
{
	switch (c->state) {
	case CONN_HEAD:
		if (!http_parser_idle(&c->parser)) {
			c->http10 = c->is_head = c->body_done = false;
			edge_refuse(c, 408, "The head of the request did not arrive in time");
		} else if (stream_undelivered(c->client) > 0) {
			conn_timer(c, c->edge->times.idle_us);
		} else {
			conn_close_flushed(c);
		}
		break;
	case CONN_CHECK:
	case CONN_HELD:
	case CONN_CONNECT:
		break;
	case CONN_ANSWER:
		if (request_alive(c))
			conn_await_server(c);
		else if (body_wanted(c))
			edge_refuse(c, 408, "The body of the request did not arrive in time");
		else
			edge_conn_give_up(c, true);
		break;
	case CONN_BODY:
		if (request_alive(c)) {
			conn_await_server(c);
		} else {
			c->visit.failure = TOO_SLOW;
			edge_conn_gone(c);
		}
		break;
	case CONN_LINGER:
		if (stream_undelivered(c->client) > 0)
			conn_timer(c, LIMIT_HTTP_LINGER_US);
		else
			conn_cut(c);
		break;
	}
}

static void conn_on_timer(struct loop_timer *t)
{
	struct edge_conn *c = container_of(t, struct edge_conn, timer);
	conn_enter(c);
	edge_outcome_waiting(c);
	conn_late(c);
	conn_step(c);
	conn_leave(c);
}

void edge_conn_end_soon(struct edge_front *f)
{
	list_each_safe(&f->edge->conns, it) {
		struct edge_conn *c = list_entry(it, struct edge_conn, link);
		if (c->front != f)
			continue;
		conn_enter(c);
		c->end_soon = true;
		if (c->state == CONN_HEAD)
			conn_step(c);
		conn_leave(c);
	}
}

bool edge_conn_runs_since(const struct edge *e, int64_t since_us)
{
	list_each(&e->conns, it) {
		const struct edge_conn *c = list_entry(it, struct edge_conn, link);
		if (c->visit.head_us > 0 && c->visit.head_us < since_us && !c->streams_events)
			return true;
	}
	return false;
}

void edge_conn_cut_all(struct edge *e)
{
	list_each_safe(&e->conns, it) {
		struct edge_conn *c = list_entry(it, struct edge_conn, link);
		conn_enter(c);
		conn_cut(c);
		conn_leave(c);
	}
}

static struct edge_conn *conn_new(struct edge_front *f)
{
	struct edge_conn *c = xcalloc(1, sizeof(*c));
	*c = (struct edge_conn){ .edge = f->edge, .front = f, .idle_since_us = loop_now_us(f->edge->loop) };
	f->refs++;
	f->edge->counts->connections++;
	arena_init(&c->arena, 2 * (2 * LIMIT_HTTP_HEAD_BYTES + LIMIT_HTTP_HEADERS * sizeof(struct http_header) + 4096));
	/* While connecting, the last piece of a body can be all the input that the client's stream holds. */
	buf_init(&c->request, 2 * LIMIT_HTTP_HEAD_BYTES + LIMIT_EDGE_RETRY_BYTES + LIMIT_STREAM_IN_BYTES);
	list_push(&f->edge->conns, &c->link);
	http_parser_init(&c->parser, false, false);
	return c;
}

static void conn_set_peer(struct edge_conn *c, const struct edge_client *peer)
{
	c->from = *peer;
	edge_client_text(peer, c->peer);
}

void edge_conn_new(struct edge_front *f, int fd, const struct edge_client *peer)
{
	struct edge_conn *c = conn_new(f);
	conn_set_peer(c, peer);
	c->client = stream_accepted(f->edge->loop, fd, f->tls, &conn_events, c);
	conn_set_patience(c, 0);
	conn_timer(c, f->edge->times.idle_us);
}

static void conn_new_h2(struct edge_front *f, struct stream *client, const struct edge_client *peer)
{
	struct edge_conn *c = conn_new(f);
	conn_set_peer(c, peer);
	c->client = client;
	c->h2 = true;
	stream_set(client, &conn_events, c);
	conn_timer(c, f->edge->times.idle_us);
}

static bool conn_idle(const struct edge_conn *c) { return c->state == CONN_HEAD && stream_backlog(c->client) == 0; }

int64_t edge_conn_idle_since_us(const struct edge *e)
{
	list_each(&e->conns, it) {
		const struct edge_conn *c = list_entry(it, struct edge_conn, link);
		if (conn_idle(c) && !c->h2)
			return c->idle_since_us;
	}
	return INT64_MAX;
}

bool edge_conn_make_room(struct edge *e)
{
	size_t count = e->counts->connections;
	list_each_safe(&e->conns, it) {
		struct edge_conn *c = list_entry(it, struct edge_conn, link);
		if (count - e->counts->connections == EDGE_ROOM_CONNECTIONS)
			break;
		if (!conn_idle(c))
			continue;
		conn_enter(c);
		conn_cut(c);
		conn_leave(c);
	}
	return e->counts->connections < count;
}
