/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a request's token in its headers and cookies, and passes it on. See access.h. */
#include "net/http/util.h"
#include "roles/node/access/access.h"
#include "roles/node/access/login_token.h"

struct str access_cookie(const struct http_req *r, const char *name)
{
	struct str header = http_req_header(r, "Cookie");
	while (header.p) {
		struct str value = str_trim(str_cut(&header, ';'));
		if (str_eq_c(str_cut(&value, '='), name) && value.p)
			return value;
	}
	return str_n(NULL, 0);
}

struct str access_token(struct http_req *r, bool *out_by_cookie)
{
	struct str header = http_req_header(r, "Authorization");
	*out_by_cookie = false;
	if (header.p)
		return login_token_in(&r->arena,
				      str_trim(header)); /* do not fall back to the cookie */
	*out_by_cookie = true;
	return access_cookie(r, AUTH_COOKIE);
}

void access_pass_on(struct http_req *r, struct str token, bool by_cookie)
{
	struct http_headers *h = &r->headers;
	struct http_header *rows = arena_array(&r->arena, struct http_header, h->count + 1);
	size_t n = 0;
	/*
	 * Proxies drop headers named in "Connection"; do not let a client remove these two that
	 * way.
	 */
	bool hides = http_header_lists(h, "Connection", "Authorization") ||
		     http_header_lists(h, "Connection", ACCESS_LIMITED);
	for (size_t i = 0; i < h->count; i++) {
		struct http_header row = h->rows[i];
		if (hides && str_ieq(row.name, STR("Connection")))
			continue;
		if (str_ieq(row.name, STR("Cookie"))) {
			AUTO_BUF struct buf kept = BUF_INIT;
			for (struct str rest = row.value; rest.p;) {
				struct str one = str_trim(str_cut(&rest, ';'));
				if (one.len > 0 && !str_starts(one, STR(AUTH_COOKIE "=")) &&
				    !str_starts(one, STR(INFO_COOKIE "=")))
					buf_printf(&kept, "%s" STR_FMT, kept.len > 0 ? "; " : "",
						   STR_ARG(one));
			}
			if (kept.len == 0)
				continue;
			row.value = str_of(arena_str(&r->arena, buf_view(&kept)));
		}
		rows[n++] = row;
	}
	if (by_cookie && token.p)
		rows[n++] = (struct http_header){ STR("Authorization"),
						  str_of(arena_printf(&r->arena, "token=" STR_FMT,
								      STR_ARG(token))) };
	h->rows = rows;
	h->count = n;
}

/*
 * Browsers send our cookie with cross-site requests too, and mark those with Sec-Fetch-Site (W3C
 * Fetch Metadata) or, in older versions, Origin. Reads are harmless because the other site cannot
 * see the response, except that of a script (JSONP) or a WebSocket. A service worker can run
 * whatever it fetched with "no-cors" as a script.
 */
bool access_is_forged(const struct http_req *r)
{
	struct str site = http_req_header(r, "Sec-Fetch-Site"),
		   origin = http_req_header(r, "Origin"), host = http_req_header(r, "Host");
	bool shown = str_eq(http_req_header(r, "Sec-Fetch-Dest"), STR("script")) ||
		     str_eq(http_req_header(r, "Sec-Fetch-Mode"), STR("no-cors")) ||
		     http_req_header(r, "Upgrade").p;
	if ((r->method == GET || r->method == OPTIONS) && !shown)
		return false;
	if (site.p)
		return !str_eq(site, STR("same-origin")) && !str_eq(site, STR("none"));
	if (!origin.p)
		return false;
	ssize_t colon = str_find(origin, ':');
	return colon < 0 || !str_starts(str_from(origin, (size_t)colon), STR("://")) ||
	       !str_ieq(str_from(origin, (size_t)colon + 3), host);
}
