/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/verdicts/probe.h"

#include "net/dom.h"

#define TIMEOUT_US    (15 * SEC) /* with all redirects */
#define BODY_US       SEC        /* for a body that is not searched, and may be a stream */
#define REDIRECTS_MAX 10
#define COOKIES_MAX   32
#define PAGE_BYTES    (2 * MIB)

struct site_probe {
	struct site_probe_order order;
	struct arena arena;
	const char *url, *next_url;
	struct dom *cookies; /* name -> value */
	int redirects;
	bool is_plain; /* the site has insisted on HTTP */
	struct http_call *call;
	struct loop_timer timeout;
	size_t body_bytes;
	struct buf body;
	struct buf tail; /* of the body, in which the text may have begun */
	struct site_answer answer;
};

void site_probe_cancel(struct site_probe *p)
{
	if (!p)
		return;
	http_call_cancel(p->call);
	loop_timer_stop(&p->timeout);
	buf_fini(&p->body);
	buf_fini(&p->tail);
	arena_fini(&p->arena);
	free(p);
}

static void probe_on_end(struct loop_timer *t)
{
	struct site_probe *p = container_of(t, struct site_probe, timeout);
	p->order.done(p->order.arg, p->answer, &(struct site_page){ p->url, buf_view(&p->body) });
	site_probe_cancel(p);
}

static void end_within(struct site_probe *p, int64_t us)
{
	loop_timer_start(p->order.loop, &p->timeout, us, probe_on_end);
}

static void take_cookies(struct site_probe *p, const struct http_headers *headers)
{
	for (size_t i = 0; i < headers->count && p->cookies->count < COOKIES_MAX; i++) {
		struct str rest = headers->rows[i].value, value = str_cut(&rest, ';');
		const struct str name = str_cut(&value, '=');
		if (str_ieq(headers->rows[i].name, STR("Set-Cookie")) && value.p)
			dom_put_text(p->cookies, arena_str(&p->arena, name),
				     arena_str(&p->arena, value));
	}
}

static const char *cookie_header(struct site_probe *p)
{
	AUTO_BUF struct buf line = BUF_INIT;
	dom_each(p->cookies, cookie)
		buf_printf(&line, "%s %s=%s", line.len > 0 ? ";" : "Cookie:", cookie->key,
			   cookie->text);
	return line.len > 0 ? arena_str(&p->arena, buf_view(&line)) : NULL;
}

static void probe_on_head(struct http_call *c, const struct http_answer *a)
{
	struct site_probe *p = http_call_arg(c);
	const struct str location = http_header_get(&a->headers, "Location");
	const char *next = a->status / 100 == 3
				   ? sites_follow(&p->arena, p->order.site, p->url, location)
				   : NULL;
	if (next && p->order.is_elsewhere(p->order.arg, next))
		next = NULL;
	if (next && p->redirects++ < REDIRECTS_MAX) {
		take_cookies(p, &a->headers);
		p->next_url = next;
		if (cstr_eq(next, p->url))
			p->is_plain = str_starts(location, STR("http:"));
		return;
	}
	p->answer.status = a->status;
	p->answer.loops = next;
	p->answer.lacks_text = str_of(p->order.site->text).len > 0;
	if (!p->answer.lacks_text)
		end_within(p, BODY_US);
}

static bool completes_text(struct site_probe *p, struct str piece)
{
	const struct str text = str_of(p->order.site->text);
	buf_str(&p->tail, piece);
	const struct str seen = buf_view(&p->tail);
	if (seen.len < text.len)
		return false;
	const bool is_found = memmem(seen.p, seen.len, text.p, text.len);
	buf_drop(&p->tail, seen.len - text.len);
	return is_found;
}

/* The page is read to its end, since programs log a visitor who leaves early as an error. */
static void probe_on_body(struct http_call *c, struct str piece)
{
	struct site_probe *p = http_call_arg(c);
	if (p->answer.lacks_text && completes_text(p, piece)) {
		p->answer.lacks_text = false;
		end_within(p, BODY_US);
	}
	if (p->order.keeps_body && !p->next_url)
		buf_str(&p->body, piece);
	p->body_bytes += piece.len;
	if (p->body_bytes > PAGE_BYTES) {
		http_call_pause(c, true);
		end_within(p, 0);
	}
}

static void ask(struct site_probe *p, const char *url);

static void probe_on_done(struct http_call *c, const struct http_answer *a UNUSED,
			  const struct err *e UNUSED)
{
	struct site_probe *p = http_call_arg(c);
	p->call = NULL;
	if (p->next_url)
		ask(p, MOVE(p->next_url));
	else
		probe_on_end(&p->timeout);
}

/* Without the edge's X-Forwarded-Proto, many programs would only redirect to HTTPS. */
static void ask(struct site_probe *p, const char *url)
{
	static const struct http_call_events events = { .head = probe_on_head,
							.body = probe_on_body,
							.done = probe_on_done };
	const char *scheme = p->is_plain ? "X-Forwarded-Proto: http" : "X-Forwarded-Proto: https";
	const char *const headers[] = { "User-Agent: dcos-probe", "Accept: text/html,*/*", scheme,
					"Connection: close",      cookie_header(p),        NULL };
	const struct http_call_spec spec = {
		.method = GET,
		.url = sites_inner_url(&p->arena, p->order.site, url),
		.addr = &p->order.to,
		.headers = headers,
		.tls = p->order.tls,
		.streaming = true,
	};
	const char *path = sites_path(url);
	(void)str_put(p->answer.path, sizeof(p->answer.path), str_n(path, strcspn(path, "?")));
	p->url = url;
	p->call = http_call_start(p->order.loop, &spec, &events, p);
}

struct site_probe *site_probe_start(const struct site_probe_order *order)
{
	struct site_probe *p = xmalloc(sizeof(*p));
	*p = (struct site_probe){
		.order = *order, .arena = ARENA_INIT, .body = BUF_INIT, .tail = BUF_INIT
	};
	p->cookies = dom_new(&p->arena, DOM_MAP);
	end_within(p, TIMEOUT_US);
	ask(p, order->site->url);
	return p;
}
