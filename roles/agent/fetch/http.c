/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP downloads for the fetcher process, see http.h. Each request runs its own event loop. */
#include "roles/agent/fetch/http.h"

#include <errno.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/http/http.h"
#include "net/http/redirect.h"
#include "net/http/via.h"
#include "net/limits.h"
#include "roles/agent/fetch/plan.h"
#include "roles/runtime/image/registry.h"

#define PROGRESS_US SEC

struct fetch_download {
	struct loop *loop;
	struct arena *arena;
	const char *first, *url;         /* before and after redirects; without a login */
	const char *login;               /* Authorization header for the server of `first`, or NULL */
	int fd;
	int64_t bytes, total;
	char *next;                      /* redirect target */
	struct http_call *call;
	struct loop_timer stall;
	int64_t told_us;
	void (*progress)(void *arg, int64_t bytes, int64_t total);
	void *arg;
	struct err err;
};

static void end(struct fetch_download *d)
{
	http_call_cancel(MOVE(d->call));
	loop_stop(d->loop);
}

static void on_stall(struct loop_timer *t)
{
	struct fetch_download *d = container_of(t, struct fetch_download, stall);
	(void)err_set(&d->err, E_TIMEOUT, "no data received for %d s", (int)(LIMIT_FETCH_STALL_US / SEC));
	end(d);
}

static void on_head(struct http_call *c UNUSED, const struct http_answer *a)
{
	struct fetch_download *d = http_call_arg(c);
	bool redirect = a->status == 301 || a->status == 302 || a->status == 303 || a->status == 307 || a->status == 308;
	struct str location = http_header_get(&a->headers, "Location");
	struct str length = http_header_get(&a->headers, "Content-Length");
	if (!length.p || !str_i64(length, &d->total))
		d->total = -1;
	if (redirect && location.p) {
		d->next = redirect_resolve(d->arena, d->url, location);
		if (!d->next)
			(void)err_set(&d->err, E_INVALID,
				      "it redirects to '%s', which is invalid or a downgrade from https",
				      fetch_shown(d->arena, arena_str(d->arena, location)));
	} else if (a->status != 200) {
		(void)err_set(&d->err, E_NOTFOUND, "the server answered %d %s", a->status, http_status_text(a->status));
	} else if (d->total > LIMIT_FETCH_BYTES) {
		(void)err_set(&d->err, E_TOOBIG, "the file has %lld bytes; the limit is %lld",
			      (long long)d->total, LIMIT_FETCH_BYTES);
	} else {
		return;
	}
	end(d);
}

static void on_body(struct http_call *c, struct str piece)
{
	struct fetch_download *d = http_call_arg(c);
	int64_t now = loop_now_us(d->loop);
	d->bytes += (int64_t)piece.len;
	loop_timer_start(d->loop, &d->stall, LIMIT_FETCH_STALL_US, on_stall);
	int rc = 0;
	if (d->bytes > LIMIT_FETCH_BYTES)
		rc = err_set(&d->err, E_TOOBIG, "the file is larger than %lld bytes",
			     LIMIT_FETCH_BYTES);
	else if (file_write_all(d->fd, piece) != 0)
		rc = err_sys(&d->err, "write the fetched file");
	if (rc != 0)
		end(d);
	else if (now - d->told_us >= PROGRESS_US) {
		d->told_us = now;
		d->progress(d->arg, d->bytes, d->total);
	}
}

static void on_done(struct http_call *c, const struct http_answer *a UNUSED, const struct err *e)
{
	struct fetch_download *d = http_call_arg(c);
	d->call = NULL;
	/* drop "GET URL: ", since the caller names the URL */
	const char *cause = cstr_starts(e->text, "GET ") ? strstr(e->text, ": ") : NULL;
	if (e->code != 0)
		(void)err_set(&d->err, e->code, "%s", cause ? cause + strlen(": ") : e->text);
	loop_stop(d->loop);
}

static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_done };

/* Whether the URL refers to the cluster's registry, whose name may not resolve on this host. */
static bool leads_to_own(struct arena *a, const char *url, const char *registry, struct sock_addr *out)
{
	struct url u;
	struct str port = str_of(registry ? registry : "");
	if (!registry || !url_parse(url, &u) || u.tls || !registry_is_own(arena_printf(a, STR_FMT ":%u", STR_ARG(u.host), u.port)))
		return false;
	const char *ip = arena_str(a, str_cut(&port, ':'));
	uint64_t number;
	return port.p && str_u64(port, &number) && number <= UINT16_MAX && sock_addr_parse(out, ip, (uint16_t)number, NULL) == 0;
}

/*
 * The node's login can read every tenant's images, and a task chooses its URIs and their redirects.
 * So the fetcher sends it only for blobs: only users who can read an image know their digests.
 */
static bool gets_login(const char *url)
{
	struct url u;
	return url_parse(url, &u) && registry_path_is_blob(u.path_query);
}

static const char *basic_header(struct arena *a, struct str login)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *colon = str_find(login, ':') < 0 ? ":" : "";
	if (login.len == 0 || !url_decode(a, login, false, &login))
		return NULL;
	base64_write(&out, str_of(arena_printf(a, STR_FMT "%s", STR_ARG(login), colon)));
	return arena_printf(a, "Authorization: Basic %s", buf_cstr(&out));
}

static bool same_server(const char *one, const char *other)
{
	struct url a, b;
	return url_parse(one, &a) && url_parse(other, &b) && a.tls == b.tls && a.port == b.port &&
	       str_ieq(a.host, b.host);
}

/* Adds the proxy and the redirect to an error: either may be its cause. */
static void name_detours(struct fetch_download *d, const char *proxy)
{
	struct http_via via;
	struct err ignored = { 0 };
	if (proxy && http_via_parse(d->arena, proxy, &via, &ignored) == 0)
		(void)err_wrap(&d->err, "through the proxy %s:%u", via.host, via.port);
	if (d->url != d->first)
		(void)err_wrap(&d->err, "redirected to '%s'", fetch_shown(d->arena, d->url));
}

/* Performs one request. Sets d->next on a redirect. */
static int request(struct fetch_download *d, const struct fetch_access *access)
{
	struct http_call_spec spec = { .method = GET, .url = d->url, .tls = access->tls, .streaming = true, .proxy = http_proxy_for(d->url),
				       .timeout_us = LIMIT_FETCH_STALL_US };
	const char *login = same_server(d->first, d->url) ? d->login : NULL;
	const char *headers[] = { "Accept: */*", login, NULL };
	struct sock_addr own;
	spec.headers = headers;
	if (leads_to_own(d->arena, d->url, access->own_registry, &own)) {
		spec.addr = &own;
		spec.proxy = NULL;
		headers[1] = gets_login(d->url) ? access->own_login : login;
	}
	d->loop = loop_new();
	d->told_us = loop_now_us(d->loop);
	d->call = http_call_start(d->loop, &spec, &events, d);
	/* until the body starts, the call's own timeout applies */
	loop_timer_start(d->loop, &d->stall, 2 * LIMIT_FETCH_STALL_US, on_stall);
	loop_run(d->loop);
	loop_timer_stop(&d->stall);
	loop_free(MOVE(d->loop));
	if (d->err.code != 0)
		name_detours(d, spec.proxy);
	return d->err.code;
}

int fetch_http(const char *url, const struct fetch_access *access, int fd, void (*progress)(void *arg, int64_t bytes, int64_t total), void *arg,
	       struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct fetch_download d = { .arena = &arena, .fd = fd, .progress = progress, .arg = arg };
	struct str login;
	d.first = d.url = fetch_split_login(&arena, url, &login);
	d.login = basic_header(&arena, login);
	for (int n = 0; n <= LIMIT_FETCH_REDIRECTS; n++) {
		if (!access->tls && cstr_starts(d.url, "https:"))
			return err_set(e, E_UNSUPPORTED,
				       "no CA certificates were found to verify '%s'; specify them "
				       "with the agent's --ca-bundle",
				       fetch_shown(&arena, d.url));
		d.next = NULL;
		if (request(&d, access) != 0)
			return err_set(e, d.err.code, "%s", d.err.text);
		if (!d.next)
			return 0;
		d.url = d.next;
	}
	return err_set(e, E_INVALID, "it redirects more than %d times", LIMIT_FETCH_REDIRECTS);
}
