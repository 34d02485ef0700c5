/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/ignore.h"

#include <fnmatch.h>

#include "net/base/text_file.h"

#define PARTS_MAX 63 /* a set of positions in a pattern is one uint64_t */

struct ignore_rule {
	const char *parts[PARTS_MAX]; /* the pattern between its slashes */
	size_t count;
	bool exception;
	const struct ignore_rule *previous;
};

static bool is_any_depth(const struct ignore_rule *r, size_t at)
{
	return cstr_eq(r->parts[at], "**");
}

/* Returns false if the pattern is too deep. "**.log" finds such files at any depth. */
static bool read_parts(struct arena *a, struct str pattern, struct ignore_rule *r)
{
	while (pattern.p) {
		struct str part = str_cut(&pattern, '/');
		if (r->count + 3 > PARTS_MAX)
			return false;
		if (str_starts(part, STR("**")) && part.len > 2)
			r->parts[r->count++] = "**";
		if (str_eq_c(part, "..") && r->count > 0)
			r->count--;
		else if (part.len > 0 && !str_eq_c(part, "."))
			r->parts[r->count++] = arena_str(a, part);
	}
	/* At the end, "**" means the contents of a directory and not itself. */
	if (r->count > 0 && is_any_depth(r, r->count - 1))
		r->parts[r->count - 1] = "*";
	return true;
}

int ignore_read(struct arena *a, struct str text, struct ignore_list *out, struct err *e)
{
	struct ignore_list list = { 0 };
	if (text.len > 0 && str_find(text, '\0') >= 0)
		return err_set(e, E_INVALID, ".dockerignore is not plain text; save it as UTF-8");
	text = text_file_without_bom(text);
	for (size_t number = 1; text.p; number++) {
		struct str line = str_cut(&text, '\n');
		bool comment = str_starts(line, STR("#"));
		line = str_trim(str_head(line, line.len - str_ends(line, STR("\r"))));
		if (comment || line.len == 0)
			continue;
		struct ignore_rule *r = arena_new(a, struct ignore_rule);
		r->exception = line.p[0] == '!';
		r->previous = list.last;
		if (!read_parts(a, str_trim(str_from(line, r->exception)), r))
			return err_set(e, E_TOOBIG,
				       "line %zu of .dockerignore has too many slashes; shorten it "
				       "with **",
				       number);
		list.last = r;
		list.has_exceptions |= r->exception;
	}
	*out = list;
	return 0;
}

/* The positions in the pattern that one more name of a path leads to. */
static uint64_t advance(const struct ignore_rule *r, uint64_t positions, const char *name)
{
	uint64_t next = 0;
	for (size_t at = 0; at < r->count; at++) {
		uint64_t here = positions & (1ULL << at);
		if (here && is_any_depth(r, at)) {
			next |= here;
			positions |= here << 1;
		} else if (here && fnmatch(r->parts[at], name, 0) == 0) {
			next |= here << 1;
		}
	}
	return next;
}

/* A pattern that matches a directory matches all in it. */
static bool rule_matches(const struct ignore_rule *r, struct str path)
{
	for (uint64_t positions = 1; path.p && positions;) {
		AUTO_FREE char *name = str_dup(str_cut(&path, '/'));
		positions = advance(r, positions, name);
		if (positions >> r->count)
			return true;
	}
	return false;
}

bool ignore_matches(const struct ignore_list *list, const char *path)
{
	for (const struct ignore_rule *r = list->last; r; r = r->previous)
		if (rule_matches(r, str_of(path)))
			return !r->exception;
	return false;
}
