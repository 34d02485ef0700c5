/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/head.h"

#include <ctype.h>

#include "net/http/util.h"

static void put(struct buf *out, struct str s) { (void)buf_str(out, s); }
#define PUT(out, literal) put((out), STR(literal))

static void put_header(struct buf *out, struct str name, struct str value)
{
	uint8_t *at = buf_room(out, name.len + value.len + 4);
	if (!at)
		return;
	memcpy(at, name.p, name.len);
	at += name.len;
	*at++ = ':';
	*at++ = ' ';
	if (value.len > 0)
		memcpy(at, value.p, value.len);
	at += value.len;
	*at++ = '\r';
	*at = '\n';
	buf_grew(out, name.len + value.len + 4);
}

static void put_number(struct buf *out, uint64_t n)
{
	char digits[20];
	size_t at = sizeof(digits);
	do
		digits[--at] = (char)('0' + n % 10);
	while ((n /= 10) > 0);
	put(out, str_n(digits + at, sizeof(digits) - at));
}

/* ---- which fields are forwarded ---- */

enum field { FIELD_PASSES, FIELD_HOP, FIELD_HOST, FIELD_LENGTH, FIELD_EXPECT, FIELD_PORT, FIELD_PROTO, FIELD_COOKIE };

static const struct field_row {
	struct str name;
	enum field kind;
} field_rows[] = {
	{ { "Connection", 10 },           FIELD_HOP },
	{ { "Content-Length", 14 },       FIELD_LENGTH },
	{ { "Cookie", 6 },                FIELD_COOKIE },
	{ { "Expect", 6 },                FIELD_EXPECT },
	{ { "Host", 4 },                  FIELD_HOST },
	{ { "HTTP2-Settings", 14 },       FIELD_HOP },
	{ { "Keep-Alive", 10 },           FIELD_HOP },
	{ { "Proxy-Connection", 16 },     FIELD_HOP },
	{ { "TE", 2 },                    FIELD_HOP },
	{ { "Transfer-Encoding", 17 },    FIELD_HOP },
	{ { "Upgrade", 7 },               FIELD_HOP },
	{ { "X-Forwarded-Port", 16 },     FIELD_PORT },
	{ { "X-Forwarded-Proto", 17 },    FIELD_PROTO },
};

static enum field field_of(struct str name)
{
	for (size_t i = 0; i < ARRAY_LEN(field_rows); i++)
		if (field_rows[i].name.len == name.len && (field_rows[i].name.p[0] | 0x20) == (name.p[0] | 0x20) &&
		    str_ieq(field_rows[i].name, name))
			return field_rows[i].kind;
	return FIELD_PASSES;
}

/* Whether a Connection token is a standard option rather than a field name. */
static bool usual_word(struct str word)
{
	return word.len == 0 || str_ieq(word, STR("close")) || str_ieq(word, STR("keep-alive")) || str_ieq(word, STR("upgrade"));
}

/* Whether Connection names any field. Only then must each field be checked against it. */
static bool names_fields(const struct http_headers *h)
{
	for (size_t i = 0; i < h->count; i++) {
		if (!str_ieq(h->rows[i].name, STR("Connection")))
			continue;
		for (struct str rest = h->rows[i].value; rest.p; )
			if (!usual_word(str_trim(str_cut(&rest, ','))))
				return true;
	}
	return false;
}

static bool named(const struct http_headers *h, struct str name)
{
	for (size_t i = 0; i < h->count; i++) {
		if (!str_ieq(h->rows[i].name, STR("Connection")))
			continue;
		for (struct str rest = h->rows[i].value; rest.p; )
			if (str_ieq(str_trim(str_cut(&rest, ',')), name))
				return true;
	}
	return false;
}

/* ---- cookies ---- */

static bool is_ours(struct str pair, struct str *value)
{
	struct str rest = str_trim(pair);
	struct str name = str_cut(&rest, '=');
	if (!rest.p || !str_eq(name, STR(EDGE_COOKIE)))
		return false;
	*value = rest;
	return true;
}

struct str edge_cookie(const struct http_headers *headers)
{
	struct str value;
	for (size_t i = 0; i < headers->count; i++) {
		if (!str_ieq(headers->rows[i].name, STR("Cookie")))
			continue;
		for (struct str rest = headers->rows[i].value; rest.p; )
			if (is_ours(str_cut(&rest, ';'), &value))
				return value;
	}
	return (struct str){ NULL, 0 };
}

/* Write the Cookie field without our cookie, or nothing if no other remains. */
static void put_cookies(struct buf *out, struct http_header *h)
{
	struct str value;
	size_t n = 0;
	for (struct str rest = h->value; rest.p; ) {
		struct str pair = str_trim(str_cut(&rest, ';'));
		if (pair.len == 0 || is_ours(pair, &value))
			continue;
		put(out, n++ ? STR("; ") : STR("Cookie: "));
		put(out, pair);
	}
	if (n > 0)
		PUT(out, "\r\n");
}

/* ---- requests ---- */

static void put_field(struct buf *out, const struct edge_request *r, struct http_header *h)
{
	switch (field_of(h->name)) {
	case FIELD_COOKIE:
		if (r->sticky) {
			put_cookies(out, h);
			return;
		}
		break;
	case FIELD_PROTO:
		if (r->tls)
			return;
		break;
	case FIELD_HOP:
	case FIELD_HOST:
	case FIELD_LENGTH:
	case FIELD_EXPECT:
	case FIELD_PORT:
		return;
	case FIELD_PASSES:
		break;
	}
	put_header(out, h->name, h->value);
}

void edge_head_request(struct buf *out, const struct edge_request *r)
{
	bool look = names_fields(r->headers);
	put(out, r->method);
	PUT(out, " ");
	put(out, r->target);
	PUT(out, " HTTP/1.1\r\n");
	put_header(out, STR("Host"), r->host);
	for (size_t i = 0; i < r->headers->count; i++)
		if (!look || !named(r->headers, r->headers->rows[i].name))
			put_field(out, r, &r->headers->rows[i]);
	put_header(out, STR("X-Forwarded-For"), r->peer);
	put_header(out, STR("X-Forwarded-Port"), r->port);
	if (r->tls)
		PUT(out, "X-Forwarded-Proto: https\r\n");
	else if (r->visitor.p)
		PUT(out, "X-Forwarded-Proto: http\r\n");
	if (r->visitor.p) {
		put_header(out, STR("X-Forwarded-Host"), r->public_host);
		put_header(out, STR("X-Real-IP"), r->visitor);
	}
	if (r->trace.p)
		put_header(out, STR("traceparent"), r->trace);
	if (r->expects_continue)
		PUT(out, "Expect: 100-continue\r\n");
	if (r->upgrade.p) {
		PUT(out, "Connection: Upgrade\r\n");
		put_header(out, STR("Upgrade"), r->upgrade);
	}
	if (r->body_length < 0) {
		PUT(out, "Transfer-Encoding: chunked\r\n");
	} else if (r->body_length > 0 || http_header_get(r->headers, "Content-Length").p) {
		PUT(out, "Content-Length: ");
		put_number(out, (uint64_t)r->body_length);
		PUT(out, "\r\n");
	}
	PUT(out, "\r\n");
}

/* ---- answers ---- */

static void put_framing(struct buf *out, const struct edge_answer *a)
{
	struct str length = http_header_get(a->headers, "Content-Length");
	switch (a->framing) {
	case EDGE_NO_BODY:
		if (length.p && a->status >= 200 && a->status != 204)
			put_header(out, STR("Content-Length"), length);      /* for HEAD and 304 */
		break;
	case EDGE_LENGTH:
		PUT(out, "Content-Length: ");
		put_number(out, (uint64_t)a->length);
		PUT(out, "\r\n");
		break;
	case EDGE_CHUNKED:
		PUT(out, "Transfer-Encoding: chunked\r\n");
		break;
	case EDGE_UNTIL_CLOSE:
		break;
	}
	if (!a->keep_alive)
		PUT(out, "Connection: close\r\n");
	else if (a->http10)
		PUT(out, "Connection: keep-alive\r\n");
}

void edge_head_answer(struct buf *out, const struct edge_answer *a)
{
	bool look = names_fields(a->headers);
	PUT(out, "HTTP/1.1 ");
	put_number(out, (uint64_t)a->status);
	PUT(out, " ");
	put(out, a->reason.len > 0 ? a->reason : str_of(http_status_text(a->status)));
	PUT(out, "\r\n");
	for (size_t i = 0; i < a->headers->count; i++) {
		struct http_header *h = &a->headers->rows[i];
		enum field f = field_of(h->name);
		/* 426 must name the protocol */
		bool upgrade = a->status == 426 && str_ieq(h->name, STR("Upgrade"));
		if (((f == FIELD_HOP || f == FIELD_LENGTH) && !upgrade) || (look && named(a->headers, h->name)))
			continue;
		put_header(out, h->name, h->value);
	}
	if (a->hsts)
		PUT(out, "Strict-Transport-Security: max-age=15768000\r\n");
	if (a->cookie) {
		PUT(out, "Set-Cookie: " EDGE_COOKIE "=");
		(void)buf_puts(out, a->cookie);
		PUT(out, "; path=/\r\nCache-Control: private\r\n");
	}
	if (a->trace && a->trace[0])
		put_header(out, STR("traceresponse"), str_of(a->trace));
	put_framing(out, a);
	PUT(out, "\r\n");
}

/* ---- trailers ---- */

void edge_head_trailers(struct buf *out, const struct http_headers *trailers)
{
	PUT(out, "0\r\n");
	for (size_t i = 0; i < trailers->count; i++)
		if (field_of(trailers->rows[i].name) == FIELD_PASSES)
			put_header(out, trailers->rows[i].name, trailers->rows[i].value);
	PUT(out, "\r\n");
}

/* ---- targets and hosts ---- */

/* Ignores case, as Marathon-LB does when it removes a prefix. */
static bool below_prefix(struct str path, struct str prefix)
{
	return path.len >= prefix.len && str_ieq(str_head(path, prefix.len), prefix) &&
	       (path.len == prefix.len || strchr("/?#", path.p[prefix.len]));
}

/* An empty path is sent as "/" (RFC 9112 3.2.1). */
static struct str rooted(struct arena *a, struct str target)
{
	return str_starts(target, STR("/")) ? target : str_of(arena_printf(a, "/" STR_FMT, STR_ARG(target)));
}

struct str edge_strip(struct arena *a, struct str target, const char *prefix)
{
	struct str rest = str_of(prefix);
	if (!below_prefix(target, rest))
		return target;
	return rooted(a, str_from(target, rest.len));
}

struct str edge_location(struct arena *a, struct str location, const char *below, struct str host)
{
	struct str path = location, own, there, begin = { location.p, 0 };
	char names[2][256];
	if (!str_starts(location, STR("/"))) {
		ssize_t colon = str_find(location, ':');
		if (colon < 0 || !str_starts(str_from(location, (size_t)colon), STR("://")))
			return location;
		path = str_from(location, (size_t)colon + 3);
		ssize_t slash = str_find(path, '/');
		if (slash < 0 || !edge_host(str_head(path, (size_t)slash), names[0], sizeof(names[0]), &there) ||
		    !edge_host(host, names[1], sizeof(names[1]), &own) || !str_eq(there, own))
			return location;
		path = str_from(path, (size_t)slash);
		begin.len = str_starts(location, STR("http:")) ? 0 : location.len - path.len;
	}
	if (str_starts(path, STR("//")))
		return location;
	bool has_prefix = str_starts(path, str_of(below)) && below_prefix(path, str_of(below));
	return str_of(arena_printf(a, STR_FMT "%s" STR_FMT, STR_ARG(begin), has_prefix ? "" : below, STR_ARG(path)));
}

static struct str after_scheme(struct str target)
{
	const struct str schemes[] = { STR("http://"), STR("https://") };
	for (size_t i = 0; i < ARRAY_LEN(schemes); i++)
		if (target.len >= schemes[i].len && str_ieq(str_head(target, schemes[i].len), schemes[i]))
			return str_from(target, schemes[i].len);
	return (struct str){ NULL, 0 };
}

bool edge_target(struct arena *a, struct str *target, struct str *host)
{
	if (target->len > 0 && target->p[0] == '/')
		return true;
	if (str_eq(*target, STR("*")))
		return true;
	struct str rest = after_scheme(*target);
	size_t n = 0;
	while (n < rest.len && !strchr("/?#", rest.p[n]))
		n++;
	if (n == 0 || str_find(str_head(rest, n), '@') >= 0)
		return false;
	*host = str_head(rest, n);
	*target = rooted(a, str_from(rest, n));
	return true;
}

bool edge_host(struct str host, char *out, size_t out_size, struct str *out_host)
{
	size_t n = 0;
	bool bracket = host.len > 0 && host.p[0] == '[';
	for (size_t i = 0; i < host.len && (bracket || host.p[i] != ':'); i++) {
		if (n == out_size)
			return false;
		bracket = bracket && host.p[i] != ']';
		out[n++] = (char)tolower((unsigned char)host.p[i]);
	}
	*out_host = str_n(out, n);
	return n > 0;
}
