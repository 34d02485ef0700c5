/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The same code serves both sides. Incoming: HTTP/2 frames are written as HTTP/1.1 to the
 * exchange's end of the in-memory pair. Outgoing: what is read from that end is sent as HTTP/2. On
 * a server, requests are incoming and responses outgoing; on a client it is the reverse.
 *
 * If both messages were complete, the pair is reused for the next request, as with HTTP/1.1
 * keep-alive.
 *
 * A started request costs a hundred times more than its head. So when the process has many, a
 * connection's further requests are queued while it has enough to keep its client busy.
 */
#include "net/http/h2.h"

#include <ctype.h>
#include <stdio.h>

#include <nghttp2/nghttp2.h>

#include "net/base/list.h"
#include "net/budget.h"
#include "net/http/h2_window.h"
#include "net/http/http.h"
#include "net/http/parser.h"
#include "net/limits.h"
#include "net/stream_end.h"

#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define CONNECTION_WINDOW_BYTES (2 * H2_WINDOW_MAX_BYTES)   /* given back at once, so it bounds nothing */
#define STARTED_BYTES (512 * 1024)       /* of the budget, for each request that starts without waiting */
#define STARTED_FEW 2                    /* per connection, beyond those */
#define STARTED_SILENT 6                 /* with those that have nothing to send, if memory is short */
#define YOUNG_US SEC                     /* a request that is silent for longer may be a long poll */
#define IDLE_MAX 16                      /* exchanges kept between requests */
#define KEPT_BYTES 4096                  /* buffer size that an idle exchange may keep */
#define UNWANTED_US SEC                  /* for the peer to end a stream that nobody reads any more */
#define OWN_FIELDS 5                     /* fields that we add: pseudo-headers and te */

/* A request and its response: an HTTP/2 stream. */
struct h2_exchange {
	struct list link;                /* in h2.exchanges; in h2.idle between two requests */
	struct h2 *h;
	int32_t id;                      /* 0: none yet */
	struct stream *end;              /* our end of the pair; owned */
	struct arena arena;              /* incoming strings and outgoing trailers */

	/* incoming */
	const char *method, *path, *authority;
	const char *length;              /* a response's Content-Length */
	int status;
	struct buf fields, cookies;      /* the head being received */
	size_t held_bytes;               /* body bytes not yet returned to the sender's window */
	struct h2_window window;
	bool queued;                     /* a request without a body: it is in `body`, and has no pair yet */
	bool began, chunked, has_length, came;
	bool may_trail;                  /* the head suggests that trailers follow */

	/* outgoing */
	struct http_parser parser;
	struct buf body;
	size_t body_done;                /* sent already */
	struct http_headers trailers;
	bool sized;                      /* a response with a Content-Length */
	bool head_sent, waits, whole, is_head, keep_alive;
	bool ended;                      /* the other end has shut down, so the pair cannot be reused */
	bool broken;                     /* the message is incomplete: a reset follows the rest of `body` */
	int64_t moved_us;                /* when the client last took or sent a part */
	struct loop_timer unwanted;      /* resets a stream that the peer does not end */
};

struct h2 {
	bool server;
	struct loop *loop;
	struct stream *net;              /* owned */
	nghttp2_session *session;        /* NULL: still connecting */
	const struct h2_events *ev;      /* NULL after h2_leave */
	void *arg;
	struct list exchanges, idle;
	size_t count, idle_count, queued_count;
	struct loop_timer queue;         /* runs while requests are queued */
	uint32_t assumed_streams;        /* the server's limit, until its SETTINGS arrive */
	int64_t idle_us, idle_since_us, stall_us;
	int64_t window_used_us;          /* when the connection's window last let a DATA frame out */
	struct loop_timer timer;
	struct loop_timer stall;         /* of a server: runs while it has exchanges */
	struct loop_end end;             /* after h2_leave: frees h with the loop at the latest */
	struct loop_defer defer;
	bool ending;                     /* no new requests */
};

/* ---- exchanges ---- */

static const struct stream_events end_events;
static thread_local size_t pairs_served;        /* by all connections */

static size_t pairs_ample(void) { return budget_bytes() / STARTED_BYTES; }

static struct stream *take_end(struct h2_exchange *s)
{
	pairs_served -= s->h->server && s->end;
	return MOVE(s->end);
}

static struct h2_exchange *exchange_new(struct h2 *h)
{
	struct h2_exchange *s = xcalloc(1, sizeof(*s));
	s->h = h;
	arena_init(&s->arena, 4 * LIMIT_HTTP_HEAD_BYTES);
	buf_init(&s->fields, 2 * LIMIT_HTTP_HEAD_BYTES);
	buf_init(&s->cookies, 2 * LIMIT_HTTP_HEAD_BYTES);
	buf_init(&s->body, BUF_MAX_DEFAULT);
	list_push(&h->exchanges, &s->link);
	h->count++;
	return s;
}

static void exchange_free(struct h2_exchange *s)
{
	loop_timer_stop(&s->unwanted);
	*(s->id >= 0 ? &s->h->count : &s->h->idle_count) -= 1;
	list_remove(&s->link);
	if (s->end && s->came && (s->whole || !s->h->server))
		stream_close_after_flush(take_end(s));
	s->h->queued_count -= s->queued;
	h2_window_fini(&s->window);
	stream_free(take_end(s));                /* breaks the pair if a message is incomplete */
	http_parser_fini(&s->parser);
	arena_fini(&s->arena);
	buf_fini(&s->fields);
	buf_fini(&s->cookies);
	buf_fini(&s->body);
	free(s);
}

static struct buf emptied(struct buf *b)
{
	if (b->cap > KEPT_BYTES)
		buf_fini(b);
	buf_reset(b);
	return *b;
}

/* Both messages have ended: keep the exchange for reuse, or free it. */
static void exchange_rest(struct h2_exchange *s)
{
	struct h2 *h = s->h;
	bool reusable = h->server && s->keep_alive && s->came && s->whole && s->end && !s->ended;
	if (!reusable || stream_backlog(s->end) > 0 || s->window.grown_bytes > 0 || h->idle_count == IDLE_MAX || h->queued_count > 0 ||
	    pairs_served > pairs_ample() / 2) {
		exchange_free(s);
		return;
	}
	struct h2_exchange kept = {
		.h = h, .id = -1, .end = s->end, .arena = s->arena, .parser = s->parser,
		.fields = emptied(&s->fields), .cookies = emptied(&s->cookies), .body = emptied(&s->body),
	};
	list_remove(&s->link);
	loop_timer_stop(&s->unwanted);
	*s = kept;
	arena_reset(&s->arena);
	list_push_front(&h->idle, &s->link);
	h->idle_count++;
	h->count--;
}

static struct h2_exchange *exchange_again(struct h2 *h)
{
	struct list *at = list_pop(&h->idle);
	if (!at)
		return NULL;
	struct h2_exchange *s = list_entry(at, struct h2_exchange, link);
	s->id = 0;
	list_push(&h->exchanges, &s->link);
	h->idle_count--;
	h->count++;
	return s;
}

/* ---- incoming: HTTP/2 becomes HTTP/1.1 ---- */

static void give(struct h2_exchange *s, struct str bytes)
{
	if (s->end)
		stream_write(s->end, bytes.p, bytes.len);
	else if (s->queued)
		(void)buf_str(&s->body, bytes);
}

static void end_head(struct h2_exchange *s)
{
	if (s->cookies.len > 0)
		(void)buf_printf(&s->fields, "Cookie: " STR_FMT "\r\n", STR_ARG(buf_view(&s->cookies)));
	(void)buf_puts(&s->fields, "\r\n");
	give(s, buf_view(&s->fields));
	buf_reset(&s->fields);
	buf_reset(&s->cookies);
}

/* last: no body follows. */
static void give_request(struct h2_exchange *s, bool last)
{
	bool connect = cstr_eq(s->method, "CONNECT");
	char line[64];
	(void)snprintf(line, sizeof(line), "%.40s ", s->method ? s->method : "");
	give(s, str_of(line));
	give(s, str_of(connect ? s->authority : s->path));
	give(s, STR(" HTTP/1.1\r\n"));
	if (s->authority) {
		give(s, STR("Host: "));
		give(s, str_of(s->authority));
		give(s, STR("\r\n"));
	}
	s->chunked = !last && !s->has_length;
	if (s->chunked)
		(void)buf_puts(&s->fields, "Transfer-Encoding: chunked\r\n");
	else if (last && !s->has_length && (cstr_eq(s->method, "POST") || cstr_eq(s->method, "PUT") || cstr_eq(s->method, "PATCH")))
		(void)buf_puts(&s->fields, "Content-Length: 0\r\n");
	http_parser_next(&s->parser, true, cstr_eq(s->method, "HEAD"));      /* for the response */
	s->is_head = cstr_eq(s->method, "HEAD");
	end_head(s);
}

static void give_answer(struct h2_exchange *s, bool last)
{
	char line[128];
	bool interim = s->status < 200, bodyless = interim || s->is_head || s->status == 204 || s->status == 304;
	int n = snprintf(line, sizeof(line), "HTTP/1.1 %d %s\r\n", s->status, http_status_text(s->status));
	give(s, str_n(line, (size_t)MIN(n, (int)sizeof(line) - 1)));
	/* HTTP/1.1 has trailers only in a chunked body, which has no length. */
	s->chunked = !bodyless && !last && (!s->length || s->may_trail);
	if (s->chunked)
		(void)buf_puts(&s->fields, "Transfer-Encoding: chunked\r\n");
	else if (s->length || !bodyless)
		(void)buf_printf(&s->fields, "Content-Length: %s\r\n", s->length ? s->length : "0");
	end_head(s);
	s->began = !interim;                     /* another head follows an interim one */
	s->length = NULL;
}

static void give_trailers(struct h2_exchange *s)
{
	if (s->chunked) {
		give(s, STR("0\r\n"));
		end_head(s);
		s->chunked = false;
	}
	buf_reset(&s->fields);
}

static void came_to_end(struct h2_exchange *s)
{
	if (s->chunked)
		give(s, STR("0\r\n\r\n"));
	s->came = true;
}

static void on_head(struct h2_exchange *s, bool last)
{
	if (s->began) {
		give_trailers(s);
	} else if (s->h->server) {
		s->began = true;
		give_request(s, last);
		if (s->queued) {
			buf_fini(&s->fields);
			buf_fini(&s->cookies);
			arena_fini(&s->arena);
			s->method = s->path = s->authority = NULL;
		}
	} else {
		give_answer(s, last);
	}
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *f, void *arg UNUSED)
{
	struct h2_exchange *s = nghttp2_session_get_stream_user_data(session, f->hd.stream_id);
	bool last = f->hd.flags & NGHTTP2_FLAG_END_STREAM;
	if (!s || (f->hd.type != NGHTTP2_HEADERS && f->hd.type != NGHTTP2_DATA))
		return 0;
	if (f->hd.type == NGHTTP2_HEADERS)
		on_head(s, last);
	if (last)
		came_to_end(s);
	return 0;
}

static void watch_stall(struct h2 *h);

static void start_request(struct h2_exchange *s)
{
	struct h2 *h = s->h;
	struct stream *client;
	s->end = stream_pair(h->loop, false, &end_events, s, &client);
	s->moved_us = loop_now_us(h->loop);
	pairs_served++;
	if (h->ev)
		h->ev->request(h->arg, client);
	else
		stream_free(client);
}

static bool starts_at_once(void) { return pairs_served < pairs_ample() && budget_level(0) == BUDGET_AMPLE; }

/* Whether the response uses the connection, or soon will. The client may have paused it. */
static bool is_moving(const struct h2_exchange *s)
{
	const int64_t now_us = loop_now_us(s->h->loop);
	if (s->body.len > 0)
		return nghttp2_session_get_stream_remote_window_size(s->h->session, s->id) > 0;
	/* Without a length it may be a stream of events, which is never silent for long. */
	bool ends = !s->head_sent || s->sized;
	return ends && now_us - s->moved_us < YOUNG_US;
}

/* Start queued requests in order, as far as there is room. */
static void start_queued(struct h2 *h)
{
	const bool scarce = pairs_served > 8 * pairs_ample() || budget_level(0) != BUDGET_AMPLE;
	size_t moving = 0;
	list_each(&h->exchanges, it) {
		struct h2_exchange *s = list_entry(it, struct h2_exchange, link);
		if (!s->queued) {
			moving += is_moving(s);
			continue;
		}
		bool enough = moving >= STARTED_FEW || (scarce && h->count - h->queued_count >= STARTED_SILENT);
		if (!s->came || (enough && !starts_at_once()))
			return;
		s->queued = false;
		h->queued_count--;
		start_request(s);
		give(s, buf_view(&s->body));
		buf_fini(&s->body);
		moving++;
	}
}

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *f, void *arg)
{
	struct h2 *h = arg;
	if (!h->server || f->headers.cat != NGHTTP2_HCAT_REQUEST)
		return 0;
	if (budget_level(KEPT_BYTES) == BUDGET_SPENT) {
		(void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, f->hd.stream_id, NGHTTP2_REFUSED_STREAM);
		return 0;
	}
	struct h2_exchange *s = exchange_again(h);
	if (!s) {
		s = exchange_new(h);
		http_parser_init(&s->parser, true, false);
		s->queued = (f->hd.flags & NGHTTP2_FLAG_END_STREAM) && !starts_at_once();
		h->queued_count += s->queued;
		if (!s->queued)
			start_request(s);
	}
	s->id = f->hd.stream_id;
	s->moved_us = loop_now_us(h->loop);
	loop_timer_stop(&h->timer);
	if (!loop_timer_active(&h->stall))
		watch_stall(h);
	(void)nghttp2_session_set_stream_user_data(session, s->id, s);
	return 0;
}

/* Collect a header field. `te` is dropped: it is the only hop-by-hop field that HTTP/2 allows. */
static int on_field(nghttp2_session *session, const nghttp2_frame *f, const uint8_t *name_bytes, size_t name_len, const uint8_t *value_bytes,
		    size_t value_len, uint8_t flags UNUSED, void *arg UNUSED)
{
	struct h2_exchange *s = nghttp2_session_get_stream_user_data(session, f->hd.stream_id);
	struct str name = str_n((const char *)name_bytes, name_len);
	struct str value = str_trim(str_n((const char *)value_bytes, value_len));
	uint64_t status;
	if (!s)
		return 0;
	if (str_eq(name, STR(":method")))
		s->method = arena_str(&s->arena, value);
	else if (str_eq(name, STR(":path")))
		s->path = arena_str(&s->arena, value);
	else if (str_eq(name, STR(":authority")) || (str_eq(name, STR("host")) && !s->authority))
		s->authority = arena_str(&s->arena, value);
	else if (str_eq(name, STR(":status")) && str_u64(value, &status))
		s->status = (int)status;
	else if (!s->h->server && str_eq(name, STR("content-length")))
		s->length = arena_str(&s->arena, value);
	else if (str_eq(name, STR("cookie")))
		(void)buf_printf(&s->cookies, "%s" STR_FMT, s->cookies.len > 0 ? "; " : "", STR_ARG(value));
	else if (name.len > 0 && name.p[0] != ':' && !str_eq(name, STR("te")) && !str_eq(name, STR("host")))
		(void)buf_printf(&s->fields, STR_FMT ": " STR_FMT "\r\n", STR_ARG(name), STR_ARG(value));
	s->has_length |= str_eq(name, STR("content-length"));
	s->may_trail |= str_eq(name, STR("trailer")) || (str_eq(name, STR("content-type")) && str_starts(value, STR("application/grpc")));
	return buf_ok(&s->fields) && buf_ok(&s->cookies) && !arena_full(&s->arena) ? 0 : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
}

/* Return the consumed bytes to the sender's flow-control window. */
static void release(struct h2_exchange *s)
{
	int32_t size = s->h->server ? h2_window_consumed(&s->window, s->held_bytes, loop_now_us(s->h->loop)) : 0;
	if (size > 0)
		(void)nghttp2_session_set_local_window_size(s->h->session, NGHTTP2_FLAG_NONE, s->id, size);
	(void)nghttp2_session_consume_stream(s->h->session, s->id, s->held_bytes);
	s->held_bytes = 0;
}

static int on_data(nghttp2_session *session, uint8_t flags UNUSED, int32_t id, const uint8_t *data, size_t len, void *arg UNUSED)
{
	struct h2_exchange *s = nghttp2_session_get_stream_user_data(session, id);
	char size[24];
	(void)nghttp2_session_consume_connection(session, len);
	if (!s || !s->end)
		return 0;
	s->moved_us = loop_now_us(s->h->loop);
	if (s->chunked) {
		int n = snprintf(size, sizeof(size), "%zx\r\n", len);
		give(s, str_n(size, (size_t)n));
	}
	give(s, str_n((const char *)data, len));
	if (s->chunked)
		give(s, STR("\r\n"));
	s->held_bytes += len;
	if (!stream_full(s->end))
		release(s);
	return 0;
}

/* If a message is incomplete, this breaks the in-memory pair. A refused request gets an EOF. */
static int on_stream_close(nghttp2_session *session, int32_t id, uint32_t code, void *arg UNUSED)
{
	struct h2_exchange *s = nghttp2_session_get_stream_user_data(session, id);
	if (!s)
		return 0;
	s->came |= !s->h->server && !s->began && code == NGHTTP2_REFUSED_STREAM;
	exchange_rest(s);
	return 0;
}

/* ---- outgoing: HTTP/1.1 becomes HTTP/2 ---- */

static bool is_of_the_hop(struct str name)
{
	static const char *const names[] = { "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade", "host", "te", "http2-settings" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_eq_c(name, names[i]))
			return true;
	return false;
}

static nghttp2_nv nv_of(struct str name, struct str value)
{
	return (nghttp2_nv){ (uint8_t *)(uintptr_t)name.p, (uint8_t *)(uintptr_t)value.p, name.len, value.len, NGHTTP2_NV_FLAG_NONE };
}

/* Append the headers, lower-cased and without hop-by-hop fields. Returns the new count. */
static size_t put_fields(struct arena *a, const struct http_headers *from, nghttp2_nv *out, size_t count)
{
	for (size_t i = 0; i < from->count; i++) {
		char *name = arena_str(a, from->rows[i].name);
		for (char *c = name; *c; c++)
			*c = (char)tolower((unsigned char)*c);
		if (!is_of_the_hop(str_of(name)))
			out[count++] = nv_of(str_of(name), from->rows[i].value);
	}
	return count;
}

static bool body_full(const struct h2_exchange *s)
{
	return !s->ended && s->body.len - s->body_done > budget_share(BUDGET_WRITERS) / 4;
}

/* Supply the next piece of a body. Trailers are submitted with the last piece. */
static nghttp2_ssize read_body(nghttp2_session *session, int32_t id, uint8_t *out, size_t size, uint32_t *flags, nghttp2_data_source *source,
			       void *arg UNUSED)
{
	struct h2_exchange *s = source->ptr;
	size_t n = MIN(size, s->body.len - s->body_done);
	if (n == 0 && s->broken)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	if (n == 0 && !s->whole) {
		s->waits = true;
		return NGHTTP2_ERR_DEFERRED;
	}
	if (n > 0)
		memcpy(out, s->body.data + s->body_done, n);
	s->body_done += n;
	if (s->body_done == s->body.len) {
		(budget_is_crowded() ? buf_fini : buf_reset)(&s->body);
		s->body_done = 0;
	}
	if (s->end && !body_full(s))
		stream_pause(s->end, false);
	if (s->body.len > 0 || !s->whole)
		return (nghttp2_ssize)n;
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	AUTO_ARENA struct arena a = ARENA_INIT;
	nghttp2_nv *rows = arena_array(&a, nghttp2_nv, s->trailers.count + 1);
	size_t count = put_fields(&a, &s->trailers, rows, 0);
	if (count > 0) {
		*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
		(void)nghttp2_submit_trailer(session, id, rows, count);
	}
	return (nghttp2_ssize)n;
}

static void send_answer(struct h2_exchange *s, const struct http_head *head, struct arena *a, nghttp2_nv *rows)
{
	nghttp2_session *session = s->h->session;
	int status = s->parser.ll.status_code;
	bool interim = status < 200, bodyless = s->is_head || status == 204 || status == 304 || http_parser_body_length(&s->parser) == 0;
	const nghttp2_data_provider2 body = { .source.ptr = s, .read_callback = read_body };
	rows[0] = nv_of(STR(":status"), str_of(arena_printf(a, "%d", status)));
	size_t count = put_fields(a, &head->headers, rows, 1);
	s->keep_alive = http_parser_keep_alive(&s->parser);
	s->sized = http_parser_body_length(&s->parser) >= 0;
	s->h->stall_us = MAX(s->h->stall_us, stream_patience_us(s->end));
	stream_set_patience(s->h->net, s->h->stall_us);
	s->moved_us = loop_now_us(s->h->loop);
	if (interim)
		(void)nghttp2_submit_headers(session, NGHTTP2_FLAG_NONE, s->id, NULL, rows, count, NULL);
	else
		(void)nghttp2_submit_response2(session, s->id, rows, count, bodyless ? NULL : &body);
	s->head_sent = !interim;
}

static void send_request(struct h2_exchange *s, const struct http_head *head, struct arena *a, nghttp2_nv *rows)
{
	const nghttp2_data_provider2 body = { .source.ptr = s, .read_callback = read_body };
	struct str type = http_header_get(&head->headers, "Content-Type");
	const char *method = http_parser_method(&s->parser);
	size_t count = 0;
	s->is_head = cstr_eq(method, "HEAD");
	rows[count++] = nv_of(STR(":method"), str_of(method));
	rows[count++] = nv_of(STR(":scheme"), STR("http"));
	rows[count++] = nv_of(STR(":authority"), http_header_get(&head->headers, "Host"));
	rows[count++] = nv_of(STR(":path"), head->target);
	if (type.p && str_starts(type, STR("application/grpc")))
		rows[count++] = nv_of(STR("te"), STR("trailers"));           /* gRPC servers insist on it */
	count = put_fields(a, &head->headers, rows, count);
	int32_t id = nghttp2_submit_request2(s->h->session, NULL, rows, count, http_parser_body_length(&s->parser) == 0 ? NULL : &body, s);
	s->head_sent = id > 0;
	s->id = MAX(id, 0);
}

static void send_head(struct h2_exchange *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct http_head head;
	http_parser_head(&s->parser, &a, &head);
	nghttp2_nv *rows = arena_array(&a, nghttp2_nv, head.headers.count + OWN_FIELDS);
	if (s->h->server)
		send_answer(s, &head, &a, rows);
	else
		send_request(s, &head, &a, rows);
}

static void reset(struct h2_exchange *s)
{
	(void)nghttp2_submit_rst_stream(s->h->session, NGHTTP2_FLAG_NONE, s->id, s->h->server ? NGHTTP2_INTERNAL_ERROR : NGHTTP2_CANCEL);
}

/* The outgoing message is incomplete. A client still gets the part that exists. May free s. */
static void break_off(struct h2_exchange *s)
{
	s->broken = true;
	if (s->id <= 0)
		exchange_free(s);
	else if (s->h->server && s->body.len > 0)
		(void)nghttp2_session_resume_data(s->h->session, s->id);
	else
		reset(s);
}

/* An outgoing message has ended. After an interim response, prepare to parse the next one. */
static void sent_to_end(struct h2_exchange *s)
{
	if (!s->head_sent) {
		http_parser_next(&s->parser, s->h->server, s->is_head);
		return;
	}
	s->trailers = http_parser_trailers(&s->parser, &s->arena);
	s->whole = true;
}

/*
 * Parse the HTTP/1.1 written to the pair, while the body buffer has room. After the last byte, go on
 * even without room: the parser reports the end in a step of its own, and no further input would cause it.
 */
static void take(struct h2_exchange *s, bool eof)
{
	struct buf *in = stream_in(s->end);
	enum http_parsed ev = PARSED_HEAD;
	size_t at = 0, taken;
	if (s->body_done >= s->body.len / 2) {           /* with a small window it never gets empty */
		buf_drop(&s->body, s->body_done);
		s->body_done = 0;
	}
	while (!s->whole && ev != PARSED_MORE && ev != PARSED_BROKEN && (!body_full(s) || at == in->len)) {
		ev = http_parser_step(&s->parser, at < in->len ? in->data + at : NULL, in->len - at, &taken);
		at += taken;
		if (ev == PARSED_MORE && eof)
			ev = http_parser_eof(&s->parser);
		if (ev == PARSED_HEAD)
			send_head(s);
		else if (ev == PARSED_BODY && !buf_str(&s->body, s->parser.piece))
			ev = PARSED_BROKEN;
		else if (ev == PARSED_END)
			sent_to_end(s);
	}
	buf_drop(in, at);
	if (ev == PARSED_BROKEN) {
		break_off(s);
		return;
	}
	stream_pause(s->end, !s->whole && body_full(s));
	if (s->waits && (s->body.len > 0 || s->whole)) {
		s->waits = false;
		(void)nghttp2_session_resume_data(s->h->session, s->id);
	}
}

/* ---- the connection ---- */

static void h2_gone(struct h2 *h)
{
	const struct h2_events *ev = h->ev;
	void *arg = h->arg;
	h2_free(h);
	if (ev)
		ev->closed(arg);
}

static void on_timer(struct loop_timer *t);
static void on_queue(struct loop_timer *t);

/*
 * Send pending frames. May free h. A client sends its GOAWAY only after the last response: some
 * servers drop their requests at once, and nghttp2 would end before those not yet submitted.
 */
static void go_on(struct h2 *h)
{
	const uint8_t *bytes;
	nghttp2_ssize n = 0;
	if (!h->session)
		return;                          /* still connecting */
	while (!stream_full(h->net) && (n = nghttp2_session_mem_send2(h->session, &bytes)) > 0)
		stream_write(h->net, bytes, (size_t)n);
	if (h->queued_count > 0)
		start_queued(h);
	if (h->queued_count > 0 && !loop_timer_active(&h->queue))
		loop_timer_start_lazy(h->loop, &h->queue, YOUNG_US, on_queue);
	if (n < 0 || (!nghttp2_session_want_read(h->session) && !nghttp2_session_want_write(h->session))) {
		stream_close_after_flush(MOVE(h->net));
		h2_gone(h);
	} else if (h->count == 0 && h->ending && !h->server) {
		on_timer(&h->timer);
	} else if (h->count == 0 && h->idle_us > 0 && !loop_timer_active(&h->timer)) {
		h->idle_since_us = loop_now_us(h->loop);
		loop_timer_start_lazy(h->loop, &h->timer, h->idle_us, on_timer);
	}
}

static void on_queue(struct loop_timer *t) { go_on(container_of(t, struct h2, queue)); }

/* Send a GOAWAY after all queued frames, and leave their delivery to the stream. */
static void say_goodbye(struct h2 *h)
{
	const uint8_t *bytes;
	(void)nghttp2_session_terminate_session(h->session, NGHTTP2_NO_ERROR);
	for (nghttp2_ssize n; (n = nghttp2_session_mem_send2(h->session, &bytes)) > 0; )
		stream_write(h->net, bytes, (size_t)n);
	stream_close_after_flush(MOVE(h->net));
}

static void on_timer(struct loop_timer *t)
{
	struct h2 *h = container_of(t, struct h2, timer);
	say_goodbye(h);
	h2_gone(h);
}

/* Whether the client must act next. Otherwise the other end of the pair must, and it has timeouts. */
static bool awaits_client(const struct h2_exchange *s) { return s->queued ? !s->came : !s->end || s->whole || s->body.len > 0; }

/*
 * Reset the responses that the client keeps waiting by their window, and end the connection if that
 * is all of them. While output is on its way to the client, `net` judges its progress. A response
 * whose own window is open waits for its turn, so it is alive as long as any other one moves.
 */
static void on_stall(struct loop_timer *t)
{
	struct h2 *h = container_of(t, struct h2, stall);
	int64_t now_us = loop_now_us(h->loop);
	size_t stalled = 0;
	if (h->count == 0)
		return;
	bool delivering = stream_undelivered(h->net) > 0;
	list_each(&h->exchanges, it) {
		struct h2_exchange *s = list_entry(it, struct h2_exchange, link);
		if (delivering || !awaits_client(s))
			s->moved_us = now_us;
		else if (nghttp2_session_get_stream_remote_window_size(h->session, s->id) > 0)
			s->moved_us = MAX(s->moved_us, h->window_used_us);
		if (now_us - s->moved_us < h->stall_us)
			continue;
		reset(s);
		stalled++;
	}
	if (stalled > 0 && stalled >= h->count - h->queued_count) {
		on_timer(&h->timer);
		return;
	}
	watch_stall(h);
	go_on(h);
}

static void watch_stall(struct h2 *h) { loop_timer_start_lazy(h->loop, &h->stall, h->stall_us / 4, on_stall); }

static void on_unwanted(struct loop_timer *t)
{
	struct h2_exchange *s = container_of(t, struct h2_exchange, unwanted);
	struct h2 *h = s->h;
	(void)nghttp2_submit_rst_stream(h->session, NGHTTP2_FLAG_NONE, s->id, h->server ? NGHTTP2_NO_ERROR : NGHTTP2_CANCEL);
	go_on(h);
}

/*
 * If the response ended before the request, reset the stream, but only after the client has had
 * time to read the response and stop: curl before 8.1 treats any reset as a failure.
 */
static int on_sent(nghttp2_session *session, const nghttp2_frame *f, void *arg)
{
	struct h2 *h = arg;
	struct h2_exchange *s = nghttp2_session_get_stream_user_data(session, f->hd.stream_id);
	bool message = f->hd.type == NGHTTP2_HEADERS || f->hd.type == NGHTTP2_DATA;
	if (s && message)
		s->moved_us = loop_now_us(h->loop);
	if (f->hd.type == NGHTTP2_DATA)
		h->window_used_us = loop_now_us(h->loop);
	if (h->server && s && message && (f->hd.flags & NGHTTP2_FLAG_END_STREAM) && !s->came)
		loop_timer_start(h->loop, &s->unwanted, UNWANTED_US, on_unwanted);
	return 0;
}

static void session_begin(struct h2 *h)
{
	const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, LIMIT_H2_STREAMS },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, H2_WINDOW_BYTES },
		{ NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, LIMIT_HTTP_HEAD_BYTES },
		{ NGHTTP2_SETTINGS_ENABLE_PUSH, 0 },     /* last, because only clients may send it */
	};
	nghttp2_session_callbacks *c;
	nghttp2_option *o;
	if (nghttp2_session_callbacks_new(&c) != 0 || nghttp2_option_new(&o) != 0)
		abort();                         /* out of memory, as in xmalloc */
	nghttp2_session_callbacks_set_on_begin_headers_callback(c, on_begin_headers);
	nghttp2_session_callbacks_set_on_header_callback(c, on_field);
	nghttp2_session_callbacks_set_on_frame_recv_callback(c, on_frame);
	nghttp2_session_callbacks_set_on_frame_send_callback(c, on_sent);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(c, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(c, on_stream_close);
	nghttp2_option_set_no_auto_window_update(o, 1);
	nghttp2_option_set_no_closed_streams(o, 1);
	/* gRPC's libraries send such values, despite RFC 9113 8.2.1. on_field trims them, as HAProxy does. */
	nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(o, 1);
	nghttp2_option_set_peer_max_concurrent_streams(o, h->assumed_streams);
	if ((h->server ? nghttp2_session_server_new2 : nghttp2_session_client_new2)(&h->session, c, h, o) != 0)
		abort();
	nghttp2_option_del(o);
	nghttp2_session_callbacks_del(c);
	(void)nghttp2_submit_settings(h->session, NGHTTP2_FLAG_NONE, settings, ARRAY_LEN(settings) - h->server);
	(void)nghttp2_session_set_local_window_size(h->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW_BYTES);
}

static void net_on_data(struct stream *net)
{
	struct h2 *h = stream_arg(net);
	struct buf *in = stream_in(net);
	nghttp2_ssize n = nghttp2_session_mem_recv2(h->session, in->data, in->len);
	buf_drop(in, in->len);
	if (n < 0)                               /* bad client preface; nghttp2 answers all other errors itself */
		(void)nghttp2_session_terminate_session(h->session, NGHTTP2_PROTOCOL_ERROR);
	go_on(h);
}

static void net_on_drained(struct stream *net) { go_on(stream_arg(net)); }
static void net_on_eof(struct stream *net) { on_timer(&((struct h2 *)stream_arg(net))->timer); }
static void net_on_closed(struct stream *net, const struct err *e UNUSED) { h2_gone(stream_arg(net)); }

static void net_on_opened(struct stream *net)
{
	struct h2 *h = stream_arg(net);
	sock_keepalive(stream_fd(net));
	session_begin(h);
	list_each(&h->exchanges, it)
		stream_pair_open(list_entry(it, struct h2_exchange, link)->end);
	go_on(h);
}

static const struct stream_events net_events = {
	.opened = net_on_opened, .data = net_on_data, .drained = net_on_drained, .eof = net_on_eof, .closed = net_on_closed,
};

/* ---- callbacks of the in-memory pair ---- */

static void end_on_data(struct stream *end)
{
	struct h2_exchange *s = stream_arg(end);
	struct h2 *h = s->h;
	if (s->id < 0) {
		exchange_free(s);                /* an idle exchange must not receive data */
		return;
	}
	if (!h->session)
		return;
	take(s, false);
	go_on(h);
}

static void end_on_eof(struct stream *end)
{
	struct h2_exchange *s = stream_arg(end);
	struct h2 *h = s->h;
	if (s->id < 0) {
		exchange_free(s);
		return;
	}
	s->ended = true;
	if (!s->whole && h->session) {
		take(s, true);
		go_on(h);
	}
}

static void end_on_drained(struct stream *end)
{
	struct h2_exchange *s = stream_arg(end);
	struct h2 *h = s->h;
	if (s->id > 0)
		release(s);
	go_on(h);
}

/*
 * The other end broke off its message or was closed by its owner. A response with a length is
 * complete before its END_STREAM arrives, so wait for that: servers close a connection with many
 * resets, as a defence against CVE-2023-44487.
 */
static void end_on_closed(struct stream *end UNUSED, const struct err *e UNUSED)
{
	struct h2_exchange *s = stream_arg(end);
	struct h2 *h = s->h;
	s->ended = true;
	if (h->server && s->id > 0 && !s->broken)
		take(s, false);
	stream_free(take_end(s));
	if (!h->server && s->whole && s->began && !s->chunked)
		loop_timer_start(h->loop, &s->unwanted, UNWANTED_US, on_unwanted);
	else if (s->id <= 0 || !s->whole || !h->server)
		break_off(s);
	go_on(h);
}

static const struct stream_events end_events = {
	.data = end_on_data, .eof = end_on_eof, .drained = end_on_drained, .closed = end_on_closed,
};

/* ---- public interface ---- */

bool h2_begins(struct str in, bool *more)
{
	size_t n = MIN(in.len, sizeof(PREFACE) - 1);
	bool same = n > 0 && memcmp(in.p, PREFACE, n) == 0;
	*more = same && n < sizeof(PREFACE) - 1;
	return same && !*more;
}

static struct h2 *h2_new(struct loop *l, bool server, const struct h2_events *ev, void *arg)
{
	struct h2 *h = xcalloc(1, sizeof(*h));
	*h = (struct h2){ .server = server, .loop = l, .ev = ev, .arg = arg, .assumed_streams = LIMIT_H2_STREAMS };
	list_init(&h->exchanges);
	list_init(&h->idle);
	return h;
}

struct h2 *h2_server(struct stream *client, int64_t idle_us, int64_t stall_us, const struct h2_events *ev, void *arg)
{
	struct h2 *h = h2_new(stream_loop(client), true, ev, arg);
	h->net = client;
	h->idle_us = idle_us;
	h->stall_us = MAX(stall_us, idle_us);
	h->idle_since_us = loop_now_us(h->loop);
	stream_set_patience(client, h->stall_us);
	session_begin(h);
	loop_timer_start_lazy(h->loop, &h->timer, idle_us, on_timer);
	stream_set(client, &net_events, h);
	stream_pause(client, false);
	return h;
}

struct h2 *h2_client(struct loop *l, const struct sock_addr *a, int64_t connect_us, const struct h2_events *ev, void *arg)
{
	struct h2 *h = h2_new(l, false, ev, arg);
	h->net = stream_connect(l, a, NULL, NULL, connect_us, &net_events, h);
	return h;
}

struct stream *h2_request(struct h2 *h, const struct stream_events *ev, void *arg)
{
	struct h2_exchange *s = exchange_new(h);
	struct stream *theirs = stream_pair(h->loop, true, ev, arg, &s->end);
	stream_set(s->end, &end_events, s);
	http_parser_init(&s->parser, false, false);
	s->parser.forwards = true;
	if (h->session)
		stream_pair_open(s->end);
	return theirs;
}

static uint32_t streams_allowed(const struct h2 *h)
{
	return h->session ? nghttp2_session_get_remote_settings(h->session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS)
			  : h->assumed_streams;
}

bool h2_has_room(const struct h2 *h)
{
	return !h->ending && h->count < streams_allowed(h) && (!h->session || nghttp2_session_check_request_allowed(h->session));
}

static void on_loop_end(struct loop_end *end) { h2_free(container_of(end, struct h2, end)); }

static void on_defer(struct loop_defer *d) { go_on(container_of(d, struct h2, defer)); }

void h2_end_soon(struct h2 *h)
{
	if (h->ending)
		return;
	h->ending = true;
	if (h->server)
		(void)nghttp2_submit_goaway(h->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(h->session),
					    NGHTTP2_NO_ERROR, NULL, 0);
	loop_defer(h->loop, &h->defer, on_defer);
}

void h2_leave(struct h2 *h)
{
	h->ev = NULL;
	loop_end_add(h->loop, &h->end, on_loop_end);
	h2_end_soon(h);
}

void h2_replace(struct h2 *old, struct h2 *h)
{
	h->assumed_streams = MAX(streams_allowed(old), 1u);
	h2_leave(old);
}

bool h2_free_if_idle(struct h2 *h, int64_t since_us)
{
	if (h->count > 0 || h->idle_since_us > since_us || stream_backlog(h->net) > 0)
		return false;
	say_goodbye(h);
	h2_free(h);
	return true;
}

void h2_free(struct h2 *h)
{
	if (!h)
		return;
	list_each_safe(&h->exchanges, it)
		exchange_free(list_entry(it, struct h2_exchange, link));
	list_each_safe(&h->idle, it)
		exchange_free(list_entry(it, struct h2_exchange, link));
	loop_timer_stop(&h->timer);
	loop_timer_stop(&h->stall);
	loop_timer_stop(&h->queue);
	loop_end_remove(&h->end);
	loop_defer_cancel(&h->defer);
	nghttp2_session_del(h->session);
	stream_free(h->net);
	free(h);
}
