/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_paths.h"

#include <ctype.h>

#include "net/http/util.h"

static int hex_value(char digit)
{
	return digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;
}

/* Take one byte or escape off a non-empty text. A '%' without two hex digits stands for itself. */
static char take_decoded(struct str *text)
{
	const char *p = text->p;
	const bool escape = p[0] == '%' && text->len >= 3 && isxdigit((unsigned char)p[1]) &&
			    isxdigit((unsigned char)p[2]);
	*text = str_from(*text, escape ? 3 : 1);
	return (char)(escape ? hex_value(p[1]) << 4 | hex_value(p[2]) : p[0]);
}

/* Like take_decoded, in lower case. Unicode's case mappings turn four more letters into ASCII. */
static char take_folded(struct str *text)
{
	static const struct {
		const char *utf8;
		char ascii;
	} letters[] = {
		{ "\xc4\xb0", 'i' },     /* U+0130, capital I with a dot */
		{ "\xc4\xb1", 'i' },     /* U+0131, dotless i */
		{ "\xc5\xbf", 's' },     /* U+017F, long s */
		{ "\xe2\x84\xaa", 'k' }, /* U+212A, Kelvin sign */
	};
	for (size_t i = 0; i < ARRAY_LEN(letters); i++) {
		struct str rest = *text;
		const char *wanted = letters[i].utf8;
		while (*wanted && rest.len > 0 && take_decoded(&rest) == *wanted)
			wanted++;
		if (!*wanted) {
			*text = rest;
			return letters[i].ascii;
		}
	}
	return (char)tolower((unsigned char)take_decoded(text));
}

struct str edge_path_after(struct str path, struct str prefix, bool any_case)
{
	char (*const take)(struct str * text) = any_case ? take_folded : take_decoded;
	while (prefix.len > 0)
		if (path.len == 0 || take(&path) != take(&prefix))
			return (struct str){ NULL, 0 };
	return path;
}

/* ---- steps: each rewrites a path that begins with '/' in place, and returns its new length ---- */

static size_t decode_with(char *path, size_t len, bool slashes)
{
	size_t out = 0;
	for (struct str rest = str_n(path, len); rest.len > 0;) {
		const struct str before = rest;
		char c = take_decoded(&rest);
		if (c == '/' && !slashes) {
			c = before.p[0];
			rest = str_from(before, 1);
		}
		path[out++] = c;
	}
	return out;
}

static size_t decode(char *path, size_t len)
{
	return decode_with(path, len, true);
}

static size_t decode_within_segments(char *path, size_t len)
{
	return decode_with(path, len, false);
}

/* The path ends at a fragment, and after decoding also at a query or a NUL. */
static size_t cut_end(char *path, size_t len)
{
	size_t end = 0;
	while (end < len && path[end] != '#' && path[end] != '?' && path[end] != '\0')
		end++;
	return end;
}

static size_t drop_parameters(char *path, size_t len)
{
	size_t out = 0;
	bool dropping = false;
	for (size_t i = 0; i < len; i++) {
		dropping = path[i] == ';' || (dropping && path[i] != '/');
		if (!dropping)
			path[out++] = path[i];
	}
	return out;
}

static size_t turn_backslashes(char *path, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (path[i] == '\\')
			path[i] = '/';
	return len;
}

static size_t merge_slashes(char *path, size_t len)
{
	size_t out = 1;
	for (size_t i = 1; i < len; i++)
		if (path[i] != '/' || path[out - 1] != '/')
			path[out++] = path[i];
	return out;
}

/* As a relative URL, "//host/path" has the path "/path". */
static size_t drop_host(char *path, size_t len)
{
	size_t at = 0;
	while (at < len && path[at] == '/')
		at++;
	if (at < 2)
		return len;
	while (at < len && path[at] != '/')
		at++;
	memmove(path, path + at, len - at);
	return MAX(len - at, (size_t)1);
}

static size_t (*const steps[])(char *path, size_t len) = {
	decode,           decode_within_segments, cut_end,   drop_parameters,
	turn_backslashes, merge_slashes,          drop_host, url_remove_dots,
};

/* ---- all orders of steps ---- */

/* Most paths have nothing that a step would change. */
static bool is_plain(struct str path)
{
	for (size_t i = 1; i < path.len; i++) {
		const char c = path.p[i];
		if (c == '%' || c == ';' || c == '\\' || c == '#' || c == '?' || c == '\0' ||
		    (path.p[i - 1] == '/' && (c == '/' || c == '.')))
			return false;
	}
	return true;
}

static bool is_listed(const struct edge_readings *r, struct str path)
{
	for (size_t i = 0; i < r->count; i++)
		if (str_eq(r->paths[i], path))
			return true;
	return false;
}

bool edge_path_readings(struct arena *a, struct str path, struct edge_readings *out)
{
	out->paths[0] = path;
	out->count = 1;
	if (!str_starts(path, STR("/")) || is_plain(path))
		return true;
	char *text = arena_alloc(a, path.len);
	size_t bytes = path.len;
	for (size_t i = 0; i < out->count; i++) {
		const struct str from = out->paths[i];
		for (size_t s = 0; s < ARRAY_LEN(steps); s++) {
			memcpy(text, from.p, from.len);
			const struct str next = str_n(text, steps[s](text, from.len));
			assert(next.len > 0);
			assert(next.len <= from.len);
			if (is_listed(out, next))
				continue;
			bytes += next.len;
			if (out->count == ARRAY_LEN(out->paths) ||
			    bytes > LIMIT_EDGE_READINGS_BYTES)
				return false;
			out->paths[out->count++] = str_n(arena_str(a, next), next.len);
		}
	}
	return true;
}
