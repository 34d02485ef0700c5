/* SPDX-License-Identifier: Apache-2.0 */
/* What a site's labels change in its requests and responses: proxies, header fields, compression. */
#include "net/http/util.h"
#include "roles/discovery/edge_headers.h"
#include "roles/edge/conn_int.h"

#define GZIP_MIN_BYTES 512
#define GZIP_TAG_END   "-gz\"" /* of the ETag of what we have compressed */

/* ---- proxies in front ---- */

static bool is_of_a_proxy(struct str name)
{
	const struct str prefix = STR("X-Forwarded-");
	return edge_header_same(str_head(name, MIN(name.len, prefix.len)), prefix) ||
	       edge_header_same(name, STR("Forwarded")) || edge_header_same(name, STR("X-Real-IP"));
}

static bool is_rewritten(struct str name)
{
	return edge_header_same(name, STR("X-Forwarded-Proto")) ||
	       edge_header_same(name, STR("X-Real-IP"));
}

static void drop_fields(struct http_headers *h, bool (*drops)(struct str name))
{
	size_t kept = 0;
	for (size_t i = 0; i < h->count; i++)
		if (!drops(h->rows[i].name))
			h->rows[kept++] = h->rows[i];
	h->count = kept;
}

/* What cannot be read becomes ::, which no list of networks admits by accident. */
static struct in6_addr address_of(struct str text)
{
	char host[INET6_ADDRSTRLEN + 8];
	struct sock_addr a;
	bool read = str_put(host, sizeof(host), str_trim(text)) && host[0] != '/' &&
		    (sock_addr_parse(&a, host, 0, NULL) == 0 ||
		     sock_addr_parse_hostport(&a, host, 0, NULL) == 0);
	return read ? edge_client_of(&a).ip : in6addr_any;
}

/* Each proxy appends its client, so the list is true from its end to the first stranger. */
static void follow_proxies(const struct edge_proxies *proxies, const struct http_headers *h,
			   struct in6_addr *ip)
{
	for (size_t i = h->count; i-- > 0;) {
		struct str list = str_ieq(h->rows[i].name, STR("X-Forwarded-For"))
					  ? h->rows[i].value
					  : STR("");
		while (list.len > 0 && edge_proxies_have(proxies, ip)) {
			const ssize_t comma = str_rfind(list, ',');
			*ip = address_of(str_from(list, (size_t)(comma + 1)));
			list.len = comma < 0 ? 0 : (size_t)comma;
		}
	}
}

static const struct edge_proxies *proxies_of(const struct edge_conn *c, const struct edge_rules *r)
{
	return r->proxies.given ? &r->proxies : &c->edge->proxies;
}

/* A sender whose PROXY line did not count passes on its visitors' fields unchecked. */
static bool comes_from_proxy(const struct edge_conn *c, const struct edge_proxies *proxies)
{
	return !c->from.unknown && edge_proxies_have(proxies, &c->from.ip);
}

/*
 * Many apps read only one X-Forwarded-For. A CDN passes on a visitor's own Forwarded and
 * X-Forwarded-Host, from which frameworks would make links.
 */
static void merge_claims(struct edge_conn *c, struct edge_request *r)
{
	AUTO_BUF struct buf chain = BUF_INIT;
	struct http_headers *h = &c->head.headers;
	size_t kept = 0;
	for (const struct http_header *f = h->rows; f < h->rows + h->count; f++)
		if (str_ieq(f->name, STR("X-Forwarded-For")))
			(void)buf_printf(&chain, STR_FMT ", ", STR_ARG(f->value));
		else if (!edge_header_same(f->name, STR("Forwarded")) &&
			 !edge_header_same(f->name, STR("X-Forwarded-Host")))
			h->rows[kept++] = *f;
	h->count = kept;
	r->peer = str_of(arena_printf(&c->arena, "%s%s", buf_cstr(&chain), c->peer));
	if (c->secure && !r->tls)
		r->port = STR("443");
}

/* A trusted proxy's fields have been read, and the edge now writes its own in their place. */
static void replace_claims(struct edge_conn *c, struct edge_request *r)
{
	char *visitor = arena_alloc(&c->arena, INET6_ADDRSTRLEN);
	edge_client_text(&c->visitor, visitor);
	drop_fields(&c->head.headers, is_rewritten);
	r->visitor = str_of(visitor);
	r->tls = c->secure;
}

void edge_site_find_visitor(struct edge_conn *c, const struct edge_rules *r)
{
	const struct edge_proxies *proxies = proxies_of(c, r);
	c->visitor = c->from;
	c->secure = c->front->tls != NULL;
	if (comes_from_proxy(c, proxies)) {
		follow_proxies(proxies, &c->head.headers, &c->visitor.ip);
		c->secure |= http_header_lists(&c->head.headers, "X-Forwarded-Proto", "https");
	} else if (proxies->given || edge_rules_are_modern(r)) {
		drop_fields(&c->head.headers, is_of_a_proxy);
	}
}

/* ---- header fields ---- */

void edge_site_headers(const struct edge_conn *c, struct buf *head, const char *rules)
{
	char client[INET6_ADDRSTRLEN];
	if (!rules)
		return;
	AUTO_FREE char *port = xasprintf("%u", c->from.to_port);
	edge_client_text(&c->visitor, client);
	const struct str facts[EDGE_FACTS] = {
		[EDGE_FACT_CLIENT] = str_of(client),
		[EDGE_FACT_PORT] = str_of(port),
		[EDGE_FACT_HOST] =
			str_head(c->authority, MIN(c->authority.len, sizeof(c->host_text))),
	};
	edge_headers_apply(head, rules, facts);
}

/* ---- compression ---- */

static bool is_text(struct str type)
{
	static const char *const ends[] = { "json", "xml", "javascript", "/wasm", "/ttf", "/otf" };
	type = type.p ? str_trim(str_cut(&type, ';')) : STR("");
	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(type, str_of(ends[i])))
			return !str_starts(type, STR("application/grpc"));
	return str_starts(type, STR("text/")) && !str_eq(type, STR("text/event-stream"));
}

static bool accepts_gzip(const struct http_headers *h)
{
	for (struct str rest = http_header_get(h, "Accept-Encoding"); rest.p;) {
		struct str weight = str_cut(&rest, ',');
		double q;
		if (!str_ieq(str_trim(str_cut(&weight, ';')), STR("gzip")))
			continue;
		if (weight.p)
			(void)str_cut(&weight, '=');
		return !weight.p || (str_f64(str_trim(weight), &q) && q > 0);
	}
	return false;
}

static struct str original_tags(struct arena *a, struct str rest)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const struct str end = STR(GZIP_TAG_END);
	while (rest.p) {
		const struct str tag = str_cut(&rest, ',');
		const bool ours = str_ends(tag, end);
		(void)buf_str(&out, str_head(tag, tag.len - (ours ? end.len : 0)));
		(void)buf_printf(&out, "%s%s", ours ? "\"" : "", rest.p ? "," : "");
	}
	return str_of(arena_str(a, buf_view(&out)));
}

void edge_site_request(struct edge_conn *c, struct edge_request *r)
{
	struct http_headers *h = &c->head.headers;
	if (comes_from_proxy(c, proxies_of(c, &c->svc->rules))) {
		merge_claims(c, r);
		if (edge_rules_are_modern(&c->svc->rules))
			replace_claims(c, r);
	} else if (edge_rules_are_modern(&c->svc->rules)) {
		r->visitor = r->peer;
		if (c->secure && !r->tls) /* a CDN that nobody has named */
			r->port = STR("443");
		r->tls = c->secure;
	}
	for (struct http_header *f = h->rows; c->svc->rules.compresses && f < h->rows + h->count;
	     f++)
		if (str_ieq(f->name, STR("If-Match")) || str_ieq(f->name, STR("If-None-Match"))) {
			const struct str sent = f->value;
			f->value = original_tags(&c->arena, sent);
			c->has_gzip_tag |= f->value.len < sent.len;
		}
}

/* A weak tag would fail every If-Match. */
static const char *gzip_tag_rule(struct arena *a, const struct http_headers *h)
{
	const struct str tag = http_header_get(h, "ETag");
	return str_starts(tag, STR("\""))
		       ? arena_printf(a, "ETag: %.*s" GZIP_TAG_END "\n", (int)tag.len - 1, tag.p)
		       : "";
}

const char *edge_site_choose_gzip(struct edge_conn *c, const struct http_headers *h, int64_t length)
{
	c->compressing = false;
	if (c->status == 304 && c->has_gzip_tag)
		return gzip_tag_rule(&c->arena, h);
	if (!c->svc->rules.compresses || c->status != 200 ||
	    (length >= 0 && length < GZIP_MIN_BYTES) ||
	    !is_text(http_header_get(h, "Content-Type")) ||
	    http_header_get(h, "Content-Encoding").p ||
	    http_header_lists(h, "Cache-Control", "no-transform"))
		return NULL;
	if (c->is_head || c->http10 || !accepts_gzip(&c->head.headers))
		return "+Vary: Accept-Encoding\n";
	c->compressing = true;
	c->gzip = (struct gzip_flow){ 0 };
	return arena_printf(&c->arena,
			    "+Vary: Accept-Encoding\nContent-Encoding: gzip\n-Accept-Ranges\n%s",
			    gzip_tag_rule(&c->arena, h));
}
