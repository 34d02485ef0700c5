/* SPDX-License-Identifier: Apache-2.0 */
/* Downloads one document or blob from a registry, see registry.h. */
#include "roles/runtime/image/registry.h"

#include <stdio.h>

#include "net/http/redirect.h"
#include "net/limits.h"

#define TRIES_MAX 6                      /* tries without progress: 0.2 + 0.4 + … s of backoff */
#define FIRST_TRIES_MAX 2                /* if a registry that never answered drops the connection */
#define PAUSE_US (200 * MSEC)
#define LIMITED_TRIES_MAX 2              /* after 429, since retries count against the rate limit */
#define LIMITED_PAUSE_US (5 * SEC)       /* unless the registry sends Retry-After */
#define RETRY_AFTER_MAX_US (2 * MINUTE)  /* a longer Retry-After fails with the registry's error */

static void ask(struct registry_get *g);         /* requests g->url */
static void ask_registry(struct registry_get *g);

/* ---- completion ---- */

static void finish(struct registry_get *g)
{
	http_call_cancel(MOVE(g->call));
	loop_timer_stop(&g->timer);
	registry_proof_cancel(&g->proof);
	digest_free(MOVE(g->sum));
	buf_fini(&g->refusal);
	g->done(g);
}

/* Continues at the next registry, with the bytes so far, if there is one. */
static void give_up(struct registry_get *g)
{
	if (!g->anywhere || !g->registry->next) {
		finish(g);
		return;
	}
	http_call_cancel(MOVE(g->call));
	loop_timer_stop(&g->timer);
	registry_proof_cancel(&g->proof);
	g->proof = (struct registry_proof){ 0 };
	g->err = (struct err){ 0 };
	g->tries = 0;
	g->registry = g->registry->next;
	ask_registry(g);
}

static void fail(struct registry_get *g, int code, const char *why)
{
	char text[sizeof(g->err.text)];
	(void)str_put(text, sizeof(text), str_of(why));      /* `why` may point into g->err */
	(void)err_set(&g->err, code, "%s", text);
	give_up(g);
}

static void refuse(struct registry_get *g)
{
	(void)registry_refusal(g->registry, g->status, buf_view(&g->refusal), &g->err);
	give_up(g);
}

/* ---- retries ---- */

/* Retries from the registry, not from a redirect target, whose URL may have expired. */
static void on_pause(struct loop_timer *t) { ask_registry(container_of(t, struct registry_get, timer)); }

static void try_again(struct registry_get *g, int code, const char *why)
{
	struct registry *r = g->registry;
	int most = r->reached ? TRIES_MAX : code == E_CLOSED ? FIRST_TRIES_MAX : 0;
	if (!r->reached && r->insecure && cstr_starts(g->url, "https:")) {
		r->plain = true;         /* TLS failed: fall back to HTTP */
		ask_registry(g);
	} else if (g->tries >= most) {
		fail(g, code, why);
	} else {
		loop_timer_start(r->loop, &g->timer, PAUSE_US << g->tries++, on_pause);
	}
}

/* Retries after a 429 or 5xx response. */
static void try_later(struct registry_get *g)
{
	bool limited = g->status == 429;
	int64_t pause = g->retry_after_us > 0 ? g->retry_after_us : (limited ? LIMITED_PAUSE_US : PAUSE_US) << g->tries;
	if (g->tries >= (limited ? LIMITED_TRIES_MAX : TRIES_MAX) || g->retry_after_us > RETRY_AFTER_MAX_US) {
		refuse(g);
		return;
	}
	g->tries++;
	loop_timer_start(g->registry->loop, &g->timer, pause, on_pause);
}

static void on_stall(struct loop_timer *t)
{
	struct registry_get *g = container_of(t, struct registry_get, timer);
	http_call_cancel(MOVE(g->call));
	try_again(g, E_TIMEOUT, "no data received for a minute");
}

/* ---- credentials ---- */

static void on_proof(struct registry_proof *a)
{
	struct registry_get *g = container_of(a, struct registry_get, proof);
	if (a->err.code != 0)
		fail(g, a->err.code, a->err.text);
	else
		ask(g);
}

/* The registry's credentials are not for another host, so the token is an anonymous one. */
static void log_in_as_guest(struct registry_get *g)
{
	const struct registry *r = g->registry;
	struct str rest = str_from(str_of(g->url), (size_t)(strstr(g->url, "://") - g->url) + strlen("://"));
	g->guest = arena_new(r->arena, struct registry);
	*g->guest = (struct registry){ .loop = r->loop, .arena = r->arena, .ref = r->ref, .tls = r->tls,
				       .host = arena_str(r->arena, str_cut(&rest, '/')), .plain = cstr_starts(g->url, "http:") };
	registry_proof_start(&g->proof, g->guest, "pull", on_proof);
}

/* ---- responses ---- */

static void complete(struct registry_get *g)
{
	uint8_t sum[32];
	char hex[65];
	if (g->digest) {
		digest_end(MOVE(g->sum), sum);
		hex_encode(sum, sizeof(sum), hex);
		if (strcmp(hex, g->digest) != 0)
			(void)err_set(&g->err, E_CORRUPT,
				      "the data for sha256:%s has the wrong digest %s", g->digest,
				      hex);
	}
	finish(g);
}

static void follow(struct registry_get *g)
{
	char *next = redirect_resolve(g->registry->arena, g->url, str_of(g->location));
	if (!next || g->redirects++ >= LIMIT_FETCH_REDIRECTS) {
		fail(g, E_INVALID,
		     next ? "it redirects too often"
			  : "it redirects to an invalid URL or from https to http");
		return;
	}
	(void)registry_follow_to_tls(g->registry, g->url, next);
	g->url = next;
	ask(g);
}

/* Handles the end of a response. */
static void on_done(struct http_call *c, const struct http_answer *a UNUSED, const struct err *e)
{
	struct registry_get *g = http_call_arg(c);
	g->call = NULL;
	loop_timer_stop(&g->timer);
	if (e->code != 0)
		try_again(g, e->code, e->text);
	else if (g->status == 200 || g->status == 206)
		complete(g);
	else if (registry_is_redirect(g->status) && g->location)
		follow(g);
	else if (g->status == 401 && registry_is_at(g->registry, g->url))
		registry_proof_start(&g->proof, g->registry, "pull", on_proof);
	else if (g->status == 401 && g->proof.challenge.auth == REGISTRY_BEARER)
		log_in_as_guest(g);
	else if (g->status == 429 || g->status >= 500)
		try_later(g);
	else
		refuse(g);
}

static char *copy_header(struct registry_get *g, const struct http_answer *a, const char *name)
{
	struct str value = http_header_get(&a->headers, name);
	return value.p ? arena_str(g->registry->arena, value) : NULL;
}

static void on_head(struct http_call *c, const struct http_answer *a)
{
	struct registry_get *g = http_call_arg(c);
	uint64_t seconds;
	char from[64];
	loop_timer_start(g->registry->loop, &g->timer, LIMIT_FETCH_STALL_US, on_stall);
	g->registry->reached = true;
	g->status = a->status;
	g->location = copy_header(g, a, "Location");
	g->named_digest = copy_header(g, a, "Docker-Content-Digest");
	g->retry_after_us = str_u64(http_header_get(&a->headers, "Retry-After"), &seconds) ? (int64_t)MIN(seconds, (uint64_t)INT32_MAX) * SEC : 0;
	registry_proof_read(&g->proof, g->registry, &a->headers);
	buf_reset(&g->refusal);
	g->skip = a->status == 200 ? g->bytes : 0;
	(void)snprintf(from, sizeof(from), "bytes %lld-", (long long)g->bytes);
	if (a->status == 206 && !str_starts(http_header_get(&a->headers, "Content-Range"), str_of(from)))
		fail(g, E_BADGATEWAY, "it sent a different range than requested");
}

static void take(struct registry_get *g, struct str piece)
{
	size_t known = (size_t)MIN(g->skip, (int64_t)piece.len);
	g->skip -= (int64_t)known;
	piece = str_from(piece, known);
	g->bytes += (int64_t)piece.len;
	if (piece.len > 0)
		g->tries = g->proof.logins = 0;
	if (g->digest)
		digest_add(g->sum, piece.p, piece.len);
	if (g->bytes > g->bytes_max)
		(void)err_set(&g->err, E_TOOBIG, "it sent more than the expected %lld bytes",
			      (long long)g->bytes_max);
	if (g->err.code != 0 || (piece.len > 0 && g->piece(g, piece, &g->err) != 0))
		finish(g);
}

static void on_body(struct http_call *c, struct str piece)
{
	struct registry_get *g = http_call_arg(c);
	loop_timer_start(g->registry->loop, &g->timer, LIMIT_FETCH_STALL_US, on_stall);
	if (g->status == 200 || g->status == 206)
		take(g, piece);
	else if (!buf_str(&g->refusal, piece))
		fail(g, E_BADGATEWAY, "its error response is too large");
}

/* ---- requests ---- */

static void ask(struct registry_get *g)
{
	static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_done };
	struct registry *r = g->registry;
	const char *headers[4] = { NULL };
	size_t n = 0;
	if (g->accept)
		headers[n++] = arena_printf(r->arena, "Accept: %s", g->accept);
	if (r->authorization && registry_is_at(r, g->url))
		headers[n++] = r->authorization;
	else if (g->guest && g->guest->authorization && registry_is_at(g->guest, g->url))
		headers[n++] = g->guest->authorization;
	if (g->bytes > 0)
		headers[n++] = arena_printf(r->arena, "Range: bytes=%lld-", (long long)g->bytes);
	struct http_call_spec spec = { .method = g->head ? HEAD : GET, .url = g->url, .headers = headers, .tls = r->tls, .streaming = true,
				       .proxy = http_proxy_for(g->url), .timeout_us = LIMIT_FETCH_STALL_US };
	g->call = http_call_start(r->loop, &spec, &events, g);
}

static void ask_registry(struct registry_get *g)
{
	g->redirects = 0;
	g->url = registry_url(g->registry, g->path);
	ask(g);
}

void registry_get_start(struct registry_get *g)
{
	g->refusal = (struct buf){ .max = LIMIT_REGISTRY_REFUSAL_BYTES };
	g->sum = g->digest ? digest_new() : NULL;
	ask_registry(g);
}
