/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/router/path.h"

struct str router_path_skip(struct str path, int segments)
{
	size_t at = 0;
	for (int i = 0; i < segments; i++) {
		while (at < path.len && path.p[at] == '/')
			at++;
		while (at < path.len && path.p[at] != '/')
			at++;
	}
	return str_from(path, at);
}

/* Removes `c`, or its percent-encoded form `code`, from the start of *path if it is there. */
static bool take(struct str *path, char c, struct str code)
{
	size_t len = path->len > 0 && path->p[0] == c ? 1 : code.len;
	if (len > 1 && !str_ieq(str_head(*path, MIN(path->len, len)), code))
		return false;
	*path = str_from(*path, len);
	return true;
}

/*
 * Whether the segments of the raw target may differ from those of the normalized r->path, which
 * routing and authorization used: it is a whole URL, has dot segments, or has an encoded slash
 * among the first `segments`. Such a request must be forwarded with r->path.
 */
static bool is_ambiguous(struct str target, int segments)
{
	struct str path = str_cut(&target, '?');
	size_t rest_len = router_path_skip(path, segments).len;
	if (!str_starts(path, STR("/")))
		return true;
	while (path.len > 0) {
		bool stripped_code = path.p[0] == '%' && path.len > rest_len, dots = false;
		if (!take(&path, '/', STR("%2f"))) {
			path = str_from(path, 1);
			continue;
		}
		while (take(&path, '.', STR("%2e")))
			dots = true;
		struct str next = path;
		if (stripped_code || (dots && (next.len == 0 || take(&next, '/', STR("%2f")))))
			return true;
	}
	return false;
}

const char *router_path_rest(struct http_req *r, int segments)
{
	struct str query = r->target, written = str_cut(&query, '?');
	struct str rest = str_from(r->target, written.len - router_path_skip(written, segments).len);
	AUTO_BUF struct buf path = BUF_INIT;
	if (is_ambiguous(r->target, segments)) {
		url_encode_path(&path, router_path_skip(r->path, segments));
		return arena_printf(&r->arena, "%s%s%s" STR_FMT, path.len > 0 ? "" : "/", buf_cstr(&path), r->query.len > 0 ? "?" : "", STR_ARG(r->query));
	}
	return arena_printf(&r->arena, "%s" STR_FMT, rest.len > 0 && rest.p[0] == '/' ? "" : "/", STR_ARG(rest));
}
