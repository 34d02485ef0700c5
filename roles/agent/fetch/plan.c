/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a task's URIs into fetch items, see plan.h. */
#include "roles/agent/fetch/plan.h"

#include <ctype.h>

#include "net/http/http.h"
#include "net/limits.h"
#include "net/tls/tls.h"

#define SHOWN_BYTES_MAX 140

/* Replaces the login, which ends at the last '@' before any character of `ends`. */
static const char *replace_login(struct arena *a, const char *uri, const char *ends, const char *by,
				 struct str *out_login)
{
	const char *scheme_end = strstr(uri, "://");
	const char *start = scheme_end ? scheme_end + strlen("://") : "";
	ssize_t at = str_rfind(str_n(start, strcspn(start, ends)), '@');
	*out_login = str_n(start, at < 0 ? 0 : (size_t)at);
	return at < 0 ? uri : arena_printf(a, "%.*s%s%s", (int)(start - uri), uri, by, start + at + 1);
}

const char *fetch_split_login(struct arena *a, const char *url, struct str *out_login)
{
	return replace_login(a, url, "/?#", "", out_login);
}

const char *fetch_shown(struct arena *a, const char *uri)
{
	struct str login;
	const char *shown = replace_login(a, uri, "/", "***@", &login);
	int len = SHOWN_BYTES_MAX;
	if (strlen(shown) <= SHOWN_BYTES_MAX)
		return shown;
	while (len > 0 && (shown[len] & 0xc0) == 0x80)
		len--;                           /* keep UTF-8 sequences whole */
	return arena_printf(a, "%.*s…", len, shown);
}

static bool has_suffix(const char *name, const char *const *suffixes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (str_ends(str_of(name), str_of(suffixes[i])))
			return true;
	return false;
}

bool fetch_is_archive(const char *name)
{
	static const char *const suffixes[] = { ".tar", ".tgz", ".tar.gz", ".tbz2", ".tar.bz2", ".txz", ".tar.xz", ".zip" };
	return has_suffix(name, suffixes, ARRAY_LEN(suffixes));
}

bool fetch_is_gzip(const char *name)
{
	static const char *const suffixes[] = { ".gz" };
	return has_suffix(name, suffixes, 1) && !fetch_is_archive(name);
}

/* Whether the path is relative and has no empty, "." or ".." components. */
static bool stays_inside(struct str path)
{
	while (path.p) {
		struct str part = str_cut(&path, '/');
		if (part.len == 0 || part.len > 255 || str_eq(part, STR(".")) || str_eq(part, STR("..")))
			return false;
	}
	return true;
}

/* RFC 3986: "hdfs://", "s3a://". */
static bool has_scheme(struct str uri)
{
	size_t n = 0;
	while (n < uri.len && (isalnum((unsigned char)uri.p[n]) || (n > 0 && strchr("+-.", uri.p[n]))))
		n++;
	return n > 0 && isalpha((unsigned char)uri.p[0]) && str_starts(str_from(uri, n), STR("://"));
}

/* A line break would become a further command to the server. */
static bool names_ftp_file(struct arena *a, const char *uri)
{
	struct str login, plain;
	struct url url;
	const char *rest = strstr(fetch_split_login(a, uri, &login), "://");
	return url_parse(arena_printf(a, "http%s", rest), &url) && url.path_query.len > 1 &&
	       url_decode(a, str_of(uri), false, &plain) &&
	       strcspn(arena_str(a, plain), "\r\n") == plain.len;
}

/*
 * Turns "file:///a", "file://localhost/a" and "/a" into a path. Other URIs stay unchanged; unknown
 * schemes are left to Hadoop's client.
 */
static int find_source(struct arena *a, const char *uri, char **out, struct err *e)
{
	struct str rest = str_of(uri), login;
	struct url url;
	const char *shown = fetch_shown(a, uri);
	bool file = str_starts(rest, STR("file://"));
	if (str_starts(rest, STR("file://localhost/")))
		rest = str_from(rest, strlen("file://localhost"));
	else if (file)
		rest = str_from(rest, strlen("file://"));
	if (rest.len > 0 && rest.p[0] == '/') {
		*out = arena_str(a, rest);
		return 0;
	}
	if (file)
		return err_set(e, E_INVALID, "URI '%s' refers to a file on another host", shown);
	if (str_starts(rest, STR("http://")) || str_starts(rest, STR("https://"))) {
		*out = arena_strdup(a, uri);
		bool valid = url_parse(fetch_split_login(a, uri, &login), &url) &&
			     url_decode(a, login, false, &login);
		return valid ? 0 : err_set(e, E_INVALID, "'%s' is not a valid URL", shown);
	}
	if (str_starts(rest, STR("ftp://")) || str_starts(rest, STR("ftps://"))) {
		*out = arena_strdup(a, uri);
		return names_ftp_file(a, uri) ? 0 : err_set(e, E_INVALID, "'%s' is not a valid URL of a file", shown);
	}
	if (has_scheme(rest)) {
		*out = arena_strdup(a, uri);
		return 0;
	}
	return err_set(e, E_INVALID, "URI '%s' has no scheme and is not an absolute path", shown);
}

/* Picks the output name. Like Mesos, the default is the URI's last component, query included. */
static int find_output(struct arena *a, const mesos_v1_CommandInfo_URI *u, char **out, struct err *e)
{
	struct str login;
	bool named = u->output_file && u->output_file[0];
	struct str name = str_of(named ? u->output_file : fetch_split_login(a, u->value, &login));
	if (!named)
		name = str_from(name, (size_t)(str_rfind(name, '/') + 1));
	if (str_starts(name, STR("./")))
		name = str_from(name, strlen("./"));
	*out = arena_str(a, name);
	if (stays_inside(name))
		return 0;
	return err_set(e, E_INVALID,
		       "URI '%s' gives no usable name in the sandbox; set destPath (in Mesos, "
		       "output_file) to a relative path without '..'",
		       fetch_shown(a, u->value));
}

static char *cache_name(struct arena *a, const char *dir, const char *user, const char *uri)
{
	uint8_t sum[32];
	char hex[65];
	const char *key = arena_printf(a, "%s\n%s", user ? user : "", uri);
	sha256(key, strlen(key), sum);
	hex_encode(sum, sizeof(sum), hex);
	return arena_printf(a, "%s/%s", dir, hex);
}

int fetch_plan(struct arena *a, const mesos_v1_CommandInfo *c, const char *cache_dir, dcos_FetchJob *out, struct err *e)
{
	int rc = 0;
	if (c->uris_count > LIMIT_FETCH_URIS)
		return err_set(e, E_TOOBIG, "the task has more than %d URIs", LIMIT_FETCH_URIS);
	out->items = arena_array(a, dcos_FetchItem, c->uris_count + 1u);
	for (size_t i = 0; i < c->uris_count && rc == 0; i++) {
		const mesos_v1_CommandInfo_URI *u = &c->uris[i];
		dcos_FetchItem *item = &out->items[out->items_count++];
		if (!u->value || !u->value[0] || strlen(u->value) > LIMIT_FETCH_URI_BYTES || strpbrk(u->value, "\\'\r\n"))
			return err_set(e, E_INVALID,
				       "URI %zu of the task is empty, too long or contains a "
				       "forbidden character",
				       i + 1);
		rc = find_source(a, u->value, &item->uri, e);
		if (rc == 0)
			rc = find_output(a, u, &item->output, e);
		item->has_executable = item->has_extract = true;
		item->executable = u->has_executable && u->executable;
		item->extract = u->extract && !item->executable && item->output && (fetch_is_archive(item->output) || fetch_is_gzip(item->output));
		if (rc == 0 && u->has_cache && u->cache)
			item->cache = cache_name(a, cache_dir, out->user, item->uri);
	}
	return rc;
}
