/* SPDX-License-Identifier: Apache-2.0 */
/* Forward proxies (see via.h), and their selection from the environment. */
#include "net/http/via.h"

#include "net/base/base64.h"
#include "net/base/parse.h"

#define PORT_DEFAULT 3128

int http_via_parse(struct arena *a, const char *proxy, struct http_via *out, struct err *e)
{
	struct str rest = str_of(proxy);
	struct url url;
	AUTO_BUF struct buf basic = BUF_INIT;
	struct str login;
	if (str_starts(rest, STR("http://")))
		rest = str_from(rest, strlen("http://"));
	struct str authority = str_cut(&rest, '/');
	ssize_t at = str_rfind(authority, '@');
	struct str server = str_from(authority, (size_t)(at + 1));
	bool ported = str_find(server, ':') >= 0;
	*out = (struct http_via){ .login = NULL };
	if (!url_parse(arena_printf(a, "http://" STR_FMT, STR_ARG(server)), &url) || !str_put(out->host, sizeof(out->host), url.host))
		return err_set(e, E_INVALID, "proxy '" STR_FMT "' is not an http://HOST:PORT", STR_ARG(server));
	out->port = ported ? url.port : PORT_DEFAULT;
	if (at >= 0 && url_decode(a, str_head(authority, (size_t)at), false, &login)) {
		base64_write(&basic, login);
		out->login = arena_strdup(a, buf_cstr(&basic));
	}
	return 0;
}

void http_via_login(struct buf *out, const struct http_via *via)
{
	if (via->login)
		buf_printf(out, "Proxy-Authorization: Basic %s\r\n", via->login);
}

void http_via_ask(struct buf *out, const struct http_via *via, const struct url *to)
{
	buf_printf(out, "CONNECT " STR_FMT ":%u HTTP/1.1\r\nHost: " STR_FMT ":%u\r\n", STR_ARG(to->host), to->port, STR_ARG(to->host), to->port);
	http_via_login(out, via);
	buf_puts(out, "\r\n");
}

int http_via_answered(struct buf *in, struct err *e)
{
	const char *text = buf_cstr(in);
	const char *end = strstr(text, "\r\n\r\n");
	if (!end)
		return in->len <= LIMIT_HTTP_HEAD_BYTES
			       ? 1
			       : err_set(e, E_BADGATEWAY,
					 "the proxy's response headers are too large");
	if (!cstr_starts(text, "HTTP/1.") || strlen(text) < 12 || text[9] != '2')
		return err_set(e, E_BADGATEWAY, "the proxy answers '%.*s'", (int)MIN(strcspn(text, "\r\n"), (size_t)100), text);
	buf_drop(in, (size_t)(end - text) + 4);
	return 0;
}

/* ---- the environment, as curl and Go read it ---- */

/* Whether a no_proxy entry applies to this port. Strips ":8080" from *one. */
static bool is_for_port(struct str *one, unsigned port)
{
	ssize_t colon = str_rfind(*one, ':');
	uint64_t number;
	if (colon < 0 || str_find(*one, ':') != colon || !str_u64(str_from(*one, (size_t)colon + 1), &number))
		return true;
	*one = str_head(*one, (size_t)colon);
	return number == port;
}

/*
 * Whether no_proxy covers the URL. Entries are names, suffixes (".a.com", "*.a.com", "a.com"),
 * addresses or networks ("10.0.0.0/8"), each optionally with a port, or "*".
 */
static bool exempt(const char *list, const struct url *to)
{
	struct str rest = str_of(list ? list : ""), host = to->host;
	if (str_starts(host, STR("[")) && str_ends(host, STR("]")))
		host = str_head(str_from(host, 1), host.len - 2);
	while (rest.p) {
		struct str one = str_trim(str_cut(&rest, ','));
		struct ip_range range;
		if (str_eq_c(one, "*"))
			return true;
		if (!is_for_port(&one, to->port))
			continue;
		if (parse_ip_range(one, &range) && ip_range_has(&range, host))
			return true;
		if (str_starts(one, STR("*.")))
			one = str_from(one, 1);
		if (str_starts(one, STR(".")))
			one = str_from(one, 1);
		bool below = one.len > 0 && host.len > one.len && host.p[host.len - one.len - 1] == '.' && str_ends(host, one);
		if (one.len > 0 && (str_ieq(host, one) || below))
			return true;
	}
	return false;
}

static const char *either(const char *lower, const char *upper)
{
	const char *value = getenv(lower);
	return value && value[0] ? value : getenv(upper);
}

const char *http_proxy_for(const char *url)
{
	struct url to;
	if (!url_parse(url, &to) || str_ieq(to.host, STR("localhost")) || str_starts(to.host, STR("127.")) ||
	    exempt(either("no_proxy", "NO_PROXY"), &to))
		return NULL;
	/* not HTTP_PROXY: under CGI, a request header can set it */
	const char *proxy = to.tls ? either("https_proxy", "HTTPS_PROXY") : getenv("http_proxy");
	return proxy && proxy[0] ? proxy : NULL;
}
