/* SPDX-License-Identifier: Apache-2.0 */
/* Sends one request with a body of any size to a registry, see registry.h. */
#include "net/http/redirect.h"
#include "net/limits.h"
#include "roles/runtime/image/registry.h"

#define PIECE_BYTES (64 * 1024)

static void ask(struct registry_send *s);

static void finish(struct registry_send *s)
{
	http_call_cancel(MOVE(s->call));
	loop_timer_stop(&s->timer);
	registry_proof_cancel(&s->proof);
	s->done(s);
}

static void on_stall(struct loop_timer *t)
{
	struct registry_send *s = container_of(t, struct registry_send, timer);
	(void)err_set(&s->err, E_TIMEOUT, "it accepted no data for a minute");
	finish(s);
}

/* Sends as much of the file as the connection accepts. */
static void give(struct registry_send *s)
{
	AUTO_FREE uint8_t *piece = xmalloc(PIECE_BYTES);
	bool takes = true;
	loop_timer_start(s->registry->loop, &s->timer, LIMIT_FETCH_STALL_US, on_stall);
	while (takes && s->at < s->size) {
		ssize_t n = pread(s->fd, piece, (size_t)MIN(s->size - s->at, (int64_t)PIECE_BYTES), s->at);
		if (n <= 0) {
			(void)(n < 0 ? err_sys(&s->err, "read a layer")
				     : err_set(&s->err, E_CORRUPT, "a layer file was truncated"));
			finish(s);
			return;
		}
		s->at += n;
		if (s->sent)
			s->sent(s, (size_t)n);
		takes = http_call_write(s->call, piece, (size_t)n);
	}
	if (s->at == s->size && !s->ended) {
		s->ended = true;
		http_call_end(s->call);
	}
}

static void on_drained(struct http_call *c) { give(http_call_arg(c)); }

static void on_proof(struct registry_proof *a)
{
	struct registry_send *s = container_of(a, struct registry_send, proof);
	s->err = a->err;
	if (a->err.code != 0)
		finish(s);
	else
		ask(s);
}

static void on_done(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct registry_send *s = http_call_arg(c);
	struct registry *r = s->registry;
	s->call = NULL;
	loop_timer_stop(&s->timer);
	s->err = *e;
	if (e->code != 0 && r->insecure && (r->plain || !r->reached) && cstr_starts(s->url, "https:")) {
		r->plain = true;         /* TLS failed: fall back to HTTP */
		s->url = arena_printf(r->arena, "http%s", s->url + strlen("https"));
		ask(s);
		return;
	}
	if (e->code != 0) {
		finish(s);
		return;
	}
	struct str location = http_header_get(&a->headers, "Location"), range = http_header_get(&a->headers, "Range");
	r->reached = true;
	s->status = a->status;
	s->location = location.p ? redirect_resolve(r->arena, s->url, location) : NULL;
	s->range = range.p ? arena_str(r->arena, range) : NULL;
	s->answer = str_of(arena_str(r->arena, a->body));
	registry_proof_read(&s->proof, r, &a->headers);
	if (a->status == 307 && registry_follow_to_tls(r, s->url, s->location)) {
		s->url = s->location;
		ask(s);
	} else if (a->status == 401 && registry_is_at(r, s->url)) {
		registry_proof_start(&s->proof, r, "pull,push", on_proof);
	} else {
		finish(s);
	}
}

static void ask(struct registry_send *s)
{
	static const struct http_call_events events = { .done = on_done, .drained = on_drained };
	struct registry *r = s->registry;
	const char *headers[ARRAY_LEN(s->headers) + 2] = { NULL };
	size_t n = 0;
	for (size_t i = 0; i < ARRAY_LEN(s->headers) && s->headers[i]; i++)
		headers[n++] = s->headers[i];
	if (r->authorization && registry_is_at(r, s->url))
		headers[n++] = r->authorization;
	bool streams = s->fd >= 0;
	struct http_call_spec spec = { .method = s->method, .url = s->url, .headers = headers, .tls = r->tls, .body = s->text,
				       .proxy = http_proxy_for(s->url), .body_max = LIMIT_REGISTRY_REFUSAL_BYTES,
				       .timeout_us = streams ? LIMIT_IMAGE_US : LIMIT_FETCH_STALL_US,
				       .body_streaming = streams, .body_length = s->size - s->from };
	s->at = s->from;
	s->ended = false;
	s->call = http_call_start(r->loop, &spec, &events, s);
	if (streams)
		give(s);
}

void registry_send_start(struct registry_send *s) { ask(s); }
